package io.cairn.node.kv.read;

/**
 * Measures how busy the readers would be if each read had a thread of its own. The threads' own
 * time does not tell, because with hints one thread keeps dozens of reads in flight. Not
 * thread-safe.
 */
final class Occupancy {
  private final int threads;
  private int reads;
  private long sinceNanos;
  private long busyNanos;

  Occupancy(int threads) {
    this.threads = threads;
  }

  /** Notes that reads have arrived, or with a negative number that they have ended. */
  void add(int count, long nowNanos) {
    busyNanos(nowNanos);
    reads += count;
  }

  boolean isFull() {
    return reads >= threads;
  }

  /** Returns the time of all reads so far, of which at most one for each thread counts at once. */
  long busyNanos(long nowNanos) {
    if (reads == 0 || nowNanos - sinceNanos > 0) { // threads read the clock before their turn
      busyNanos += Math.min(reads, threads) * (nowNanos - sinceNanos);
      sinceNanos = nowNanos;
    }
    return busyNanos;
  }
}
