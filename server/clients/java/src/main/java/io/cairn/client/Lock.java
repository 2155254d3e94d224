package io.cairn.client;

import com.google.protobuf.ByteString;
import io.cairn.client.internal.Call;
import io.cairn.client.internal.Route;
import io.cairn.client.internal.Rpc;
import io.cairn.v1.ExistsRequest;
import io.cairn.v1.ExistsResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * A lock that at most one program holds at a time, among all programs that use the same cluster:
 *
 * <pre>{@code
 * try (Lock lock = store.lock("jobs/nightly", ofSeconds(10))) {
 *   run(lock.token());
 * }
 * }</pre>
 *
 * <p>It is a key that expires after the lock's time to live. The client renews it every third of
 * that time, until the lock is closed. If the program dies, the next one gets the lock when the key
 * has expired.
 *
 * <p><b>A lock can be lost</b>: if the program is paused, or reaches no node, for nearly as long as
 * the time to live. {@link #isHeld} then returns false, and {@link #whenLost} completes. But a
 * program that is paused right after checking does not notice. So an external system that must not
 * accept requests from two holders needs the {@link #token} (a fencing token). Each holder's token
 * is larger than all earlier ones, and the system must refuse a token that is smaller than one it
 * has seen.
 *
 * <p>Waiters get the lock in the order in which they came. Thread-safe. Not reentrant.
 */
public final class Lock implements AutoCloseable {
  /**
   * The longest delay of a timer task. The timer cannot cancel tasks, so a longer wait is divided
   * into several, or it would keep a closed lock in memory.
   */
  private static final long LONGEST_TICK_NANOS = TimeUnit.SECONDS.toNanos(5);

  private static final long RELEASE_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  private final ClientState state;
  private final byte[] key;

  /** The value of the lock's key, which identifies this holder. */
  private final byte[] owner;

  private final Duration ttl;
  private final long token;

  /** The thread that acquired the lock. */
  private final Thread taker = Thread.currentThread();

  /**
   * Ends the lock when its client is closed, in two steps. {@code stop} tells the holder that the
   * lock is lost. {@code leave} later releases it, unless an elected leader's function is still
   * running on another thread; the key is then left to expire.
   */
  private final OpenResources.Resource resource =
      new OpenResources.Resource() {
        @Override
        public CompletableFuture<?> stop() {
          return lose();
        }

        @Override
        public void leave() {
          // The next leader must not start while the previous one is still working.
          boolean isAtWork = taker instanceof Election.Candidate leader && leader.isAtWork();
          if (!isAtWork || isTakenByThisThread()) {
            var _ = release(); // the client waits for it
          }
        }
      };

  /** The time until which the lock counts as held, on the client's monotonic clock. */
  private volatile long heldUntilNanos;

  private volatile boolean isLost;

  private final AtomicBoolean closed = new AtomicBoolean();
  private final CompletableFuture<Boolean> released = new CompletableFuture<>();

  /** The futures that {@link #whenLost} has returned. */
  private final List<CompletableFuture<@Nullable Void>> listeners =
      new ArrayList<>(); // guarded by itself

  /**
   * @param sentNanos when the request that took the lock was sent
   */
  Lock(ClientState state, byte[] key, byte[] owner, Duration ttl, long token, long sentNanos) {
    this.state = state;
    this.key = key;
    this.owner = owner;
    this.ttl = ttl;
    this.token = token;
    heldUntilNanos = sentNanos + validityNanos();
  }

  /** Returns how long the lock counts as held after a put was sent. See {@link #isHeld}. */
  private long validityNanos() {
    return ttl.toNanos() / 8 * 7;
  }

  /**
   * Begins to renew the lock.
   *
   * @throws CairnException if the client is being closed
   */
  void begin() {
    state.openResources().add(resource);
    state.locks().onTaken(this);
    // The first renewal is due a third of the time to live after the lock was requested.
    renewAt(heldUntilNanos - validityNanos() + ttl.toNanos() / 3);
    checkExpiry();
  }

  byte[] key() {
    return key;
  }

  /** Returns the value that the key has while this holder has the lock. */
  byte[] owner() {
    return owner;
  }

  boolean isTakenByThisThread() {
    return taker.equals(Thread.currentThread());
  }

  /** Returns this holder's fencing token. Later holders of the lock have larger ones. */
  public long token() {
    return token;
  }

  /**
   * True as long as nobody else can have the lock. It stays true for seven eighths of the time to
   * live after the last renewal was sent, because clocks differ in speed.
   */
  public boolean isHeld() {
    return !closed.get() && !isLost && state.timer().nanoTime() - heldUntilNanos < 0;
  }

  /**
   * Returns a future that completes when the lock is lost, or its client is closed. It never does
   * after {@link #close}. Its callbacks get a thread of their own, and may block.
   */
  public CompletableFuture<@Nullable Void> whenLost() {
    CompletableFuture<@Nullable Void> listener = new CompletableFuture<>();
    synchronized (listeners) {
      if (isLost) {
        listener.complete(null);
      } else {
        listeners.add(listener);
      }
    }
    return listener;
  }

  /**
   * Marks the lock as lost, unless it is closed, and notifies the holder. The future completes when
   * the holder's callbacks have returned.
   */
  private CompletableFuture<?> lose() {
    List<CompletableFuture<?>> told = new ArrayList<>();
    synchronized (listeners) {
      if (!closed.get()) {
        isLost = true;
        for (CompletableFuture<@Nullable Void> listener : listeners) {
          told.add(CompletableFuture.runAsync(() -> listener.complete(null), state.callbacks()));
        }
      }
      listeners.clear();
    }
    return OpenResources.allOf(told);
  }

  /** Asks the cluster how many callers wait for the lock with this key. */
  public static int waiters(CairnClient client, byte[] key) {
    ClientState state = client.state();
    state.callbacks().requireMayBlock();
    ExistsRequest request = ExistsRequest.newBuilder().setKey(ByteString.copyFrom(key)).build();
    Route route = Route.toShardOf(state, key.clone(), true);
    Call<?, ?, ExistsResponse> call =
        new Call<>(state, Rpc.EXISTS, route, null, _ -> request, state.timer().nanoTime());
    return CairnClient.await(call.start(true), false).getLockWaiters();
  }

  // Renewal

  private void checkExpiry() {
    long leftNanos = heldUntilNanos - state.timer().nanoTime();
    if (leftNanos <= 0) {
      var _ = lose(); // nobody waits for the callbacks
    } else if (!closed.get() && !isLost) {
      state.timer().schedule(this::checkExpiry, Math.min(leftNanos, LONGEST_TICK_NANOS));
    }
  }

  private void renewAt(long dueNanos) {
    long nanos = Math.clamp(dueNanos - state.timer().nanoTime(), 0, LONGEST_TICK_NANOS);
    state.timer().schedule(() -> maybeRenew(dueNanos), nanos);
  }

  /**
   * Renews the lock if that is due. Renewals continue while the client is being closed, because the
   * holder may need time to stop.
   */
  private void maybeRenew(long dueNanos) {
    long sentNanos = state.timer().nanoTime();
    if (closed.get() || sentNanos - heldUntilNanos >= 0) {
      return;
    }
    if (sentNanos - dueNanos < 0) {
      renewAt(dueNanos);
      return;
    }
    var _ = // the callback handles both endings
        state
            .ownCalls()
            .putIf(key, owner, Condition.value(owner), WriteOption.expireAfter(ttl))
            .whenComplete((written, failure) -> onRenewal(sentNanos, written));
  }

  /**
   * Schedules the next renewal, sooner if this one has failed. The lock is lost if the key no
   * longer had this holder's value, or if the answer came after the lock had ceased to count as
   * held.
   *
   * @param written null if the renewal has failed
   */
  private void onRenewal(long sentNanos, @Nullable Written written) {
    long nowNanos = state.timer().nanoTime();
    if (written == null) {
      renewAt(nowNanos + ttl.toNanos() / 10);
    } else if (written.done() && nowNanos - heldUntilNanos < 0) {
      heldUntilNanos = sentNanos + validityNanos();
      renewAt(sentNanos + ttl.toNanos() / 3);
    } else {
      var _ = lose(); // nobody waits for the callbacks
    }
  }

  // Release

  /**
   * Releases the lock, even if the thread is interrupted. If no node answers, this returns after
   * the client's deadline or the time to live, whichever is shorter; the client keeps trying until
   * the lock has expired. Closing twice is allowed.
   */
  @Override
  public void close() {
    long nanos = Math.min(ttl.toNanos(), state.options().deadline().toNanos());
    state.awaitIfMayBlock(release(), nanos);
  }

  private CompletableFuture<?> release() {
    if (closed.compareAndSet(false, true)) {
      var _ = // it does not fail
          state
              .openResources()
              .finishBeforeEnd(release(state, key, owner, ttl))
              .thenRun(() -> released.complete(true));
      state.openResources().remove(resource);
      state.locks().onEnded(this);
    }
    return released;
  }

  /** Deletes the key if it has this value. Tries again until the key has expired by itself. */
  static CompletableFuture<Boolean> release(
      ClientState state, byte[] key, byte[] owner, Duration ttl) {
    CompletableFuture<Boolean> over = new CompletableFuture<>();
    long untilNanos = state.timer().nanoTime() + ttl.toNanos();
    new Runnable() {
      @Override
      public void run() {
        var _ = // the callback handles both endings
            state.ownCalls().deleteIf(key, Condition.value(owner)).whenComplete(this::onEnd);
      }

      private void onEnd(@Nullable Written written, @Nullable Throwable failure) {
        if (failure instanceof CairnException known
            && known.reason().isRetryable()
            && state.timer().nanoTime() - untilNanos < 0) {
          state.timer().schedule(this, RELEASE_PAUSE_NANOS);
        } else {
          over.complete(true);
        }
      }
    }.run();
    return over;
  }
}
