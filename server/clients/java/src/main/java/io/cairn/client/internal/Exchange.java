package io.cairn.client.internal;

/**
 * One request on its way to a node and back: by a gRPC call of its own ({@link SingleExchange}) or
 * on the node's stream ({@link NodeStream}). It reports its answer or failure once to its {@link
 * Call}, on any thread, and never before the request is sent in full.
 */
interface Exchange {

  /** Sends the request; called once. The exchange may end before this returns. */
  void start();

  /** Ends the exchange with a failure, unless it has already ended. Thread-safe. */
  void cancel(String why);

  /** The deadline, in terms of {@link System#nanoTime}. */
  long deadlineNanos();

  /** True if the exchange has ended or timed out. */
  boolean isOver();

  /** The deadline has passed. The exchange ends, or plans a later deadline. */
  void onTimeout();
}
