package io.cairn.client;

import com.google.protobuf.ByteString;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.api.FeedCursors;
import io.cairn.client.internal.ConnectionLiveness;
import io.cairn.client.internal.Failures;
import io.cairn.client.internal.Node;
import io.cairn.client.internal.Oversize;
import io.cairn.client.internal.ReadAhead;
import io.cairn.client.internal.ShardMap;
import io.cairn.client.internal.WatchShards;
import io.cairn.replication.core.position.Cursor;
import io.cairn.replication.core.position.WatchPlan;
import io.cairn.v1.ChangeFeedGrpc;
import io.cairn.v1.WatchRequest;
import io.cairn.v1.WatchResponse;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The streams of one watch. Usually there is one stream; with several leaders, each sends the
 * changes of its shards. {@link WatchPlan} decides which streams are needed, and this class makes
 * the gRPC calls. If a stream breaks, another node continues after the last message that the reader
 * has taken.
 *
 * <p>The <i>reader</i> is the user of this class, such as a {@link Watch} or a {@link Relay}.
 * gRPC's threads only queue events and run {@code onNews}. The reader then polls, which handles the
 * events and opens missing streams. No method blocks. Thread-safe.
 *
 * <p>The <i>map</i> is the client's shard map, which may be stale. A stream has <i>begun</i> once
 * its first message is handled, and the watch has begun once every watched key has had such a
 * stream. A <i>detour</i> is a node that forwards the whole watch, because the client cannot reach
 * any replica of some shard.
 */
final class WatchStreams implements AutoCloseable {

  /** The node sends a message at least once a second. */
  private static final long HEARTBEAT_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final long SILENCE_NANOS = 3 * HEARTBEAT_NANOS;

  private static final FailureStatus LACKS_KEYS =
      FailureStatus.ofRead(
          Failure.INVALID_CURSOR,
          "The cursor lacks a part of the keys: give the keys that it was made for.");

  private static final FailureStatus OTHER_SHARDS =
      FailureStatus.ofRead(Failure.NOT_SERVING, "The nodes do not agree yet about the shards.");

  private static final FailureStatus DETOUR_OVER =
      FailureStatus.ofRead(Failure.NOT_SERVING, "The watch returns from its detour.");

  private static final FailureStatus CANNOT_SERVE =
      FailureStatus.ofRead(Failure.NOT_SERVING, "The watch's node fails its health check.");

  private static final FailureStatus NO_MEMORY =
      FailureStatus.ofRead(
          Failure.OVERLOADED, "Too many changes wait for the readers of forwarded watches.");

  /** A message from a stream, or the end of a stream. */
  private sealed interface Event {
    Stream stream();
  }

  private record Message(Stream stream, WatchResponse response) implements Event {}

  private record End(Stream stream, FailureStatus failure) implements Event {}

  private final ClientState client;
  private final WatchOptions options;

  /** Recognises puts that only extend a key's expiry, for watches that leave those out. */
  private final Renewals renewals = new Renewals();

  private final Runnable onNews;

  /**
   * Limits the unread changes of all watches that a node forwards; null for a client's own watch.
   */
  private final ReadAhead.@Nullable Budget budget;

  private final Queue<Event> events = new ConcurrentLinkedQueue<>();

  // Guarded by this
  private WatchPlan<Node> plan;
  private ByteString clusterId = ByteString.EMPTY;

  /** Chooses the node for each shard, and remembers which nodes have failed. */
  private final WatchRoute route;

  /** The calls of the plan's streams. */
  private final List<Stream> open = new ArrayList<>();

  /**
   * Events that are held back until the whole watch has begun. They come from streams that began
   * sooner than the others.
   */
  private final Deque<Event> early = new ArrayDeque<>();

  /**
   * True if the map was fetched since a stream last ended. The watch then uses it even if it is
   * older than the cursor.
   */
  private boolean hasFetchedMap;

  private boolean isFetchingMap;
  private boolean closed;
  private @Nullable CairnException failed;

  /**
   * @param onNews runs when there may be something to poll, on any thread; must not wait
   */
  WatchStreams(ClientState client, WatchOptions options, Runnable onNews) {
    this(client, options, onNews, null);
  }

  WatchStreams(
      ClientState client,
      WatchOptions options,
      Runnable onNews,
      ReadAhead.@Nullable Budget budget) {
    this.budget = budget;
    this.client = client;
    this.options = options;
    this.onNews = onNews;
    route = new WatchRoute(client, options);
    plan = WatchPlan.begin(FeedCursors.watched(options.request()));
  }

  /** The stream from one node. */
  private final class Stream extends ClientCall.Listener<WatchResponse> {
    private final WatchPlan.Stream<Node> planned;
    private final Node node;

    /**
     * The object whose connection carries this call. A node limits the calls on one connection, so
     * with many watches this is a further connection to the same address ({@link Node#forWatch}).
     */
    private final Node carrier;

    /** Tracks whether the carrier's connection is alive, and its node healthy. */
    private final ConnectionLiveness pulse;

    /** The stream's flow control: decides when to request the next message. */
    private final ReadAhead ahead = new ReadAhead(budget);

    private final WatchRequest request;
    private final ClientCall<WatchRequest, WatchResponse> call;

    /**
     * Messages that arrived and were not polled. While there are any, the node's silence is not a
     * failure.
     */
    private final AtomicInteger unread = new AtomicInteger();

    /** When the reader last took a message of this stream, or else when the stream was made. */
    private volatile long heardNanos = client.timer().nanoTime();

    Stream(WatchPlan.Stream<Node> planned) {
      this.planned = planned;
      node = planned.node();
      request = request();
      carrier = node.forWatch(map().map().limits().getMaxCallsPerConnection());
      pulse = carrier.pulse();
      call = carrier.newCall(ChangeFeedGrpc.getWatchMethod(), Node.ON_EVENT_LOOP, request);
    }

    private WatchRequest request() {
      WatchRequest.Builder request =
          options.request().toBuilder().addAllShards(planned.namedShards());
      if (budget == null) { // a forwarded watch keeps the form that its caller has asked for
        request.setGrouped(true);
      }
      Cursor from = planned.fromOrNull();
      if (from != null) {
        request.setCursor(FeedCursors.write(clusterId, from));
      } else if (options.copies()) {
        request.setSnapshot(true);
      } else {
        request.setNow(true);
      }
      return request.build();
    }

    void start() {
      carrier.reconnect();
      call.start(this, node.headers(client.principal()));
      call.request(1);
      call.sendMessage(request);
      call.halfClose();
    }

    @Override
    public void onMessage(WatchResponse response) {
      pulse.onHeard(System.nanoTime());
      ReadAhead.Verdict verdict = ahead.onArrived(response);
      if (verdict != ReadAhead.Verdict.DROP_AND_END) {
        unread.incrementAndGet();
        events.add(new Message(this, response));
      }
      if (verdict == ReadAhead.Verdict.KEEP_AND_REQUEST) {
        call.request(1);
      } else if (verdict != ReadAhead.Verdict.KEEP) {
        // The budget is short. Another stream continues from the cursor after a pause.
        events.add(new End(this, NO_MEMORY));
        call.cancel(NO_MEMORY.message(), null);
      }
      onNews.run();
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      carrier.onWatchEnded();
      events.add(new End(this, Failures.read(status, trailers, node.name())));
      onNews.run();
    }

    void cancel(String reason) {
      ahead.end();
      call.cancel(reason, null);
    }

    void onTaken(WatchResponse response) {
      heardNanos = client.timer().nanoTime();
      unread.decrementAndGet();
      if (ahead.onTaken(response)) {
        call.request(1);
      }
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
        Cursor saved = read(ByteString.copyFrom(cursor));
        WatchPlan<Node> resumed =
            WatchPlan.resumeOrNull(FeedCursors.watched(options.request()), saved);
        if (resumed == null) {
          throw fail(LACKS_KEYS);
        }
        plan = resumed;
      }
    }
    checkStreams();
    onNews.run();
  }

  /**
   * Returns true when a node serves each shard, so that no later change can be missed.
   *
   * @throws CairnException if the watch has failed for good
   */
  synchronized boolean hasBegun() {
    requireNotFailed();
    while (!plan.hasBegun() && !events.isEmpty()) {
      Event event = events.remove();
      if (event.stream().planned.hasBegun()) {
        early.add(event);
      } else {
        handle(event);
      }
    }
    maybeOpen();
    return plan.hasBegun();
  }

  /**
   * Returns the next changes; null if there are none yet, or the watch is closed.
   *
   * @throws CairnException if the watch has failed for good
   */
  synchronized @Nullable ChangeBatch pollOrNull() {
    WatchResponse response = pollMessageOrNull();
    if (response == null) {
      return null;
    }
    List<Change> changes = new ArrayList<>(response.getChangesCount());
    for (io.cairn.v1.Change change : response.getChangesList()) {
      Change.Type type = Change.Type.ofOrNull(change.getType());
      if (type != null) {
        Change next = new Change(type, change);
        if (!(options.hidesRenewals() && renewals.isRenewal(next))) {
          changes.add(next);
        }
      }
    }
    return new ChangeBatch(
        List.copyOf(changes), response.getCursor().toByteArray(), response.getCopying());
  }

  /** Like {@link #pollOrNull}, but returns a node's message with the cursor of the whole watch. */
  synchronized @Nullable WatchResponse pollMessageOrNull() {
    requireNotFailed();
    while (!closed) {
      Event event = early.isEmpty() ? events.poll() : early.poll();
      if (event == null) {
        maybeOpen();
        return null;
      }
      WatchResponse response = handle(event);
      if (response != null) {
        return response;
      }
    }
    return null;
  }

  /** Puts the position after the last change that was polled into a message. */
  synchronized WatchResponse withPosition(WatchResponse message) {
    Cursor cursor = plan.cursor();
    return message.toBuilder()
        .setCursor(FeedCursors.write(clusterId, cursor))
        .setCopying(cursor.isCopying())
        .build();
  }

  /** Returns the cursor just after the last change that was polled. */
  synchronized byte[] cursor() {
    return FeedCursors.write(clusterId, plan.cursor()).toByteArray();
  }

  /**
   * Returns the last failure if some watched keys have been without a node for longer than the
   * client's deadline; otherwise null.
   */
  synchronized @Nullable FailureStatus lostOrNull() {
    FailureStatus lost = route.lostOrNull();
    return lost == null ? null : KeptCursor.withAdvice(lost, options);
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
    streams.forEach(stream -> stream.cancel("The watch was closed."));
    onNews.run();
  }

  private CairnException fail(FailureStatus failure) {
    CairnException exception = CairnException.of(KeptCursor.withAdvice(failure, options), null);
    failed = exception;
    close();
    return exception;
  }

  // Events

  private @Nullable WatchResponse handle(Event event) {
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

  private @Nullable WatchResponse onMessage(Stream stream, WatchResponse response) {
    if (!client.cluster().accepts(response.getHeader(), stream.node, false)) {
      onEnd(stream, client.cluster().foreign());
      return null;
    }
    boolean first = !stream.planned.hasBegun();
    Cursor cursor = read(response.getCursor());
    switch (plan.onMessage(stream.planned, cursor, map())) {
      case TAKEN -> {}
      case OTHER_SHARDS -> {
        onEnd(stream, OTHER_SHARDS);
        return null;
      }
      case INVALID_CURSOR -> throw fail(LACKS_KEYS);
      case LOST -> {
        // The streams' positions no longer cover each watched key exactly once.
        if (!plan.hasBegun() && options.cursorOrNull() == null) {
          // Nothing is lost yet. The map may lack boundaries that the user could not read then.
          onEnd(stream, OTHER_SHARDS);
          return null;
        }
        throw fail(
            FailureStatus.ofRead(
                Failure.FEED_TRIMMED,
                "The watch has lost its place in a merge of shards: begin again with a snapshot."));
      }
    }
    if (first) {
      // A shard's heir is the shard that has taken it over in a merge, or else the shard itself.
      route.onBegun(map().heirsOf(stream.planned.shards()), plan.isServed());
    }
    stream.onTaken(response);
    map().onSeen(response, cursor);
    if (first && response.getChangesCount() == 0) {
      return null;
    }
    // A node's cursor covers only its own stream. With several, insert that of the whole watch.
    return open.size() == 1 && !plan.lacksStreams() ? response : withPosition(response);
  }

  /** Decodes a cursor, and remembers its cluster id. Fails the watch if the cursor is malformed. */
  private Cursor read(ByteString cursor) {
    FeedCursors.Saved saved = FeedCursors.readOrNull(cursor);
    if (saved == null) {
      throw fail(FailureStatus.ofRead(Failure.INVALID_CURSOR, FeedCursors.UNREADABLE));
    }
    clusterId = saved.clusterId();
    return saved.cursor();
  }

  /**
   * Drops a stream that has ended, so that the next poll replaces it, or fails the watch if no
   * other node can help.
   */
  private void onEnd(Stream stream, FailureStatus failure) {
    if (failure.equals(NO_MEMORY)) { // neither the node nor the map is at fault
      plan.onEnd(stream.planned);
      followPlan();
      client.timer().schedule(onNews, route.pause());
      return;
    }
    WatchShards map = map();
    if (failure.failure() == Failure.INVALID_CURSOR && plan.onInvalidCursor(stream.planned, map)) {
      // The saved cursor did not say which keys these shards have, and the node found no watched
      // key in them. The plan has dropped them, and the watch continues without this stream.
      route.onBegun(Set.of(), plan.isServed());
    } else if (failure.failure() == Failure.UNAUTHENTICATED && stream.planned.hasBegun()) {
      plan.onEnd(stream.planned); // the next stream sends the newest token
    } else {
      Set<Integer> shards = map.heirsOf(stream.planned.shards());
      FailureStatus cause =
          stream.planned.namedShards().isEmpty() ? failure : causeOfNamedShards(failure);
      if (!route.onEnd(stream.node, shards, map.namedOrNull(failure, shards), cause)) {
        throw fail(failure);
      }
      plan.onEnd(stream.planned);
    }
    followPlan();
    hasFetchedMap = false;
    client.cluster().refresh();
  }

  /**
   * Interprets the failure of a stream that asked for specific shards. INVALID_RANGE then usually
   * means that the node found no watched key in them, because its map or the client's is stale, so
   * it becomes retryable. It stays final if the node names an exceeded limit, or if the user's
   * ranges are all empty or one is reversed.
   */
  private FailureStatus causeOfNamedShards(FailureStatus failure) {
    boolean findsNoKeys =
        failure.failure() == Failure.INVALID_RANGE
            && !failure.metadata().containsKey("limit")
            && options.ranges().stream().anyMatch(range -> range.contains(range.start()))
            && options.ranges().stream().noneMatch(KeyRange::isReversed);
    return findsNoKeys ? OTHER_SHARDS : failure;
  }

  // Nodes

  private WatchShards map() {
    return new WatchShards(Objects.requireNonNull(client.cluster().mapOrNull()));
  }

  /**
   * Opens streams for the watched keys that have none. It first fetches the map if there is none,
   * or if the cursor has seen more splits and merges ({@code keyChanges}) than the map.
   */
  private void maybeOpen() {
    if (closed || isFetchingMap || !plan.lacksStreams()) {
      return;
    }
    if (client.isClosed()) {
      throw fail(Failures.closedMeanwhile());
    }
    ShardMap map = client.cluster().mapOrNull();
    if (map == null || (!hasFetchedMap && map.keyChanges() < plan.cursor().keyChanges())) {
      learn();
    } else if (!route.isPaused()) {
      FailureStatus tooLarge = Oversize.refusalOrNull(options.request(), client.cluster());
      if (tooLarge != null) {
        throw fail(tooLarge);
      }
      Node detour = route.detourOrNull(map);
      if (detour != null) {
        plan.streams().forEach(plan::onEnd); // a node forwards only a whole watch
      }
      Set<Integer> withoutNode =
          plan.assign(new WatchShards(map), shard -> route.nodeOrNull(map, shard, detour));
      followPlan();
      if (!withoutNode.isEmpty()) {
        onNoNode(map, withoutNode);
      }
    }
  }

  /** Cancels the calls of streams that the plan has dropped, and starts those that it has added. */
  private void followPlan() {
    List<WatchPlan.Stream<Node>> added = new ArrayList<>(plan.streams());
    for (Stream stream : List.copyOf(open)) {
      if (!added.remove(stream.planned)) {
        open.remove(stream);
        stream.cancel("The watch continues in another stream.");
      }
    }
    for (WatchPlan.Stream<Node> planned : added) {
      Stream stream = new Stream(planned);
      open.add(stream);
      stream.start();
    }
  }

  private void learn() {
    isFetchingMap = true;
    client
        .cluster()
        .learn(client.options().deadline().toNanos(), map -> onLearned(null), this::onLearned);
  }

  private void onLearned(@Nullable FailureStatus failure) {
    synchronized (this) {
      isFetchingMap = false;
      hasFetchedMap = true;
      if (failure != null) {
        route.onFailure(failure, client.options().deadline().toNanos());
      }
    }
    onNews.run();
  }

  /** Tries all nodes again after a pause, or fails the watch if no node can continue a shard. */
  private void onNoNode(ShardMap map, Set<Integer> shards) {
    for (int shard : shards) {
      FailureStatus failure = route.finalFailureOrNull(map, shard);
      if (failure != null) {
        throw fail(failure);
      }
    }
    client.timer().schedule(onNews, route.pause());
  }

  /**
   * Ends the streams whose nodes have sent nothing for too long or cannot serve, and a detour that
   * is no longer needed. Runs on the timer, because the reader may be blocked.
   */
  private void checkStreams() {
    boolean anyEnded = false;
    synchronized (this) {
      if (closed) {
        return;
      }
      long nowNanos = client.timer().nanoTime();
      for (Stream stream : open) {
        if (stream.isSilent(nowNanos)) {
          events.add(new End(stream, Failures.noAnswer(stream.node.name())));
          stream.pulse.check();
          anyEnded = true;
        } else if (stream.pulse.cannotServe()) { // it would send nothing but heartbeats
          events.add(new End(stream, CANNOT_SERVE));
          anyEnded = true;
        } else if (stream.node.isDetour() && route.detourOrNull(map().map()) == null) {
          events.add(new End(stream, DETOUR_OVER));
          anyEnded = true;
        }
      }
    }
    if (anyEnded) {
      onNews.run();
    }
    client.timer().schedule(this::checkStreams, HEARTBEAT_NANOS);
  }
}
