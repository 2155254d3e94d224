package io.cairn.node.feed;

import io.cairn.node.shard.Shard;
import io.cairn.replication.core.feed.FeedSource;
import io.cairn.replication.core.feed.ParkedFeeds;
import io.cairn.replication.core.feed.ShardFeed;
import io.cairn.replication.core.position.FeedPosition;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * The change feeds of one shard. Feeds that have caught up are parked: they use no thread until
 * they are woken. When the high watermark rises, the feeds that the new changes affect are woken.
 * Thread-safe.
 */
final class ShardFeeds {
  private final Shard shard;
  private final Executor threads;
  private final ParkedFeeds feeds = new ParkedFeeds(); // guarded by this
  private final IdentityHashMap<ShardFeed, Runnable> wakeUps =
      new IdentityHashMap<>(); // guarded by this

  /** True while a call of {@link #advance} is queued on the feed threads. */
  private final AtomicBoolean scheduled = new AtomicBoolean();

  /** The replica's source at the last {@link #advance}, by which a tick notices a new replica. */
  private volatile @Nullable FeedSource lastSource;

  ShardFeeds(Shard shard, Executor threads) {
    this.shard = shard;
    this.threads = threads;
  }

  Shard shard() {
    return shard;
  }

  /**
   * Adds a feed that is not parked.
   *
   * @param wakeUp runs each time that the feed was parked and has to advance
   */
  synchronized void add(ShardFeed feed, Runnable wakeUp) {
    wakeUps.put(feed, wakeUp);
    feeds.add(feed);
  }

  synchronized void remove(ShardFeed feed) {
    feeds.remove(feed);
    wakeUps.remove(feed);
  }

  synchronized FeedPosition place(ShardFeed feed) {
    return feeds.place(feed);
  }

  /**
   * Parks a feed that has caught up. From then on nobody may use it until its wake-up runs, which
   * may be before this returns.
   *
   * @return false if there are already more changes for the feed
   */
  boolean park(ShardFeed feed) {
    long offset = feed.place().bound().offset();
    List<Runnable> woken = new ArrayList<>();
    boolean parked;
    synchronized (this) {
      parked = feeds.park(feed, each -> woken.add(wakeUpOf(each)));
      if (parked) {
        shard.whenHighWatermarkRises(this::schedule);
      }
    }
    woken.forEach(Runnable::run);
    FeedSource source = shard.feedSourceOrNull();
    if (parked && source != null && source.highWatermark() > offset) {
      schedule(); // it was committed before the signal was set
    }
    return parked;
  }

  private Runnable wakeUpOf(ShardFeed feed) { // needs the lock
    return Objects.requireNonNull(wakeUps.get(feed));
  }

  private void schedule() {
    if (scheduled.compareAndSet(false, true)) {
      threads.execute(this::advance);
    }
  }

  private void advance() {
    scheduled.set(false);
    FeedSource source = shard.feedSourceOrNull();
    lastSource = source;
    if (source == null) {
      return; // each subscription notices on its own that the replica is gone
    }
    List<Runnable> woken = new ArrayList<>();
    synchronized (this) {
      feeds.advance(source, each -> woken.add(wakeUpOf(each)));
      if (!feeds.hasParked()) {
        shard.whenHighWatermarkRises(null);
      }
    }
    woken.forEach(Runnable::run);
  }

  /** Wakes the parked feeds if their replica was replaced. */
  @SuppressWarnings("ReferenceEquality") // identity is meant
  void tick() {
    if (lastSource != shard.feedSourceOrNull()) {
      schedule();
    }
  }
}
