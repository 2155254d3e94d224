package io.cairn.node.trace;

import java.util.ArrayList;
import java.util.List;

/**
 * The latest periods in which something made no progress. Many calls suffer from one stall, so it
 * is noted once, and a slow call looks it up. One thread at a time adds; any thread reads.
 */
public final class Stalls {
  private static final int KEPT = 32;

  /**
   * @param offset the log offset at which it was stuck; calls that needed less were not delayed
   */
  record Stall(long fromNanos, long toNanos, long offset, int peer) {}

  private final Stage stage;
  private volatile List<Stall> latest = List.of();

  public Stalls(Stage stage) {
    this.stage = stage;
  }

  /** Notes a stall. If it is the last one again, only the end of that is corrected. */
  public void add(long fromNanos, long toNanos, long offset, int peer) {
    List<Stall> next = new ArrayList<>(latest);
    Stall last = next.isEmpty() ? null : next.getLast();
    if (last != null && last.offset == offset && last.peer == peer && fromNanos < last.toNanos) {
      next.set(next.size() - 1, new Stall(last.fromNanos, toNanos, offset, peer));
    } else {
      if (next.size() == KEPT) {
        next.remove(0);
      }
      next.add(new Stall(fromNanos, toNanos, offset, peer));
    }
    latest = next;
  }

  /** Claims the stalls between two times, for a call that needs the log up to the offset. */
  public void explain(Breakdown time, long fromNanos, long toNanos, long offset) {
    for (Stall stall : latest) {
      if (stall.offset <= offset) {
        time.claim(stage, stall, fromNanos, toNanos);
      }
    }
  }
}
