package io.cairn.client;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.client.spi.EmbeddedNode;
import io.cairn.v1.DescribeRequest;
import io.cairn.v1.DescribeResponse;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.DoubleSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The state that all calls of a client share: its nodes, what it knows of the cluster, the calls
 * that wait for a retry, and the number of calls under way. Thread-safe.
 */
final class ClientState implements AutoCloseable {

  /** One permit for each call that may be under way. */
  private static final class Places extends Semaphore {

    private static final long serialVersionUID = 1L;

    /** The semaphore is fair, because a thread that has waited long is near its deadline. */
    Places(int count) {
      super(count, true);
    }

    boolean tryTake() {
      return !hasQueuedThreads() && tryAcquire();
    }

    /** Takes a permit even if none is free. */
    void take() {
      reducePermits(1);
    }
  }

  private final Nodes nodes;
  private final ClientOptions options;
  private final Timer timer;
  private final DoubleSupplier random;
  private final long clientId;
  private final CallReports reports;
  private final AtomicLong lastSequence;
  private final Places usualPlaces;

  /** For reads that any replica answers. Calls that wait for a leader can take all the others. */
  private final Places replicaPlaces;

  private final Cluster cluster;
  private final WaitingCalls waiting;
  private final Detours detours;
  private final Callbacks callbacks;
  private final Dependents dependents;
  private final Locks locks;
  private final AsyncCairnClient ownCalls;
  private final String principal;
  private final boolean isLastHop;
  private volatile Runnable onClosed = () -> {};

  private final AtomicBoolean closed;

  /**
   * The state of a new client, which owns the nodes and the timer from now on.
   *
   * @param random returns numbers from 0 to below 1
   * @param clientId names the client in the ids of its writes; never 0
   */
  ClientState(
      Nodes nodes,
      ClientOptions options,
      Timer timer,
      DoubleSupplier random,
      long clientId,
      CallReports reports) {
    lastSequence = new AtomicLong();
    callbacks = new Callbacks();
    dependents = new Dependents();
    locks = new Locks();
    closed = new AtomicBoolean();
    principal = "";
    isLastHop = false;
    ownCalls = AsyncCairnClient.ofOwnCalls(this);
    this.reports = reports;
    this.nodes = nodes;
    this.options = options;
    this.timer = timer;
    this.random = random;
    this.clientId = clientId;
    this.usualPlaces = new Places(options.maxOutstanding());
    this.replicaPlaces = new Places(options.maxOutstanding());
    this.cluster = new Cluster(nodes, timer, this::describe, this::onMap);
    this.waiting = new WaitingCalls(this);
    this.detours = new Detours(this);
  }

  /** A view of a {@link Relay}'s state, whose calls name the caller for whom they are made. */
  ClientState(ClientState shared, String principal, boolean isLastHop) {
    this.isLastHop = isLastHop;
    this.principal = principal;
    nodes = shared.nodes;
    options = shared.options;
    timer = shared.timer;
    random = shared.random;
    clientId = shared.clientId;
    reports = shared.reports;
    lastSequence = shared.lastSequence;
    usualPlaces = shared.usualPlaces;
    replicaPlaces = shared.replicaPlaces;
    cluster = shared.cluster;
    waiting = shared.waiting;
    detours = shared.detours;
    callbacks = shared.callbacks;
    dependents = shared.dependents;
    locks = shared.locks;
    ownCalls = shared.ownCalls;
    closed = shared.closed;
  }

  private Call<?, ?, DescribeResponse> describe() {
    DescribeRequest request = DescribeRequest.getDefaultInstance();
    Call<?, ?, DescribeResponse> call =
        new Call<>(
            this, Rpc.DESCRIBE, Route.toAnyNode(this), null, id -> request, timer.nanoTime());
    enter(false);
    call.begin();
    return call;
  }

  private void onMap(ShardMap map) {
    waiting.onMap(map);
  }

  /**
   * Counts a call by the user as outstanding. The call must {@link #leave} when it ends, even if it
   * is refused.
   *
   * @param mayWait true if the thread may wait until other calls have ended
   * @return why the call must fail; null if it may start
   */
  @Nullable FailureStatus enterOrRefuse(boolean isReplicaRead, boolean mayWait) {
    Places places = places(isReplicaRead);
    if (mayWait) {
      callbacks.requireMayBlock();
    }
    FailureStatus refusal = null;
    if (!places.tryTake()) {
      refusal = mayWait ? awaitPlace(places) : tooMany();
      if (refusal != null) {
        places.take();
      }
    }
    return refusal == null && isClosed()
        ? FailureStatus.ofRead(Failure.CLIENT_CLOSED, "The client is closed.")
        : refusal;
  }

  private Places places(boolean isReplicaRead) {
    return isReplicaRead ? replicaPlaces : usualPlaces;
  }

  private @Nullable FailureStatus awaitPlace(Places places) {
    try {
      return places.tryAcquire(options.deadline().toNanos(), TimeUnit.NANOSECONDS)
          ? null
          : tooMany();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return FailureStatus.ofRead(
          Failure.CANCELLED, "The thread was interrupted while it waited for its turn.");
    }
  }

  private FailureStatus tooMany() {
    return FailureStatus.ofRead(
        Failure.TOO_MANY_OUTSTANDING,
        "This client has "
            + options.maxOutstanding()
            + " calls under way, its limit: wait for some to complete, or raise maxOutstanding.");
  }

  /** Counts an internal call of the client as outstanding. Such a call is never refused. */
  void enter(boolean isReplicaRead) {
    places(isReplicaRead).take();
  }

  /** A call has ended. */
  void leave(boolean isReplicaRead) {
    places(isReplicaRead).release();
  }

  Nodes nodes() {
    return nodes;
  }

  ClientOptions options() {
    return options;
  }

  Timer timer() {
    return timer;
  }

  Cluster cluster() {
    return cluster;
  }

  WaitingCalls waiting() {
    return waiting;
  }

  Detours detours() {
    return detours;
  }

  /** True if another node has already forwarded the calls, so that they must take no detour. */
  boolean isLastHop() {
    return isLastHop;
  }

  /** Returns the node to call: this one, or another that forwards to it. */
  Node wayTo(Node node) {
    return isLastHop ? node : detours.to(node);
  }

  Callbacks callbacks() {
    return callbacks;
  }

  Dependents dependents() {
    return dependents;
  }

  Locks locks() {
    return locks;
  }

  /** Makes the calls of locks, kept keys and cursors. */
  AsyncCairnClient ownCalls() {
    return ownCalls;
  }

  /** Ends the locks, elections, watches and kept keys before the node in this process stops. */
  void endBefore(EmbeddedNode node) {
    onClosed =
        node.beforeClose(
            () -> {
              var unused = dependents.end(); // the first caller has waited
            });
  }

  CallReports reports() {
    return reports;
  }

  /** Empty unless a node forwards the calls of somebody else. */
  String principal() {
    return principal;
  }

  long clientId() {
    return clientId;
  }

  long nextSequence() {
    return lastSequence.incrementAndGet();
  }

  double random() {
    return random.getAsDouble();
  }

  boolean isClosed() {
    return closed.get();
  }

  @Override
  public void close() {
    if (callbacks.mayBlock() || dependents.isEmpty()) {
      var unused = dependents.end().thenRun(this::disconnect); // it does not fail
    } else {
      callbacks.execute(this::close); // this thread has to bring the answers to the last writes
    }
  }

  private void disconnect() {
    closed.set(true);
    onClosed.run();
    timer.close();
    nodes.close();
    cluster.close();
    waiting.retryAll(); // they fail now: the timer would not wake them
    callbacks.close();
  }
}
