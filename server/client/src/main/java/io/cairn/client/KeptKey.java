package io.cairn.client;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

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
  private final CairnClient client;
  private final byte[] key;
  private final byte[] value;
  private final Duration ttl;
  private boolean closed; // guarded by this
  private CompletableFuture<?> renewal = CompletableFuture.completedFuture(null); // guarded by this

  private KeptKey(ClientState state, CairnClient client, byte[] key, byte[] value, Duration ttl) {
    this.state = state;
    this.client = client;
    this.key = key;
    this.value = value;
    this.ttl = ttl;
  }

  /** Writes the key and schedules its renewal. Returns when the write is confirmed. */
  static KeptKey put(
      ClientState state, CairnClient client, byte[] key, byte[] value, Duration ttl) {
    KeptKey kept = new KeptKey(state, client, key.clone(), value.clone(), ttl);
    client.put(key, value, ConsistencyLevel.STRONG, WriteOption.expireAfter(ttl));
    kept.renewLater(3);
    return kept;
  }

  private void renewLater(int part) {
    state.timer().schedule(this::renew, ttl.toNanos() / part);
  }

  private synchronized void renew() {
    if (!closed) {
      renewal =
          client
              .async()
              .put(key, value, ConsistencyLevel.STRONG, WriteOption.expireAfter(ttl))
              .whenComplete((version, failure) -> renewLater(failure == null ? 3 : 10));
    }
  }

  private synchronized CompletableFuture<?> lastRenewal() {
    closed = true;
    return renewal;
  }

  /**
   * Deletes the key, unless somebody has changed it. Works even if the thread is interrupted. If no
   * node can be reached, the key expires. Closing twice is allowed.
   */
  @Override
  public void close() {
    // A renewal under way could bring the key back.
    lastRenewal().handle((version, failure) -> true).join();
    client.async().deleteIf(key, Condition.value(value)).handle((done, failure) -> true).join();
  }
}
