package io.cairn.client;

import com.google.common.util.concurrent.Uninterruptibles;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * The open locks, elections, watches and {@code KeptKey}s of a client. When the client is closed,
 * it ends them before it disconnects, in two steps. First the user's code is told to stop. Then
 * each resource sends its last writes, such as the release of a lock or the cursor of a watch.
 * Thread-safe.
 */
final class OpenResources {
  /** How long a close waits for the user's code, and then again for the nodes. */
  static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

  static final CompletableFuture<?> DONE = CompletableFuture.completedFuture(null);

  /** Something that must end before its client does. Neither step may block. */
  interface Resource {
    /** Tells the user's code to stop. The future completes when it has. */
    CompletableFuture<?> stop();

    /** Begins the last writes, and passes them to {@link OpenResources#finishBeforeEnd}. */
    default void leave() {}
  }

  private final CompletableFuture<Boolean> ended = new CompletableFuture<>();

  // Guarded by this
  private final Set<Resource> open = new HashSet<>();

  @SuppressWarnings("UndefinedEquals") // identity is meant
  private final Set<CompletableFuture<?>> lastWrites = new HashSet<>();

  private boolean isEnding;

  /**
   * @throws CairnException if the client is being closed
   */
  synchronized void add(Resource resource) {
    if (isEnding) {
      throw CairnException.closedMeanwhile();
    }
    open.add(resource);
  }

  synchronized void remove(Resource resource) {
    open.remove(resource);
  }

  synchronized boolean isEmpty() {
    return open.isEmpty() && lastWrites.isEmpty();
  }

  /**
   * Makes {@link #end} wait for a write. Returns a future that completes when the write has
   * succeeded, failed or been given up.
   */
  CompletableFuture<?> finishBeforeEnd(CompletableFuture<?> write) {
    CompletableFuture<Boolean> over = write.handle((result, failure) -> true);
    synchronized (this) {
      lastWrites.add(over);
    }
    var _ = over.thenRun(() -> forget(over)); // it does not fail
    return over;
  }

  @SuppressWarnings("CollectionUndefinedEquality") // identity is meant
  private synchronized void forget(CompletableFuture<?> write) {
    lastWrites.remove(write);
  }

  /**
   * Ends all resources. Only the first call waits, because a later call may come from the user's
   * code that the first is waiting for. The future completes when all resources have ended.
   */
  CompletableFuture<?> end() {
    List<Resource> all;
    synchronized (this) {
      if (isEnding) {
        return ended;
      }
      isEnding = true;
      all = List.copyOf(open);
    }
    await(allOf(all.stream().map(Resource::stop).toList()), TIMEOUT_NANOS);
    all.forEach(Resource::leave);
    List<CompletableFuture<?>> writes;
    synchronized (this) {
      writes = List.copyOf(lastWrites);
    }
    await(allOf(writes), TIMEOUT_NANOS);
    writes.forEach(write -> write.complete(null));
    ended.complete(true);
    return ended;
  }

  static CompletableFuture<?> allOf(List<? extends CompletableFuture<?>> futures) {
    return CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new));
  }

  /** Waits for a future, however it ends. An interrupt does not end the wait, and stays set. */
  static void await(CompletableFuture<?> future, long nanos) {
    try {
      Uninterruptibles.getUninterruptibly(future, nanos, TimeUnit.NANOSECONDS);
    } catch (ExecutionException | TimeoutException givenUp) {
      // Giving up is safe: locks and kept keys expire, and a watch repeats its last changes.
    }
  }
}
