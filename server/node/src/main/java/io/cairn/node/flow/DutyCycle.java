package io.cairn.node.flow;

/**
 * Limits recurring work to a fraction of the time: the longer a run took, the longer the pause
 * after it.
 */
public final class DutyCycle {

  private final int parts;
  private final long savedNanos;
  private final long longestNanos;
  private long dueNanos;

  /**
   * @param parts the work gets one part in this many
   * @param savedNanos unused time is saved for this long, so that a short burst need not wait
   * @param longestNanos longer work counts as this long, which limits the rest after it
   */
  public DutyCycle(int parts, long savedNanos, long longestNanos, long nowNanos) {
    this.parts = parts;
    this.savedNanos = savedNanos;
    this.longestNanos = longestNanos;
    dueNanos = nowNanos - savedNanos;
  }

  public boolean isDue(long nowNanos) {
    return nowNanos - dueNanos >= 0;
  }

  public void onWork(long beganNanos, long tookNanos) {
    long creditNanos = Math.min(beganNanos - dueNanos, savedNanos);
    dueNanos =
        beganNanos
            + Math.min(
                parts * Math.min(tookNanos, longestNanos) - creditNanos, parts * longestNanos);
  }
}
