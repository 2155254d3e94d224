package io.cairn.backup;

import io.cairn.backup.files.Run.CutFile;
import io.cairn.backup.files.RunReader;
import io.cairn.backup.files.StoredChange;
import io.cairn.replication.core.position.Cut;
import io.cairn.replication.core.position.Frontier;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.KeySelection.Range;
import java.io.IOException;
import java.util.List;
import java.util.function.LongConsumer;

/** The changes that a restore writes: those of one cut, within one range of keys. */
final class Selection {

  private final RunReader reader;
  private final CutFile file;
  private final Cut cut;
  private final Range keys;

  Selection(RunReader reader, CutFile file, Range keys) throws IOException {
    this.reader = reader;
    this.file = file;
    this.cut = new Cut(reader.cut(file).bounds());
    this.keys = keys;
  }

  long timeMillis() {
    return file.timeMillis();
  }

  String run() {
    return file.run().name();
  }

  /** Returns the cut's ranges and bounds within the selected keys. */
  List<Frontier.Span> spans() {
    return cut.bounds().within(KeySelection.of(List.of(keys))).spans();
  }

  /** Returns the size of the files that {@link #read} reads. */
  long fileBytes() {
    return reader.bytesUpTo(file.lastPart());
  }

  /**
   * Passes on the selected changes in order. Range deletes are clipped to the selected keys.
   *
   * @param onPart receives the size of each part that was read
   */
  void read(RunReader.Sink sink, LongConsumer onPart) throws IOException, InterruptedException {
    reader.read(file, change -> pass(change, sink), onPart);
  }

  private void pass(StoredChange change, RunReader.Sink sink)
      throws IOException, InterruptedException {
    Key key = Key.of(change.key());
    if (!cut.contains(key, change.version())) {
      return;
    }
    if (change.kind() == StoredChange.Kind.RANGE_DELETE) {
      Range clipped = keys.and(new Range(key, Key.of(change.value())));
      if (!clipped.isEmpty()) {
        byte[] start = clipped.start().toByteArray();
        byte[] end = clipped.end().toByteArray();
        sink.accept(new StoredChange(change.kind(), start, end, change.version(), 0));
      }
    } else if (keys.contains(key)) {
      sink.accept(change);
    }
  }
}
