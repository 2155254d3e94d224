package io.cairn.node.kv.read;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.api.Positions;
import io.cairn.node.request.Answers;
import io.cairn.node.request.CallContext;
import io.cairn.node.request.RequestValidator;
import io.cairn.node.shard.LeaderPause;
import io.cairn.node.shard.Shard;
import io.cairn.node.shard.ShardTable;
import io.cairn.replication.core.position.Frontier.Span;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.storage.ScanRange;
import io.cairn.storage.StoreCursor;
import io.cairn.v1.HoldRequest;
import io.cairn.v1.HoldResponse;
import io.cairn.v1.Seen;
import io.grpc.SynchronizationContext;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.micrometer.core.instrument.Timer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * One leader's part of a snapshot read over several shards: a call of the gRPC method {@code
 * Moments/Hold}. It briefly pauses the writes of the range's shards that this node leads. While all
 * leaders are paused, the ends of their logs (the <i>bounds</i>) form a consistent snapshot, which
 * the API calls a <i>moment</i>. This call opens a cursor at each of its bounds, and leaves it in
 * {@link HeldCursors} for the scan that follows. However the call ends, the writes resume and
 * unread cursors are closed.
 *
 * <p>The coordinating {@link SnapshotReadCall} sends the same request three times. Each request
 * starts the next {@link Step}, and is answered when that step is complete.
 */
final class HoldCall implements StreamObserver<HoldRequest>, WritePauseLimiter.Waiter {

  /**
   * The state that all these calls of a node share.
   *
   * @param turns lets one call at a time pause the node's writes, which is that call's <i>turn</i>
   * @param pauses the metric of how long writes were paused
   */
  record Shared(
      CallContext callContext,
      RequestValidator checks,
      WritePauseLimiter turns,
      HeldCursors cursors,
      Timer pauses) {}

  /** The step that was asked for last. */
  private enum Step {
    /** No request has arrived yet. */
    NONE,
    /** Waits for this call's turn to pause writes. */
    WAIT,
    /** Pauses the shards, and answers with their bounds. */
    PAUSE,
    /** Resumes the writes. Answers when each shard has confirmed its pause, and has its cursor. */
    RESUME,
    /** The call has ended. */
    END
  }

  private static final FailureStatus OUT_OF_TURN =
      FailureStatus.ofRead(
          Failure.INVALID_OPERATION,
          "Send the request three times, each after the answer to the one before.");

  private final Shared node;

  /** Pauses and resumes the shards that this node leads. */
  private final LeaderPause leaders;

  private final ServerCallStreamObserver<HoldResponse> caller;

  /**
   * Runs this call's events one at a time, without blocking. Some come from appliers and from other
   * calls, which must not wait here.
   */
  private final Executor events;

  /** Cleanups that cancel or close the cursors when the call ends. */
  private final List<Runnable> atEnd = new ArrayList<>();

  /** The bounds for the next answer. */
  private final List<Seen> bounds = new ArrayList<>();

  private Step step = Step.NONE;
  private HoldRequest request = HoldRequest.getDefaultInstance();

  /**
   * The number of events that must still happen before the current step is answered. WAIT awaits
   * the turn, and PAUSE one bound for each shard. RESUME awaits each cursor that is not open yet,
   * and each shard's confirmation that it still leads and has stayed paused.
   */
  private int awaited;

  /** The number of cursors that were requested, but are not open yet. */
  private int unopenedCursors;

  /**
   * @param cut identifies this pause to the replicas. No other pause in this process, for a
   *     snapshot read or a backup, may have the same number.
   */
  HoldCall(Shared node, long cut, ServerCallStreamObserver<HoldResponse> caller) {
    this.node = node;
    this.caller = caller;
    events = new SynchronizationContext((thread, failed) -> fail(Answers.of(failed)));
    leaders =
        new LeaderPause(cut, node.callContext.lanes().current(), node.pauses, events, this::drop);
    caller.setOnCancelHandler(() -> events.execute(this::end));
  }

  @Override
  public void onNext(HoldRequest next) {
    events.execute(() -> onRequest(next));
  }

  private void onRequest(HoldRequest next) {
    FailureStatus problem = awaited > 0 ? OUT_OF_TURN : node.checks.snapshotRead(next.getScan());
    if (problem != null) {
      fail(problem);
      return;
    }
    switch (step) {
      case NONE -> {
        request = next;
        begin(Step.WAIT, 1);
        node.turns.enter(this);
      }
      case WAIT -> pauseAll();
      case PAUSE -> {
        begin(Step.RESUME, leaders.size() + unopenedCursors);
        resumeAll();
      }
      case RESUME, END -> fail(OUT_OF_TURN);
    }
  }

  @Override
  public void onTurn() {
    events.execute(this::countDown);
  }

  @Override
  public void onOverdue() {
    events.execute(() -> fail(SnapshotReadCall.obstacle("Another node is too slow")));
  }

  private void pauseAll() {
    ScanRange range = Ranges.of(request.getScan());
    leaders.pause(
        node.callContext.shards().table().parts(range).stream()
            .map(ShardTable.Part::shard)
            .toList(),
        (shard, end) -> onBound(shard, range, end));
    begin(Step.PAUSE, leaders.size());
  }

  /**
   * Handles a shard that has paused at this end of its log. The cursor is requested now, while no
   * write can pass the bound, but the writes resume without waiting for it to open.
   */
  private void onBound(Shard shard, ScanRange whole, Span end) {
    KeySelection.Range keys = end.keys().and(Ranges.keys(whole));
    if (step == Step.END || keys.isEmpty()) {
      countDown();
      return;
    }
    Seen read = Positions.toWire(new Span(keys, end.bound()));
    ScanRange range =
        new ScanRange(
            keys.start().toByteArray(),
            keys.end().toByteArray(),
            whole.reverse(),
            whole.keysOnly());
    CompletableFuture<@Nullable StoreCursor> wanted = shard.cursorAt(read.getOffset(), range);
    unopenedCursors++;
    atEnd.add(() -> wanted.cancel(false));
    var _ =
        wanted.whenCompleteAsync((cursor, failed) -> onCursor(shard, range, read, cursor), events);
    bounds.add(read);
    countDown();
  }

  /**
   * Keeps a cursor for the scan. Fails the call if the cursor could not be opened exactly at the
   * shard's bound.
   */
  private void onCursor(Shard shard, ScanRange range, Seen read, @Nullable StoreCursor stored) {
    if (stored == null || step == Step.END || stored.appliedOffset() != read.getOffset()) {
      if (stored != null) {
        stored.close();
      }
      drop(shard, "cannot be read as it was");
      return;
    }
    shard.countReads(1, range.start());
    ReplicaStatus.Due overdue =
        OverdueKeys.forSnapshot(shard, leaders.beganNanos(), read.getOffset());
    ShardCursor cursor = new ShardCursor(range.reverse(), stored, shard, overdue, null);
    cursor.stopClockAt(leaders.beganNanos());
    atEnd.add(node.cursors.add(request.getMoment(), range, new HeldCursors.Held(cursor, read)));
    unopenedCursors--;
    if (step == Step.RESUME) {
      countDown();
    }
  }

  private void resumeAll() {
    node.turns.leave(this, leaders.resume(this::countDown));
    node.turns.advance();
  }

  private void begin(Step next, int eventsToAwait) {
    step = next;
    awaited = eventsToAwait;
    maybeAnswer();
  }

  private void countDown() {
    awaited--;
    maybeAnswer();
  }

  private void maybeAnswer() {
    if (awaited == 0 && step != Step.END) {
      caller.onNext(
          HoldResponse.newBuilder()
              .setHeader(node.callContext.answers().header(List.of()))
              .addAllBounds(bounds)
              .build());
      bounds.clear();
    }
  }

  /** Fails the call with a retryable error that names the shard. */
  private void drop(Shard shard, String why) {
    fail(SnapshotReadCall.obstacle("Shard " + shard.number() + " " + why));
  }

  private void fail(FailureStatus failure) {
    if (end()) {
      caller.onError(failure.toException());
    }
  }

  @Override
  public void onError(Throwable cancelled) {
    events.execute(this::end);
  }

  @Override
  public void onCompleted() {
    events.execute(() -> {
      if (end()) {
        caller.onCompleted();
      }
    });
  }

  /** Returns false if the call had already ended. */
  private boolean end() {
    if (step == Step.END) {
      return false;
    }
    step = Step.END;
    atEnd.forEach(Runnable::run);
    resumeAll();
    return true;
  }
}
