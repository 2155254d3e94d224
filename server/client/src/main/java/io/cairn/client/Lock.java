package io.cairn.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.SecureRandom;
import java.time.Duration;
import java.util.HexFormat;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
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
 * <p>Thread-safe. Not reentrant: each call competes for the lock, even on a thread that already
 * holds it.
 */
public final class Lock implements AutoCloseable {
  private static final SecureRandom RANDOM = new SecureRandom();

  /**
   * The longest random delay before a waiter tries again. It keeps the waiters from all trying at
   * once when the lock becomes free.
   */
  private static final int JITTER_MILLIS = 50;

  private final ClientState state;
  private final CairnClient client;
  private final byte[] key;
  private final byte[] owner;
  private final long ttlNanos;
  private final long token;
  private final CompletableFuture<@Nullable Void> lost = new CompletableFuture<>();

  /** The time until which the lock counts as held, on the client's monotonic clock. */
  private volatile long heldUntilNanos;

  private volatile boolean closed;

  private Lock(
      ClientState state,
      CairnClient client,
      byte[] key,
      byte[] owner,
      long ttlNanos,
      long token,
      long sentNanos) {
    this.state = state;
    this.client = client;
    this.key = key;
    this.owner = owner;
    this.ttlNanos = ttlNanos;
    this.token = token;
    onRenewed(sentNanos);
  }

  /**
   * Waits for the lock.
   *
   * @param holder the holder's name, which is stored in the key's value
   * @return null after the timeout
   */
  static @Nullable Lock acquireOrNull(
      ClientState state,
      CairnClient client,
      byte[] name,
      String holder,
      Duration ttl,
      @Nullable Duration wait) {
    byte[] key = name.clone();
    WriteOption expires = WriteOption.expireAfter(ttl);
    long beganNanos = System.nanoTime();
    Changes releases = null;
    try {
      while (true) {
        long sentNanos = state.timer().nanoTime();
        byte[] owner = newOwner(holder);
        Written written = client.putIf(key, owner, Condition.absent(), expires);
        if (written.done()) {
          Lock lock =
              new Lock(state, client, key, owner, ttl.toNanos(), written.version(), sentNanos);
          if (lock.isHeld()) {
            return lock;
          }
          lock.close(); // the answer took so long, perhaps over a failover, that the lock is lost
        }
        long leftNanos =
            wait == null ? Long.MAX_VALUE : wait.toNanos() - (System.nanoTime() - beganNanos);
        if (leftNanos <= 0) {
          return null;
        }
        if (written.done()) {
          continue;
        }
        if (releases == null) {
          releases = client.watch(WatchOptions.key(key).keysOnly());
        } else {
          awaitRelease(releases, written.found(), leftNanos);
        }
      }
    } finally {
      if (releases != null) {
        releases.close();
      }
    }
  }

  private static byte[] newOwner(String holder) {
    byte[] random = new byte[8];
    RANDOM.nextBytes(random);
    return (holder + " " + HexFormat.of().formatHex(random)).getBytes(UTF_8);
  }

  /** Waits until the lock may be free: it was released, or has expired. */
  private static void awaitRelease(
      Changes releases, @Nullable VersionedValue holder, long leftNanos) {
    if (holder != null && holder.ttlMillis() == 0) {
      throw new IllegalStateException(
          "The key of the lock has a value that never expires, so it is not a lock: use another name,"
              + " or delete the key.");
    }
    long holderMillis = holder == null ? JITTER_MILLIS : holder.ttlMillis();
    long nanos = Math.min(leftNanos, TimeUnit.MILLISECONDS.toNanos(holderMillis));
    long beganNanos = System.nanoTime();
    for (long rest = nanos; rest > 0; rest = nanos - (System.nanoTime() - beganNanos)) {
      ChangeBatch batch = releases.next(Duration.ofNanos(rest));
      if (batch != null && !batch.changes().isEmpty()) {
        // A renewal is a change, too, but does not end the wait. The next attempt finds out how
        // long the lock has left.
        boolean free = batch.changes().get(batch.changes().size() - 1).isGone();
        long jitter = ThreadLocalRandom.current().nextLong(JITTER_MILLIS);
        if (free) {
          pause(Math.min(rest, TimeUnit.MILLISECONDS.toNanos(jitter)));
          return;
        }
      }
    }
  }

  private static void pause(long nanos) {
    try {
      TimeUnit.NANOSECONDS.sleep(nanos);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt(); // makes the next call fail
    }
  }

  byte[] key() {
    return key;
  }

  /** Returns the value that the key has while this holder has the lock. */
  byte[] owner() {
    return owner;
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
    return !closed && !lost.isDone() && state.timer().nanoTime() - heldUntilNanos < 0;
  }

  /**
   * Returns a future that completes when the lock is lost. It never does after {@link #close}. Its
   * callbacks run on a thread of the client, and must not block.
   */
  public CompletableFuture<@Nullable Void> whenLost() {
    return lost.copy();
  }

  // Renewal

  private void onRenewed(long sentNanos) {
    heldUntilNanos = sentNanos + ttlNanos / 8 * 7;
    long now = state.timer().nanoTime();
    state.timer().schedule(this::renew, Math.max(0, sentNanos + ttlNanos / 3 - now));
    state.timer().schedule(this::checkTime, Math.max(0, heldUntilNanos - now));
  }

  private void checkTime() {
    if (!closed && state.timer().nanoTime() - heldUntilNanos >= 0) {
      lost.complete(null);
    }
  }

  private void renew() {
    if (!isHeld()) {
      return;
    }
    long sentNanos = state.timer().nanoTime();
    WriteOption expires = WriteOption.expireAfter(Duration.ofNanos(ttlNanos));
    // The result is handled here, and the callback does not throw.
    var unused =
        client
            .async()
            .putIf(key, owner, Condition.value(owner), expires)
            .whenComplete(
                (written, failure) -> {
                  if (failure != null) {
                    state.timer().schedule(this::renew, ttlNanos / 10);
                  } else if (written.done()) {
                    onRenewed(sentNanos);
                  } else if (!closed) {
                    lost.complete(null);
                  }
                });
  }

  /**
   * Releases the lock, even if the thread is interrupted. If no node can be reached, the lock is
   * free when it expires. Closing twice is allowed.
   */
  @Override
  public void close() {
    if (!closed) {
      closed = true;
      // A failure is fine: the lock expires.
      client.async().deleteIf(key, Condition.value(owner)).handle((done, failure) -> true).join();
    }
  }
}
