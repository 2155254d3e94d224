package io.cairn.backup;

import io.cairn.backup.files.Gap;
import io.cairn.backup.files.RunReader;
import io.cairn.backup.files.StoredChange;
import io.cairn.backup.files.StoredCut;
import io.cairn.replication.core.position.Cut;
import io.cairn.replication.core.position.Frontier;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.KeySelection.Range;
import java.io.IOException;
import java.util.List;
import java.util.function.LongConsumer;

/** The changes of one cut within one range of keys. */
final class Selection {

  private final BackupDirectory.Choice choice;
  private final Cut bounds;
  private final Range range;
  private final KeySelection covered;

  Selection(BackupDirectory.Choice choice, Range range) {
    this.choice = choice;
    this.range = range;
    bounds = new Cut(choice.cut().bounds());
    covered = KeySelection.of(List.of(range)).without(choice.cut().keys(Gap.Kind.MISSING));
  }

  StoredCut cut() {
    return choice.cut();
  }

  String run() {
    return choice.file().run().name();
  }

  /** Returns the range without the parts that the cut is missing. */
  KeySelection covered() {
    return covered;
  }

  /** Returns the cut's gaps, clipped to the range. */
  List<Gap> gaps() {
    return cut().gaps().stream()
        .filter(gap -> gap.keys().overlaps(range))
        .map(gap -> new Gap(gap.kind(), gap.keys().and(range)))
        .toList();
  }

  /** Returns the cut's ranges and bounds within the range. */
  List<Frontier.Span> spans() {
    return cut().bounds().within(KeySelection.of(List.of(range))).spans();
  }

  /** Returns the size of the files that {@link #read} reads. */
  long fileBytes() {
    return choice.reader().bytesUpTo(choice.file().lastPart());
  }

  /**
   * Passes on the selected changes in order. A range delete may also cover other keys.
   *
   * @param onPart receives the size of each part that was read
   */
  void read(RunReader.Sink sink, LongConsumer onPart) throws IOException, InterruptedException {
    choice.reader().read(choice.file(), selected(sink), onPart);
  }

  /** Passes on the selected changes of one part that {@link #read} has checked. */
  void readPart(int number, RunReader.Sink sink) throws IOException, InterruptedException {
    RunReader.read(choice.reader().part(number), selected(sink));
  }

  private RunReader.Sink selected(RunReader.Sink sink) {
    return change -> {
      if (contains(change)) {
        sink.accept(change);
      }
    };
  }

  private boolean contains(StoredChange change) {
    Key key = Key.of(change.key());
    return bounds.contains(key, change.version())
        && (change.kind() == StoredChange.Kind.RANGE_DELETE
            ? range.overlaps(new Range(key, Key.of(change.value())))
            : range.contains(key));
  }
}
