package io.cairn.node.feed;

import com.google.protobuf.ByteString;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.api.KeyRanges;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.metrics.NodeMetrics;
import io.cairn.node.request.Answers;
import io.cairn.node.request.Surroundings;
import io.cairn.node.shard.FailStop;
import io.cairn.node.shard.Shard;
import io.cairn.node.shard.ShardTable;
import io.cairn.replication.core.feed.FeedPosition;
import io.cairn.replication.core.feed.ShardFeed;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.storage.StoreClosedException;
import io.cairn.v1.FeedCursor;
import io.cairn.v1.FeedPlace;
import io.cairn.v1.KeyRange;
import io.cairn.v1.WatchRequest;
import io.micrometer.core.instrument.Counter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * All change feeds of the node: opens them, limits their memory and open files, and ends them. Any
 * thread.
 */
final class Feeds implements AutoCloseable {
  private static final int DEFAULT_HEARTBEAT_MILLIS = 1_000;

  /**
   * The most feeds that may keep a log file open while they are not running on a feed thread. Each
   * has a buffer of 256 KiB.
   */
  private static final int OPEN_FILES = 64;

  private static final long END_MILLIS = 2_000;
  private static final long END_CHECK_MILLIS = 5;

  private final Surroundings around;
  private final NodeConfig.Feed limits;
  private final FeedThreads threads;
  private final Cursors cursors;
  private final Counter changes;
  private final NodeMetrics metrics;
  private final Map<Integer, ShardFeeds> byShard = new ConcurrentHashMap<>();
  private final Set<Subscription> open = ConcurrentHashMap.newKeySet();
  private final AtomicLong unsentBytes = new AtomicLong();
  private final Semaphore files = new Semaphore(OPEN_FILES);
  private volatile boolean closed;

  Feeds(
      Surroundings around,
      NodeConfig.Feed limits,
      Cursors cursors,
      NodeMetrics metrics,
      FailStop failStop) {
    this.around = around;
    this.limits = limits;
    this.cursors = cursors;
    this.metrics = metrics;
    threads = new FeedThreads(Math.max(2, Runtime.getRuntime().availableProcessors()), failStop);
    changes =
        metrics.counter("cairn.feeds.changes", "Changes that were sent to clients of change feeds");
    metrics.gauge("cairn.feeds.open", "", "Change feeds that are open", open, Set::size);
    metrics.gauge(
        "cairn.feeds.unsent",
        "bytes",
        "Bytes of change feed messages that clients have not read yet",
        unsentBytes,
        AtomicLong::get);
    metrics.gauge(
        "cairn.feeds.lag.operations",
        "",
        "Operations of a shard that the change feed furthest behind has yet to read",
        open,
        all -> all.stream().mapToLong(Subscription::lag).max().orElse(0));
  }

  // Opening

  /** Begins a subscription whose request has been checked. */
  void begin(WatchRequest request, WatchCaller caller) {
    Answers answers = around.answers();
    FailureStatus refused =
        closed
            ? answers.notAdmitted(Failure.SHUTTING_DOWN)
            : open.size() >= limits.maxSubscriptions() ? tooMany() : null;
    Beginning beginning = new Beginning(new ArrayList<>(), new ArrayList<>());
    if (refused == null) {
      try {
        refused = addParts(request, beginning);
      } catch (StoreClosedException closed) {
        refused = Answers.of(closed);
      }
    }
    if (refused != null) {
      answers.refuseRead(caller, refused);
      return;
    }
    int heartbeat = request.getHeartbeatMillis();
    Subscription subscription =
        new Subscription(
            beginning.parts,
            beginning.waiting,
            new FeedMessage.Wishes(Set.copyOf(request.getOnlyList()), request.getKeysOnly()),
            TimeUnit.MILLISECONDS.toNanos(heartbeat == 0 ? DEFAULT_HEARTBEAT_MILLIS : heartbeat),
            caller,
            this,
            answers);
    open.add(subscription);
    subscription.begin();
    if (closed) {
      subscription.refuse(answers.notAdmitted(Failure.SHUTTING_DOWN));
    }
  }

  private FailureStatus tooMany() {
    return FailureStatus.ofRead(
        Failure.OVERLOADED,
        limits.maxSubscriptions()
            + " change feeds are open, as many as feed.max-subscriptions allows: try another"
            + " node.");
  }

  /**
   * @param waiting the cursor's positions in shards that were merged away, see {@link Continuation}
   */
  private record Beginning(List<Subscription.Part> parts, List<FeedPlace> waiting) {}

  /** Returns why the feed cannot begin, or null. */
  private @Nullable FailureStatus addParts(WatchRequest request, Beginning beginning) {
    KeySelection wanted = selection(request.getRangesList());
    ShardTable table = around.shards().table();
    if (table.metadata().shards().isEmpty()) {
      return around.answers().of(WriteResult.Refusal.NOT_SERVING, table.all().get(0));
    }
    FailureStatus refused =
        request.hasCursor()
            ? addContinued(request, wanted, table.metadata(), beginning)
            : addNew(request, wanted, table.metadata(), beginning.parts);
    if (refused == null && table != around.shards().table()) {
      beginning.parts.clear(); // a shard may have been divided meanwhile
      beginning.waiting.clear();
      return addParts(request, beginning);
    }
    return refused;
  }

  /** True if the request lists this shard, or lists no shards at all. */
  private static boolean isWanted(WatchRequest request, Shard shard) {
    return request.getShardsCount() == 0 || request.getShardsList().contains(shard.number());
  }

  private @Nullable FailureStatus addNew(
      WatchRequest request,
      KeySelection wanted,
      ClusterMetadata metadata,
      List<Subscription.Part> parts) {
    for (ShardMetadata agreed : metadata.shards().values()) {
      KeySelection keys = metadata.keysOf(agreed).and(wanted);
      Shard shard = around.shards().openOrNull(agreed.shard());
      if (shard == null || keys.isEmpty() || !isWanted(request, shard)) {
        continue;
      }
      FailureStatus problem = problemOrNull(shard);
      if (problem != null) {
        return problem;
      }
      parts.add(part(shard, wanted, keys, beginning(metadata, shard, request.getSnapshot())));
    }
    return parts.isEmpty()
        ? FailureStatus.ofRead(
            Failure.INVALID_RANGE, "No shard that the feed names has keys of its ranges.")
        : null;
  }

  private static FeedPosition beginning(
      ClusterMetadata metadata, Shard shard, boolean withSnapshot) {
    FeedPosition now =
        withSnapshot ? ShardFeed.copy(shard.feedSource()) : ShardFeed.now(shard.feedSource());
    return metadata.isDividedAt(shard.number(), now.offset()) ? now.behindDivision() : now;
  }

  private @Nullable FailureStatus addContinued(
      WatchRequest request, KeySelection wanted, ClusterMetadata metadata, Beginning beginning) {
    Cursors.Saved saved = cursors.readOrNull(request.getCursor());
    if (saved == null || !saved.isOwn()) {
      return invalidCursor(
          saved == null
              ? "These bytes are not a cursor."
              : "The cursor belongs to another cluster.");
    }
    if (saved.keyChanges() > metadata.keyChanges()) {
      return FailureStatus.ofRead(
          Failure.NOT_SERVING,
          "This node does not know yet how the cluster's keys are divided now: try again, or ask"
              + " another node.");
    }
    Continuation continuation =
        new Continuation(around.shards(), metadata, request, wanted, saved.places());
    FailureStatus problem = continuation.problemOrNull();
    for (Continuation.Place place : continuation.places()) {
      problem = problem == null ? problemOrNull(place.shard()) : problem;
      beginning.parts.add(part(place.shard(), wanted, place.keys(), place.from()));
    }
    beginning.waiting.addAll(continuation.waiting());
    return problem;
  }

  private Subscription.Part part(
      Shard shard, KeySelection wanted, KeySelection keys, FeedPosition from) {
    ShardFeeds feeds =
        byShard.computeIfAbsent(shard.number(), unused -> new ShardFeeds(shard, threads));
    return new Subscription.Part(shard, feeds, new ShardFeed(wanted, keys, from));
  }

  private static FailureStatus invalidCursor(String message) {
    return FailureStatus.ofRead(Failure.INVALID_CURSOR, message);
  }

  private static KeySelection selection(List<KeyRange> ranges) {
    return ranges.isEmpty()
        ? KeySelection.ALL
        : KeySelection.of(ranges.stream().map(Feeds::range).toList());
  }

  private static KeySelection.Range range(KeyRange range) {
    ByteString prefix = range.getPrefix();
    return prefix.isEmpty()
        ? new KeySelection.Range(
            Key.of(range.getStart().toByteArray()), Key.of(range.getEnd().toByteArray()))
        : new KeySelection.Range(
            Key.of(prefix.toByteArray()), Key.of(KeyRanges.endOfPrefix(prefix.toByteArray())));
  }

  /** Returns why the replica here cannot serve change feeds, or null. */
  @Nullable FailureStatus problemOrNull(Shard shard) {
    WriteResult.Refusal refusal = shard.status().feedRefusalOrNull(shard.nodeId());
    if (refusal == null) {
      return null;
    }
    return refusal == WriteResult.Refusal.NOT_SERVING
        ? FailureStatus.ofRead(
            Failure.NOT_SERVING,
            "The replica of shard "
                + shard.number()
                + " on this node is not in sync, so it serves no change feeds: ask another node.")
        : around.answers().of(refusal, shard);
  }

  // What the subscriptions share

  Executor threads() {
    return threads;
  }

  /** Begins a cursor for the shards that this node knows. */
  FeedCursor.Builder beginCursor() {
    return cursors.begin(around.shards().table().metadata().keyChanges());
  }

  /** True if other shards have been merged into this one after the given epoch. */
  boolean hasMergedSince(int shard, long epoch) {
    return around.shards().table().metadata().former().hasMergedInto(shard, epoch);
  }

  /**
   * Returns where a feed continues if its shard was divided at the feed's position. There is one
   * entry for each resulting shard, old or new, that has keys of the feed.
   */
  List<FeedPlace> behindDivision(int shard, KeySelection keys, FeedPosition position) {
    ClusterMetadata metadata = around.shards().table().metadata();
    List<FeedPlace> places = new ArrayList<>();
    long epoch = position.epoch();
    if (!metadata.keysAt(shard, epoch, position.offset(), true).and(keys).isEmpty()) {
      places.add(Cursors.place(shard, position.behindDivision()));
    }
    for (int part : metadata.dividedAt(shard, position.offset())) {
      if (!metadata.keysAt(part, epoch, position.offset(), true).and(keys).isEmpty()) {
        places.add(Cursors.place(part, position)); // both logs are the same up to here
      }
    }
    return places;
  }

  Semaphore files() {
    return files;
  }

  /**
   * True if another message may be sent. If too many messages are unread, the client that has read
   * nothing for the longest time loses its subscription.
   */
  boolean hasRoom() {
    if (unsentBytes.get() < limits.maxUnsentBytes()) {
      return true;
    }
    long nowNanos = System.nanoTime();
    open.stream()
        .filter(each -> each.stalledNanos(nowNanos) >= Subscription.STALLED_NANOS)
        .max(Comparator.comparingLong(each -> each.stalledNanos(nowNanos)))
        .ifPresent(
            slowest ->
                slowest.evict(
                    FailureStatus.ofRead(
                        Failure.OVERLOADED,
                        "This feed was not read for a second or more, and others needed its"
                            + " memory: continue at its cursor.")));
    return false;
  }

  void onSent(int changeCount, int bytes) {
    changes.increment(changeCount);
    unsentBytes.addAndGet(bytes);
  }

  void onTaken(long bytes) {
    if (bytes > 0) {
      unsentBytes.addAndGet(-bytes);
    }
  }

  void onRefused(Failure failure) {
    metrics.refused(failure);
  }

  void onEnded(Subscription subscription) {
    open.remove(subscription);
  }

  /** Delivers a tick to all feeds. Does not wait. */
  void tick() {
    byShard.values().forEach(ShardFeeds::tick);
    byShard.keySet().removeIf(shard -> around.shards().openOrNull(shard) == null); // it was merged
    long nowNanos = System.nanoTime();
    open.forEach(subscription -> subscription.tick(nowNanos));
  }

  /** Ends all feeds. Their clients continue at another node. */
  @Override
  public void close() {
    closed = true;
    FailureStatus status = around.answers().notAdmitted(Failure.SHUTTING_DOWN);
    open.forEach(subscription -> subscription.refuse(status));
    long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(END_MILLIS);
    try {
      while (!open.isEmpty() && deadline - System.nanoTime() > 0) {
        TimeUnit.MILLISECONDS.sleep(END_CHECK_MILLIS);
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
    threads.close();
  }
}
