package io.cairn.backup;

import io.cairn.backup.files.Gap;
import io.cairn.backup.files.RunIndex;
import io.cairn.backup.files.RunReader;
import io.cairn.backup.files.StoredChange;
import io.cairn.backup.files.StoredCut;
import io.cairn.replication.core.position.Cut;
import io.cairn.replication.core.position.Frontier;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.KeySelection.Range;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** The changes that make up one restore point (<i>cut</i>), within one range of keys. */
final class CutSelection {

  private final BackupDirectory.Choice choice;
  private final Cut bounds;
  private final Range range;
  private final KeySelection covered;

  CutSelection(BackupDirectory.Choice choice, Range range) {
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
   * Returns an empty index of the selected changes, with a shard for each of the {@link #spans}.
   */
  RunIndex newIndex(Path scratch) {
    return new RunIndex(
        choice.reader(),
        spans().stream().map(Frontier.Span::keys).toList(),
        this::contains,
        scratch);
  }

  /** Checks the cut's parts, and passes them on in order. */
  void read(RunReader.PartSink sink) throws IOException, InterruptedException {
    choice.reader().readParts(choice.file(), sink);
  }

  private boolean contains(StoredChange change) {
    return change.concerns(range) && bounds.contains(Key.of(change.key()), change.version());
  }
}
