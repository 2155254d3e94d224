package io.cairn.spring;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.google.common.base.Throwables;
import io.cairn.api.Failure;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Repeats and awaits the client's asynchronous calls, which no interrupt cancels. */
final class BlockingCalls {

  private static final Duration LONGEST_WAIT_FOR_TURN = Duration.ofSeconds(30);
  private static final Executor AFTER_PAUSE =
      CompletableFuture.delayedExecutor(50, MILLISECONDS, Runnable::run);

  private BlockingCalls() {}

  /** Repeats a call while the client has too many under way, as a blocking call would wait. */
  static <T extends @Nullable Object> CompletableFuture<T> inTurn(
      Supplier<CompletableFuture<T>> call) {
    return repeat(
        call, failure -> has(failure, Failure.TOO_MANY_OUTSTANDING), LONGEST_WAIT_FOR_TURN);
  }

  static <T extends @Nullable Object> CompletableFuture<T> repeat(
      Supplier<CompletableFuture<T>> call, Predicate<Throwable> isPassing, Duration limit) {
    long startNanos = System.nanoTime();
    return call.get()
        .exceptionallyCompose(failure ->
            limit.isNegative() || !isPassing.test(failure)
                ? CompletableFuture.failedFuture(failure)
                : CompletableFuture.supplyAsync(
                        () -> limit.minusNanos(System.nanoTime() - startNanos), AFTER_PAUSE)
                    .thenCompose(left -> repeat(call, isPassing, left)));
  }

  /** Returns a future that fails after this time. The call itself continues. */
  static <T extends @Nullable Object> CompletableFuture<T> within(
      Duration limit, CompletableFuture<T> call) {
    return call.copy().orTimeout(NANOSECONDS.convert(limit), NANOSECONDS);
  }

  /** Waits for a result. An interrupt does not end the wait, and stays set. */
  static <T extends @Nullable Object> T await(CompletableFuture<T> call) {
    try {
      return call.join();
    } catch (CompletionException failed) {
      Throwable cause = causeOf(failed);
      Throwables.throwIfUnchecked(cause);
      throw new IllegalStateException(
          "Cairn did not answer within cairn.cache.deadline. A write may still be applied.", cause);
    }
  }

  static Throwable causeOf(Throwable failure) {
    Throwable cause = failure.getCause();
    return failure instanceof CompletionException && cause != null ? cause : failure;
  }

  static boolean has(Throwable failure, Failure reason) {
    return causeOf(failure) instanceof CairnException failed && failed.reason() == reason;
  }

  /**
   * True if the store is slow or away. False if it refuses the call, for example for permissions.
   */
  static boolean isOutage(Throwable failure) {
    return causeOf(failure) instanceof CairnException failed
        ? failed.reason().isRetryable() || failed.outcomeUnknown()
        : causeOf(failure) instanceof TimeoutException;
  }

  static void requireMayBlock(CairnClient client) {
    if (!client.mayBlock()) {
      throw new IllegalStateException(
          "A callback of an asynchronous call must not wait for Cairn: use thenApplyAsync.");
    }
  }

  /** True on the threads of Reactor and Netty. Goes by names, because Netty is often shaded. */
  static boolean isEventLoop() {
    for (Class<?> type = Thread.currentThread().getClass();
        type != null;
        type = type.getSuperclass()) {
      if (type.getName().endsWith(".FastThreadLocalThread")
          || Stream.of(type.getInterfaces())
              .anyMatch(each -> each.getName().equals("reactor.core.scheduler.NonBlocking"))) {
        return true;
      }
    }
    return false;
  }
}
