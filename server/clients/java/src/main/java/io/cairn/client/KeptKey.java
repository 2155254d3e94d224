package io.cairn.client;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A key that exists as long as this program runs, for example the address of a service:
 *
 * <pre>{@code
 * KeptKey here = store.keep("service/search/7", "10.0.0.7:8080", ofSeconds(10));
 * }</pre>
 *
 * <p>The client writes it again every third of its time to live. If the program dies, or reaches no
 * node for that time, the key expires. A change by somebody else is overwritten. Thread-safe.
 */
public final class KeptKey implements AutoCloseable {
  private final ClientState state;
  private final byte[] key;
  private final byte[] value;
  private final Duration ttl;
  private final OpenResources.Resource resource =
      () -> {
        var _ = delete(); // the client waits for it
        return OpenResources.DONE;
      };

  // Guarded by this
  private CompletableFuture<?> put = OpenResources.DONE;
  private @Nullable CompletableFuture<?> deleted;

  private KeptKey(ClientState state, byte[] key, byte[] value, Duration ttl) {
    this.state = state;
    this.key = key;
    this.value = value;
    this.ttl = ttl;
  }

  /** Writes the key and schedules its renewal. Returns when the write is confirmed. */
  static KeptKey put(ClientState state, byte[] key, byte[] value, Duration ttl) {
    state.callbacks().requireMayBlock();
    KeptKey kept = new KeptKey(state, key.clone(), value.clone(), ttl);
    CompletableFuture<Long> first = kept.begin();
    try {
      CairnClient.await(first.copy(), true); // an interrupt cancels only the copy
    } catch (CairnException failure) {
      var _ = kept.delete(); // the put may be applied, now or later
      throw failure;
    }
    kept.renewLater(3);
    return kept;
  }

  private synchronized CompletableFuture<Long> begin() {
    WriteOption.expireAfter(ttl); // rejects an invalid ttl before anything is registered
    state.openResources().add(resource);
    return write();
  }

  private synchronized CompletableFuture<Long> write() {
    CompletableFuture<Long> sent =
        state.ownCalls().put(key, value, ConsistencyLevel.STRONG, WriteOption.expireAfter(ttl));
    put = sent;
    return sent;
  }

  private void renewLater(int part) {
    state.timer().schedule(this::renew, ttl.toNanos() / part);
  }

  private synchronized void renew() {
    if (deleted == null) {
      var _ = // the callback handles both endings
          write().whenComplete((version, failure) -> renewLater(failure == null ? 3 : 10));
    }
  }

  /**
   * Deletes the key, unless somebody has changed it. Works even if the thread is interrupted. If no
   * node answers, this returns after the client's deadline or the time to live, whichever is
   * shorter, and the key expires. Closing twice is allowed.
   */
  @Override
  public void close() {
    long nanos = Math.min(ttl.toNanos(), state.options().deadline().toNanos());
    state.awaitIfMayBlock(delete(), nanos);
  }

  /** Deletes only once, because a successor may keep the same key with the same value. */
  private synchronized CompletableFuture<?> delete() {
    if (deleted == null) {
      CompletableFuture<?> deletion =
          put.handle((version, failure) -> true) // a put under way could bring the key back
              .thenCompose(over -> state.ownCalls().deleteIf(key, Condition.value(value)));
      deleted = state.openResources().finishBeforeEnd(deletion);
      state.openResources().remove(resource);
    }
    return deleted;
  }
}
