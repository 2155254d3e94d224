package io.cairn.node.shard;

import io.cairn.node.metrics.ShardMetrics;
import io.cairn.node.thread.FailStop;
import io.cairn.node.thread.Round;
import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.core.replica.ReadBarrier;
import io.cairn.replication.core.replica.ReplicaEvent;
import io.cairn.replication.core.replica.WriteResult;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Carries calls from the thread on which they arrive to their replicas, and the answers back to
 * that thread. Each gRPC event loop has a lane, and so has the thread for calls from this process.
 * A call enters through {@code submit}, and its answer returns through {@link #answerSoon}.
 *
 * <p>Handing over to another thread is expensive, so calls are handed over in batches. One task,
 * {@link #serve()}, gives the answers of all shards, and then steps the replicas with the calls
 * that have arrived. The {@link LingerPolicy} may hold writes back briefly, so that they form
 * larger records.
 */
public final class ReplyLane {

  /** The calls of one lane that a replica has settled in one turn. */
  record Settled(
      ReplyLane lane,
      List<PendingCall> calls,
      long sinceNanos,
      ShardMetrics metrics,
      FailStop failStop) {}

  private final Executor executor;
  private final @Nullable ScheduledExecutorService timer;
  private final BooleanSupplier isCurrent;
  private final Queue<Settled> settled = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean isServeScheduled = new AtomicBoolean();
  private final Runnable scheduleServe = this::scheduleServe;
  private final Runnable serve = this::serve;
  private final Runnable stepReplicas = this::stepReplicas;

  // Used only by the lane's own thread
  private final LingerPolicy linger = new LingerPolicy();

  /** The writes that linger. {@link #heldShards} has the shard of each at the same index. */
  private final List<Proposal> held = new ArrayList<>();

  private final List<Shard> heldShards = new ArrayList<>();

  /** The replicas that have been given calls, and are stepped by the next task. */
  private final List<ReplicaDriver> toStep = new ArrayList<>();

  private boolean isTimerSet;

  /** A lane whose calls come from any thread, and go to their replicas at once. */
  public ReplyLane(Executor executor) {
    this.executor = executor;
    timer = null;
    isCurrent = () -> false;
  }

  /** A lane of a single thread, on which more calls may arrive before the next task runs. */
  public ReplyLane(ScheduledExecutorService thread, BooleanSupplier isCurrent) {
    executor = thread;
    timer = thread;
    this.isCurrent = isCurrent;
  }

  /** True on the lane's own thread. */
  public boolean isCurrent() {
    return isCurrent.getAsBoolean();
  }

  /**
   * The entrance of every write: queues it at the shard's {@link ReplicaDriver}. On the lane's own
   * thread, it may first wait for others.
   */
  void submit(Shard shard, Proposal proposal) {
    PendingWrite write = PendingWrite.of(proposal);
    if (isCurrent()) {
      held.add(proposal);
      heldShards.add(shard);
      linger.onHeld(proposal.recordBytes(), write.beganNanos());
      scheduleServe();
    } else {
      handOver(shard, proposal, write);
    }
  }

  /** The entrance of every read that waits for the replica. A read is never held back. */
  void submit(Shard shard, ReadBarrier barrier) {
    handOver(shard, barrier, PendingRead.at(barrier));
    if (isCurrent()) {
      scheduleServe();
    }
  }

  /** Queues the call's request for the replica, or refuses it if other nodes hold the shard. */
  private void handOver(Shard shard, ReplicaEvent request, PendingCall call) {
    ReplicaDriver replica = shard.driverOrNull();
    if (replica == null) {
      if (isCurrent()) {
        linger.onStall();
      }
      refuse(call);
      return;
    }
    replica.put(request);
    if (!isCurrent()) {
      Round.atEnd(replica.wakeUp);
    } else if (!toStep.contains(replica)) {
      toStep.add(replica);
    }
  }

  private void refuse(PendingCall call) {
    call.refuse(WriteResult.Refusal.NOT_LEADER);
    if (call.takesAnswer()) {
      executor.execute(() -> {
        call.answer(false);
        call.flush();
      });
    }
  }

  /**
   * Answers the calls, together with those that other shards settle in this round. May be called
   * from any thread.
   */
  void answerSoon(Settled calls) {
    settled.add(calls);
    if (isCurrent()) {
      scheduleServe();
    } else {
      Round.atEnd(scheduleServe);
    }
  }

  private void scheduleServe() {
    if (!isServeScheduled.get() && isServeScheduled.compareAndSet(false, true)) {
      executor.execute(serve);
    }
  }

  private void serve() {
    isServeScheduled.set(false);
    if (!settled.isEmpty()) {
      answerAll();
    }
    if (!held.isEmpty() || !toStep.isEmpty()) {
      Round.run(stepReplicas);
    }
  }

  /** After a failure nothing is confirmed, but every call is answered. */
  private void answerAll() {
    List<Settled> all = new ArrayList<>();
    for (Settled next = settled.poll(); next != null; next = settled.poll()) {
      all.add(next);
    }
    for (Settled ofShard : all) {
      for (PendingCall call : ofShard.calls) {
        linger.onAnswered(call.era);
        try {
          call.answer(ofShard.failStop.hasFailed());
        } catch (RuntimeException | Error failed) {
          onFailure(ofShard.failStop, failed);
        }
      }
    }
    for (Settled ofShard : all) {
      for (PendingCall call : ofShard.calls) {
        try {
          call.flush();
        } catch (RuntimeException | Error failed) {
          onFailure(ofShard.failStop, failed);
        }
      }
    }
    long nowNanos = System.nanoTime();
    for (Settled ofShard : all) {
      ofShard.metrics.replied(nowNanos - ofShard.sinceNanos);
    }
  }

  /**
   * Rethrows an exception in a separate task of the executor, so that the remaining calls are still
   * answered. An error stops the node.
   */
  private void onFailure(FailStop failStop, Throwable failed) {
    if (failed instanceof RuntimeException exception) {
      executor.execute(() -> {
        throw exception;
      });
    } else {
      failStop.fail("Answering a call failed", failed); // an event loop would only log it
    }
  }

  private void stepReplicas() {
    boolean releases = !held.isEmpty() && !keepsLingering();
    if (releases) {
      long era = linger.onReleased();
      for (int i = 0; i < held.size(); i++) {
        PendingWrite write = PendingWrite.of(held.get(i));
        write.era = era;
        handOver(heldShards.get(i), held.get(i), write);
      }
      held.clear();
      heldShards.clear();
    }
    for (int i = 0; i < toStep.size(); i++) {
      toStep.get(i).workOrWake();
      if (releases && !toStep.get(i).answersPromptly()) {
        linger.onStall();
      }
    }
    toStep.clear();
  }

  /** True if the held writes should wait longer. Then a timer is set to check again. */
  @SuppressWarnings("FutureReturnValueIgnored") // the task only schedules another one
  private boolean keepsLingering() {
    long nanos = linger.nanosToHold(System.nanoTime());
    if (nanos == 0 || timer == null) {
      return false;
    }
    if (!isTimerSet) {
      isTimerSet = true;
      timer.schedule(this::onTimer, nanos, TimeUnit.NANOSECONDS);
    }
    return true;
  }

  private void onTimer() {
    isTimerSet = false;
    scheduleServe();
  }
}
