package io.cairn.client.internal;

import com.google.common.util.concurrent.MoreExecutors;
import com.google.protobuf.MessageLite;
import io.cairn.api.Capability;
import io.cairn.api.Forwarding;
import io.cairn.api.Tokens;
import io.cairn.client.spi.EmbeddedNode;
import io.cairn.v1.ClusterGrpc;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A node as the client sees it: one channel, which carries pipelined streams (long-lived calls with
 * many requests each) and single gRPC calls. The channel and the streams are opened with the first
 * request that needs them. A stream that broke is replaced with the next request. Thread-safe.
 *
 * <p>One server can be represented by several instances, each with a connection of its own. The
 * shard map refers to the main instance, which creates and owns two other kinds.
 *
 * <p><i>Siblings</i> carry watches. A node limits the calls on one connection, and a watch is a
 * call that never ends. So watches get only half of that limit on the main connection, and further
 * ones go through siblings.
 *
 * <p>The <i>forwarder</i> carries <i>detours</i>: calls for another node, which this client cannot
 * reach, and which this server is asked to pass on. The main instance is the forwarder's
 * <i>origin</i>.
 *
 * <p>The channel is replaced if it falls silent, or if the node's name moves to another IP address.
 * If the address may be a load balancer's, a {@link HealthCheck} can also replace it: when the node
 * cannot serve, the check opens a <i>trial</i> channel to the same address, which takes over if it
 * has reached a healthy node.
 */
public final class Node {

  /** The options of every call: its listener runs on the connection's event loop. */
  public static final CallOptions ON_EVENT_LOOP =
      CallOptions.DEFAULT.withExecutor(MoreExecutors.directExecutor());

  private static final long RECONNECT_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /** Assumed for a node that does not report its limit of calls on a connection. */
  private static final int UNKNOWN_MAX_CALLS = 32;

  private final String name;
  private final int embeddedId;
  private final Supplier<ManagedChannel> opener;

  /** Null for a channel that the client has not made itself. */
  private final @Nullable NodeAddress address;

  /**
   * True if the node is asked to pass requests on, instead of naming the leader. That holds for a
   * forwarder, and for an endpoint that the user has named as the way to all nodes.
   */
  private final boolean forwards;

  private final Timer timer;
  private final Handshake handshake;
  private final AtomicLong lastReconnectNanos;
  private volatile @Nullable ManagedChannel channel;
  private boolean closed; // guarded by this

  private final List<Node> siblings = new CopyOnWriteArrayList<>();

  /** The instance through which {@link Detours} reach other nodes; null until one is needed. */
  private volatile @Nullable Node forwarder;

  /** The node whose {@link #forwarder} this is; otherwise this node itself. */
  private volatile Node origin = this;

  /**
   * True for a {@link #forwarder} whose client runs inside a node of the cluster. Its calls have a
   * header that forbids the receiver to take a further detour.
   */
  private volatile boolean isLastHop;

  private volatile ConnectionLiveness liveness = new ConnectionLiveness(this);
  private final Lane usualLane = new Lane();
  private final Lane replicaLane = new Lane();

  /** Null unless the user has named this address as the way to all nodes. */
  private final @Nullable HealthCheck healthCheck;

  private final RetryBudget retryBudget = new RetryBudget();

  /** The number of open watches on this instance's connection, without those of its siblings. */
  private final AtomicInteger watches = new AtomicInteger();

  /**
   * The channels besides the current one that {@link #close} must end: former channels, while they
   * finish their calls, and trial channels.
   */
  private final List<ManagedChannel> replaced = new CopyOnWriteArrayList<>();

  private final Object streamLock = new Object();

  /** True if the node has answered that it does not support pipelined streams. */
  private volatile boolean lacksPipelining;

  /** The requests that are under way as single gRPC calls, or queued to be sent as such. */
  private final Set<SingleExchange<?, ?>> calls = ConcurrentHashMap.newKeySet();

  private final Deadlines deadlines = new Deadlines(() -> calls);

  /**
   * The queues in which requests wait until they may be sent: that of the pipelined stream, and
   * that of the large requests, which go as single calls. Reads that any replica answers have a
   * lane of their own, because calls that wait in vain for a leader can fill the usual lane.
   */
  private static final class Lane {
    final Uploads uploads = new Uploads();
    volatile @Nullable NodeStream stream; // written under streamLock
  }

  /**
   * A node that is not connected yet.
   *
   * @param name its address, for messages
   * @param opener called at most once
   */
  public Node(String name, Supplier<ManagedChannel> opener, Timer timer) {
    this(name, 0, opener, null, false, false, timer);
  }

  public Node(NodeAddress address, boolean forwards, Timer timer) {
    this(address, forwards, forwards, timer);
  }

  private Node(NodeAddress address, boolean forwards, boolean checksHealth, Timer timer) {
    this(address.toString(), 0, address::open, address, forwards, checksHealth, timer);
  }

  /** A node in this process. */
  public Node(EmbeddedNode embedded, Timer timer) {
    this(
        "the node in this process",
        embedded.nodeId(),
        embedded::newChannel,
        null,
        false,
        false,
        timer);
  }

  private Node(
      String name,
      int embeddedId,
      Supplier<ManagedChannel> opener,
      @Nullable NodeAddress address,
      boolean forwards,
      boolean checksHealth,
      Timer timer) {
    this.forwards = forwards;
    this.address = address;
    this.name = name;
    this.embeddedId = embeddedId;
    this.opener = opener;
    this.timer = timer;
    this.healthCheck = checksHealth ? new HealthCheck(this, timer) : null;
    this.handshake = new Handshake(name, how -> newCall(ClusterGrpc.getDescribeMethod(), how));
    this.lastReconnectNanos = new AtomicLong(timer.nanoTime() - RECONNECT_PAUSE_NANOS);
  }

  public String name() {
    return name;
  }

  public boolean forwards() {
    return forwards;
  }

  /** Returns the tracker that tells whether the current connection is alive. */
  public ConnectionLiveness pulse() {
    return liveness;
  }

  private Lane lane(boolean isReplicaRead) {
    return isReplicaRead ? replicaLane : usualLane;
  }

  Uploads uploads(boolean isReplicaRead) {
    return lane(isReplicaRead).uploads;
  }

  long uploadingBytes() {
    return usualLane.uploads.bytesUnderWay() + replicaLane.uploads.bytesUnderWay();
  }

  RetryBudget retryBudget() {
    return retryBudget;
  }

  public boolean hasAddress() {
    return address != null;
  }

  /** True if this node can have a {@link #forwarder}, and so serve as a detour. */
  boolean hasForwarder() {
    return address != null && !forwards;
  }

  /** Returns this node with a connection of its own, on which it is asked to pass requests on. */
  synchronized Node forwarder(boolean asLastHop) {
    if (forwarder == null && address != null && !closed) {
      Node made = new Node(address, true, false, timer);
      made.origin = this;
      made.isLastHop = asLastHop;
      forwarder = made;
    }
    return Objects.requireNonNullElse(forwarder, this);
  }

  /** Returns the main instance if this is a forwarder, and otherwise this instance itself. */
  Node origin() {
    return origin;
  }

  public boolean isDetour() {
    return !equals(origin);
  }

  /** Returns the siblings and the forwarder. */
  private Stream<Node> otherConnections() {
    return Stream.concat(siblings.stream(), Stream.ofNullable(forwarder));
  }

  /**
   * Returns the headers for a new call. A node in this process never forwards.
   *
   * @param principal the caller on whose behalf a node makes the call; empty for the client itself
   */
  public Metadata headers(String principal) {
    Metadata headers =
        embeddedId != 0
            ? new Metadata()
            : isLastHop ? Forwarding.lastHop() : Forwarding.headers(forwards);
    if (!principal.isEmpty()) {
      headers.put(Tokens.PRINCIPAL, principal);
    }
    return headers;
  }

  Handshake handshake() {
    return handshake;
  }

  /** The node's id if it runs in this process, otherwise 0. */
  int embeddedId() {
    return embeddedId;
  }

  /**
   * Creates the {@link Exchange} for one request, which the caller has to start. The request
   * normally goes by the node's stream.
   *
   * <p>It gets a gRPC call of its own if the stream does not take it, for example because it is too
   * large. So does an urgent request, such as a lock's renewal, in order to overtake those that are
   * queued for the stream. So does a request that needs a capability which the node at the stream's
   * connection is not known to have. An embedded node gets only single calls: they are cheaper
   * there than a stream, and each thread does its own reads.
   */
  <Q, A> Exchange exchange(
      boolean pipelining, Rpc<Q, A, ?> rpc, Q request, long timeoutNanos, Call<?, A, ?> caller) {
    onUsed();
    Rpc.Piped<Q, A> piped = rpc.pipedOrNull();
    if (pipelining && piped != null && embeddedId == 0) {
      NodeStream open =
          streamOrNull(((MessageLite) request).getSerializedSize(), caller.route().isReplicaRead());
      Capability needed = Capability.neededByOrNull(request);
      if (open != null
          && !(caller.overtakes() && open.hasQueue())
          && (needed == null || handshake.allows(open.connectionOrNull(), needed))) {
        return open.exchange(piped, request, timeoutNanos, caller);
      }
    }
    return new SingleExchange<>(this, rpc, request, timeoutNanos, caller);
  }

  private void onUsed() {
    if (healthCheck != null) {
      healthCheck.onUsed();
    }
  }

  /** True if a call or a watch is under way. */
  boolean isBusy() {
    return watches.get() > 0 || !calls.isEmpty() || streams().stream().anyMatch(NodeStream::isBusy);
  }

  /** Takes the lock, so that a stream that is being opened is not missed. */
  private List<NodeStream> streams() {
    synchronized (streamLock) {
      return Stream.of(usualLane, replicaLane).flatMap(it -> Stream.ofNullable(it.stream)).toList();
    }
  }

  /** The stream for a request of this size; null if the request needs a separate gRPC call. */
  public @Nullable NodeStream streamOrNull(int requestBytes, boolean isReplicaRead) {
    if (lacksPipelining || requestBytes > NodeStream.MAX_REQUEST_BYTES) {
      return null;
    }
    Lane lane = lane(isReplicaRead);
    NodeStream open = lane.stream;
    if (open == null || !open.isOpen()) {
      open = openStream(lane);
    }
    return open.takes(requestBytes) ? open : null;
  }

  private NodeStream openStream(Lane lane) {
    NodeStream opened;
    synchronized (streamLock) {
      NodeStream open = lane.stream;
      if (open != null && open.isOpen()) {
        return open;
      }
      opened = new NodeStream(this);
      lane.stream = opened;
    }
    opened.open(); // without the lock, because the stream may end during this call
    return opened;
  }

  /** Notes that the node does not support pipelined streams, so that requests use single calls. */
  void onStreamUnknown() {
    lacksPipelining = true;
  }

  /** Makes the gRPC call for a request. It fails unsent if the node is too old for the request. */
  public <Q, A> ClientCall<Q, A> newCall(
      MethodDescriptor<Q, A> method, CallOptions options, Q request) {
    onUsed();
    Capability needed = embeddedId == 0 ? Capability.neededByOrNull(request) : null;
    return newCall(method, needed == null ? options : handshake.require(needed, options));
  }

  /**
   * Makes a gRPC call that does not belong to the caller's {@link Context}. If the caller itself
   * serves a gRPC request, calls in its context would be cancelled when that request ends. That
   * would include the shared stream.
   */
  <Q, A> ClientCall<Q, A> newCall(MethodDescriptor<Q, A> method, CallOptions options) {
    Context callers = Context.ROOT.attach();
    try {
      return channel().newCall(method, options);
    } finally {
      Context.ROOT.detach(callers);
    }
  }

  /**
   * Returns this node or a sibling, for one more watch. Call {@link #onWatchEnded} on it later.
   *
   * @param maxCalls the node's limit of calls on a connection; 0 if it is not known
   */
  public synchronized Node forWatch(int maxCalls) {
    int limit = maxCalls == 0 ? UNKNOWN_MAX_CALLS : maxCalls;
    Node chosen = this;
    if (address != null && !closed && watches.get() >= limit / 2) {
      chosen = siblings.stream().filter(it -> it.watches.get() < limit).findFirst().orElse(null);
      if (chosen == null) {
        chosen = new Node(address, forwards, healthCheck != null, timer);
        chosen.isLastHop = isLastHop;
        siblings.add(chosen);
      }
    }
    chosen.watches.incrementAndGet();
    return chosen;
  }

  public void onWatchEnded() {
    watches.decrementAndGet();
  }

  /** Registers a gRPC call that has started, so that it is timed out at its deadline. */
  void onStarted(SingleExchange<?, ?> call) {
    calls.add(call);
    deadlines.watch(call.deadlineNanos());
  }

  void onEnded(SingleExchange<?, ?> call) {
    calls.remove(call);
  }

  /** The number of gRPC calls under way, without the pipelined stream. */
  public int calls() {
    return calls.size();
  }

  public ManagedChannel channel() {
    ManagedChannel open = channel;
    return open == null ? openChannel() : open;
  }

  private synchronized ManagedChannel openChannel() {
    ManagedChannel open = channel;
    if (open == null) {
      open = opener.get();
      channel = open;
      if (closed) {
        open.shutdownNow(); // a call that had chosen this node before fails and chooses again
      }
    }
    return open;
  }

  /**
   * Lets gRPC try a broken connection again at once. Otherwise gRPC's pause between attempts to
   * connect grows to two minutes, during which calls fail immediately. The client's retries have
   * pauses already.
   */
  public void reconnect() {
    lacksPipelining = false; // the node may have another version by now
    long now = timer.nanoTime();
    long last = lastReconnectNanos.get();
    if (now - last >= RECONNECT_PAUSE_NANOS
        && lastReconnectNanos.compareAndSet(last, now)
        && channel().getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
      channel().resetConnectBackoff();
    }
  }

  /**
   * Looks the node's name up again, after a failure that a new IP address would explain. The
   * channel is replaced if the address may have changed.
   */
  public void onLost() {
    if (address != null) {
      address.check(origin::replaceChannel);
    }
  }

  /**
   * Looks the node's name up again because calls have waited long. The first lookup has no earlier
   * result to compare with, and so always replaces the channel. It is therefore skipped while the
   * node still answers.
   */
  void onSlow() {
    if (!liveness.isBeating() || (address != null && address.wasLookedUp())) {
      onLost();
    }
  }

  /**
   * Gives this instance, its siblings and its forwarder new channels, because the node's name may
   * have moved to another IP address.
   *
   * @param endsCalls true if the calls under way are certainly at the wrong address
   */
  private void replaceChannel(boolean endsCalls) {
    otherConnections().forEach(sibling -> sibling.replaceChannel(endsCalls));
    if (endsCalls || !liveness.cannotServe()) { // otherwise a trial looks for a better one
      replaceOwnChannel(endsCalls);
    }
  }

  /** Gives later calls a new connection. Those under way may still get their answers. */
  void onSilent(ConnectionLiveness silent) {
    if (address != null && silent.equals(liveness)) {
      replaceOwnChannel(false);
    }
  }

  private void replaceOwnChannel(boolean endsCalls) {
    ManagedChannel old;
    synchronized (this) {
      old = channel;
      if (old == null || closed) {
        return;
      }
      replaced.removeIf(ManagedChannel::isTerminated);
      replaced.add(old);
      channel = null;
      if (endsCalls || !liveness.isBeating()) {
        // A call waits for as long as its tracker hears answers. The old calls keep the old
        // tracker, so that answers on the new channel do not keep them waiting.
        liveness = new ConnectionLiveness(this);
      }
    }
    shutDown(old);
    if (endsCalls) {
      replaced.forEach(ManagedChannel::shutdownNow);
    }
  }

  /** Opens another channel to the same address, for {@link #endTrial}; null if closed. */
  synchronized @Nullable ManagedChannel openTrialOrNull() {
    if (closed) {
      return null;
    }
    ManagedChannel trial = opener.get();
    replaced.removeIf(ManagedChannel::isTerminated);
    replaced.add(trial);
    return trial;
  }

  /**
   * Gives later calls the trial's channel, or closes it.
   *
   * @param doubted the connection that the trial was meant to replace
   * @param serves true if the trial has reached a node that passes the health check
   */
  void endTrial(ManagedChannel trial, ConnectionLiveness doubted, boolean serves) {
    ManagedChannel loser = trial;
    synchronized (this) {
      ManagedChannel old = channel;
      if (serves && old != null && !closed && doubted.equals(liveness) && doubted.cannotServe()) {
        loser = old;
        replaced.add(old);
        replaced.remove(trial);
        channel = trial;
        liveness = new ConnectionLiveness(this);
      }
    }
    if (loser.equals(trial)) {
      trial.shutdownNow();
    } else {
      shutDown(loser);
    }
  }

  /** Takes no more calls. Those under way continue. */
  public void retire() {
    ManagedChannel open = closeOrNull();
    otherConnections().forEach(Node::retire);
    if (open != null) {
      shutDown(open);
    }
  }

  private void shutDown(ManagedChannel open) {
    streams().forEach(NodeStream::retire); // otherwise they would keep the channel alive
    open.shutdown();
  }

  /** Ends all calls. */
  void close() {
    ManagedChannel open = closeOrNull();
    otherConnections().forEach(Node::close);
    replaced.forEach(ManagedChannel::shutdownNow);
    if (open != null) {
      calls.forEach(call -> call.cancel("The client is closed.")); // some use no transport
      open.shutdownNow();
    }
  }

  /**
   * Marks the node as closed and returns its channel. The caller must shut the channel down outside
   * the lock, because that runs the callbacks of its calls.
   */
  private synchronized @Nullable ManagedChannel closeOrNull() {
    closed = true;
    return channel;
  }

  boolean isTerminated() {
    ManagedChannel open = channel;
    return (open == null || open.isTerminated())
        && otherConnections().allMatch(Node::isTerminated)
        && replaced.stream().allMatch(ManagedChannel::isTerminated);
  }

  void awaitTermination(long nanos) throws InterruptedException {
    ManagedChannel open = channel;
    if (open != null) {
      open.awaitTermination(nanos, TimeUnit.NANOSECONDS);
    }
  }
}
