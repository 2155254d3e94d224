package io.cairn.replication.simulator.node;

import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.IsrChange.AlterIsr;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.replica.Divergence;
import io.cairn.replication.core.replica.Effect;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.core.replica.RecoveredState;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.replication.simulator.check.ReplicaChecks;
import io.cairn.replication.simulator.check.Waiter;
import io.cairn.replication.simulator.world.Chance;
import io.cairn.replication.simulator.world.Event;
import io.cairn.replication.simulator.world.Failure;
import io.cairn.replication.simulator.world.Keys;
import io.cairn.replication.simulator.world.Machine;
import io.cairn.replication.simulator.world.SimulatedLog;
import io.cairn.replication.simulator.world.SimulatedStore;
import io.cairn.replication.simulator.world.SimulatedStore.Versioned;
import io.cairn.replication.simulator.world.Trait;
import io.cairn.replication.simulator.world.World;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * Runs a replica, until it is rebuilt or its process ends. Gives it inputs, calls the checks, and
 * passes its effects to the simulated threads.
 */
public final class RunningReplica {
  private static final int RECORDS_READ_AT_ONCE = 20;

  final HeldShard held;

  private final SimulatedProcess process;
  private final Cluster cluster;
  private final World world;
  private final Chance chance;
  private final SimulatedStore store;
  private final Machine machine;
  private final ReplicaChecks checks;
  private final LogThread logThread;
  final Applier applier;
  private final RequestHandler requests;
  private final SimulatedExpiry expiry;
  private final FeedHost feeds;
  private final Commands commands;
  private final ArrayDeque<Runnable> posted = new ArrayDeque<>();
  private ClusterMetadata told = ClusterMetadata.empty();
  private final List<Effect> effects = new ArrayList<>();
  private boolean recovered;
  private boolean stopped;
  private List<LogRecord> withdrawn = List.of();

  /**
   * @param isOnlyReplica true if no other node can have led the shard, so that the whole log is
   *     committed
   */
  RunningReplica(SimulatedProcess process, HeldShard held, boolean isOnlyReplica) {
    this.process = process;
    this.held = held;
    cluster = process.cluster;
    world = process.world;
    chance = process.chance;
    store = held.folder.store;
    SimulatedLog log = held.log;
    RecoveredState start =
        new RecoveredState(
            log.startOffset(),
            log.endOffset(),
            log.lastRecordCrc(),
            log.epochHistory(),
            store.appliedOffset(),
            store.flushedOffset(),
            isOnlyReplica
                ? log.endOffset()
                : held.folder.mark.highWatermark(log, store.appliedOffset()),
            process.shards().nextOpening(),
            store.clock(),
            store.transactions());
    log(() -> "open " + start);
    machine =
        cluster.parts.machine(
            new Machine.Setup(
                process.self(), held.number, process.options(), start, process.budget().open()));
    checks =
        new ReplicaChecks(
            cluster.truth,
            held.folder.truth,
            held.folder.log,
            store,
            machine,
            process.options(),
            isOnlyReplica);
    logThread = new LogThread(process, this);
    applier = new Applier(process, this);
    requests = new RequestHandler(process, this);
    expiry = new SimulatedExpiry(process, this);
    feeds = new FeedHost(process, this);
    commands = new Commands(process, this);
  }

  void start() {
    checks.onStepped();
    checks.checkAlways();
    held.folder.truth.checkStore(store);
    recover(held.log.read(machine.recoverFromOffset()));
  }

  private void recover(ReplicaLog.Reader reader) {
    if (stopped) {
      return;
    }
    for (int i = 0; i < RECORDS_READ_AT_ONCE; i++) {
      LogRecord record = reader.nextOrNull();
      if (record == null) {
        recovered = true;
        step(new Input.LogSpaceChanged(held.log.space()));
        applier.rest();
        if (world.shape.has(Trait.EXPIRY) || world.shape.has(Trait.LOCKS)) {
          expiry.start();
        }
        process.shards().onRecovered(this);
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

  /** True if the replica has nothing to do, so that its files can be closed. */
  boolean isAtRest() {
    return recovered
        && requests.isIdle()
        && checks.nobodyWaits()
        && logThread.isIdle()
        && applier.isIdle();
  }

  /** Runs an action later, unless the replica has stopped by then. */
  void schedule(long afterMicros, Runnable action) {
    process.schedule(
        afterMicros,
        () -> {
          if (!stopped) {
            action.run();
          }
        });
  }

  /** Runs an action as if on another thread. */
  void later(Runnable action) {
    schedule(process.handOffMicros(), action);
  }

  /**
   * Runs an action later, after those that were posted before. It is dropped unless the replica has
   * recovered.
   */
  void post(Runnable action) {
    if (recovered) {
      posted.add(action);
      later(() -> posted.remove().run());
    }
  }

  void log(Supplier<String> text) {
    process.log(() -> "s" + held.number + " " + text.get());
  }

  // Inputs

  void tick() {
    step(new Input.Tick(process.nanos()));
    if (recovered) {
      commands.onTick();
    }
  }

  /** The node routes requests by this metadata from now on. */
  void onTable(ClusterMetadata table) {
    ShardMetadata agreed = table.shards().get(held.number);
    if (agreed != null) {
      status().onKeys(agreed.keys());
    }
  }

  void onMetadata(ClusterMetadata metadata) {
    if (recovered && metadata.version() > told.version()) {
      boolean concerns = !metadata.isSameFor(held.number, told);
      told = metadata;
      if (concerns) {
        step(
            new Input.MetadataChanged(
                metadata, process.clock.millis(), process.clock.earliestMillis(), process.nanos()));
      }
    }
  }

  void propose(List<Proposal> proposals) {
    step(new Input.Propose(proposals, process.clock.millis(), process.nanos()));
  }

  void step(Input input) {
    log(() -> "  " + Descriptions.input(input));
    if (!(input instanceof Input.Tick)) {
      process.wiring().onInput(input);
    }
    checks.onInput(input);
    machine.step(input, effects::add);
    checks.onStepped();
    checkDivergence();
    List<Effect> now = List.copyOf(effects);
    effects.clear();
    now.forEach(this::carryOut);
    checks.checkAlways();
    feeds.onStepped();
  }

  /**
   * The simulated metadata never forks, and few faults give a shard a leader that lacks records.
   */
  private void checkDivergence() {
    Divergence found = machine.status().divergenceOrNull();
    if (found == Divergence.COMMITTED_RECORDS) {
      if (!world.shape.has(Trait.OLD_COPIES) && !world.shape.has(Trait.FORCED_LEADERS)) {
        throw new Failure("I5: a follower is told to cut its log below its high watermark");
      }
      held.folder.hasDiverged = true;
      process.disk().damaged.add(held.number);
    } else if (found != null) {
      throw new Failure("I6: a log contradicts its leader's epoch: " + found);
    }
  }

  private void carryOut(Effect effect) {
    log(() -> "    " + Descriptions.effect(effect));
    checks.onEffect(effect);
    switch (effect) {
      case Effect.ForLog forLog -> logThread.add(forLog);
      case Effect.Send send -> process.wiring().send(send.to(), held.number, send.message());
      case Effect.Apply apply -> applier.add(apply.record());
      case Effect.CompleteWrite complete ->
          ((Waiter) complete.proposal().context()).answer().accept(complete.result());
      case Effect.CompleteRead complete ->
          ((PendingRead) complete.barrier().context()).onReadable().run();
      case Effect.FailRead fail -> onFailRead(fail);
      case Effect.Paused paused ->
          ((CutStream.Pause) paused.barrier().context()).onPaused().accept(paused.bound());
      case Effect.ReadLog read -> logThread.read(read);
      case Effect.ReadKeys read -> onReadKeys(read);
      case Effect.SendToShard send ->
          process.wiring().send(send.to(), send.shard(), send.message());
      case Effect.ProposeIsr propose -> onProposeIsr(propose);
      case Effect.ProposeKeys propose -> process.wiring().propose(propose.change());
      case Effect.Resign resign -> process.wiring().propose(resign.change());
      case Effect.Rebuild _ -> onRebuild();
      case Effect.Withdrawn withdrawn -> onWithdrawn(withdrawn);
      case Effect.Halt _ -> onHalt();
    }
  }

  private void onProposeIsr(Effect.ProposeIsr propose) {
    AlterIsr excused = process.agent().excuseOrNull(propose.change(), status());
    process.wiring().proposeIsr(held.number, excused);
  }

  /** Reads one or two keys, so that copying a shard for a merge takes many slices. */
  private void onReadKeys(Effect.ReadKeys read) {
    later(() -> {
      List<byte[]> operations =
          SimulatedStore.keysOf(store.entries()).entrySet().stream()
              .filter(entry -> read.range().contains(Keys.key(entry.getKey())))
              .limit(chance.between(1, 2))
              .map(entry -> imported(entry.getKey(), entry.getValue()))
              .toList();
      boolean fits = operations.stream().mapToInt(each -> each.length).sum() <= read.maxBytes();
      later(() -> step(new Input.KeysRead(read, fits ? operations : operations.subList(0, 1))));
    });
  }

  private byte[] imported(String key, Versioned entry) {
    long ttlMillis = machine.replica.clock().timeLeft(entry.expiryMillis(), process.nanos());
    return cluster.parts.imported(key, entry, ttlMillis);
  }

  /** The replica has stopped working for its shard. From now on it only refuses requests. */
  private void onRebuild() {
    stop("to be rebuilt:");
    world.count(Event.REBUILDS);
    process.schedule(1, new SnapshotTransfer(process, held)::ask);
  }

  private void onWithdrawn(Effect.Withdrawn withdrawn) {
    this.withdrawn = withdrawn.lost();
    stop("withdrawn:");
  }

  /** Returns the records that the replica has saved as cut off when it withdrew. */
  List<LogRecord> withdrawn() {
    return withdrawn;
  }

  private void stop(String why) {
    recovered = false;
    stopped = true;
    machine.setup.account().close();
    checks.onOver(why);
  }

  private void onFailRead(Effect.FailRead fail) {
    if (fail.barrier().context() instanceof CutStream.Pause pause) {
      pause.onRefused().run();
      return;
    }
    ((PendingRead) fail.barrier().context()).onRefused().accept(fail.reason());
  }

  private void onHalt() {
    checks.onOver("halted:");
    process.schedule(chance.between(500, 100_000), process::crash);
  }

  Machine machine() {
    return machine;
  }

  public ReplicaChecks checks() {
    return checks;
  }

  public Folder folder() {
    return held.folder;
  }

  int shard() {
    return held.number;
  }

  public ReplicaStatus status() {
    return machine.status();
  }

  RequestHandler requests() {
    return requests;
  }

  FeedHost feeds() {
    return feeds;
  }

  Commands commands() {
    return commands;
  }
}
