package io.cairn.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.api.FeedCursors;
import java.util.Arrays;
import java.util.Base64;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Saves the cursor of a watch in a key of the store, as base64, so that a later watch can resume
 * there ({@link WatchOptions#cursorIn}). The watch reports each batch that the program has handled,
 * and this class writes the newest cursor in the background. At most one put is in progress at a
 * time, and at most one starts per second. Thread-safe.
 */
final class KeptCursor {
  private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * The pause between puts of the cursor while no watched key changes. The cursor must still move
   * on before the log is trimmed.
   */
  private static final long QUIET_PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final ClientState state;
  private final AsyncCairnClient client;
  private final WatchOptions options;
  private final byte[] key;

  // Guarded by this
  private byte[] cursor = {};

  /** True if changes were handled since the last put began, or that put has failed. */
  private boolean isDirty;

  private long lastPutNanos;
  private CompletableFuture<?> put = CompletableFuture.completedFuture(null);

  private KeptCursor(ClientState state, WatchOptions options, byte[] key) {
    this.state = state;
    this.client = state.ownCalls();
    this.options = options;
    this.key = key;
  }

  /** Returns null if the options name no key for the cursor. */
  static @Nullable KeptCursor ofOrNull(ClientState state, WatchOptions options) {
    byte[] key = options.cursorKeyOrNull();
    return key == null ? null : new KeptCursor(state, options, key);
  }

  /**
   * Extends the message about an unusable cursor with the advice to delete the cursor's key. While
   * that key exists, every watch tries to resume from it instead of taking a snapshot.
   */
  static FailureStatus withAdvice(FailureStatus failure, WatchOptions options) {
    byte[] key = options.cursorKeyOrNull();
    return key == null || !FeedCursors.isLost(failure.failure())
        ? failure
        : failure.withMessage(
            failure.message()
                + " To begin again, first delete the key '"
                + new String(key, UTF_8)
                + "', which holds the saved cursor.");
  }

  /** Reads the stored cursor. Returns the watch's options, with that cursor if there is one. */
  CompletableFuture<WatchOptions> read() {
    return client
        .get(key, ConsistencyLevel.STRONG)
        .thenApply(kept -> kept == null ? options : options.from(decode(kept.value())));
  }

  private byte[] decode(byte[] kept) {
    try {
      return Base64.getDecoder().decode(kept);
    } catch (IllegalArgumentException other) {
      throw CairnException.of(
          FailureStatus.ofRead(
              Failure.INVALID_CURSOR,
              "The key '"
                  + new String(key, UTF_8)
                  + "' holds no cursor of a watch: choose another key, or delete it."),
          other);
    }
  }

  /** Stores the watch's first cursor. The future completes when the put has succeeded or failed. */
  synchronized CompletableFuture<?> begin(byte[] first) {
    cursor = first;
    return put();
  }

  /** Notes that the program has processed these changes. */
  synchronized void onHandled(ChangeBatch batch) {
    cursor = batch.cursor();
    // A watch of all keys also sees the writes of its own cursor, which must not count as new.
    isDirty |= batch.changes().stream().anyMatch(change -> !Arrays.equals(change.key(), key));
    long sinceNanos = state.timer().nanoTime() - lastPutNanos;
    if (put.isDone() && sinceNanos >= (isDirty ? PAUSE_NANOS : QUIET_PAUSE_NANOS)) {
      var _ = put(); // it does not fail
    }
  }

  private synchronized CompletableFuture<?> put() {
    isDirty = false;
    lastPutNanos = state.timer().nanoTime();
    put = client.put(key, Base64.getEncoder().encode(cursor)).handle(this::onPut);
    return put;
  }

  private synchronized boolean onPut(@Nullable Long version, @Nullable Throwable failure) {
    isDirty |= failure != null; // then the next batch tries again
    return true;
  }

  /** Stores the newest cursor if needed. The future completes when that has succeeded or failed. */
  synchronized CompletableFuture<?> end() {
    return state.openResources().finishBeforeEnd(put.thenCompose(earlier -> putIfDirty()));
  }

  private synchronized CompletableFuture<?> putIfDirty() {
    return isDirty ? put() : CompletableFuture.completedFuture(null);
  }
}
