package io.cairn.spring;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Keeps the writes of one {@code CairnCache} in order, although their callers may not wait for
 * them. A key has at most one write in flight and one waiting: a newer write replaces the waiting
 * one. Thread-safe.
 *
 * <p>A write that fails may leave a stale entry in the store. Its caller gets the failure at once,
 * but the write <i>ends</i> only when that entry is removed, which is retried for as long as the
 * client is open. Later writes of the key wait for that end.
 */
final class PendingWrites {

  /** With this many failed writes, further writes become one clear, which bounds the memory. */
  static final int MAX_FAILED = 256;

  /** Stands for the key of a clear. No entry has it. */
  private static final String ALL_KEYS = "";

  private static final Executor AFTER_PAUSE =
      CompletableFuture.delayedExecutor(500, TimeUnit.MILLISECONDS, Runnable::run);

  interface Request extends Supplier<CompletableFuture<?>> {}

  private static final class Write {
    final CompletableFuture<Boolean> result = new CompletableFuture<>();
    final CompletableFuture<Boolean> ended = new CompletableFuture<>();
    final String key;
    final Request removal;
    Request call;
    boolean isSent;

    Write(String key, Request call, Request removal) {
      this.key = key;
      this.call = call;
      this.removal = removal;
    }
  }

  private final Request clearAll;
  private final BooleanSupplier isClosed;

  // Guarded by this, like the fields of each write

  /** The newest unfinished write of each key since the last {@link #clear}. */
  private final Map<String, Write> sinceClear = new HashMap<>();

  /** The keys whose stale entries are still to be removed. */
  private final Set<String> failedKeys = new HashSet<>();

  private Write clear; // the newest clear

  PendingWrites(Request clearAll, BooleanSupplier isClosed) {
    this.clearAll = clearAll;
    this.isClosed = isClosed;
    clear = new Write(ALL_KEYS, clearAll, clearAll);
    clear.isSent = true; // stands for a clear that has long ended
    clear.ended.complete(true);
  }

  /**
   * Sends a write that replaces the whole entry, after the earlier writes of its key.
   *
   * @param eviction removes the entry if the write fails
   */
  CompletableFuture<?> write(String key, Request call, Request eviction) {
    if (isOverflowing()) {
      return clear();
    }
    Write write = new Write(key, call, eviction);
    CompletableFuture<?> before;
    synchronized (this) {
      Write last = sinceClear.get(key);
      if (last != null && !last.isSent) {
        last.call = call;
        return last.result;
      }
      before = ended(key);
      sinceClear.put(key, write);
    }
    return sendAfter(before, write);
  }

  /** A clear that has failed, or waits for a failed write, holds up all later writes. */
  private synchronized boolean isOverflowing() {
    int heldUp = failedKeys.isEmpty() || clear.ended.isDone() ? 0 : sinceClear.size();
    return failedKeys.size() + heldUp >= MAX_FAILED;
  }

  /**
   * Stores the result of a load, unless a write of the key is under way, which makes it obsolete.
   *
   * @param call never fails
   */
  CompletableFuture<?> fill(String key, Request call) {
    Write write = new Write(key, call, call);
    synchronized (this) {
      if (!ended(key).isDone()) {
        return completedFuture(false);
      }
      write.isSent = true; // no write may replace it, and inherit its removal
      sinceClear.put(key, write);
    }
    return sendAfter(completedFuture(true), write);
  }

  /** Sends a clear after all earlier writes, and before all later ones. */
  CompletableFuture<?> clear() {
    Write write = new Write(ALL_KEYS, clearAll, clearAll);
    CompletableFuture<?> before;
    synchronized (this) {
      if (!clear.isSent) { // it also replaces the writes that wait for it
        CompletableFuture<?> result = clear.result;
        sinceClear.values().forEach(waiting -> waiting.call = () -> result);
        return result;
      }
      before = allEnded();
      sinceClear.clear();
      clear = write;
    }
    return sendAfter(before, write);
  }

  private CompletableFuture<?> sendAfter(CompletableFuture<?> before, Write write) {
    var _ = // the callback handles both endings
        before
            .thenCompose(ended -> take(write).get())
            .handle((answer, failure) -> {
              if (failure == null) {
                end(write);
                return write.result.complete(true);
              }
              removeLater(write);
              return write.result.completeExceptionally(failure);
            });
    return write.result;
  }

  private synchronized Request take(Write write) {
    write.isSent = true;
    return write.call;
  }

  private void removeLater(Write failed) {
    if (isClosed.getAsBoolean()) {
      end(failed);
      return;
    }
    synchronized (this) {
      failedKeys.add(failed.key);
    }
    var _ = // the callback handles both endings
        completedFuture(failed.removal)
            .thenComposeAsync(Request::get, AFTER_PAUSE)
            .whenComplete((answer, failure) -> {
              if (failure == null) {
                end(failed);
              } else {
                removeLater(failed);
              }
            });
  }

  private void end(Write write) {
    synchronized (this) {
      failedKeys.remove(write.key);
      sinceClear.remove(write.key, write);
    }
    write.ended.complete(true);
  }

  /** Completes with true after the key's writes so far, or with false if its entry may be stale. */
  synchronized CompletableFuture<Boolean> isCurrent(String key) {
    Write last = sinceClear.getOrDefault(key, clear);
    if (last.ended.isDone()) {
      return last.ended;
    }
    boolean waitsForRemoval =
        failedKeys.contains(key) || (!failedKeys.isEmpty() && !clear.ended.isDone());
    return waitsForRemoval ? completedFuture(false) : last.result.exceptionally(failure -> false);
  }

  /** Completes when the store has no entry left that the key's writes so far have made stale. */
  synchronized CompletableFuture<?> ended(String key) {
    return sinceClear.getOrDefault(key, clear).ended;
  }

  synchronized CompletableFuture<?> allEnded() {
    return CompletableFuture.allOf(
        Stream.concat(Stream.of(clear), sinceClear.values().stream())
            .map(write -> write.ended)
            .toArray(CompletableFuture<?>[]::new));
  }
}
