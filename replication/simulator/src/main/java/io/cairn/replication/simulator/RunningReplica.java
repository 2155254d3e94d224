package io.cairn.replication.simulator;

import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.replica.Effect;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.Start;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Runs a replica, until it is rebuilt or its process ends. Gives it inputs, calls the checks, and
 * passes its effects to the simulated threads.
 */
final class RunningReplica implements Effect.Handler {
  private static final int RECORDS_READ_AT_ONCE = 20;

  private final SimulatedProcess process;
  private final Simulation simulation;
  private final Chance chance;
  private final NodeDisk disk;
  private final Machine machine;
  private final ReplicaChecks checks;
  private final LogThread logThread;
  private final Applier applier;
  private final RequestHandler requests;
  private final SimulatedExpiry expiry;
  private final FeedHost feeds;

  /** Null unless the cluster is part of a run with several shards. */
  private final @Nullable TransactionHost transactions;

  private final List<Effect> effects = new ArrayList<>();
  private boolean recovered;
  private boolean stopped;

  /**
   * @param isOnlyReplica true if no other node can have led the shard, so that the whole log is
   *     committed
   * @param reopened how often the process has opened the replica before
   */
  RunningReplica(SimulatedProcess process, boolean isOnlyReplica, int reopened) {
    this.process = process;
    simulation = process.simulation;
    chance = process.chance;
    disk = process.disk();
    SimulatedLog log = process.replicaLog();
    long appliedOffset = disk.store.appliedOffset();
    Start start =
        new Start(
            log.startOffset(),
            log.endOffset(),
            log.lastRecordCrc(),
            log.epochHistory(),
            appliedOffset,
            disk.store.flushedOffset(),
            isOnlyReplica ? log.endOffset() : appliedOffset,
            reopened,
            disk.store.clock(),
            disk.store.transactions());
    process.log(() -> "open " + start);
    machine = process.parts().machine(process.self(), process.options(), start);
    checks = new ReplicaChecks(process, machine, isOnlyReplica);
    logThread = new LogThread(process, this);
    applier = new Applier(process, this);
    requests = new RequestHandler(process, this);
    expiry = new SimulatedExpiry(process, this);
    feeds = new FeedHost(process, this);
    transactions =
        simulation.around == null ? null : new TransactionHost(process, this, simulation.around);
  }

  void start() {
    checks.onStepped();
    checks.checkAlways();
    disk.truth.checkStore(disk.store);
    recover(process.replicaLog().read(machine.recoverFromOffset()));
  }

  private void recover(ReplicaLog.Reader reader) {
    if (stopped) {
      return;
    }
    for (int i = 0; i < RECORDS_READ_AT_ONCE; i++) {
      LogRecord record = reader.nextOrNull();
      if (record == null) {
        recovered = true;
        step(new Input.LogSpaceChanged(process.replicaLog().space()));
        process.tellMetadata();
        applier.rest();
        if (simulation.world.expiringPerMille() > 0) {
          expiry.start();
        }
        return;
      }
      step(new Input.Recovered(record));
      applier.applyAllAtOnce();
    }
    process.schedule(chance.between(1, 2_000), () -> recover(reader));
  }

  boolean isRecovered() {
    return recovered;
  }

  void step(Input input) {
    process.log(() -> "  " + Descriptions.input(input));
    checks.onInput(input);
    machine.step(input, effects::add);
    checks.onStepped();
    List<Effect> now = List.copyOf(effects);
    effects.clear();
    now.forEach(this::carryOut);
    checks.checkAlways();
    feeds.onStepped();
  }

  private void carryOut(Effect effect) {
    process.log(() -> "    " + Descriptions.effect(effect));
    checks.onEffect(effect);
    effect.handTo(this);
  }

  @Override
  public void onForLog(Effect.ForLog effect) {
    logThread.add(effect);
  }

  @Override
  public void onReadLog(Effect.ReadLog read) {
    logThread.read(read);
  }

  @Override
  public void onApply(Effect.Apply apply) {
    applier.add(apply.record());
  }

  @Override
  public void onSend(Effect.Send send) {
    simulation.network.send(process, send.to(), send.message());
  }

  @Override
  public void onProposeIsr(Effect.ProposeIsr propose) {
    simulation.truth.onProposal(propose.change());
    process.agent().propose(propose.change(), result -> {});
  }

  @Override
  public void onProposeKeys(Effect.ProposeKeys propose) {
    process.agent().propose(propose.change(), result -> {});
  }

  @Override
  public void onReadKeys(Effect.ReadKeys read) {
    throw new Failure("the shard is copied, but nobody has planned to merge it");
  }

  @Override
  public void onSendToShard(Effect.SendToShard send) {
    throw new Failure("a message to shard " + send.shard() + ", which has sent none");
  }

  @Override
  public void onResign(Effect.Resign resign) {
    process.agent().propose(resign.change(), result -> {});
  }

  /** The replica has stopped working for its shard. From now on it only refuses requests. */
  @Override
  public void onRebuild(Effect.Rebuild rebuild) {
    recovered = false;
    stopped = true;
    checks.onOver("to be rebuilt:");
    logThread.stop();
    applier.stop();
    process.rebuild();
  }

  @Override
  public void onWithdrawn(Effect.Withdrawn withdrawn) {
    recovered = false;
    stopped = true;
    checks.onOver("withdrawn:");
    logThread.stop();
    applier.stop();
    process.deleteReplica();
  }

  @Override
  public void onCompleteWrite(Effect.CompleteWrite complete) {
    if (complete.proposal().context() instanceof OwnCall.Write write) {
      write.answer().accept(complete.result());
    } else {
      requests.onWriteAnswered(complete.proposal(), complete.result());
    }
  }

  @Override
  public void onCompleteRead(Effect.CompleteRead complete) {
    if (complete.barrier().context() instanceof OwnCall.Read read) {
      checks.onReadAnswered(complete.barrier(), Map.of(), complete.barrier().offset(), 0);
      read.answer().accept(true);
    } else {
      requests.onReadMayAnswer(complete.barrier());
    }
  }

  @Override
  public void onFailRead(Effect.FailRead fail) {
    if (fail.barrier().context() instanceof OwnCall.Read read) {
      checks.onReadFailed(fail.barrier(), fail.reason());
      read.answer().accept(false);
    } else {
      requests.onReadFailed(fail.barrier(), fail.reason());
    }
  }

  @Override
  public void onHalt(Effect.Halt halt) {
    checks.onOver("halted:");
    process.schedule(chance.between(500, 100_000), process::crash);
  }

  Machine machine() {
    return machine;
  }

  ReplicaChecks checks() {
    return checks;
  }

  LogThread logThread() {
    return logThread;
  }

  Applier applier() {
    return applier;
  }

  RequestHandler requests() {
    return requests;
  }

  @Nullable TransactionHost transactionsOrNull() {
    return transactions;
  }

  FeedHost feeds() {
    return feeds;
  }
}
