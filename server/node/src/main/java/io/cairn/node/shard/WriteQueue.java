package io.cairn.node.shard;

import java.util.concurrent.TimeUnit;

/**
 * Sheds load: refuses the writes that a shard would not confirm before their deadline. Without it,
 * every write of an overloaded shard would be carried out after its client had given up. The wait
 * is predicted from the bytes that are ahead, and the rate at which the last writes were confirmed.
 * Used by the thread that runs the replica.
 */
final class WriteQueue {
  /** So many writes always enter, so that the pace stays known. They share a few syncs. */
  private static final int LEAST_WRITES = 16;

  /** The part of its remaining time that a write may be expected to wait. */
  private static final double WAITING_SHARE = 0.75;

  /** The rate is measured over this time, and only while writes wait. */
  private static final long WINDOW_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  /** Stands for the work of a write that does not depend on its size. */
  private static final int WRITE_BYTES = 512;

  /**
   * Caps the estimate at this multiple of the newest measurement, so that one pause is soon
   * forgotten.
   */
  private static final int MOST_CAUTION = 4;

  private int writes;
  private long bytes;

  private long windowStartNanos;
  private long windowBytes;
  private long windowShortestNanos;

  /** 0 unless every write of the last window was slow: only then does a queue limit the rate. */
  private double nanosPerByte;

  /** Returns false if the write is to be refused. */
  boolean tryEnter(PendingWrite write, int recordBytes, long nowNanos) {
    long deadlineNanos = write.deadlineNanos();
    if (deadlineNanos != Long.MAX_VALUE && isHopeless(deadlineNanos - nowNanos)) {
      return false;
    }
    if (writes == 0 && nowNanos - windowStartNanos > 5 * WINDOW_NANOS) {
      nanosPerByte = 0;
    }
    write.queuedBytes = WRITE_BYTES + recordBytes;
    writes++;
    bytes += write.queuedBytes;

    return true;
  }

  private boolean isHopeless(long leftNanos) {
    return leftNanos <= 0
        || (writes >= LEAST_WRITES && bytes * nanosPerByte > WAITING_SHARE * leftNanos);
  }

  void leave(PendingWrite write, long nowNanos) {
    if (write.queuedBytes == 0) {
      return;
    }
    writes--;
    bytes -= write.queuedBytes;
    if (write.isConfirmed()) {
      measure(write, nowNanos);
    }
    write.queuedBytes = 0;
    if (writes == 0) {
      // A queue that keeps running empty completes no window, which could correct the estimate.
      nanosPerByte /= 2;
      windowBytes = 0;
    }
  }

  private void measure(PendingWrite confirmed, long nowNanos) {
    long passedNanos = nowNanos - windowStartNanos;
    if (windowBytes > 0 && passedNanos >= WINDOW_NANOS) {
      double measured = (double) passedNanos / windowBytes;
      // A store takes writes in bursts, so a slow window is remembered for a while.
      nanosPerByte =
          windowShortestNanos < WINDOW_NANOS / 4
              ? 0
              : Math.max(
                  measured, Math.min(MOST_CAUTION * measured, (3 * nanosPerByte + measured) / 4));
      windowBytes = 0;
    }
    if (windowBytes == 0) {
      windowStartNanos = nowNanos;
      windowShortestNanos = Long.MAX_VALUE;
    }
    windowBytes += confirmed.queuedBytes;
    windowShortestNanos = Math.min(windowShortestNanos, nowNanos - confirmed.beganNanos());
  }
}
