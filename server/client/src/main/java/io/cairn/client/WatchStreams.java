package io.cairn.client;

import com.google.common.util.concurrent.MoreExecutors;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.v1.ChangeFeedGrpc;
import io.cairn.v1.FeedCursor;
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
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The streams of one watch. Usually there is one stream; with several leaders, each sends the
 * changes of its shards. If a stream breaks, another node continues where it was. The watch knows
 * its place in each shard, after the last message that its reader has taken. So nothing is lost or
 * repeated.
 *
 * <p>No method blocks. The reader polls after {@code onNews} has run. Thread-safe.
 */
final class WatchStreams implements AutoCloseable {
  private static final int MESSAGES_AHEAD = 2;

  /** The node sends a message at least once a second. */
  private static final long HEARTBEAT_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final long SILENCE_NANOS = 3 * HEARTBEAT_NANOS;

  /** A message from a stream, or the end of a stream. */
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
  private final WatchPlaces places = new WatchPlaces();
  private final WatchRoute route;
  private final List<Stream> open = new ArrayList<>();

  /** Messages that came before all streams had begun. */
  private final Deque<Message> early = new ArrayDeque<>();

  /** The shards that are in the watch's cursor but have no open stream. */
  private final TreeSet<Integer> missing = new TreeSet<>();

  /**
   * The key ranges that still need their first stream: none has begun, and none is being opened.
   */
  private final List<KeyRange> fresh = new ArrayList<>();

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
    route = new WatchRoute(client, options);
  }

  /** The stream from one node. */
  private final class Stream extends ClientCall.Listener<WatchResponse> {
    private final Node node;

    /** The key ranges of a new stream; empty if the stream resumes from a cursor. */
    private final List<KeyRange> ranges;

    /** The shards that the stream's newest message names. */
    private Set<Integer> shards;

    private final ClientCall<WatchRequest, WatchResponse> call;

    /**
     * Messages that arrived and were not polled. While there are any, the node's silence is not a
     * failure.
     */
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
   * Starts the watch by looking for nodes that can serve it.
   *
   * @throws CairnException if the cursor of the options is invalid
   */
  void start() {
    byte[] cursor = options.cursorOrNull();
    if (cursor != null) {
      synchronized (this) {
        places.take(cursorOf(ByteString.copyFrom(cursor)));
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

  /** Returns the cursor just after the last change that was polled. */
  synchronized byte[] cursor() {
    return places.cursor().toByteArray();
  }

  /**
   * Returns the last failure if some watched keys have been without a node for longer than the
   * client's deadline; otherwise null.
   */
  synchronized @Nullable FailureStatus lostOrNull() {
    return route.lostOrNull();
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
      route.onBegun(stream.shards, allHaveBegun());
    }
    places.remove(stream.shards);
    stream.shards = places.take(cursor);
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
        : new ChangeBatch(List.copyOf(changes), cursor(response), places.isCopying());
  }

  private FeedCursor cursorOf(ByteString bytes) {
    try {
      return FeedCursor.parseFrom(bytes);
    } catch (InvalidProtocolBufferException damaged) {
      throw fail(invalidCursor("These bytes are not a cursor."));
    }
  }

  private static FailureStatus invalidCursor(String message) {
    return FailureStatus.ofRead(Failure.INVALID_CURSOR, message);
  }

  private byte[] cursor(WatchResponse response) {
    return open.size() == 1 && missing.isEmpty() && fresh.isEmpty()
        ? response.getCursor().toByteArray()
        : cursor();
  }

  private void onEnd(Stream stream, FailureStatus failure) {
    open.remove(stream);
    stream.call.cancel("The watch continues at another node.", null); // the call may still be open
    early.removeIf(message -> message.stream == stream); // they will come again
    if (stream.begun || stream.ranges.isEmpty()) {
      missing.addAll(stream.shards);
    } else {
      fresh.addAll(stream.ranges);
    }
    if (!route.onEnd(stream.node, stream.shards, failure)) {
      throw fail(failure);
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
    } else if (!planned && places.areNewerThan(map)) {
      onOldMap();
    } else if (!route.isPaused()) {
      plan(map);
      open(map);
    }
  }

  /**
   * Fetches a newer shard map. While the map lacks a shard of the cursor, the client cannot know
   * which places of the cursor it needs.
   */
  private void onOldMap() {
    route.onFailure(
        FailureStatus.ofRead(
            Failure.NOT_SERVING,
            "No node that was asked knows all shards of the cursor. Does it belong to this cluster?"),
        0);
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
        route.onFailure(failure, client.options().deadline().toNanos());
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
    Set<Integer> needed = places.narrowOrNull(map, options.ranges());
    if (needed == null) {
      throw fail(
          invalidCursor(
              "The cursor lacks a part of the keys: give the keys that it was made for."));
    }
    missing.addAll(needed);
  }

  private void open(ShardMap map) {
    Map<Node, Set<Integer>> continued = new LinkedHashMap<>();
    for (int shard : missing) {
      if (open.stream().anyMatch(stream -> stream.sharesKeys(map, shard))) {
        return; // that stream ends where the two were merged, and then both continue together
      }
      Node node = route.nodeOrNull(map, shard);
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
        Node node = route.nodeOrNull(map, shard);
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
                options.request().toBuilder().addAllShards(its).setCursor(places.cursor(its))));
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

  /**
   * Tries all nodes again after a pause, or fails the watch if no node can continue it in this
   * shard.
   */
  private void onNoNode(ShardMap map, int shard) {
    FailureStatus failure = route.finalFailureOrNull(map, shard);
    if (failure != null) {
      throw fail(failure);
    }
    client.timer().schedule(onNews, route.pause());
  }

  /**
   * Ends the streams whose nodes have sent nothing for too long. Runs on the timer, because the
   * reader may be blocked.
   */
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
