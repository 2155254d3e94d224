package io.cairn.node.feed;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.client.Relay;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.flow.Account;
import io.cairn.node.flow.HeapAccount;
import io.cairn.node.flow.Holder;
import io.cairn.node.flow.Limit;
import io.cairn.node.forward.Forwarder;
import io.cairn.node.forward.Routing;
import io.cairn.node.metrics.NodeMetrics;
import io.cairn.node.request.Answers;
import io.cairn.node.request.CallContext;
import io.cairn.node.shard.Shard;
import io.cairn.node.thread.FailStop;
import io.cairn.node.thread.NodeThread;
import io.cairn.replication.core.feed.ShardFeed;
import io.cairn.v1.WatchRequest;
import io.micrometer.core.instrument.Counter;
import java.util.Comparator;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * All change feeds (watches) of the node: admits them, limits their memory and open files, and ends
 * them. A feed is either a {@link Subscription}, which reads this node's replicas, or a {@link
 * ForwardedFeed}, which reads through other nodes. Thread-safe.
 */
final class Feeds implements AutoCloseable {

  static final FailureStatus NO_MEMORY =
      Limit.WATCH_MEMORY.refusal(
          "The open change feeds take a third of this node's heap, or all that its other work"
              + " leaves: watch fewer keys or shards, try another node, or raise CAIRN_HEAP.");

  /** The most log readers that feeds keep between messages. Each has an open file. */
  private static final int MAX_READERS = 64;

  /** The buffer of a log reader. */
  private static final long READER_BYTES = 256 << 10;

  /** How long {@link #close} waits for the feeds to end. */
  private static final long END_MILLIS = 2_000;

  private static final long END_CHECK_MILLIS = 5;

  private final CallContext callContext;
  private final NodeConfig.Feed limits;

  /**
   * The queue needs no limit, because each subscription and each shard has at most one task in it.
   */
  private final ThreadPoolExecutor threads;

  private final FeedOpener opener;
  private final Counter changes;
  private final NodeMetrics metrics;
  private final Map<Integer, ShardFeeds> byShard = new ConcurrentHashMap<>();
  private final Set<OpenFeed> open = ConcurrentHashMap.newKeySet();

  /**
   * The number of forwarded feeds. They have a limit of their own, because each may need a
   * subscription on this node too.
   */
  private final AtomicInteger forwarded = new AtomicInteger();

  /** The bytes of messages that were passed to gRPC, and that clients may not have read yet. */
  private final Account unsent;

  /** The heap of the open feeds' requests and positions. */
  private final Account held;

  /** The heap of the log readers that feeds keep between messages. */
  private final Account readers;

  private volatile boolean closed;

  Feeds(CallContext callContext, String clusterId, NodeMetrics metrics, FailStop failStop) {
    this.callContext = callContext;
    HeapAccount heap = callContext.shards().heap();
    limits = heap.budget().config().feed();
    held = heap.of(HeapAccount.Use.WATCHES);
    unsent = Account.fixed(heap.budget().unsentFeedBytes());
    readers = heap.of(HeapAccount.Use.LOG_READERS);
    opener = new FeedOpener(callContext.shards(), clusterId);
    this.metrics = metrics;
    int count = Math.max(2, Runtime.getRuntime().availableProcessors());
    // Most nodes have no feeds. When the pool drops tasks, close() has ended all subscriptions.
    threads = NodeThread.pool("cairn-feed-%d", count, failStop);
    changes = metrics.counter("cairn.feeds.changes", "Changes sent to watches");
    metrics.gauge("cairn.feeds.open", "", "Open watches", open::size);
    metrics.gauge(
        "cairn.feeds.unsent",
        "bytes",
        "Bytes of watch events that clients have not read yet",
        unsent.used()::get);
    metrics.gauge(
        "cairn.feeds.lag.operations",
        "",
        "Operations of a shard that the slowest watch has yet to read",
        () -> open.stream().mapToLong(OpenFeed::lag).max().orElse(0));
  }

  /** Begins a subscription whose request has been checked. */
  void begin(WatchRequest request, WatchCaller caller) {
    begin(
        new Subscription(request, caller, this, callContext.answers()),
        open.size() - forwarded.get());
  }

  /** Continues a feed through other nodes. Returns false if that cannot help. */
  boolean forward(
      Forwarder forwarder,
      Routing routing,
      WatchRequest request,
      WatchCaller caller,
      FailureStatus failure) {
    Relay relay =
        forwarder.mayOvercome(failure) ? forwarder.relayOrNull(caller.principal(), routing) : null;
    if (relay != null) {
      begin(
          new ForwardedFeed(relay, request, caller, this, callContext.answers()), forwarded.get());
    }
    return relay != null;
  }

  private void begin(OpenFeed feed, int ofItsKind) {
    Answers answers = callContext.answers();
    FailureStatus refused =
        closed
            ? answers.notAdmitted(Failure.SHUTTING_DOWN)
            : ofItsKind >= limits.maxSubscriptions()
                ? tooMany()
                : feed.tryHoldRequest() ? null : NO_MEMORY;
    if (refused != null) {
      answers.refuseRead(feed.caller, refused);
      return;
    }
    if (feed instanceof ForwardedFeed) {
      forwarded.incrementAndGet();
    }
    open.add(feed);
    feed.begin();
    if (closed) {
      feed.refuse(answers.notAdmitted(Failure.SHUTTING_DOWN));
    }
  }

  private FailureStatus tooMany() {
    return Limit.MAX_SUBSCRIPTIONS.refusal(
        limits.maxSubscriptions()
            + " change feeds are open, as many as feed.max-subscriptions allows: try another"
            + " node.");
  }

  // What the subscriptions share

  Executor threads() {
    return threads;
  }

  FeedOpener opener() {
    return opener;
  }

  /** Returns the feeds of a shard; null if the shard is gone. */
  @Nullable ShardFeeds ofShardOrNull(int number) {
    Shard shard = callContext.shards().openOrNull(number);
    return shard == null
        ? null
        : byShard.computeIfAbsent(number, _ -> new ShardFeeds(shard, threads));
  }

  /** Reserves memory for the keys or positions of a feed. */
  boolean tryHold(long bytes) {
    return held.tryTake(bytes);
  }

  /**
   * Lets a feed keep its log reader until its next message, which saves searching the log for its
   * position. Returns the bytes for {@link #onReaderTaken}. If they do not fit, closes the reader.
   */
  long keepOrRelease(ShardFeed feed) {
    long bytes = Math.max(readers.most() / MAX_READERS, READER_BYTES + feed.heldBytes());
    if (feed.isReading() && readers.tryTake(bytes)) {
      return bytes;
    }
    feed.release();
    return 0;
  }

  /** Releases the bytes that {@link #keepOrRelease} charged for a reader. */
  void onReaderTaken(long bytes) {
    readers.giveBack(bytes);
  }

  /**
   * True if another message may be sent. If too many are unread, evicts the idlest feed, if any.
   */
  boolean hasRoom() {
    if (!unsent.isFull()) {
      return true;
    }
    OpenFeed idlest = Holder.idlestOrNull(open, System.nanoTime());
    if (idlest != null) {
      idlest.evict();
    }
    return false;
  }

  void onSent(int changeCount, int bytes) {
    changes.increment(changeCount);
    unsent.used().addAndGet(bytes);
  }

  /** Releases the bytes of messages that a client has read, or never will. */
  void onTaken(long bytes) {
    if (bytes > 0) {
      unsent.giveBack(bytes);
    }
  }

  void onRefused(Failure failure) {
    metrics.refused(failure);
  }

  void onEnded(OpenFeed feed, long itsBytes) {
    held.giveBack(itsBytes);
    open.remove(feed);
    if (feed instanceof ForwardedFeed) {
      forwarded.decrementAndGet();
    }
  }

  /** Delivers a tick to all feeds. Does not wait. */
  void tick() {
    byShard.values().forEach(ShardFeeds::tick);
    byShard
        .keySet()
        .removeIf(shard -> callContext.shards().openOrNull(shard) == null); // it was merged
    long nowNanos = System.nanoTime();
    open.forEach(subscription -> subscription.tick(nowNanos));
    if (callContext.shards().heap().displacesWatches()) {
      open.stream()
          .max(Comparator.comparingLong(OpenFeed::heldBytes))
          .ifPresent(largest -> largest.refuse(NO_MEMORY));
    }
  }

  /**
   * Ends the feeds of clients that use plain gRPC stubs, without forwarding them to another node.
   */
  void dismissPlainStubs(FailureStatus status) {
    for (OpenFeed feed : open) {
      if (feed.caller.isPlain()) {
        feed.caller.setSuccessor(null);
        feed.refuse(status);
      }
    }
  }

  /** Ends all feeds. Their clients continue at another node. */
  @Override
  public void close() {
    closed = true;
    FailureStatus status = callContext.answers().notAdmitted(Failure.SHUTTING_DOWN);
    open.forEach(subscription -> subscription.refuse(status));
    long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(END_MILLIS);
    try {
      while (!open.isEmpty() && deadline - System.nanoTime() > 0) {
        TimeUnit.MILLISECONDS.sleep(END_CHECK_MILLIS);
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
    NodeThread.end(threads, 60);
  }
}
