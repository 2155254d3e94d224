package io.cairn.replication.journal;

import io.cairn.replication.core.log.ReplicaLog.LogCorruptedException;
import io.cairn.replication.journal.SegmentInfo.Seal;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;

/** A segment as readers see it: its entry in the manifest, and an index of its records. */
record Segment(SegmentInfo info, Path directory, PositionIndex index) {
  /** The segment's data file. Chronicle Queue names it by its clock, which is fixed at 0. */
  static final String CYCLE_FILE = "19700101-0000H.cq4";

  static final String METADATA_FILE = "metadata.cq4t";

  static Path directory(Path log, SegmentInfo info) {
    return log.resolve(info.name());
  }

  static Path cycleFile(Path directory) {
    return directory.resolve(CYCLE_FILE);
  }

  static Path file(Path log, SegmentInfo info) {
    return cycleFile(directory(log, info));
  }

  Path file() {
    return cycleFile(directory);
  }

  long baseOffset() {
    return info.baseOffset();
  }

  /** End of its last record in the file. */
  long endPosition() {
    Seal seal = info.sealOrNull();
    return seal == null ? index.endPosition() : seal.endPosition();
  }

  Segment sealed(Seal seal) {
    return new Segment(info.sealed(seal), directory, index);
  }

  /**
   * Returns the segment's end if it is cut at this offset, which must be greater than its first
   * offset.
   *
   * @throws IllegalArgumentException if the offset is inside a record
   * @throws LogCorruptedException if a record before it is not readable
   */
  Seal sealAt(long offset) throws IOException {
    try (FileWindow window = FileWindow.open(file())) {
      SegmentCursor cursor = index.cursorBefore(offset - 1, window, info, endPosition());
      while (cursor.nextOffset() < offset && cursor.nextOrNull() != null) {}
      if (cursor.nextOffset() > offset) {
        throw new IllegalArgumentException("offset " + offset + " is inside a record");
      }
      if (cursor.nextOffset() < offset) {
        throw unreadable(cursor);
      }
      return new Seal(offset, cursor.endPosition(), cursor.lastCrc());
    }
  }

  /** Returns the exception to throw if the cursor's next record is damaged. */
  LogCorruptedException unreadable(SegmentCursor at) {
    return new LogCorruptedException(
        String.format(
            Locale.ROOT,
            "segment %s is damaged at position %d of %s: the record of offset %d is not readable",
            info.name(),
            at.endPosition(),
            file(),
            at.nextOffset()));
  }
}
