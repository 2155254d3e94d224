package io.cairn.client;

import com.google.common.util.concurrent.MoreExecutors;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.v1.ChangeFeedGrpc;
import io.cairn.v1.FeedCursor;
import io.cairn.v1.FeedPlace;
import io.cairn.v1.WatchRequest;
import io.cairn.v1.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The streams of one watch. Mostly it is one stream; with several leaders, each sends the changes
 * of its shards. If a stream breaks, another node continues where it was. The watch knows its place
 * in each shard, behind the last message that its reader has taken. So nothing is lost or repeated.
 *
 * <p>No method waits. The reader polls when it was told that there is news. Thread-safe.
 */
final class WatchStreams implements AutoCloseable {
  private static final int MESSAGES_AHEAD = 2;

  /** The node shows a sign of life each second. */
  private static final long HEARTBEAT_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final long SILENCE_NANOS = 3 * HEARTBEAT_NANOS;

  /** Something that has happened to a stream. */
  private sealed interface Event {
    Stream stream();
  }

  private record Message(Stream stream, WatchResponse response) implements Event {}

  private record End(Stream stream, FailureStatus failure) implements Event {}

  private final ClientState client;
  private final WatchOptions options;
  private final Runnable onNews;
  private final Queue<Event> events = new ConcurrentLinkedQueue<>();

  // Guarded by this
  private final List<Stream> open = new ArrayList<>();

  /** Messages that came before all streams had begun. */
  private final Deque<Message> early = new ArrayDeque<>();

  /**
   * The place in each shard after what the reader has taken. Only the nodes know which keys a shard
   * had there. When it was divided, they name the places in both parts. A shard that was merged
   * keeps its place until the watch has come to the merge in the other one.
   */
  private final TreeMap<Integer, FeedPlace> places = new TreeMap<>();

  private ByteString clusterId = ByteString.EMPTY;

  /** The cluster's {@link ShardMap#keyChanges} when it named the places. */
  private int keyChanges;

  /** The shards in which the watch has a place, but no stream. */
  private final TreeSet<Integer> missing = new TreeSet<>();

  /** The keys for which no stream has begun or is being opened. */
  private final List<KeyRange> fresh = new ArrayList<>();

  /** The nodes that have failed since a stream has begun. */
  private final Set<Node> avoided = new HashSet<>();

  /** By shard, the nodes that cannot continue the watch, although others may. */
  private final Map<Integer, Set<Node>> unable = new TreeMap<>();

  private @Nullable FailureStatus lastFailure;
  private long lostSinceNanos;
  private int pauses;
  private long retryNanos;
  private boolean planned;
  private boolean learning;
  private boolean closed;
  private @Nullable CairnException failed;

  /**
   * @param onNews runs when there may be something to poll, on any thread; must not wait
   */
  WatchStreams(ClientState client, WatchOptions options, Runnable onNews) {
    this.client = client;
    this.options = options;
    this.onNews = onNews;
    retryNanos = client.timer().nanoTime();
  }

  /** The stream from one node. */
  private final class Stream extends ClientCall.Listener<WatchResponse> {
    private final Node node;

    /** The keys with which it begins; empty if the watch had a place in its shards. */
    private final List<KeyRange> ranges;

    /** The shards that the stream's newest message names. */
    private Set<Integer> shards;

    private final ClientCall<WatchRequest, WatchResponse> call;

    /** Messages that arrived and were not polled. The node may be silent while there are some. */
    private final AtomicInteger unread = new AtomicInteger();

    private volatile long heardNanos = client.timer().nanoTime();
    private boolean begun;

    Stream(Node node, List<KeyRange> ranges, Set<Integer> shards) {
      this.node = node;
      this.ranges = ranges;
      this.shards = shards;
      call =
          node.newCall(
              ChangeFeedGrpc.getWatchMethod(),
              CallOptions.DEFAULT.withExecutor(MoreExecutors.directExecutor()));
    }

    void start(WatchRequest request) {
      call.start(this, new Metadata());
      call.request(MESSAGES_AHEAD);
      call.sendMessage(request);
      call.halfClose();
    }

    @Override
    public void onMessage(WatchResponse response) {
      unread.incrementAndGet();
      events.add(new Message(this, response));
      onNews.run();
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      events.add(new End(this, Failures.read(status, trailers, node.name())));
      onNews.run();
    }

    /** True if this shard and one of the stream's shards have been merged into the same shard. */
    boolean sharesKeys(ShardMap map, int shard) {
      int heir = map.heirOf(shard);
      return shards.stream().anyMatch(each -> map.heirOf(each) == heir);
    }

    void onTaken() {
      heardNanos = client.timer().nanoTime();
      unread.decrementAndGet();
      call.request(1);
    }

    boolean isSilent(long nowNanos) {
      return unread.get() == 0 && nowNanos - heardNanos > SILENCE_NANOS;
    }
  }

  // For the reader

  /**
   * Begins to look for nodes.
   *
   * @throws CairnException if the cursor of the options is invalid
   */
  void start() {
    byte[] cursor = options.cursorOrNull();
    if (cursor != null) {
      synchronized (this) {
        take(cursorOf(ByteString.copyFrom(cursor)));
      }
    }
    watchForSilence();
    onNews.run();
  }

  /**
   * Returns true when a node serves each shard, so that no later change can be missed.
   *
   * @throws CairnException if the watch has failed for good
   */
  synchronized boolean hasBegun() {
    requireNotFailed();
    for (Event event = events.poll(); event != null; event = events.poll()) {
      if (event instanceof Message message && message.stream.begun) {
        early.add(message);
      } else {
        handle(event);
      }
    }
    maybeOpen();
    return allHaveBegun();
  }

  private boolean allHaveBegun() {
    return planned
        && fresh.isEmpty()
        && missing.isEmpty()
        && open.stream().allMatch(stream -> stream.begun);
  }

  /**
   * Returns the next changes; null if there are none yet, or the watch is closed.
   *
   * @throws CairnException if the watch has failed for good
   */
  synchronized @Nullable ChangeBatch pollOrNull() {
    requireNotFailed();
    while (!closed) {
      Event event = early.isEmpty() ? events.poll() : early.poll();
      if (event == null) {
        maybeOpen();
        return null;
      }
      ChangeBatch batch = handle(event);
      if (batch != null) {
        return batch;
      }
    }
    return null;
  }

  /** Returns the place after all that was polled. */
  synchronized byte[] cursor() {
    return cursor(places.values()).toByteArray();
  }

  /** Returns why a part of the keys has had no node for longer than the client's deadline. */
  synchronized @Nullable FailureStatus lostOrNull() {
    FailureStatus failure = lastFailure;
    long lostNanos = client.timer().nanoTime() - lostSinceNanos;
    if (failure == null || lostNanos < client.options().deadline().toNanos()) {
      return null;
    }
    lostSinceNanos = client.timer().nanoTime(); // the next call waits as long again
    return Failures.withStory(failure, 1, lostNanos, client.cluster().foreignerOrNull());
  }

  synchronized boolean isClosed() {
    return closed;
  }

  private void requireNotFailed() {
    if (failed != null) {
      throw failed;
    }
  }

  @Override
  public void close() {
    List<Stream> streams;
    synchronized (this) {
      if (closed) {
        return;
      }
      closed = true;
      streams = List.copyOf(open);
      open.clear();
    }
    streams.forEach(stream -> stream.call.cancel("The watch was closed.", null));
    onNews.run();
  }

  private CairnException fail(FailureStatus failure) {
    CairnException exception = CairnException.of(failure, null);
    failed = exception;
    close();
    return exception;
  }

  // Events

  private @Nullable ChangeBatch handle(Event event) {
    if (!open.contains(event.stream())) {
      return null; // another stream has taken its place
    }
    if (event instanceof Message message) {
      return onMessage(message.stream, message.response);
    }
    if (event instanceof End end) {
      onEnd(end.stream, end.failure);
    }
    return null;
  }

  private @Nullable ChangeBatch onMessage(Stream stream, WatchResponse response) {
    if (!client.cluster().accepts(response.getHeader(), stream.node, false)) {
      onEnd(stream, client.cluster().foreign());
      return null;
    }
    FeedCursor cursor = cursorOf(response.getCursor());
    boolean first = !stream.begun;
    if (first) {
      stream.begun = true;
      stream.shards.forEach(unable::remove);
      avoided.clear();
      pauses = 0;
      if (allHaveBegun()) {
        lastFailure = null;
      }
    }
    stream.shards.forEach(places::remove);
    stream.shards = take(cursor);
    stream.onTaken();
    List<Change> changes = new ArrayList<>(response.getChangesCount());
    for (io.cairn.v1.Change change : response.getChangesList()) {
      Change.Type type = Change.Type.ofOrNull(change.getType());
      if (type != null) {
        changes.add(new Change(type, change));
      }
    }
    return first && changes.isEmpty()
        ? null
        : new ChangeBatch(List.copyOf(changes), cursor(response), isCopying());
  }

  private FeedCursor cursorOf(ByteString bytes) {
    try {
      return FeedCursor.parseFrom(bytes);
    } catch (InvalidProtocolBufferException damaged) {
      throw fail(invalidCursor("These bytes are no cursor."));
    }
  }

  /** Returns the shards of the cursor. */
  private Set<Integer> take(FeedCursor cursor) {
    clusterId = cursor.getClusterId();
    keyChanges = Math.max(keyChanges, cursor.getShards());
    Set<Integer> shards = new TreeSet<>();
    for (FeedPlace place : cursor.getPlacesList()) {
      places.put(place.getShard(), place);
      shards.add(place.getShard());
    }
    return shards;
  }

  private static FailureStatus invalidCursor(String message) {
    return FailureStatus.ofRead(Failure.INVALID_CURSOR, message);
  }

  private byte[] cursor(WatchResponse response) {
    return open.size() == 1 && missing.isEmpty() && fresh.isEmpty()
        ? response.getCursor().toByteArray()
        : cursor();
  }

  private ByteString cursor(Iterable<FeedPlace> of) {
    return FeedCursor.newBuilder()
        .setClusterId(clusterId)
        .addAllPlaces(of)
        .setShards(keyChanges)
        .build()
        .toByteString();
  }

  private boolean isCopying() {
    return places.values().stream().anyMatch(FeedPlace::hasCopyFrom);
  }

  private void onEnd(Stream stream, FailureStatus failure) {
    open.remove(stream);
    stream.call.cancel("The watch continues at another node.", null); // the node may only hang
    early.removeIf(message -> message.stream == stream); // they will come again
    if (stream.begun || stream.ranges.isEmpty()) {
      missing.addAll(stream.shards);
    } else {
      fresh.addAll(stream.ranges);
    }
    if (lastFailure == null) {
      lostSinceNanos = client.timer().nanoTime();
    }
    lastFailure = failure;
    switch (failure.failure()) {
      case FEED_TRIMMED, UNIMPLEMENTED -> {
        String named = failure.metadata().get("shard");
        for (int shard : stream.shards) {
          if (named == null || named.equals(Integer.toString(shard))) {
            unable.computeIfAbsent(shard, unused -> new HashSet<>()).add(stream.node);
          }
        }
      }
      default -> {
        if (!failure.failure().isRetryable() && failure.failure() != Failure.OTHER_CLUSTER) {
          throw fail(failure);
        }
        avoided.add(stream.node);
        if (Failures.isLost(failure)) {
          client.nodes().leave(stream.node);
        }
      }
    }
    client.cluster().refresh();
  }

  // Nodes

  private void maybeOpen() {
    if (closed || learning || (planned && missing.isEmpty() && fresh.isEmpty())) {
      return;
    }
    if (client.isClosed()) {
      throw fail(Failures.closedMeanwhile());
    }
    ShardMap map = client.cluster().mapOrNull();
    if (map == null) {
      learn();
    } else if (!planned && map.keyChanges() < keyChanges) {
      onOldMap();
    } else if (client.timer().nanoTime() - retryNanos >= 0) {
      plan(map);
      open(map);
    }
  }

  /** Without all shards the client cannot know which places of the cursor it needs. */
  private void onOldMap() {
    if (lastFailure == null) {
      lostSinceNanos = client.timer().nanoTime();
    }
    lastFailure =
        FailureStatus.ofRead(
            Failure.NOT_SERVING,
            "No node that was asked knows all shards of the cursor. Is it of this cluster?");
    learn();
  }

  private void learn() {
    learning = true;
    client
        .cluster()
        .learn(client.options().deadline().toNanos(), map -> onLearned(null), this::onLearned);
  }

  private void onLearned(@Nullable FailureStatus failure) {
    synchronized (this) {
      learning = false;
      if (failure != null) {
        if (lastFailure == null) {
          lostSinceNanos = client.timer().nanoTime() - client.options().deadline().toNanos();
        }
        lastFailure = failure;
      }
    }
    onNews.run();
  }

  private void plan(ShardMap map) {
    if (planned) {
      return;
    }
    planned = true;
    if (options.cursorOrNull() == null) {
      fresh.addAll(options.ranges());
      return;
    }
    for (KeyRange range : options.ranges()) {
      for (int shard : map.shardsOf(range)) {
        Set<Integer> merged = new TreeSet<>(places.keySet());
        merged.removeIf(place -> map.has(place) || map.heirOf(place) != shard);
        missing.addAll(merged);
        if (merged.isEmpty() || places.containsKey(shard)) {
          missing.add(placeOf(map, shard));
        }
      }
    }
    places.keySet().retainAll(missing);
  }

  /** Returns the shard of the cursor that has the keys of this one, or had them. */
  private int placeOf(ShardMap map, int shard) {
    int known = shard;
    while (!places.containsKey(known)) {
      known = map.dividedFrom(known);
      if (known == Route.NONE) {
        throw fail(
            invalidCursor(
                "The cursor lacks a part of the keys: give the keys that it was made for."));
      }
    }
    return known;
  }

  private void open(ShardMap map) {
    Map<Node, Set<Integer>> continued = new LinkedHashMap<>();
    for (int shard : missing) {
      if (open.stream().anyMatch(stream -> stream.sharesKeys(map, shard))) {
        return; // that stream ends where the two were merged, and then both continue together
      }
      Node node = nodeOrNull(map, shard);
      if (node == null) {
        onNoNode(map, shard);
        return;
      }
      continued.computeIfAbsent(node, unused -> new TreeSet<>()).add(shard);
    }
    Map<Node, List<KeyRange>> begun = new LinkedHashMap<>();
    Map<Node, Set<Integer>> shards = new HashMap<>();
    for (KeyRange range : fresh) {
      byte[] start = range.start();
      Node last = null;
      for (int shard : map.shardsOf(range)) { // in the order of their keys
        Node node = nodeOrNull(map, shard);
        if (node == null) {
          onNoNode(map, shard);
          return;
        }
        if (last != null && !last.equals(node)) {
          byte[] end = map.startOf(shard);
          begun.computeIfAbsent(last, n -> new ArrayList<>()).add(KeyRange.between(start, end));
          start = end;
        }
        shards.computeIfAbsent(node, unused -> new TreeSet<>()).add(shard);
        last = node;
      }
      if (last != null) {
        boolean isWhole = Arrays.equals(start, range.start());
        begun
            .computeIfAbsent(last, n -> new ArrayList<>())
            .add(isWhole ? range : KeyRange.between(start, range.end()));
      }
    }
    missing.clear();
    fresh.clear();
    continued.forEach(
        (node, its) ->
            open(
                new Stream(node, List.of(), its),
                options.request().toBuilder()
                    .addAllShards(its)
                    .setCursor(cursor(its.stream().map(places::get).toList()))));
    begun.forEach(
        (node, ranges) ->
            open(
                new Stream(node, ranges, shards.getOrDefault(node, Set.of())),
                beginning(ranges.stream().map(KeyRange::toWire).toList())));
  }

  private void open(Stream stream, WatchRequest.Builder request) {
    stream.node.reconnect();
    open.add(stream);
    stream.start(request.build());
  }

  private WatchRequest.Builder beginning(List<io.cairn.v1.KeyRange> ranges) {
    WatchRequest.Builder request = options.request().toBuilder().clearRanges().addAllRanges(ranges);
    return options.copies() ? request.setSnapshot(true) : request.setNow(true);
  }

  /** Returns the best node that may serve a place; null if each has failed. */
  private @Nullable Node nodeOrNull(ShardMap map, int place) {
    int shard = map.heirOf(place);
    Node preferred = client.nodes().preferred();
    List<Node> candidates = new ArrayList<>();
    ConsistencyLevel level = options.levelOrNull();
    Node leader = map.leaderOrNull(shard);
    if (leader != null
        && (level == null ? client.options().defaultLevel() : level) == ConsistencyLevel.STRONG) {
      candidates.add(leader);
    }
    candidates.add(map.replica(shard, preferred, 0));
    candidates.addAll(map.replicas(shard));
    Set<Node> excluded = unable.getOrDefault(place, Set.of());
    for (Node node : candidates) {
      if (!avoided.contains(node) && !excluded.contains(node)) {
        return node;
      }
    }
    return null;
  }

  /** Tries all again after a pause, unless no node can have what the watch needs. */
  private void onNoNode(ShardMap map, int shard) {
    FailureStatus failure = lastFailure;
    Set<Node> excluded = unable.getOrDefault(shard, Set.of());
    boolean waitedLong =
        client.timer().nanoTime() - lostSinceNanos >= client.options().deadline().toNanos();
    if (failure != null
        && !excluded.isEmpty()
        && (excluded.containsAll(map.replicas(map.heirOf(shard))) || waitedLong)) {
      throw fail(
          failure.failure().isRetryable()
              ? FailureStatus.ofRead(
                  Failure.FEED_TRIMMED,
                  "No node that can be reached has the changes behind the cursor.")
              : failure);
    }
    avoided.clear();
    long nanos =
        Backoff.delayNanos(
            pauses++, failure == null ? 0 : failure.retryDelay().toNanos(), client.random());
    retryNanos = client.timer().nanoTime() + nanos;
    client.timer().schedule(onNews, nanos);
  }

  /** Leaves nodes that hang. Runs on the timer, because the reader may wait. */
  private void watchForSilence() {
    boolean anySilent = false;
    synchronized (this) {
      if (closed) {
        return;
      }
      long nowNanos = client.timer().nanoTime();
      for (Stream stream : open) {
        if (stream.isSilent(nowNanos)) {
          events.add(new End(stream, Failures.noAnswer(stream.node.name())));
          anySilent = true;
        }
      }
    }
    if (anySilent) {
      onNews.run();
    }
    client.timer().schedule(this::watchForSilence, HEARTBEAT_NANOS);
  }
}
