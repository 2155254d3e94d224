package io.cairn.replication.core.log;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.record.LogRecord;

/**
 * Tracks the records that the log must keep, so that the {@link RetryWindow} can be rebuilt after a
 * restart. Their total size is limited.
 */
public final class KeptRecords {
  private long maxBytes;

  /** The records' lengths, by their last offsets. */
  private final OffsetQueue<Integer> lengths = new OffsetQueue<>();

  private long startOffset;
  private long bytes;

  public KeptRecords(long maxBytes, long offset) {
    this.maxBytes = maxBytes;
    startOffset = offset;
  }

  /** Sets {@link #startOffset()}. Allowed only while no record is kept. */
  public void restartAt(long offset) {
    Invariant.check(lengths.size() == 0, "records are kept already; how many", lengths.size());
    startOffset = offset;
  }

  /**
   * Keeps the next record. Drops the oldest records while they lie before the retry window or the
   * total size exceeds the limit.
   */
  public void add(LogRecord record, long windowStartOffset) {
    lengths.add(record.endOffset() - 1, record.lengthBytes());
    bytes += record.lengthBytes();
    dropOldest(windowStartOffset);
  }

  /** Changes the limit, and frees what is beyond it or before the window. */
  public void limit(long newMaxBytes, long windowStartOffset) {
    maxBytes = newMaxBytes;
    dropOldest(windowStartOffset);
    lengths.shrink();
  }

  private void dropOldest(long windowStartOffset) {
    while (bytes > maxBytes || lengths.hasBelow(windowStartOffset)) {
      startOffset = lengths.firstOffset() + 1;
      bytes -= lengths.removeFirst();
    }
  }

  /** The log was cut at this offset. */
  public void cut(long endOffset) {
    for (int length : lengths.removeFrom(endOffset)) {
      bytes -= length;
    }
    startOffset = Math.min(startOffset, endOffset);
  }

  /** Returns the first log offset that must be kept to rebuild the {@link RetryWindow}. */
  public long startOffset() {
    return startOffset;
  }
}
