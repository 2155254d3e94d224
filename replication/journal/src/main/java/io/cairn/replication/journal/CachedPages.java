package io.cairn.replication.journal;

import java.nio.MappedByteBuffer;

/**
 * Checks whether the page cache still holds the preallocated zeros that a busy log is about to
 * overwrite. One check then saves rewriting many pages. A wrong answer costs only time. Only the
 * appending thread may use it.
 */
final class CachedPages {

  static final int WINDOW_BYTES = 64 << 10;

  /** An answer is trusted this long, because the kernel may evict the pages at any time. */
  private static final long TRUSTED_NANOS = 500_000_000;

  /**
   * A log that is slower than this would not use up a checked window in time, so it makes no
   * checks.
   */
  private static final long BUSY_NANOS = TRUSTED_NANOS / (WINDOW_BYTES / Disk.PAGE_BYTES);

  private final Disk disk;
  private final MappedByteBuffer mapping;
  private long lastPageNanos;
  private long askedNanos;
  private long windowEnd;
  private boolean isWindowCached;

  CachedPages(Disk disk, MappedByteBuffer mapping, long nowNanos) {
    this.disk = disk;
    this.mapping = mapping;
    lastPageNanos = nowNanos - BUSY_NANOS;
  }

  /** True if the page at this position is known to be cached. Positions must ascend. */
  boolean has(long page, long nowNanos) {
    boolean isBusy = nowNanos - lastPageNanos < BUSY_NANOS;
    lastPageNanos = nowNanos;
    if (page >= windowEnd || nowNanos - askedNanos > TRUSTED_NANOS) {
      if (!isBusy) {
        return false;
      }
      askedNanos = nowNanos;
      windowEnd = Math.min(mapping.capacity(), page + WINDOW_BYTES);
      isWindowCached = disk.isCached(mapping, (int) page, (int) windowEnd);
    }
    return isWindowCached;
  }

  /** The end of the pages for which the last true answer holds. */
  long windowEnd() {
    return windowEnd;
  }
}
