package io.cairn.replication.journal;

import io.cairn.replication.core.log.ReplicaLog.LogFailedException;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.journal.SegmentInfo.Seal;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Reads the log of a stopped node and reports every record and problem. It changes nothing, and
 * after damage continues with the next segment.
 *
 * <p>A log is a series of files, its <i>segments</i>, which its <i>manifest</i> lists. Each record
 * names the CRC of the record before it, also across segments. After a power cut, the newest
 * records may exist only as copies in the node's {@link SharedJournal}. The inspector reads a
 * segment as if those copies had been written back to it, as a restart would do.
 */
public final class LogInspector {
  private final Path directory;
  private final @Nullable Path journal;
  private final Manifest manifest;
  private long records;
  private long operations;
  private long corruptionCount;
  private long endOffset;
  private long lastEpoch;

  /** Receives the findings in the order of the log. */
  public interface Visitor {
    default void onSegment(SegmentFound segment) {}

    default void onRecord(RecordFound record) {}

    default void onProblem(Problem problem) {}
  }

  /**
   * A segment of the manifest.
   *
   * @param sealed true if its end is known; otherwise a node was appending to it when it stopped
   * @param endOffset offset after its last operation, -1 if not sealed
   * @param endPosition end of its last record in the file, -1 if not sealed
   */
  public record SegmentFound(
      String name,
      Path file,
      long epoch,
      long baseOffset,
      boolean sealed,
      long endOffset,
      long endPosition) {}

  /**
   * An intact record.
   *
   * @param position position of its entry in the segment's file
   * @param record read its operations with {@link io.cairn.replication.core.record.OperationCursor}
   */
  public record RecordFound(String segment, long position, LogRecord record) {}

  /**
   * A defect of the log.
   *
   * @param corruption false for the torn tail that a crash leaves, in which nothing was
   *     acknowledged
   */
  public record Problem(String segment, long position, boolean corruption, String text) {}

  /**
   * The totals of the log.
   *
   * @param corruptions number of problems that are corruption
   */
  public record Summary(
      int segments,
      long records,
      long operations,
      long startOffset,
      long endOffset,
      long lastEpoch,
      long corruptions) {}

  private LogInspector(Path directory, @Nullable Path journal, Manifest manifest) {
    this.directory = directory;
    this.journal = journal;
    this.manifest = manifest;
  }

  /**
   * Reads the log in this directory, which no node may have open.
   *
   * @param journal directory of the {@link SharedJournal} that may have the log's newest records;
   *     null if there is none
   * @throws LogFailedException if there is no log, or its manifest cannot be used
   */
  public static Summary inspect(Path directory, @Nullable Path journal, Visitor visitor) {
    try {
      Manifest manifest = ManifestFile.readOrNull(directory);
      if (manifest == null) {
        throw new LogFailedException("there is no log in " + directory);
      }
      return new LogInspector(directory, journal, manifest).walk(visitor);
    } catch (IOException e) {
      throw new LogFailedException("the log in " + directory + " cannot be read: " + e, e);
    }
  }

  private Summary walk(Visitor visitor) throws IOException {
    endOffset = manifest.start().offset();
    lastEpoch = manifest.start().previousEpoch();
    int crc = manifest.start().previousCrc();
    for (SegmentInfo segment : manifest.segments()) {
      if (segment.baseOffset() != endOffset || segment.previousCrc() != crc) {
        report(visitor, segment, 0, true, "does not continue the segment before it");
      }
      Seal seal = segment.sealOrNull();
      visitor.onSegment(found(segment, seal));
      crc = walk(segment, seal, visitor);
      lastEpoch = endOffset > segment.baseOffset() ? segment.epoch() : lastEpoch;
    }
    return new Summary(
        manifest.segments().size(),
        records,
        operations,
        manifest.start().offset(),
        endOffset,
        lastEpoch,
        corruptionCount);
  }

  private SegmentFound found(SegmentInfo segment, @Nullable Seal seal) {
    return new SegmentFound(
        segment.name(),
        Segment.file(directory, segment),
        segment.epoch(),
        segment.baseOffset(),
        seal != null,
        seal == null ? -1 : seal.endOffset(),
        seal == null ? -1 : seal.endPosition());
  }

  /** Reports a segment's records and problems. Returns the next segment's expected previous CRC. */
  private int walk(SegmentInfo segment, @Nullable Seal seal, Visitor visitor) throws IOException {
    JournalReader.Patches copies = new JournalReader.Patches(journal, segment);
    try (FileWindow window =
        FileWindow.openPastBadPages(Segment.file(directory, segment), copies.list)) {
      long limit = seal == null ? window.fileBytes() : seal.endPosition();
      SegmentCursor cursor = new SegmentCursor(window, segment, limit);
      for (LogRecord record = cursor.nextOrNull(); record != null; record = cursor.nextOrNull()) {
        records++;
        operations += record.count();
        visitor.onRecord(new RecordFound(segment.name(), cursor.recordPosition(), record));
      }
      checkEnd(segment, seal, cursor, visitor);
      // The window shows unreadable pages as zeros, and notes where the last of them ends.
      if (window.badEnd() > 0) {
        report(
            visitor,
            segment,
            window.badEnd(),
            true,
            "the page before this position cannot be read");
      }
      // The open segment may lack its newest records if a part of the journal is lost: either the
      // journal has a gap now, or an earlier start has left a note about one.
      String cause = copies.gap == null ? new IncompleteLogs().causeOrNull(directory) : copies.gap;
      if (seal == null && cause != null) {
        report(visitor, segment, cursor.endPosition(), true, IncompleteLogs.sentence(cause));
      }
      endOffset = seal == null ? cursor.nextOffset() : seal.endOffset();
      return seal == null ? cursor.lastCrc() : seal.lastCrc();
    } catch (NoSuchFileException e) {
      report(visitor, segment, 0, true, "its file is missing");
      endOffset = seal == null ? segment.baseOffset() : seal.endOffset();
      return seal == null ? segment.previousCrc() : seal.lastCrc();
    }
  }

  /**
   * Reports corruption if the records end before an offset that was durable, or else a torn tail.
   */
  private void checkEnd(
      SegmentInfo segment, @Nullable Seal seal, SegmentCursor cursor, Visitor visitor)
      throws IOException {
    // An open segment has no recorded end. How far it was fsynced is noted in each of its entries
    // and in a small file of the log, and either note may be behind.
    long durableOffset =
        seal == null
            ? Math.max(cursor.durableMark(), DurableMark.read(directory, segment))
            : seal.endOffset();
    if (cursor.nextOffset() < durableOffset) {
      String text =
          String.format(
              Locale.ROOT,
              "damaged: offsets [%d, %d) were on disk and are not readable",
              cursor.nextOffset(),
              durableOffset);
      report(visitor, segment, cursor.endPosition(), true, text);
    } else if (seal == null && (cursor.recordsBeyond() > 0 || cursor.isTorn())) {
      String text =
          "torn tail: an entry that is not whole, and "
              + cursor.recordsBeyond()
              + " records after it, never counted";
      report(visitor, segment, cursor.endPosition(), false, text);
    }
  }

  private void report(
      Visitor visitor, SegmentInfo segment, long position, boolean corruption, String text) {
    corruptionCount += corruption ? 1 : 0;
    visitor.onProblem(new Problem(segment.name(), position, corruption, text));
  }
}
