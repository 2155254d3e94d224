package io.cairn.client.internal;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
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
 *
 * <p>A node uses this client too, as a {@code Relay}, to forward its callers' requests to other
 * nodes. A relay has several <i>views</i> of one state. They share everything except {@link
 * #principal}, the caller for whom they forward, and {@link #isLastHop()}.
 */
public abstract class CallState {

  /**
   * The slots for outstanding calls, one permit each. The semaphore is fair, because a thread that
   * has waited long is near its deadline.
   */
  private static final class Slots extends Semaphore {

    private static final long serialVersionUID = 1L;

    Slots(int count) {
      super(count, true);
    }

    /** Takes a permit if one is free and no thread is already waiting for one. */
    boolean tryTake() {
      return !hasQueuedThreads() && tryAcquire();
    }

    /** Takes a permit even if none is free. */
    void take() {
      reducePermits(1);
    }
  }

  private final Nodes nodes;
  private final CallLimits options;
  private final Timer timer;
  private final DoubleSupplier random;
  private final long clientId;

  /** The sequence number of the newest write. With the client id, it identifies that write. */
  private final AtomicLong lastSequence;

  /** The slots for all calls except the reads that any replica answers. */
  private final Slots usualSlots;

  /**
   * The slots for reads that any replica answers. They are separate, because calls that wait for a
   * leader can take all the others.
   */
  private final Slots replicaReadSlots;

  private final Cluster cluster;
  private final WaitingCalls waiting;
  private final Detours detours;
  private final Callbacks callbacks;
  private final String principal;
  private final boolean isLastHop;

  private final AtomicBoolean closed;

  /**
   * The state of a new client, which owns the nodes and the timer from now on.
   *
   * @param random returns numbers from 0 to below 1
   * @param clientId names the client in the ids of its writes; never 0
   */
  @SuppressWarnings("this-escape") // the callbacks run only later
  protected CallState(
      Nodes nodes, CallLimits options, Timer timer, DoubleSupplier random, long clientId) {
    lastSequence = new AtomicLong();
    callbacks = new Callbacks();
    closed = new AtomicBoolean();
    principal = "";
    isLastHop = false;
    this.nodes = nodes;
    this.options = options;
    this.timer = timer;
    this.random = random;
    this.clientId = clientId;
    this.usualSlots = new Slots(options.maxOutstanding());
    this.replicaReadSlots = new Slots(options.maxOutstanding());
    this.cluster = new Cluster(nodes, timer, this::describe, this::onMap);
    this.waiting = new WaitingCalls(this);
    this.detours = new Detours(this);
  }

  /**
   * Creates a view of a {@code Relay}'s state, whose calls name the caller for whom they are made.
   */
  protected CallState(CallState shared, String principal, boolean isLastHop) {
    this.isLastHop = isLastHop;
    this.principal = principal;
    nodes = shared.nodes;
    options = shared.options;
    timer = shared.timer;
    random = shared.random;
    clientId = shared.clientId;
    lastSequence = shared.lastSequence;
    usualSlots = shared.usualSlots;
    replicaReadSlots = shared.replicaReadSlots;
    cluster = shared.cluster;
    waiting = shared.waiting;
    detours = shared.detours;
    callbacks = shared.callbacks;
    closed = shared.closed;
  }

  /** Returns the exception with which a call fails. */
  protected abstract RuntimeException exceptionOf(FailureStatus status, @Nullable Throwable cause);

  /** Reports a call that has ended. {@code failure} is null if the call succeeded. */
  protected abstract void onEnd(
      Rpc<?, ?, ?> rpc, long nanos, int attempts, @Nullable Failure failure);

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
  public @Nullable FailureStatus enterOrRefuse(boolean isReplicaRead, boolean mayWait) {
    Slots slots = slots(isReplicaRead);
    if (mayWait) {
      callbacks.requireMayBlock();
    }
    FailureStatus refusal = null;
    if (!slots.tryTake()) {
      refusal = mayWait ? awaitSlot(slots) : tooMany();
      if (refusal != null) {
        slots.take(); // a refused call leaves too, and so releases a permit
      }
    }
    return refusal == null && isClosed()
        ? FailureStatus.ofRead(Failure.CLIENT_CLOSED, "The client is closed.")
        : refusal;
  }

  private Slots slots(boolean isReplicaRead) {
    return isReplicaRead ? replicaReadSlots : usualSlots;
  }

  private @Nullable FailureStatus awaitSlot(Slots slots) {
    try {
      return slots.tryAcquire(options.deadline().toNanos(), TimeUnit.NANOSECONDS)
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
  public void enter(boolean isReplicaRead) {
    slots(isReplicaRead).take();
  }

  /** Releases the slot of a call that has ended. */
  public void leave(boolean isReplicaRead) {
    slots(isReplicaRead).release();
  }

  public Nodes nodes() {
    return nodes;
  }

  public CallLimits options() {
    return options;
  }

  public Timer timer() {
    return timer;
  }

  public Cluster cluster() {
    return cluster;
  }

  WaitingCalls waiting() {
    return waiting;
  }

  public Detours detours() {
    return detours;
  }

  /**
   * True if another node has already forwarded the calls to this one. They then go straight to
   * their target and take no detour (see {@link #wayTo}), so that they are not passed on forever.
   */
  public boolean isLastHop() {
    return isLastHop;
  }

  /**
   * Returns the node to which a request for {@code node} is sent. That is {@code node} itself,
   * unless the cluster can reach it but this client cannot. The request then takes a <i>detour</i>:
   * it goes to another node, which forwards it.
   */
  public Node wayTo(Node node) {
    return isLastHop ? node : detours.to(node);
  }

  public Callbacks callbacks() {
    return callbacks;
  }

  /**
   * Returns the encoded identity of the caller whose calls a node forwards through this view. The
   * receiver checks the permissions of that caller. Empty if the client calls on its own behalf.
   */
  public String principal() {
    return principal;
  }

  long clientId() {
    return clientId;
  }

  long nextSequence() {
    return lastSequence.incrementAndGet();
  }

  public double random() {
    return random.getAsDouble();
  }

  public boolean isClosed() {
    return closed.get();
  }

  protected void disconnect() {
    closed.set(true);
    timer.close();
    nodes.close();
    cluster.close();
    waiting.retryAll(); // fails the waiting calls, which the closed timer would never wake
    callbacks.close();
  }
}
