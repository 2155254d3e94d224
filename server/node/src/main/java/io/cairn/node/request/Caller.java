package io.cairn.node.request;

import io.cairn.node.trace.Trace;

/**
 * Receives the answer to one request, which came as a single call or on a pipelined stream. It
 * takes one answer; later ones are dropped. Thread-safe.
 */
public interface Caller<R> extends Refusable {

  /**
   * Answers a request that has succeeded. Its latency is recorded just before the answer is sent.
   */
  void answer(R response);

  /** The time at which the request came, by {@link System#nanoTime}. */
  long arrivedNanos();

  /** The time at which the client stops waiting; {@link Long#MAX_VALUE} for never. */
  default long deadlineNanos() {
    return Long.MAX_VALUE;
  }

  /** Collects what the request waits for, in case it turns out slow. */
  Trace trace();

  /** Names the caller to other nodes; see {@link io.cairn.node.access.Principals}. */
  String principal();

  /** Returns true if nobody waits for the answer any longer. */
  boolean isGone();

  /**
   * Registers a task that runs when the answer has been sent or the client no longer waits for it.
   * It may run for both events, and runs at once if the call has ended already.
   */
  void whenEnded(Runnable task);

  /**
   * Sends the queued answers. Queue all answers that are ready before flushing, so that they go out
   * in one message. Any thread other than the one that received the request must flush after it
   * answers.
   */
  default void flush() {}
}
