package io.cairn.cli.bench;

import java.util.concurrent.CompletableFuture;

/** The system that a benchmark measures. */
interface BenchTarget {

  /**
   * Starts an operation without blocking. The future of a get contains null if there is no such
   * key. Futures fail as those of the client do.
   */
  CompletableFuture<?> send(Request request);
}
