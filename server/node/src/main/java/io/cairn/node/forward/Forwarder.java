package io.cairn.node.forward;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.client.CairnException;
import io.cairn.client.Relay;
import io.cairn.client.spi.EmbeddedNode;
import io.cairn.node.flow.Account;
import io.cairn.node.flow.HeapAccount;
import io.cairn.node.metrics.NodeMetrics;
import io.cairn.node.request.Answers;
import io.cairn.node.request.CallContext;
import io.cairn.node.request.Caller;
import io.cairn.node.shard.Shard;
import io.cairn.node.thread.FailStop;
import io.cairn.node.thread.NodeThread;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.v1.ClearResponse;
import io.cairn.v1.Consistency;
import io.cairn.v1.WriteId;
import io.cairn.v1.WriteOutcome;
import io.grpc.ChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.micrometer.core.instrument.Counter;
import java.security.SecureRandom;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets a node pass calls that it cannot serve on to other nodes. It owns what all forwarded calls,
 * scans and watches share: the {@link Relay}, which is the Java client's router, and the threads
 * that wait for it. The relay is created on first use, because many nodes never forward.
 *
 * <p>The relay calls other nodes in the name of each caller. It turns forwarding off at the
 * receiver, so that calls cannot loop. If it cannot reach a leader, it takes a <i>detour</i>
 * through another node, which forwards the call once more, as the {@linkplain Routing#LAST_HOP last
 * hop}. Thread-safe.
 */
public final class Forwarder implements AutoCloseable {

  /** This node, as its relay reaches it. The relay does not own it. */
  public record Self(int nodeId, Supplier<ManagedChannel> channels, ChannelCredentials credentials)
      implements EmbeddedNode {
    @Override
    public ManagedChannel newChannel() {
      return channels.get();
    }

    @Override
    public void close() {}
  }

  private static final FailureStatus ABANDONED =
      FailureStatus.ofRead(Failure.DEADLINE_EXCEEDED, "The caller no longer waits for the clear.");

  private final CallContext callContext;
  private final Self self;
  private final FailStop failStop;
  private final Counter forwarded;
  private final ExecutorService threads;

  /** The client id in the write ids that this node assigns. Never 0, which is invalid. */
  private final long clientId = new SecureRandom().nextLong() | 1;

  private final AtomicLong lastSequence = new AtomicLong();
  private volatile @Nullable Relay relay; // written under the lock
  private List<Integer> unreached = List.of(); // used only by the thread that ticks
  private volatile boolean closed; // written under the lock

  public Forwarder(CallContext callContext, Self self, NodeMetrics metrics, FailStop failStop) {
    this.callContext = callContext;
    this.self = self;
    this.failStop = failStop;
    forwarded = metrics.counter("cairn.calls.forwarded", "Calls forwarded to other nodes");
    threads =
        Executors.newThreadPerTaskExecutor(
            Thread.ofVirtual()
                .name("cairn-forward-", 0)
                .uncaughtExceptionHandler(
                    (thread, failed) -> failStop.fail(thread.getName() + " failed", failed))
                .factory());
  }

  int nodeId() {
    return self.nodeId();
  }

  public CallContext callContext() {
    return callContext;
  }

  /**
   * Runs tasks that wait for other nodes, on virtual threads. Their number is limited by those who
   * submit them.
   */
  public Executor threads() {
    return threads;
  }

  /** True if no other node could take over a shard. */
  public boolean isAlone() {
    return callContext.shards().table().metadata().nodes().size() <= 1;
  }

  /** Returns the id for a write that came without one, and that this node tries first. */
  WriteId newId(Shard shard) {
    return WriteId.newBuilder()
        .setClientId(clientId)
        .setSequence(lastSequence.incrementAndGet())
        .setSeenOffset(shard.status().highWatermark())
        .setAttempt(1)
        .build();
  }

  /** True if forwarding may help: the local failure is temporary, or specific to this node. */
  public boolean mayOvercome(FailureStatus failure) {
    return !closed
        && !failStop.hasFailed()
        && switch (failure.failure()) {
          case NOT_LEADER, NOT_SERVING, LEADERSHIP_LOST, NOT_ENOUGH_REPLICAS, TRANSACTION_PENDING ->
              true;
          case FEED_TRIMMED -> !isAlone();
          default -> false;
        };
  }

  /**
   * Clears the keys that a shard of this node has refused, wherever they are led by now. Gives the
   * result to one of the two consumers, on any thread.
   *
   * @return a task that stops further attempts, and makes the clear fail unless it has ended
   */
  @SuppressWarnings("FutureReturnValueIgnored") // its callback handles both endings
  public Runnable clear(
      KeySelection keys,
      Consistency level,
      Caller<?> caller,
      Consumer<ClearResponse> onCleared,
      Consumer<FailureStatus> onFailure) {
    Relay open = relayOrNull(caller.principal());
    if (open == null) {
      onFailure.accept(asUnknown(callContext.answers().notAdmitted(Failure.SHUTTING_DOWN)));
      return () -> {};
    }
    long deadline = caller.deadlineNanos();
    long nanos =
        deadline == Long.MAX_VALUE ? ForwardedCall.DEFAULT_NANOS : deadline - System.nanoTime();
    ForwardedClear clear = new ForwardedClear(callContext, open, keys, level, nanos);
    clear
        .clearFrom(Key.EMPTY)
        .whenComplete((cleared, failure) -> {
          if (failure == null) {
            onCleared.accept(cleared);
          } else {
            onFailure.accept(asUnknown(clear.isCancelled() ? ABANDONED : statusOf(failure)));
          }
        });
    return () -> clear.cancel(true);
  }

  /** Returns the relay for one more call of this caller; null if the node has stopped. */
  public @Nullable Relay relayOrNull(String principal) {
    forwarded.increment();
    Relay open = relay;
    open = open == null ? openOrNull() : open;
    return open == null ? null : open.onBehalfOf(principal);
  }

  /** Like {@link #relayOrNull(String)}, for a call that may have been forwarded before. */
  public @Nullable Relay relayOrNull(String principal, Routing routing) {
    Relay open = relayOrNull(principal);
    return open != null && routing == Routing.LAST_HOP ? open.asLastHop() : open;
  }

  /**
   * Tells the relay which nodes are unreachable, so that it prepares detours to them. A client
   * whose call arrives here on a detour has already lost seconds itself.
   */
  public void onUnreached(List<Integer> nodeIds) {
    boolean isNews = !unreached.containsAll(nodeIds);
    unreached = nodeIds;
    if (isNews) {
      try {
        threads.execute(
            () -> Optional.ofNullable(openOrNull()).ifPresent(open -> open.suspect(nodeIds)));
      } catch (RejectedExecutionException stopping) {
        // no call is forwarded any more
      }
    }
  }

  private synchronized @Nullable Relay openOrNull() {
    if (relay == null && !closed) {
      Account events = callContext.shards().heap().of(HeapAccount.Use.FORWARDED_EVENTS);
      relay = new Relay(self, events.used(), events::limit);
    }
    return relay;
  }

  /**
   * Converts the failure of a relayed call into the status for its client. Reasons that only a
   * client library produces are replaced by reasons that nodes send, and that fit the write's
   * outcome.
   */
  public static FailureStatus statusOf(Throwable thrown) {
    if (thrown instanceof ForwardedClear.PartlyDoneException partly) {
      return asUnknown(statusOf(partly.failure()));
    }
    if (thrown instanceof StatusRuntimeException own) {
      return FailureStatus.read(own.getStatus(), own.getTrailers());
    }
    if (!(thrown instanceof CairnException failed)) {
      return Answers.of(thrown);
    }
    FailureStatus status = Relay.statusOf(failed);
    FailureStatus told =
        switch (status.failure()) {
          case CLIENT_CLOSED, CANCELLED ->
              withReason(status, Failure.SHUTTING_DOWN).withMessage("The node is shutting down.");
          case UNREACHABLE, OTHER_CLUSTER, SHUTTING_DOWN -> withReason(status, Failure.NOT_SERVING);
          default -> status;
        };
    return failed.outcomeUnknown() ? asUnknown(told) : told;
  }

  /**
   * Marks the write's outcome as unknown. A retryable reason that suggests that nothing was applied
   * is replaced by one that does not.
   */
  static FailureStatus asUnknown(FailureStatus status) {
    Failure reason = status.failure();
    boolean misleads =
        reason.isRetryable() && reason.writeOutcome() != WriteOutcome.WRITE_OUTCOME_UNKNOWN;
    return (misleads
            ? withReason(
                status, reason == Failure.SHUTTING_DOWN ? Failure.STOPPED : Failure.LEADERSHIP_LOST)
            : status)
        .withWriteOutcome(WriteOutcome.WRITE_OUTCOME_UNKNOWN);
  }

  private static FailureStatus withReason(FailureStatus status, Failure reason) {
    return new FailureStatus(
        reason, status.message(), status.writeOutcome(), reason.retryDelay(), status.metadata());
  }

  /** Fails the forwarded calls that are still under way. */
  @Override
  public void close() {
    Relay open;
    synchronized (this) {
      closed = true;
      open = relay;
    }
    if (open != null) {
      open.close();
    }
    threads.shutdownNow();
    NodeThread.end(threads, 5);
  }
}
