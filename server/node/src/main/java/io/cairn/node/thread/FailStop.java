package io.cairn.node.thread;

import io.cairn.replication.core.Invariant;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Stops the node for good after a failure. Nothing is confirmed afterwards, because each
 * confirmation checks {@link #hasFailed} first.
 */
public final class FailStop {

  /**
   * The reason why the node stopped.
   *
   * @param reason a sentence
   * @param storeIsSound true if the store may be closed cleanly, because nothing suggests that its
   *     contents are wrong
   */
  public record Failure(String reason, Throwable cause, boolean storeIsSound) {}

  private final AtomicReference<@Nullable Failure> failure = new AtomicReference<>();
  private final Consumer<Failure> onFailure;
  private final Set<Runnable> wakeUps = ConcurrentHashMap.newKeySet();

  /**
   * @param onFailure called once, on the thread that found the failure, so it must not wait for
   *     that thread
   */
  public FailStop(Consumer<Failure> onFailure) {
    this.onFailure = onFailure;
  }

  public void fail(String what, Throwable cause) {
    String message = cause.getMessage();
    Failure found =
        new Failure(
            what + ": " + (message == null ? cause.toString() : message),
            cause,
            !(cause instanceof Invariant.Violation));
    if (failure.compareAndSet(null, found)) {
      wakeUps.forEach(Runnable::run);
      onFailure.accept(found);
    }
  }

  /**
   * Registers a callback that wakes a waiting thread after a failure. It must not block or throw.
   */
  void onFailureWake(Runnable wakeUp) {
    wakeUps.add(wakeUp);
  }

  /** Removes the callback of a thread that has ended, so that its memory can be freed. */
  void forget(Runnable wakeUp) {
    wakeUps.remove(wakeUp);
  }

  public boolean hasFailed() {
    return failure.get() != null;
  }

  public @Nullable Failure failureOrNull() {
    return failure.get();
  }
}
