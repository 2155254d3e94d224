package io.cairn.replication.journal;

import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The positions of some of a segment's records, for readers that begin in the middle. The log
 * thread writes, any thread reads.
 */
final class PositionIndex {
  private static final int STRIDE_BYTES = 1 << 20;

  private record Place(long offset, long position, int previousCrc) {}

  private final NavigableMap<Long, Place> byOffset = new ConcurrentSkipListMap<>();
  private final AtomicLong endPosition = new AtomicLong();
  private long nextPosition = STRIDE_BYTES;

  /** End of the last record that readers may see. */
  long endPosition() {
    return endPosition.get();
  }

  void endPosition(long position) {
    endPosition.setRelease(position);
  }

  void maybeAdd(long offset, long position, int previousCrc) {
    if (position >= nextPosition) {
      byOffset.put(offset, new Place(offset, position, previousCrc));
      nextPosition = position + STRIDE_BYTES;
    }
  }

  /** Returns a cursor at this offset's record or somewhere before it. */
  SegmentCursor cursorBefore(long offset, FileWindow window, SegmentInfo segment, long limit) {
    Map.Entry<Long, Place> before = byOffset.floorEntry(offset);
    Place at =
        before == null
            ? new Place(segment.baseOffset(), 0, segment.previousCrc())
            : before.getValue();
    return new SegmentCursor(window, segment, limit, at.position, at.offset, at.previousCrc);
  }
}
