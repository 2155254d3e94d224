package io.cairn.spring;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Keeps the writes of one cache in order, although their callers may not wait for them. A key has
 * at most one write under way and one waiting: a newer write replaces the waiting one. Thread-safe.
 */
final class PendingWrites {

  private static final class Write {
    final CompletableFuture<Boolean> result = new CompletableFuture<>();
    final CompletableFuture<Boolean> ended = result.exceptionally(failure -> false);
    Supplier<CompletableFuture<?>> call;
    boolean isSent;

    Write(Supplier<CompletableFuture<?>> call) {
      this.call = call;
    }
  }

  // Guarded by this, like the fields of each write
  private final Map<String, Write> sinceClear = new HashMap<>();
  private Write clear = new Write(CompletableFuture::new);

  PendingWrites() {
    clear.isSent = true; // stands for a clear that has long ended
    clear.result.complete(true);
  }

  /** Sends a write that replaces the whole entry, after the earlier writes of its key. */
  CompletableFuture<?> write(String key, Supplier<CompletableFuture<?>> call) {
    Write write = new Write(call);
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
    var _ = write.ended.thenRun(() -> forget(key, write)); // it does not fail
    return sendAfter(before, write);
  }

  private synchronized void forget(String key, Write write) {
    sinceClear.remove(key, write);
  }

  /** Sends a clear after all earlier writes, and before all later ones. */
  CompletableFuture<?> clear(Supplier<CompletableFuture<?>> call) {
    Write write = new Write(call);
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
            .handle((answer, failure) ->
                failure == null
                    ? write.result.complete(true)
                    : write.result.completeExceptionally(failure));
    return write.result;
  }

  private synchronized Supplier<CompletableFuture<?>> take(Write write) {
    write.isSent = true;
    return write.call;
  }

  /** Completes when the key's writes so far have succeeded or failed. */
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
