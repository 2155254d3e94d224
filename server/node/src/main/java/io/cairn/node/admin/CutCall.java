package io.cairn.node.admin;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.api.Positions;
import io.cairn.node.shard.LeaderPause;
import io.cairn.node.shard.ReplyLane;
import io.cairn.node.shard.Shard;
import io.cairn.replication.core.position.Frontier.Span;
import io.cairn.v1.CutRequest;
import io.cairn.v1.CutResponse;
import io.cairn.v1.CutStep;
import io.cairn.v1.ResponseHeader;
import io.grpc.SynchronizationContext;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.micrometer.core.instrument.Timer;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * One call of {@code Cluster/Cut}, with which a backup takes a restore point (a <i>cut</i>). The
 * backup opens such a call to every node that leads a shard, and waits for a first, empty answer.
 * It then sends two steps.
 *
 * <p>PAUSE stops the writes of the shards that this node leads, and is answered with the log end of
 * each, its <i>bound</i>. RESUME lets the writes continue, and is answered once each shard has
 * <i>confirmed</i> that it stayed paused and still leads. If a shard cannot do either, the answer
 * names it as an <i>obstacle</i>, and the cut has failed. However the call ends, the writes resume.
 */
final class CutCall implements StreamObserver<CutRequest> {
  private enum State {
    NEW,
    PAUSING,
    PAUSED,
    RESUMING,
    ENDED
  }

  private static final FailureStatus OUT_OF_TURN =
      FailureStatus.ofRead(
          Failure.INVALID_OPERATION,
          "A cut has two steps: send PAUSE, and after its answer RESUME.");

  /** Returns all shards that this node holds, whether or not it leads them. */
  private final Supplier<List<Shard>> held;

  /** Tells whether this node knows of an unfinished restore. */
  private final BooleanSupplier isRestoring;

  private final LeaderPause leaders;
  private final ServerCallStreamObserver<CutResponse> caller;
  private final CutResponse.Builder answer;

  /**
   * Runs the caller's requests and the shards' replies one at a time, so the fields need no lock.
   * The replies arrive on the event loop of the call's {@code ReplyLane}, but the requests of a
   * caller in this process do not.
   */
  private final Executor events = new SynchronizationContext((thread, failed) -> fail(failed));

  private State state = State.NEW;

  /** The shards that have not answered the current step yet. */
  private int pendingShards;

  /**
   * @param cut a number that no other cut has in this process
   */
  CutCall(
      long cut,
      Supplier<List<Shard>> held,
      BooleanSupplier isRestoring,
      ReplyLane lane,
      ResponseHeader header,
      Timer pauses,
      ServerCallStreamObserver<CutResponse> caller) {

    this.held = held;
    this.isRestoring = isRestoring;
    this.caller = caller;
    leaders = new LeaderPause(cut, lane, pauses, events, this::abandon);
    answer = CutResponse.newBuilder().setHeader(header);
    caller.setOnCancelHandler(() -> {}); // or answering a cancelled call would throw
    caller.onNext(answer.build());
  }

  @Override
  public void onNext(CutRequest request) {
    events.execute(() -> onRequest(request));
  }

  private void onRequest(CutRequest request) {
    if (state == State.NEW && request.getStep() == CutStep.CUT_STEP_PAUSE) {
      state = State.PAUSING;
      leaders.pause(held.get(), (shard, end) -> onBound(end));
      pendingShards = leaders.size();
      maybeAnswer();
    } else if (state == State.PAUSED && request.getStep() == CutStep.CUT_STEP_RESUME) {
      state = State.RESUMING;
      pendingShards = leaders.size();
      leaders.resume(this::onConfirmed);
      maybeAnswer();
    } else {
      fail(OUT_OF_TURN.toException());
    }
  }

  private void fail(Throwable failure) {
    if (end()) {
      caller.onError(failure);
    }
  }

  private void onBound(Span end) {
    answer.addBounds(Positions.toWire(end));
    pendingShards--;
    maybeAnswer();
  }

  private void onConfirmed() {
    pendingShards--;
    maybeAnswer();
  }

  private void maybeAnswer() {
    if (pendingShards > 0 || state == State.ENDED) {
      return;
    }
    boolean isLast = state == State.RESUMING;
    state = isLast ? State.ENDED : State.PAUSED;
    // The answer to PAUSE warns of an unfinished restore, of which the cut may contain a part. One
    // check at this point is enough: while writes are paused, a restore that begins later cannot
    // get into the cut, and one that is under way cannot finish its writes.
    CutResponse full = answer.setRestoreUnfinished(!isLast && isRestoring.getAsBoolean()).build();
    answer.clearBounds();
    caller.onNext(full);
    if (isLast) {
      caller.onCompleted();
    }
  }

  /** Ends the call, and tells the caller which shard has prevented the cut. */
  private void abandon(Shard shard, String why) {
    if (end()) {
      caller.onNext(
          answer.clearBounds().setObstacle("Shard " + shard.number() + " " + why + ".").build());
      caller.onCompleted();
    }
  }

  @Override
  public void onError(Throwable cancelled) {
    events.execute(this::end);
  }

  @Override
  public void onCompleted() {
    events.execute(() -> {
      if (state != State.RESUMING && end()) {
        caller.onCompleted();
      }
    });
  }

  /** Lets the writes continue, and returns false if the call had already ended. */
  private boolean end() {
    State before = state;
    state = State.ENDED;
    leaders.resume(this::onConfirmed);
    return before != State.ENDED;
  }
}
