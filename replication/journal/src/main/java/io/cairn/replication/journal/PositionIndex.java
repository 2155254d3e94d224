package io.cairn.replication.journal;

import java.util.concurrent.atomic.AtomicLong;

/**
 * The positions of some of a segment's records, for readers that begin in the middle. The log
 * thread writes, any thread reads.
 */
final class PositionIndex {
  private static final int STRIDE_BYTES = 1 << 20;

  private final long[] offsets;
  private final long[] positions;
  private final int[] previousCrcs;
  private volatile int count;
  private final AtomicLong endPosition = new AtomicLong();
  private long nextPosition = STRIDE_BYTES;

  PositionIndex(long segmentBytes) {
    int size = (int) (segmentBytes / STRIDE_BYTES) + 1;
    offsets = new long[size];
    positions = new long[size];
    previousCrcs = new int[size];
  }

  /** End of the last record that readers may see. */
  long endPosition() {
    return endPosition.get();
  }

  void endPosition(long position) {
    endPosition.setRelease(position);
  }

  void maybeAdd(long offset, long position, int previousCrc) {
    int at = count;
    if (position >= nextPosition && at < offsets.length) {
      offsets[at] = offset;
      positions[at] = position;
      previousCrcs[at] = previousCrc;
      nextPosition = position + STRIDE_BYTES;
      count = at + 1;
    }
  }

  /** Returns a cursor at this offset's record or somewhere before it. */
  SegmentCursor cursorBefore(long offset, FileWindow window, SegmentInfo segment, long limit) {
    int at = count - 1;
    while (at >= 0 && offsets[at] > offset) {
      at--;
    }
    return at < 0
        ? new SegmentCursor(window, segment, limit)
        : new SegmentCursor(window, segment, limit, positions[at], offsets[at], previousCrcs[at]);
  }
}
