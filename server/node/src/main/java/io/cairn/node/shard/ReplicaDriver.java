package io.cairn.node.shard;

import io.cairn.node.flow.Limit;
import io.cairn.node.metrics.ShardMetrics;
import io.cairn.node.thread.FailStop;
import io.cairn.node.thread.Worker;
import io.cairn.node.trace.Breakdown;
import io.cairn.node.trace.Stage;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.replica.Effect;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.PeerMessage;
import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.core.replica.ReadBarrier;
import io.cairn.replication.core.replica.Replica;
import io.cairn.replication.core.replica.ReplicaEvent;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.replication.core.replica.ReplicaStatus.Role;
import io.cairn.replication.core.replica.WriteDelay;
import io.cairn.replication.core.replica.WriteResult;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a shard's {@link Replica}, the protocol's state machine: feeds it the queued events, and
 * carries out the effects that it returns. One pass, called a <i>turn</i>, takes all queued events,
 * steps the replica, wakes the log, sends to the other nodes, answers calls, and wakes the store.
 *
 * <p>Only one thread at a time has the turn, but any thread may take it while it is free: an event
 * loop, the ticker, the threads of log and store, or one of the node's helpers. This saves most of
 * the wake-ups of a write through three nodes. A wake-up takes a third as long as an fsync.
 *
 * <p>The event queue needs no limit of its own. Calls hold a share of the node's bytes in flight,
 * and log, store and flush have at most one report each under way.
 */
final class ReplicaDriver extends Worker<ReplicaEvent> implements WriteDelay.Listener {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaDriver.class);
  private static final ReplicaEvent TICK = new ReplicaEvent.TickDue();

  /**
   * The replica {@linkplain #answersPromptly answers promptly} for this long after a confirmation.
   */
  private static final long PROMPT_NANOS = Shards.TICK_MILLIS * 1_000_000L;

  /** Ticks are this far apart only if the process or the ticker has stood still. */
  private static final long STALE_TICK_NANOS = 10 * PROMPT_NANOS;

  /** Always the same object, so that a {@code Round} wakes the replica only once. */
  final Runnable wakeUp = this::wake;

  final ReplicaStalls stalls;

  private final int shard;
  private final Replica replica;
  private final ShardLog log;
  private final Applier applier;
  private final ApplyRule applyRule;
  private final Pacing pacing;
  private final WriteQueue unansweredWrites = new WriteQueue();
  private final IdleTimers idleTimers;
  private final FailStop failStop;
  private final ShardMetrics metrics;
  private final ReplicaLinks links;
  private final Consumer<Effect.ReadLog> logReads;
  private final Consumer<Effect.ReadKeys> keyReads;
  private final Runnable onCommitted;
  private final Runnable onServing;
  private final AtomicBoolean tickIsDue = new AtomicBoolean();
  private final Consumer<Effect> effects = this::carryOut;

  // Collected during a turn, and passed on in batches at its end
  private final List<Effect.Send> sends = new ArrayList<>();
  private final List<ReplyLane.Settled> answers = new ArrayList<>();
  private List<Proposal> proposals = new ArrayList<>();
  private List<ReadBarrier> reads = new ArrayList<>();

  private Role lastRole = Role.RECOVERING;

  /** True if the high watermark has risen while the current batch of inputs was processed. */
  private boolean hasCommitted;

  /** The total time spent running this replica. Written by the thread that currently runs it. */
  private volatile long workedNanos;

  /** When this replica last confirmed a write. */
  private long confirmedNanos = System.nanoTime() - PROMPT_NANOS;

  /** The input that is being handled, which is the cause of the answers that it brings. */
  private @Nullable Input currentInput;

  /** When the current turn began. */
  private long turnNanos;

  private long tickedNanos = System.nanoTime();
  private boolean hasConfirmed; // a write was confirmed in the current turn
  private volatile boolean answersPromptly;

  /**
   * @param logReads reads the log for followers that are behind
   * @param keyReads reads the store for a merge
   */
  ReplicaDriver(
      RunningReplica.Dependencies dependencies,
      Replica replica,
      ShardLog log,
      Applier applier,
      ApplyRule applyRule,
      Consumer<Effect.ReadLog> logReads,
      Consumer<Effect.ReadKeys> keyReads) {
    super(
        "cairn-replica-" + dependencies.shard(),
        dependencies.node().failStop,
        dependencies.node().helpers);
    this.replica = replica;
    this.log = log;
    this.applier = applier;
    this.applyRule = applyRule;
    this.logReads = logReads;
    this.keyReads = keyReads;
    shard = dependencies.shard();
    failStop = dependencies.node().failStop;
    metrics = dependencies.metrics();
    links = dependencies.node().links;
    idleTimers = dependencies.node().rest;
    onCommitted = dependencies.onCommitted();
    onServing = dependencies.onServing();
    ReplicaStatus status = replica.status();
    status.observeDelays(this);
    stalls = new ReplicaStalls(status, metrics);
    pacing =
        new Pacing(
            dependencies.node().config.replication().lagTimeoutMillis(),
            metrics.limits()::onDelay,
            () ->
                status.role() == Role.FOLLOWER
                    && status.isr().contains(dependencies.node().self.nodeId()),
            write -> {
              unansweredWrites.leave(write, turnNanos);
              answerLater(write);
            },
            durable -> replica.step(durable, effects));
  }

  @Override
  protected void work(List<ReplicaEvent> events) {
    long began = System.nanoTime();
    turnNanos = began;
    for (int i = 0; i < events.size(); i++) {
      switch (events.get(i)) {
        case Proposal proposal -> admit(proposal);
        case ReadBarrier barrier -> admit(barrier);
        case Input input -> onInput(input);
        case ReplicaEvent.TickDue _ -> onTick();
        case ReplicaEvent.Task(Runnable action) -> {
          idleTimers.disturb();
          action.run();
        }
      }
    }
    if (began - tickedNanos > STALE_TICK_NANOS && !(reads.isEmpty() && proposals.isEmpty())) {
      onTick(); // keys expire by the last tick, and no call may see a time that is long past
    }
    if (!reads.isEmpty()) {
      replica.step(new Input.Read(reads), effects);
      reads = new ArrayList<>();
    }
    if (!proposals.isEmpty()) {
      PendingWrite first = PendingWrite.of(proposals.getFirst());
      metrics.queued(System.nanoTime() - first.beganNanos());
      replica.step(new Input.Propose(proposals, links.wallMillis(), System.nanoTime()), effects);
      proposals = new ArrayList<>();
    }
    pacing.release(applier.backlog(), began);
    updatePromptness(began);
    stalls.onTurn(began);
    dispatchEffects();
    if (replica.status().role() != lastRole) {
      onRoleChange();
    }
    long worked = workedNanos + System.nanoTime() - began;
    workedNanos = worked;
  }

  private void onInput(Input input) {
    idleTimers.onInput(input);
    currentInput = input;
    switch (input) {
      case Input.LogDurable durable -> pacing.onDurable(durable, turnNanos);
      case Input.MetadataChanged _, Input.Committed _ -> {
        applyRule.onChange();
        replica.step(input, effects);
      }
      default -> replica.step(input, effects);
    }
    currentInput = null;
  }

  private void admit(Proposal proposal) {
    idleTimers.disturb();
    PendingWrite write = PendingWrite.of(proposal);
    write.onTaken(stalls, replica.status().logEndOffset(), turnNanos);
    Limit limit =
        unansweredWrites.enterOrRefuse(
            write, proposal.consistency(), proposal.recordBytes(), turnNanos);
    if (limit == null) {
      proposals.add(proposal);
    } else {
      metrics.limits().onRefusal(limit);
      write.refuse(WriteResult.Refusal.OVERLOADED);
      answerUnpaced(write);
    }
  }

  private void admit(ReadBarrier barrier) {
    idleTimers.disturb();
    PendingCall read = PendingRead.at(barrier);
    boolean hasRead = barrier.kind() == ReadBarrier.Kind.COMMITTED;
    read.onTaken(stalls, hasRead ? barrier.offset() : replica.status().logEndOffset(), turnNanos);
    if (barrier.keys() != null) { // a get names its keys only if a transaction has locked them
      read.onBlocked(Stage.KEY_LOCK);
    }
    reads.add(barrier);
  }

  /** See {@link Pacing#limitExpiring}. */
  void limitExpiring(double keysPerSecond) {
    pacing.limitExpiring(keysPerSecond);
  }

  private void updatePromptness(long nowNanos) {
    if (hasConfirmed) {
      hasConfirmed = false;
      confirmedNanos = nowNanos;
    }
    boolean isPrompt =
        nowNanos - confirmedNanos < PROMPT_NANOS
            && !pacing.isSlowed()
            && !replica.hasBlockedWrites();
    if (isPrompt != answersPromptly) {
      answersPromptly = isPrompt;
    }
  }

  /**
   * True if the replica has just confirmed a write, and holds none back. Otherwise its writes may
   * take long, so a {@link ReplyLane} should not let other writes wait for them. May be called from
   * any thread.
   */
  boolean answersPromptly() {
    return answersPromptly;
  }

  private void onTick() {
    tickIsDue.set(false);
    tickedNanos = System.nanoTime();
    replica.step(new Input.Tick(tickedNanos), effects);
    stalls.onTick(turnNanos);
    if (replica.pendingTail().takeWasCopied()) {
      applyRule.onRead();
    }
    applyRule.onTick();
    applier.onTick();
    if (pacing.isSlowed()) {
      applier.measure();
    }
  }

  /**
   * Returns the total time spent running this replica. A replica that works all the time is at its
   * limit.
   */
  long workedNanos() {
    return workedNanos;
  }

  /**
   * Starts the work that the replica has asked for, the slowest first: this node's disk, then the
   * other nodes, then the answers, then the change feeds and the store.
   */
  private void dispatchEffects() {
    log.begin();
    for (int i = 0; i < sends.size(); i++) {
      links.send(shard, sends.get(i).to(), sends.get(i).message());
    }
    sends.clear();
    handOverAnswers();
    if (hasCommitted) {
      hasCommitted = false;
      onCommitted.run();
    }
    if (applyRule.takeBatch(replica.waitsForStore() || applier.isAwaited())) {
      applier.wake();
    }
  }

  /**
   * Queues a tick, unless one is already queued: a replica that could not run does not make up for
   * lost ticks. The ticker thread runs the replica itself, so that the heartbeats of all shards
   * reach the event loops together.
   */
  void tick() {
    if (tickIsDue.compareAndSet(false, true)) {
      put(TICK);
      workOrWake();
    }
  }

  /**
   * Answers all open calls after a failure, or when the shard is replaced. Each call is refused, or
   * is told that its result is unknown.
   */
  @Override
  protected void end(List<ReplicaEvent> undone) {
    FailStop.Failure failure = failStop.failureOrNull();
    if (failure != null || !undone.isEmpty()) {
      if (replica.status().role() != Role.HALTED) {
        replica.step(
            new Input.DiskFailed(failure == null ? "the shard is closed" : failure.reason()),
            this::carryOutAfterEnd);
      }
      for (ReplicaEvent event : undone) {
        switch (event) {
          case Proposal proposal ->
              replica.step(new Input.Propose(List.of(proposal), 0, 0), this::carryOutAfterEnd);
          case ReadBarrier barrier ->
              replica.step(new Input.Read(List.of(barrier)), this::carryOutAfterEnd);
          case Input _, ReplicaEvent.TickDue _, ReplicaEvent.Task _ -> {}
        }
      }
    }
    pacing.end();
    handOverAnswers();
  }

  /** Carries out only answers. The threads for the other effects have ended, or are about to. */
  private void carryOutAfterEnd(Effect effect) {
    if (effect instanceof Effect.Answer) {
      carryOut(effect);
    }
  }

  // Effects of the replica

  private void carryOut(Effect effect) {
    switch (effect) {
      case Effect.CompleteWrite complete -> onCompleteWrite(complete);
      case Effect.CompleteRead complete -> answerUnpaced(PendingRead.at(complete.barrier()));
      case Effect.Send send -> sends.add(send);
      case Effect.ForLog forLog -> {
        pacing.onForLog(forLog);
        log.put(forLog);
      }
      case Effect.Apply apply -> onApply(apply);
      case Effect.FailRead fail -> onFailRead(fail);
      case Effect.Paused paused -> onPaused(paused);
      case Effect.ReadLog read -> logReads.accept(read);
      case Effect.ReadKeys read -> keyReads.accept(read);
      case Effect.SendToShard send -> links.sendToShard(send.shard(), send.to(), send.message());
      case Effect.ProposeIsr propose -> {
        metrics.isrProposed();
        links.propose(propose.change());
      }
      case Effect.ProposeKeys propose -> links.propose(shard, propose.change());
      case Effect.Resign resign -> links.resign(resign.change());
      case Effect.Rebuild rebuild -> {
        log.keepLost(rebuild.lost());
        links.rebuild(shard, rebuild.reason());
      }
      case Effect.Withdrawn withdrawn -> log.keepLost(withdrawn.lost());
      case Effect.Halt halt ->
          failStop.fail("Shard " + shard + " halted", new IllegalStateException(halt.reason()));
    }
  }

  private void onApply(Effect.Apply apply) {
    applier.put(apply.record());
    hasCommitted = true;
    applyRule.onCommitted(apply.record());
  }

  private void onCompleteWrite(Effect.CompleteWrite complete) {
    PendingWrite write = PendingWrite.of(complete.proposal());
    write.settle(complete.result());
    noteSettled(write);
    hasConfirmed |= complete.result() instanceof WriteResult.Confirmed;
    if (complete.result() instanceof WriteResult.Refused refused) {
      countRefusal(refused.reason(), complete.proposal());
    }
    pacing.onComplete(complete, write);
  }

  @Override
  public void onDelayed(Proposal proposal, WriteDelay delay) {
    PendingCall write = PendingWrite.of(proposal);
    Limit limit =
        switch (delay) {
          case PAUSE -> {
            write.onBlocked(Stage.WRITE_PAUSE);
            yield Limit.WRITE_PAUSE;
          }
          case LOCK -> {
            write.onBlocked(Stage.KEY_LOCK);
            yield Limit.KEY_LOCK;
          }
          case STORE -> {
            write.endsBy(Stage.BACKPRESSURE, Breakdown.NO_PEER);
            yield Limit.MAX_UNAPPLIED;
          }
        };
    metrics.limits().onDelay(limit);
  }

  @Override
  public void onResumed(Proposal proposal) {
    PendingWrite.of(proposal).onResumed(replica.status().logEndOffset(), turnNanos);
  }

  private void countRefusal(WriteResult.Refusal reason, Proposal proposal) {
    Limit limit =
        switch (reason) {
          case OVERLOADED ->
              proposal.rangeDeletes() > 0 ? Limit.PENDING_CLEARS : Limit.MAX_UNAPPLIED;
          case DISK_FULL -> Limit.DISK_RESERVE;
          case PAUSED -> Limit.WRITE_PAUSE;
          case LOCKED -> Limit.KEY_LOCK;
          default -> null;
        };
    if (limit != null) {
      metrics.limits().onRefusal(limit);
    }
  }

  private void onPaused(Effect.Paused paused) {
    PendingPause pause = (PendingPause) PendingRead.at(paused.barrier());
    pause.settle(paused.bound());
    answerUnpaced(pause);
  }

  private void onFailRead(Effect.FailRead fail) {
    PendingRead read = PendingRead.at(fail.barrier());
    if (fail.reason() == WriteResult.Refusal.OVERLOADED) {
      metrics.limits().onRefusal(Limit.MAX_WAITING_READS);
    }
    read.refuse(fail.reason());
    answerUnpaced(read);
  }

  private void noteSettled(PendingCall call) {
    call.onSettled(turnNanos);
    switch (currentInput) {
      case Input.LogDurable _ -> call.endsBy(Stage.FSYNC, Breakdown.NO_PEER);
      case Input.Applied _ -> call.endsBy(Stage.BACKPRESSURE, Breakdown.NO_PEER);
      case Input.Received received when received.message() instanceof PeerMessage.Ack ->
          call.endsBy(Stage.FOLLOWER, received.from().nodeId());
      case null, default -> {}
    }
  }

  /** Answers a call that {@link Pacing} does not hold back. */
  private void answerUnpaced(PendingCall call) {
    noteSettled(call);
    answerLater(call);
  }

  /** Adds the call to its lane's batch of answers, which is handed over at the end of the turn. */
  private void answerLater(PendingCall call) {
    call.onReleased(turnNanos);
    if (!call.takesAnswer()) {
      return;
    }
    int at = 0;
    while (at < answers.size() && answers.get(at).lane() != call.lane()) {
      at++;
    }
    if (at == answers.size()) {
      answers.add(
          new ReplyLane.Settled(
              call.lane(), new ArrayList<>(), System.nanoTime(), metrics, failStop));
    }
    answers.get(at).calls().add(call);
  }

  private void handOverAnswers() {
    for (int i = 0; i < answers.size(); i++) {
      answers.get(i).lane().answerSoon(answers.get(i));
    }
    answers.clear();
  }

  private void onRoleChange() {
    lastRole = replica.status().role();
    ReplicaStatus status = replica.status();
    switch (lastRole) {
      case LEADER -> LOG.info("Shard {} is led by this node, epoch {}", shard, status.epoch());
      case FOLLOWER -> {
        if (status.leader() == NodeMetadata.NONE) {
          LOG.info("Shard {} has no leader, epoch {}", shard, status.epoch());
        } else {
          LOG.info("Shard {} follows node {}, epoch {}", shard, status.leader(), status.epoch());
        }
      }
      case REBUILDING -> LOG.info("Shard {} is being copied from another node", shard);
      case DAMAGED -> LOG.info("Shard {} stops here, because it is damaged", shard);
      case WITHDRAWN -> LOG.info("Shard {} is held by other nodes, and is deleted here", shard);
      case RECOVERING, OPENING_EPOCH, HALTED -> LOG.debug("Shard {} is {}", shard, lastRole);
    }
    LOG.debug(
        "Shard {}: log end {}, high watermark {}, applied {}",
        shard,
        status.logEndOffset(),
        status.highWatermark(),
        status.appliedOffset());
    if (lastRole == Role.LEADER) {
      metrics.elected();
      onServing.run();
    }
  }
}
