package io.cairn.node.trace;

import org.jspecify.annotations.Nullable;

/**
 * Something that a call waits for. The objects that already stand for such a wait extend this class
 * and note a few times, so tracing allocates nothing. Only a slow call is asked to explain itself.
 *
 * <p>The times are those of {@link System#nanoTime}, or 0 for something that has not happened yet.
 * They are not volatile: only a call that times out is explained while it still waits, and a stale
 * time then only makes the explanation less accurate.
 */
public abstract class Wait {
  /** The wait that was added to the same {@link Trace} before this one. */
  @Nullable Wait previous;

  /** Claims the time of this wait, which may not have ended. May be called from any thread. */
  protected abstract void explain(Breakdown time);
}
