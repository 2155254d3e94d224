package io.cairn.replication.core;

import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Ends all nodes of a test's cluster at the same time. A node that stops after the others waits
 * seconds for a majority that never comes. A parallel stream does not help on two processors.
 */
public final class AtOnce {
  private AtOnce() {}

  /** Runs the action for each node on a thread of its own, and waits for all. */
  public static <T> void forEach(Collection<T> nodes, Consumer<T> action) {
    CompletableFuture.allOf(
            nodes.stream()
                .map(node ->
                    CompletableFuture.runAsync(
                        () -> action.accept(node), task -> new Thread(task).start()))
                .toArray(CompletableFuture<?>[]::new))
        .join();
  }
}
