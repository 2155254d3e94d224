package io.cairn.node.admin;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.api.Positions;
import io.cairn.node.request.Malformed;
import io.cairn.node.shard.PendingPause;
import io.cairn.node.shard.PendingRead;
import io.cairn.node.shard.ReplyLane;
import io.cairn.node.shard.Shard;
import io.cairn.replication.core.position.Frontier.Span;
import io.cairn.replication.core.replica.ReplicaStatus.Role;
import io.cairn.replication.core.replica.WriteResult.Refusal;
import io.cairn.v1.CutRequest;
import io.cairn.v1.CutResponse;
import io.cairn.v1.CutStep;
import io.cairn.v1.ResponseHeader;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.micrometer.core.instrument.Timer;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * One call of {@code Cluster/Cut}. It passes each of the two steps to the shards that this node
 * leads, and gathers their answers. However the call ends, their writes continue.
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

  private final long cut;
  private final Supplier<List<Shard>> held;
  private final BooleanSupplier isRestoring;
  private final ReplyLane lane;
  private final ServerCallStreamObserver<CutResponse> caller;
  private final CutResponse.Builder answer;
  private final Timer pauses;

  // All guarded by this: a call from this process does not arrive on the lane's thread.
  private State state = State.NEW;
  private List<Shard> leaders = List.of();
  private int silent;
  private long pausedNanos;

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
    this.cut = cut;
    this.held = held;
    this.isRestoring = isRestoring;
    this.lane = lane;
    this.caller = caller;
    this.pauses = pauses;
    answer = CutResponse.newBuilder().setHeader(header);
    caller.setOnCancelHandler(() -> {});
    caller.onNext(answer.build());
  }

  @Override
  public synchronized void onNext(CutRequest request) {
    if (state == State.NEW && request.getStep() == CutStep.CUT_STEP_PAUSE) {
      state = State.PAUSING;
      pausedNanos = System.nanoTime();
      leaders = held.get().stream().filter(one -> one.status().role() == Role.LEADER).toList();
      silent = leaders.size();
      leaders.forEach(this::pause);
      maybeAnswer();
    } else if (state == State.PAUSED && request.getStep() == CutStep.CUT_STEP_RESUME) {
      state = State.RESUMING;
      silent = leaders.size();
      resumeAll();
      maybeAnswer();
    } else if (end()) {
      caller.onError(
          Objects.requireNonNullElse(Malformed.problemOrNull(request), OUT_OF_TURN).toException());
    }
  }

  private void pause(Shard shard) {
    shard.pause(
        cut,
        new PendingPause(lane, System.nanoTime()) {
          @Override
          protected void onPaused(Span end) {
            onBound(end);
          }

          @Override
          protected void onRefused(Refusal reason) {
            drop(
                shard,
                switch (reason) {
                  case PAUSED -> "is paused by another backup, or by a scan";
                  case LOCKED -> "has a transaction that has not ended";
                  default -> "is being split or merged, or gets another leader";
                });
          }
        });
  }

  private void resumeAll() {
    leaders.forEach(this::resume);
    pauses.record(System.nanoTime() - pausedNanos, TimeUnit.NANOSECONDS);
  }

  private void resume(Shard shard) {
    shard.resume(
        cut,
        new PendingRead(lane, System.nanoTime()) {
          @Override
          protected void onReadable() {
            onConfirmed();
          }

          @Override
          protected void onRefused(Refusal reason) {
            drop(
                shard,
                switch (reason) {
                  case NOT_LEADER -> "has another leader";
                  case OVERLOADED -> "is overloaded";
                  default -> "did not stay paused until all nodes had answered";
                });
          }
        });
  }

  private synchronized void onBound(Span end) {
    answer.addBounds(Positions.toWire(end));
    silent--;
    maybeAnswer();
  }

  private synchronized void onConfirmed() {
    silent--;
    maybeAnswer();
  }

  private void maybeAnswer() {
    if (silent > 0 || state == State.ENDED) {
      return;
    }
    boolean isLast = state == State.RESUMING;
    state = isLast ? State.ENDED : State.PAUSED;
    // While writes are paused, a restore can neither get into the cut nor finish its writes.
    CutResponse full = answer.setRestoreUnfinished(!isLast && isRestoring.getAsBoolean()).build();
    answer.clearBounds();
    caller.onNext(full);
    if (isLast) {
      caller.onCompleted();
    }
  }

  private synchronized void drop(Shard shard, String why) {
    if (end()) {
      caller.onNext(
          answer.clearBounds().setObstacle("Shard " + shard.number() + " " + why + ".").build());
      caller.onCompleted();
    }
  }

  @Override
  public synchronized void onError(Throwable cancelled) {
    end();
  }

  @Override
  public synchronized void onCompleted() {
    if (state != State.RESUMING && end()) {
      caller.onCompleted();
    }
  }

  /** Lets the writes continue, and returns false if the call had already ended. */
  private boolean end() {
    State before = state;
    state = State.ENDED;
    if (before == State.PAUSING || before == State.PAUSED) {
      resumeAll();
    }
    return before != State.ENDED;
  }
}
