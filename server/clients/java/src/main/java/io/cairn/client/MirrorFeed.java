package io.cairn.client;

import static java.util.Objects.requireNonNull;

import io.cairn.api.Failure;
import io.cairn.api.FeedCursors;
import io.cairn.client.internal.Backoff;
import io.cairn.replication.core.record.Key;
import java.time.Duration;
import java.util.NavigableMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the entries of a {@link Mirror} current, on a thread of its own. It loads a copy of the
 * keys with a watch that begins with a snapshot, and then applies the watch's changes to that copy.
 * After any failure, a new copy is loaded.
 *
 * <p>About once a second, the feed reads the leaders' high watermarks (a {@link WatchBarrier}).
 * When the watch has passed them, the copy has everything that was committed before that read. The
 * first barrier that a copy passes publishes it to the mirror's readers, and each further one
 * renews its age.
 */
final class MirrorFeed {

  private static final Logger LOG = LoggerFactory.getLogger(Mirror.class);

  private static final long BARRIER_PERIOD_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** A watch that stays behind the leaders for this long reconnects: its node may be cut off. */
  private static final long BEHIND_NANOS = TimeUnit.SECONDS.toNanos(5);

  /**
   * The longest pause between loads that the cluster serves but the mirror cannot use, such as
   * those that are too large.
   */
  private static final long LONGEST_PAUSE_SECONDS = 30;

  /** A merge of shards can break a snapshot, so even the first load is repeated. */
  private static final int FIRST_LOAD_RETRIES = 3;

  private static final Duration LOADING_POLL = Duration.ofMillis(10);
  private static final Duration POLL = Duration.ofMillis(250);

  private final ClientState client;
  private final WatchOptions options;
  private final String name;
  private final long maxBytes;

  /** Completes with true when the first copy is published, or with false if it cannot be loaded. */
  private final CompletableFuture<Boolean> loaded = new CompletableFuture<>();

  private final FutureTask<Boolean> task = new FutureTask<>(this::run, true);
  private final OpenResources.Resource resource =
      () -> {
        close();
        return OpenResources.DONE;
      };

  private volatile MirrorEntries published = new MirrorEntries();

  /** When the last barrier that the published copy has passed began. */
  private volatile long currentAtNanos;

  private volatile @Nullable RuntimeException failure;

  /** A failure that no reload can mend, such as too many entries; null once a load succeeds. */
  private volatile @Nullable RuntimeException stoppedBy;

  /** The failures since the mirror was last current. Only for the feed's thread. */
  private int failures;

  private MirrorFeed(ClientState client, byte[] prefix, long maxBytes) {
    this.client = client;
    this.maxBytes = maxBytes;
    options = WatchOptions.prefix(prefix).at(ConsistencyLevel.STRONG);
    name = "The mirror of '" + Key.of(prefix) + "'";
  }

  /** Returns when the first copy is published, or throws why it could not be loaded. */
  static MirrorFeed open(ClientState client, byte[] prefix, long maxBytes) {
    client.callbacks().requireMayBlock();
    MirrorFeed feed = new MirrorFeed(client, prefix, maxBytes);
    client.openResources().add(feed.resource);
    client.callbacks().execute(feed.task);
    try {
      if (!CairnClient.await(feed.loaded, false)) {
        throw requireNonNull(feed.failure);
      }
      return feed;
    } catch (RuntimeException failed) {
      feed.close();
      throw failed;
    }
  }

  /** Returns the entries, or throws if they are no longer updated. */
  NavigableMap<byte[], byte[]> entries() {
    if (task.isCancelled()) {
      throw new IllegalStateException(
          name + " is closed: read it before you close it or its store.");
    }
    RuntimeException cause = stoppedBy;
    if (cause != null) {
      throw new IllegalStateException(name + " is no longer updated. " + cause.getMessage(), cause);
    }
    return published.map();
  }

  Duration age() {
    long sinceNanos = currentAtNanos; // before the clock, so that the age is never negative
    return Duration.ofNanos(client.timer().nanoTime() - sinceNanos);
  }

  @Nullable RuntimeException failureOrNull() {
    return failure;
  }

  void close() {
    task.cancel(true);
    loaded.completeExceptionally(CairnException.closedMeanwhile());
    client.openResources().remove(resource);
  }

  private void run() {
    while (!task.isCancelled()) {
      try {
        new Copy().follow();
      } catch (RuntimeException failed) {
        onFailure(failed);
      } catch (Error failed) {
        onFailure(new IllegalStateException(name + " has failed: " + failed, failed));
      }
    }
  }

  private void onFailure(RuntimeException failed) {
    Failure reason = failed instanceof CairnException cairn ? cairn.reason() : Failure.INTERNAL;
    if (task.isCancelled() || reason == Failure.CLIENT_CLOSED) {
      close();
      return;
    }
    boolean isOutage = reason.isRetryable() || reason == Failure.OTHER_CLUSTER;
    if (!isOutage && !FeedCursors.isLost(reason)) {
      stoppedBy = failed;
    }
    recordFailure(failed);
    if (!loaded.isDone() && (reason != Failure.FEED_TRIMMED || failures >= FIRST_LOAD_RETRIES)) {
      loaded.complete(false);
      close();
      return;
    }
    long askedSeconds =
        reason.isRetryable() ? 0 : Math.min((long) failures * failures, LONGEST_PAUSE_SECONDS);
    try {
      TimeUnit.NANOSECONDS.sleep(
          Backoff.delayNanos(failures++, TimeUnit.SECONDS.toNanos(askedSeconds), client.random()));
    } catch (InterruptedException closed) {
      close();
    }
  }

  private void recordFailure(RuntimeException failed) {
    if (failure == null && loaded.isDone() && !task.isCancelled()) {
      LOG.warn(
          "{} may be stale, and keeps trying to catch up. Cause: {}", name, failed.getMessage());
    }
    failure = failed;
  }

  private void publish(MirrorEntries entries, long atNanos) {
    published = entries; // before the age, which must never be that of a newer copy
    currentAtNanos = atNanos;
    stoppedBy = null;
    if (failure != null) {
      LOG.info("{} is current again.", name);
    }
    failure = null;
    failures = 0;
    loaded.complete(true);
  }

  /** A snapshot, and the changes that follow it without a gap. */
  private final class Copy {
    private final MirrorEntries entries = new MirrorEntries();
    private Changes changes = Changes.open(client, options.snapshotFirst(), null);
    private boolean isCopying = true;
    private boolean isPublished;
    private @Nullable WatchBarrier barrier;
    private long nextBarrierNanos = client.timer().nanoTime();
    private long reconnectNanos = nextBarrierNanos + BEHIND_NANOS;

    /**
     * True if a batch has arrived since the barrier began. An older cursor must not be compared
     * with the barrier, because it may come from a disk that was replaced meanwhile.
     */
    private boolean hasHeard;

    /** Returns only when the mirror is closed. */
    void follow() {
      try {
        while (!task.isCancelled()) {
          long nowNanos = client.timer().nanoTime();
          if (barrier == null && nowNanos - nextBarrierNanos >= 0) {
            barrier = new WatchBarrier(client.ownCalls(), options, changes.cursor(), nowNanos);
            nextBarrierNanos = nowNanos + BARRIER_PERIOD_NANOS;
            hasHeard = false;
          }
          ChangeBatch batch = changes.next(isPublished ? POLL : LOADING_POLL);
          if (batch != null) {
            apply(batch);
          }
          if (barrier != null && hasHeard && !isCopying) {
            compareWith(barrier);
          }
        }
      } finally {
        changes.close();
      }
    }

    private void apply(ChangeBatch batch) {
      batch.changes().forEach(entries::apply);
      isCopying = batch.isCopying();
      hasHeard = true;
      if (entries.bytes() > maxBytes) {
        throw new IllegalStateException(
            name
                + " needs more than "
                + maxBytes
                + " bytes: pass a larger maxBytes, or mirror fewer keys.");
      }
    }

    private void compareWith(WatchBarrier awaited) {
      WatchBarrier.Verdict verdict;
      try {
        verdict = awaited.judge(changes.cursor());
      } catch (UnavailableException noLeader) {
        if (!loaded.isDone()) {
          throw noLeader;
        }
        recordFailure(noLeader); // the other shards still deliver their changes
        barrier = null;
        return;
      }
      switch (verdict) {
        case UNANSWERED -> {}
        case BEHIND -> maybeReconnect();
        case OTHER_SHARDS -> {
          barrier = null;
          maybeReconnect();
        }
        case PASSED -> {
          barrier = null;
          isPublished = true;
          reconnectNanos = client.timer().nanoTime() + BEHIND_NANOS;
          publish(entries, awaited.beganNanos());
        }
      }
    }

    private void maybeReconnect() {
      if (client.timer().nanoTime() - reconnectNanos >= 0) {
        changes.close();
        changes = Changes.open(client, options.from(changes.cursor()), null);
        reconnectNanos = client.timer().nanoTime() + BEHIND_NANOS;
      }
    }
  }
}
