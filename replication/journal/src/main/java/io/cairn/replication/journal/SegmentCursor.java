package io.cairn.replication.journal;

import io.cairn.replication.core.record.CorruptRecordException;
import io.cairn.replication.core.record.LogRecord;
import java.io.IOException;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Reads the unbroken chain of records in a segment's file, and ignores everything else in it. A
 * segment is one file of a write-ahead log.
 *
 * <p>Each record lies in an <i>entry</i>, which has four fields: Chronicle Queue's header word with
 * the entry's length, a <i>durable mark</i>, a checksum of that mark, and the record. The durable
 * mark is the offset up to which the log had been fsynced when the record was appended. Between the
 * records lie metadata entries of Chronicle Queue, such as index pages.
 *
 * <p>Chronicle Queue's own structure need not be intact. If it leads to no record, the cursor
 * searches the file for the next one, so a lost index page costs no record. A record counts only if
 * its bytes match its CRC32C, its epoch is the segment's, and its offset and previous CRC continue
 * the record before it.
 *
 * <p>Where the chain ends, the cursor reports what it has found after that point. The caller
 * compares the {@link #durableMark} with the chain's end to tell a torn tail from corruption. For
 * example, if the chain ends at offset 40 and a later entry has the mark 50, records that were on
 * disk are damaged. If no mark is above 40, the rest may never have been fsynced. See
 * docs/internals/log-format.md.
 */
final class SegmentCursor {
  /** First four bytes of a record: magic, format version and type. */
  private static final int DATA_START = LogRecord.MAGIC | LogRecord.FORMAT_VERSION << 16 | 1 << 24;

  private static final int EPOCH_START = LogRecord.MAGIC | LogRecord.FORMAT_VERSION << 16 | 2 << 24;
  private static final int RECORD_LENGTH_POSITION = 4;
  private static final int PREVIOUS_CRC_POSITION = 28;

  /**
   * The search ends after this many zero bytes in a row. No record is that long, so they cannot be
   * the value of a damaged record. They are the unwritten end of the file, which takes as long to
   * read as data.
   */
  private static final int MAX_ZEROS = LogRecord.MAX_BYTES + Entry.OVERHEAD_BYTES;

  /** Enough to get past any lost pages of Chronicle Queue. See {@link #searchBriefly}. */
  private static final int FEW_ZEROS = 1 << 20;

  private final FileWindow window;
  private final SegmentInfo segment;
  private long limit;
  private int maxSearchedZeros = MAX_ZEROS;

  private long nextOffset;
  private int lastCrc;

  private long recordPosition;
  private long endPosition;
  private long durableMark;
  private int recordsBeyond;
  private @Nullable SegmentCursor afterGap;

  /**
   * @param limit end of the file, or of the part that may be read
   */
  SegmentCursor(FileWindow window, SegmentInfo segment, long limit) {
    this(window, segment, limit, 0, segment.baseOffset(), segment.previousCrc());
  }

  /**
   * Creates a cursor in the middle of the segment, after the record that ends at {@code
   * nextOffset}.
   */
  SegmentCursor(
      FileWindow window,
      SegmentInfo segment,
      long limit,
      long position,
      long nextOffset,
      int lastCrc) {
    this.window = window;
    this.segment = segment;
    this.limit = limit;

    this.endPosition = position;
    this.nextOffset = nextOffset;
    this.lastCrc = lastCrc;
  }

  /** Returns the previous CRC that a file's first record names, without checking that record. */
  static int firstPreviousCrc(FileWindow window) throws IOException {
    long at = 0;
    while (Entry.isMetadata(window.intAt(at))) {
      at = Entry.end(at, window.intAt(at) & Entry.LENGTH_MASK);
    }
    return window.intAt(at + Entry.OVERHEAD_BYTES + PREVIOUS_CRC_POSITION);
  }

  void limit(long newLimit) {
    limit = newLimit;
  }

  /**
   * Ends each search after {@link #FEW_ZEROS} zeros in a row, which is much faster. The cursor
   * still finds every record of the chain. But it misses the entries that follow a longer stretch
   * of zeros, and their durable marks. So the caller must know from elsewhere how far the segment
   * was fsynced.
   */
  void searchBriefly() {
    maxSearchedZeros = FEW_ZEROS;
  }

  /** Offset after the last record returned. */
  long nextOffset() {
    return nextOffset;
  }

  /** CRC of the last record returned. */
  int lastCrc() {
    return lastCrc;
  }

  /** Start of the entry of the last record returned. */
  long recordPosition() {
    return recordPosition;
  }

  /** End of the entry of the last record returned. */
  long endPosition() {
    return endPosition;
  }

  /**
   * The largest durable end offset in any intact entry so far, 0 if none. After the last record,
   * this includes entries that lie after damaged data.
   */
  long durableMark() {
    return durableMark;
  }

  /** Number of intact records after the damage at which the cursor ended. */
  int recordsBeyond() {
    return recordsBeyond;
  }

  /** Returns a cursor at the first of the {@link #recordsBeyond}; null if there is none. */
  @Nullable SegmentCursor afterGapOrNull() {
    return afterGap;
  }

  /**
   * True if the last record is followed by something other than records and Chronicle Queue's
   * metadata.
   */
  boolean isTorn() throws IOException {
    for (long at = endPosition; at + Entry.HEADER_WORD_BYTES <= limit; ) {
      int headerWord = window.intAt(at);
      if (!Entry.isComplete(headerWord) || !Entry.isMetadata(headerWord)) {
        return headerWord != 0 || window.longAt(at + Entry.OVERHEAD_BYTES) != 0;
      }
      at = Entry.end(at, headerWord & Entry.LENGTH_MASK);
    }
    return false;
  }

  /** Returns the next record; null if none continues the last one. */
  @Nullable LogRecord nextOrNull() throws IOException {
    LogRecord record = followOrNull();
    if (record == null) {
      // The window may contain bytes from before the record was written.
      window.forget();
      record = followOrNull();
    }
    return record == null ? searchOrNull() : record;
  }

  /** Moves to the end of the chain, and returns that end. */
  SegmentInfo.Seal skipAll() throws IOException {
    while (nextOrNull() != null) {}
    return new SegmentInfo.Seal(nextOffset, endPosition, lastCrc);
  }

  /** Follows Chronicle Queue's entry headers to the next record. */
  private @Nullable LogRecord followOrNull() throws IOException {
    long at = endPosition;
    while (at + Entry.HEADER_WORD_BYTES <= limit) {
      int headerWord = window.intAt(at);
      int payload = headerWord & Entry.LENGTH_MASK;
      if (!Entry.isComplete(headerWord) || Entry.end(at, payload) > limit) {
        return null;
      }
      if (!Entry.isMetadata(headerWord)) {
        LogRecord record = intactOrNull(at, payload - Entry.PREFIX_BYTES);
        return record != null && continues(record) ? advancePast(record, at) : null;
      }
      at = Entry.end(at, payload);
    }
    return null;
  }

  /** Searches for the next record at every position after the previous record. */
  private @Nullable LogRecord searchOrNull() throws IOException {
    long last = limit - Entry.OVERHEAD_BYTES - LogRecord.HEADER_BYTES;
    long zerosFrom = endPosition;
    for (long at = endPosition; at <= last && at - zerosFrom <= maxSearchedZeros; at += 4) {
      if (window.longAt(at + Entry.OVERHEAD_BYTES) == 0) {
        // Preallocated files are mostly zeros, and no record begins with a zero. Subtract
        // the 4 that the loop adds.
        at += (window.zerosAt(at + Entry.OVERHEAD_BYTES) & -4) - 4;
        continue;
      }
      zerosFrom = at;
      int start = window.intAt(at + Entry.OVERHEAD_BYTES);
      if (start != DATA_START && start != EPOCH_START) {
        continue;
      }
      LogRecord record =
          intactOrNull(at, window.intAt(at + Entry.OVERHEAD_BYTES + RECORD_LENGTH_POSITION));
      if (record == null || record.epoch() != segment.epoch() || !hasValidMark(at, record)) {
        continue;
      }
      if (continues(record)) {
        return advancePast(record, at);
      }
      if (record.baseOffset() >= nextOffset) {
        recordsBeyond++;
        if (afterGap == null) {
          afterGap =
              new SegmentCursor(
                  window, segment, limit, at, record.baseOffset(), record.previousCrc());
        }
        durableMark = Math.max(durableMark, mark(at));
      }
    }
    return null;
  }

  private boolean continues(LogRecord record) {
    return record.epoch() == segment.epoch()
        && record.baseOffset() == nextOffset
        && record.previousCrc() == lastCrc;
  }

  private LogRecord advancePast(LogRecord record, long at) throws IOException {
    if (hasValidMark(at, record)) {
      durableMark = Math.max(durableMark, mark(at));
    }
    afterGap = null;
    recordPosition = at;
    endPosition = Entry.end(at, Entry.PREFIX_BYTES + record.lengthBytes());
    nextOffset = record.endOffset();
    lastCrc = record.crc();
    return record;
  }

  private @Nullable LogRecord intactOrNull(long at, int length) throws IOException {
    long start = at + Entry.OVERHEAD_BYTES;
    if (length < LogRecord.HEADER_BYTES || length > LogRecord.MAX_BYTES || start + length > limit) {
      return null;
    }
    boolean lengthsAgree =
        window.intAt(at) == Entry.PREFIX_BYTES + length
            && window.intAt(start + RECORD_LENGTH_POSITION) == length;
    if (!lengthsAgree && !matchesCrc(start, length)) {
      return null;
    }
    try {
      return LogRecord.parse(window.copy(start, length));
    } catch (CorruptRecordException e) {
      return null;
    }
  }

  /** Checks a record in small pieces, so that a damaged length cannot exhaust the heap. */
  private boolean matchesCrc(long start, int length) throws IOException {
    int crcPosition = LogRecord.HEADER_BYTES - Integer.BYTES;
    CRC32C crc = new CRC32C();
    crc.update(window.copy(start, crcPosition));
    for (int done = LogRecord.HEADER_BYTES; done < length; done += Disk.PAGE_BYTES) {
      crc.update(window.copy(start + done, Math.min(Disk.PAGE_BYTES, length - done)));
    }
    return (int) crc.getValue() == window.intAt(start + crcPosition);
  }

  /** Returns the durable mark of the entry at this position: how far the log was fsynced then. */
  private long mark(long at) throws IOException {
    return window.longAt(at + Entry.HEADER_WORD_BYTES);
  }

  /**
   * True if the checksum of the entry's durable mark matches. It includes a random number of the
   * segment, the <i>salt</i>, so a user's value that looks like an entry does not pass.
   */
  private boolean hasValidMark(long at, LogRecord record) throws IOException {
    int check = window.intAt(at + Entry.HEADER_WORD_BYTES + Long.BYTES);
    return check == Entry.check(segment.salt(), mark(at), record.crc());
  }
}
