package io.cairn.cli.data;

import io.cairn.client.BelowLevelException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Repeats the put of a row that was applied on fewer replicas than its consistency level requires.
 * That happens when a busy replica is out of sync for a moment. Like any put of an import, the
 * repeated put overwrites what other clients wrote.
 */
final class PutAgain {
  private static final long PAUSE_MILLIS = 500;
  private static final long PATIENCE_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final Predicate<Throwable> isBelowLevel;
  private final Executor later;
  private final long patienceNanos;

  PutAgain() {
    this(
        BelowLevelException.class::isInstance,
        CompletableFuture.delayedExecutor(PAUSE_MILLIS, TimeUnit.MILLISECONDS),
        PATIENCE_NANOS);
  }

  /**
   * @param later runs the next attempt
   */
  PutAgain(Predicate<Throwable> isBelowLevel, Executor later, long patienceNanos) {
    this.isBelowLevel = isBelowLevel;
    this.later = later;
    this.patienceNanos = patienceNanos;
  }

  CompletableFuture<Long> put(Supplier<CompletableFuture<Long>> put) {
    CompletableFuture<Long> result = new CompletableFuture<>();
    attempt(put, System.nanoTime(), result);
    return result;
  }

  private void attempt(
      Supplier<CompletableFuture<Long>> put, long beganNanos, CompletableFuture<Long> result) {
    // The returned stage is not needed, because its callback does not throw.
    var unused =
        put.get()
            .whenComplete(
                (version, failure) -> {
                  if (failure == null) {
                    result.complete(version);
                  } else if (isBelowLevel.test(failure)
                      && System.nanoTime() - beganNanos < patienceNanos) {
                    later.execute(() -> attempt(put, beganNanos, result));
                  } else {
                    result.completeExceptionally(failure);
                  }
                });
  }
}
