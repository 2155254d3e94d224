package io.cairn.node.kv.read;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.api.Positions;
import io.cairn.node.request.Answers;
import io.cairn.node.request.Checks;
import io.cairn.node.request.Surroundings;
import io.cairn.node.shard.PendingPause;
import io.cairn.node.shard.PendingRead;
import io.cairn.node.shard.ReplyLane;
import io.cairn.node.shard.Shard;
import io.cairn.node.shard.ShardTable;
import io.cairn.replication.core.position.Frontier.Span;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.replica.ReplicaStatus.Role;
import io.cairn.replication.core.replica.WriteResult.Refusal;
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
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One call of {@code Moments/Hold}. It cuts the range's shards that this node leads, and opens a
 * cursor at each bound. However the call ends, their writes continue and unread cursors are closed.
 */
final class HoldCall implements StreamObserver<HoldRequest>, PauseTurns.Waiter {

  /** The state that all these calls of a node share. */
  record Shared(
      Surroundings around, Checks checks, PauseTurns turns, HeldCursors cursors, Timer pauses) {}

  /** The step that was asked for last. */
  private enum Step {
    NONE,
    WAIT,
    PAUSE,
    RESUME,
    END
  }

  private static final FailureStatus OUT_OF_TURN =
      FailureStatus.ofRead(
          Failure.INVALID_OPERATION,
          "Send the request three times, each after the answer to the one before.");

  private final Shared node;
  private final long cut;
  private final ReplyLane lane;
  private final ServerCallStreamObserver<HoldResponse> caller;

  /** Runs the events one at a time. Appliers and other calls bring some, and must not wait here. */
  private final Executor events;

  private final List<Runnable> atEnd = new ArrayList<>();
  private final List<Seen> bounds = new ArrayList<>();
  private Step step = Step.NONE;
  private HoldRequest request = HoldRequest.getDefaultInstance();
  private List<Shard> paused = List.of();
  private long pausedAtNanos;

  /** The number of events that the answer to this step waits for. */
  private int awaited;

  private int unopenedCursors;

  /**
   * @param cut a number that no other cut has in this process
   */
  HoldCall(Shared node, long cut, ServerCallStreamObserver<HoldResponse> caller) {
    this.node = node;
    this.cut = cut;
    this.caller = caller;
    lane = node.around.lanes().current();
    events = new SynchronizationContext((thread, failed) -> fail(Answers.of(failed)));
    caller.setOnCancelHandler(() -> events.execute(this::end));
  }

  @Override
  public void onNext(HoldRequest next) {
    events.execute(() -> onRequest(next));
  }

  private void onRequest(HoldRequest next) {
    FailureStatus problem = awaited > 0 ? OUT_OF_TURN : node.checks.moment(next.getScan());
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
        begin(Step.RESUME, paused.size() + unopenedCursors);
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
    events.execute(() -> fail(MomentCall.obstacle("Another node is too slow")));
  }

  private void pauseAll() {
    ScanRange range = Ranges.of(request.getScan());
    paused =
        node.around.shards().table().parts(range).stream()
            .map(ShardTable.Part::shard)
            .filter(shard -> shard.status().role() == Role.LEADER)
            .toList();
    pausedAtNanos = System.nanoTime();
    begin(Step.PAUSE, paused.size());
    for (Shard shard : paused) {
      shard.pause(
          cut,
          new PendingPause(lane, pausedAtNanos) {
            @Override
            protected void onPaused(Span end) {
              events.execute(() -> onBound(shard, range, end));
            }

            @Override
            protected void onRefused(Refusal reason) {
              drop(
                  shard,
                  switch (reason) {
                    case PAUSED -> "is paused for a backup or a move";
                    case LOCKED -> "has a transaction that has not ended";
                    default -> "is being split or merged, or gets another leader";
                  });
            }
          });
    }
  }

  /** Asks for the cursor while no write can pass the bound. The writers do not wait for it. */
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
    var unused =
        wanted.whenCompleteAsync((cursor, failed) -> onCursor(shard, range, read, cursor), events);
    bounds.add(read);
    countDown();
  }

  private void onCursor(Shard shard, ScanRange range, Seen read, @Nullable StoreCursor stored) {
    if (stored == null || step == Step.END || stored.appliedOffset() != read.getOffset()) {
      if (stored != null) {
        stored.close();
      }
      drop(shard, "cannot be read as it was");
      return;
    }
    shard.countReads(1, range.start());
    ShardCursor cursor =
        new ShardCursor(range.reverse(), stored, shard, shard.status().overdue(), null);
    cursor.stopClockAt(pausedAtNanos);
    atEnd.add(node.cursors.add(request.getMoment(), range, new HeldCursors.Held(cursor, read)));
    unopenedCursors--;
    if (step == Step.RESUME) {
      countDown();
    }
  }

  private void resumeAll() {
    long nowNanos = System.nanoTime();
    for (Shard shard : paused) {
      shard.resume(
          cut,
          new PendingRead(lane, nowNanos) {
            @Override
            protected void onReadable() {
              events.execute(HoldCall.this::countDown);
            }

            @Override
            protected void onRefused(Refusal reason) {
              drop(shard, "did not stay paused until all nodes had answered");
            }
          });
    }
    long pausedNanos = paused.isEmpty() ? 0 : nowNanos - pausedAtNanos;
    if (pausedNanos > 0) {
      node.pauses.record(pausedNanos, TimeUnit.NANOSECONDS);
    }
    paused = List.of();
    node.turns.leave(this, pausedNanos);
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
              .setHeader(node.around.answers().header(List.of()))
              .addAllBounds(bounds)
              .build());
      bounds.clear();
    }
  }

  private void drop(Shard shard, String why) {
    events.execute(() -> fail(MomentCall.obstacle("Shard " + shard.number() + " " + why)));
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
    events.execute(
        () -> {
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
