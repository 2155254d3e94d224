package io.cairn.node.forward;

import com.google.common.primitives.Ints;
import com.google.protobuf.Message;
import com.google.protobuf.MessageLite;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.client.Relay;
import io.cairn.node.flow.Share;
import io.cairn.node.request.CallDefinition;
import io.cairn.node.request.Caller;
import io.cairn.node.trace.Breakdown;
import io.cairn.node.trace.Span;
import io.cairn.node.trace.Stage;
import io.cairn.v1.ClearRequest;
import io.cairn.v1.ResponseHeader;
import io.cairn.v1.WriteId;
import io.cairn.v1.WriteOutcome;
import io.grpc.Context;
import io.grpc.Deadline;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A unary call from a client that does not route its requests. If this node can probably serve the
 * call, it makes a <i>local attempt</i> first, in which this object stands in for the caller and so
 * intercepts a failure. Otherwise, or if that attempt fails in a way that a retry may fix, the call
 * is forwarded through the {@link Relay}, the Java client's router.
 *
 * <p>A write must not be applied twice. If the local attempt may have applied it ({@code
 * maybeApplied}), the write is forwarded only with a <i>write id</i>, by which the leader
 * recognises a retry. The id has an attempt number: 1 for the first attempt, and 0 if the request
 * has no id. If the forwarded attempt fails too, the client is not told that nothing was applied,
 * because the local attempt may still have succeeded.
 *
 * @param <Q> the type of the request
 * @param <R> the type of the response
 */
final class ForwardedCall<Q, R> extends FailureFilter<R> implements Runnable {

  /** The Java client's default, for a call without a deadline. */
  static final long DEFAULT_NANOS = TimeUnit.SECONDS.toNanos(15);

  private static final long LONGEST_NANOS = TimeUnit.DAYS.toNanos(1);

  /** A call gives up this much before its deadline, so that the client learns the reason. */
  private static final long MARGIN_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final Forwarder forwarder;
  private final Routing routing;
  private final ForwardingRule<Q, R> rule;
  private final Q request;

  /** The bytes that admission control has charged for the request. */
  private final long bytes;

  private final @Nullable Deadline deadline = Context.current().getDeadline();

  /** The write id that this node has added for the local attempt; null if it has added none. */
  private @Nullable WriteId ownId;

  /** Releases what the current attempt holds, such as its memory. */
  private @Nullable Runnable release; // guarded by this

  private boolean ended; // guarded by this

  ForwardedCall(
      Forwarder forwarder,
      Routing routing,
      ForwardingRule<Q, R> rule,
      Q request,
      long bytes,
      Caller<R> caller) {
    super(caller);
    this.forwarder = forwarder;
    this.routing = routing;
    this.rule = rule;
    this.request = request;
    this.bytes = bytes;
  }

  void begin(CallDefinition.Action<Q, Caller<R>> local) {
    caller.whenEnded(this);
    if (rule.isLocal().test(request)) {
      local.begin(withWriteId(), bytes, this);
    } else {
      forward(request, new Share(forwarder.callContext().admission(), bytes), false);
    }
  }

  /**
   * Returns the request for the local attempt. A write without an id gets one, because only an id
   * lets a later leader find out whether this node has applied the write. A cluster of one node
   * needs none.
   */
  private Q withWriteId() {
    ForwardingRule.Ids<Q> ids = rule.ids();
    if (ids == null
        || ids.id().apply(request).getAttempt() != 0
        || !ids.writes(request)
        || forwarder.isAlone()) {
      return request;
    }
    WriteId id =
        forwarder.newId(
            forwarder.callContext().shards().of(ids.key().apply(request).toByteArray()));
    ownId = id;
    return ids.withId().apply(request, id);
  }

  /** Handles the failure of the local attempt: forwards the call if that is safe and may help. */
  @Override
  public void fail(FailureStatus status) {
    // SEEN_OFFSET_TOO_OLD refuses the write id, and applies nothing. If this node made the id, the
    // client is not at fault, and its original request can be forwarded.
    boolean isCurable =
        forwarder.mayOvercome(status)
            || (ownId != null && status.failure() == Failure.SEEN_OFFSET_TOO_OLD);
    ForwardingRule.Ids<Q> ids = rule.ids();
    boolean maybeApplied =
        status.writeOutcome() == WriteOutcome.WRITE_OUTCOME_UNKNOWN
            && (ids == null || ids.writes(request));
    Q next = !isCurable ? null : maybeApplied ? secondAttemptOrNull() : request;
    Share share = new Share(forwarder.callContext().admission(), 0);
    if (next != null && share.tryGrow(bytes)) {
      forward(next, share, maybeApplied);
    } else {
      caller.fail(status);
    }
  }

  /** Returns the request marked as a retry; null if it has no write id that makes a retry safe. */
  private @Nullable Q secondAttemptOrNull() {
    ForwardingRule.Ids<Q> ids = rule.ids();
    if (ids == null) {
      return null;
    }
    WriteId id = ownId != null ? ownId : ids.id().apply(request);
    return switch (id.getAttempt()) {
      case 0 -> null;
      case 1 -> ids.withId().apply(request, id.toBuilder().setAttempt(2).build());
      default -> request;
    };
  }

  @SuppressWarnings("FutureReturnValueIgnored") // its callback handles both endings
  private void forward(Q next, Share share, boolean maybeApplied) {
    Relay relay = forwarder.relayOrNull(caller.principal(), routing);
    if (relay == null || caller.isGone()) {
      share.end();
      refuse(forwarder.callContext().answers().notAdmitted(Failure.SHUTTING_DOWN), maybeApplied);
      return;
    }
    Relayed relayed = trace().add(new Relayed());
    CompletableFuture<R> sent = rule.sender().send(relay, next, leftNanos());
    whenEnded(() -> {
      sent.cancel(true);
      share.end();
    });
    sent.whenComplete((answer, failure) -> {
      relayed.answer = (Message) answer;
      relayed.end(System.nanoTime());
      onRelayed(answer, failure, share, maybeApplied);
    });
  }

  /** The wait for the relay, as a span in the call's trace. */
  private final class Relayed extends Span {
    @Nullable Message answer;

    Relayed() {
      super(Stage.FORWARD, System.nanoTime());
    }

    /** Returns the node that has answered, or else the leader that a write was meant for. */
    @Override
    protected int peer() {
      Message known = answer;
      if (known != null) {
        Object header = known.getField(known.getDescriptorForType().findFieldByName("header"));
        Integer nodeId = Ints.tryParse(((ResponseHeader) header).getNodeId());
        // An answer that was joined from those of several shards has this node's own header.
        return nodeId == null || nodeId == forwarder.nodeId() ? Breakdown.NO_PEER : nodeId;
      }
      ForwardingRule.Ids<Q> ids = rule.ids();
      return ids == null
          ? Breakdown.NO_PEER
          : forwarder
              .callContext()
              .shards()
              .of(ids.key().apply(request).toByteArray())
              .status()
              .leader();
    }
  }

  /** Returns the timeout of the forwarded attempt. */
  private long leftNanos() {
    if (deadline == null) {
      return DEFAULT_NANOS;
    }
    long nanos = Math.min(deadline.timeRemaining(TimeUnit.NANOSECONDS), LONGEST_NANOS);
    return nanos - Math.min(MARGIN_NANOS, nanos / 10);
  }

  private void onRelayed(R answer, @Nullable Throwable failure, Share share, boolean maybeApplied) {
    if (failure instanceof CancellationException) {
      return; // nobody waits any longer
    }
    ForwardingRule.Ids<Q> ids = rule.ids();
    boolean isApplied = ids == null ? isWrite() : ids.writes(request);
    if (failure != null) {
      refuse(Forwarder.statusOf(failure), maybeApplied);
    } else if (tryHold(share, ((MessageLite) answer).getSerializedSize(), isApplied)) {
      caller.answer(answer);
    } else {
      refuse(forwarder.callContext().answers().notAdmitted(Failure.OVERLOADED), isApplied);
    }
    caller.flush();
  }

  /**
   * Charges the answer to the node's memory budget, and returns false if it does not fit. The
   * answer to an applied write may exceed the usual limit, because refusing it would leave the
   * client without the result.
   */
  private static boolean tryHold(Share share, int answerBytes, boolean isApplied) {
    return isApplied ? share.tryCover(answerBytes) : share.tryGrowByValue(answerBytes);
  }

  private boolean isWrite() {
    return rule.ids() != null || request instanceof ClearRequest;
  }

  /**
   * Fails the call, with a write outcome that accounts for all attempts.
   *
   * @param maybeApplied true if the write may have been applied, whatever the status says. The
   *     outcome is then unknown, unless the status reports that the write was applied with less
   *     than the requested consistency.
   */
  private void refuse(FailureStatus status, boolean maybeApplied) {
    if (caller.isGone()) {
      return;
    }
    WriteOutcome outcome = status.writeOutcome();
    FailureStatus told = status;
    if (maybeApplied && outcome != WriteOutcome.WRITE_OUTCOME_APPLIED_BELOW_LEVEL) {
      told = Forwarder.asUnknown(status);
    } else if (isWrite() && outcome == WriteOutcome.WRITE_OUTCOME_UNSPECIFIED) {
      told = status.withWriteOutcome(status.failure().writeOutcome());
    }
    forwarder.callContext().answers().refuseRead(caller, told);
  }

  /** Registers the cleanup of a new attempt, and runs that of the previous attempt, if any. */
  @Override
  public void whenEnded(Runnable task) {
    Runnable due;
    synchronized (this) {
      due = ended ? task : release;
      release = ended ? null : task;
    }
    if (due != null) {
      due.run();
    }
  }

  /**
   * Runs the cleanup of the current attempt. Called when the answer has been sent, or the client no
   * longer waits.
   */
  @Override
  public void run() {
    Runnable due;
    synchronized (this) {
      ended = true;
      due = release;
      release = null;
    }
    if (due != null) {
      due.run();
    }
  }
}
