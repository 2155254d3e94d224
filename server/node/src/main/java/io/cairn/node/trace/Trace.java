package io.cairn.node.trace;

import org.jspecify.annotations.Nullable;

/** The waits of one call. The threads that work for the call add them, one after the other. */
public class Trace {
  /** For work whose time nobody explains. */
  public static final Trace NONE = new Trace();

  private @Nullable Wait last;

  /** Adds a wait that begins now, and returns it. A wait must not be added twice. */
  public final <W extends Wait> W add(W wait) {
    if (this != NONE) {
      wait.previous = last;
      last = wait;
    }
    return wait;
  }

  /** Divides the time of the call among the stages. */
  public final Breakdown explain(long arrivedNanos, long nowNanos, JvmPauses pauses) {
    Breakdown time = new Breakdown(arrivedNanos, nowNanos);
    pauses.explain(time, arrivedNanos, nowNanos);
    // The newest first, so that the parts of a transaction come before the wait for all of it.
    for (Wait wait = last; wait != null; wait = wait.previous) {
      wait.explain(time);
    }
    time.claimRest(last != null);
    return time;
  }
}
