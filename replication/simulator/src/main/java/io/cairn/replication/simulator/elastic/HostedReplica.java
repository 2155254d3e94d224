package io.cairn.replication.simulator.elastic;

import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.IsrBatch;
import io.cairn.replication.core.metadata.ShardKeys;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.core.replica.Effect;
import io.cairn.replication.core.replica.ExpirySweep;
import io.cairn.replication.core.replica.Guard;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.Look;
import io.cairn.replication.core.replica.PendingTail;
import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.core.replica.ReadBarrier;
import io.cairn.replication.core.replica.ReadRule;
import io.cairn.replication.core.replica.Replica;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.replication.core.replica.Start;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.replication.simulator.Failure;
import io.cairn.replication.simulator.SimulatedLog;
import io.cairn.replication.simulator.SimulatedStore;
import io.cairn.replication.simulator.SimulatedStore.Versioned;
import io.cairn.replication.simulator.Snapshot;
import java.util.ArrayDeque;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs the production replica code on a {@link Host}. Work on its log and its store is scheduled as
 * separate simulation events.
 */
final class HostedReplica implements Effect.Handler, Effect.LogHandler, ExpirySweep.Node {
  final int shard;
  final Host.Folder folder;
  final SimulatedStore store;
  final Replica replica;

  private final Host host;
  private final ElasticSimulation simulation;
  private final SimulatedLog log;
  private final ExpirySweep sweep = new ExpirySweep(this, 2, 3_000);
  private final ArrayDeque<Effect.ForLog> forLog = new ArrayDeque<>();
  private final ArrayDeque<LogRecord> forStore = new ArrayDeque<>();
  private ClusterMetadata told = ClusterMetadata.empty();
  private int cuts;
  private int ticks;

  HostedReplica(Host host, int shard, Host.Folder folder, int reopened) {
    this.host = host;
    this.shard = shard;
    this.folder = folder;
    simulation = host.simulation;
    store = folder.store();
    log = new SimulatedLog(folder.log());
    Start start =
        new Start(
            log.startOffset(),
            log.endOffset(),
            log.lastRecordCrc(),
            log.epochHistory(),
            store.appliedOffset(),
            store.flushedOffset(),
            store.appliedOffset(),
            reopened,
            store.clock());
    replica = new Replica(host.self(), shard, simulation.options, start);
  }

  void recover() {
    ReplicaLog.Reader reader = log.read(replica.recoverFromOffset());
    for (LogRecord record = reader.nextOrNull(); record != null; record = reader.nextOrNull()) {
      step(new Input.Recovered(record));
    }
  }

  void step(Input input) {
    simulation.parts.step(replica, input, effect -> effect.handTo(this));
  }

  /**
   * Runs an action after a delay, as if on another thread, unless the host no longer runs this
   * replica by then.
   */
  void later(Runnable action) {
    simulation.schedule(
        simulation.delayMicros(),
        () -> {
          if (host.replicaOrNull(shard) == this) {
            action.run();
          }
        });
  }

  void tick() {
    step(new Input.Tick(host.nanos()));
    if (++ticks % 4 == 0) {
      sweep.turn();
    }
  }

  /**
   * Updates the replica's key range after the host has begun to route requests by newer metadata.
   */
  void onTable() {
    ShardMetadata agreed = host.table().shards().get(shard);
    if (agreed != null) {
      status().onKeys(agreed.keys());
    }
  }

  void onMetadata(ClusterMetadata metadata) {
    if (metadata.version() < told.version()) {
      return;
    }
    if (!metadata.isSameFor(shard, told)) {
      step(new Input.MetadataChanged(metadata, host.wallMillis(), host.nanos()));
    }
    told = metadata;
  }

  boolean endsAt(ShardKeys.Origin origin) {
    return origin.isEndOf(log);
  }

  Snapshot snapshot() {
    return Snapshot.of(store, log);
  }

  // Log and store

  @Override
  public void onForLog(Effect.ForLog effect) {
    forLog.add(effect);
    if (forLog.size() == 1) {
      later(this::write);
    }
  }

  private void write() {
    while (!forLog.isEmpty()) {
      forLog.remove().handTo((Effect.LogHandler) this);
    }
    later(
        () -> {
          log.force();
          step(new Input.LogDurable(cuts, log.durableEndOffset(), log.startOffset()));
        });
  }

  @Override
  public void onAppend(Effect.Append append) {
    log.append(append.record());
  }

  @Override
  public void onCutLog(Effect.CutLog cut) {
    log.truncate(cut.endOffset());
    cuts++;
  }

  @Override
  public void onTrimLog(Effect.TrimLog trim) {
    log.trim(trim.beforeOffset());
  }

  @Override
  public void onOfferSettled(Effect.OfferSettled settled) {}

  @Override
  public void onReadLog(Effect.ReadLog read) {
    later(
        () -> {
          long from = read.fromOffset();
          if (!forLog.isEmpty()) {
            onReadLog(read);
          } else if (from < log.endOffset()) {
            LogRecord record = from < log.startOffset() ? null : log.read(from).nextOrNull();
            step(new Input.LogRead(read.to(), from, record == null ? List.of() : List.of(record)));
          }
        });
  }

  @Override
  public void onApply(Effect.Apply apply) {
    simulation.ledger.onCommitted(shard, apply.record());
    forStore.add(apply.record());
    if (forStore.size() == 1) {
      later(this::apply);
    }
  }

  private void apply() {
    while (!forStore.isEmpty()) {
      store.apply(forStore.remove());
    }
    step(new Input.Applied(store.appliedOffset()));
    if (simulation.chance.perMille(100)) {
      store.flush();
      step(new Input.Flushed(store.flushedOffset()));
    }
  }

  /** Reads one or two keys, so that copying a shard for a merge takes many slices. */
  @Override
  public void onReadKeys(Effect.ReadKeys read) {
    KeySelection wanted = KeySelection.of(List.of(read.range()));
    later(
        () -> {
          List<byte[]> operations =
              store.entries().entrySet().stream()
                  .filter(entry -> wanted.contains(Client.key(entry.getKey())))
                  .limit(simulation.chance.between(1, 2))
                  .map(entry -> imported(entry.getKey(), entry.getValue()))
                  .toList();
          later(() -> step(new Input.KeysRead(read, operations)));
        });
  }

  private byte[] imported(String key, Versioned entry) {
    return simulation.parts.imported(
        key, entry, replica.clock().timeLeft(entry.expiryMillis(), host.nanos()));
  }

  // The cluster

  @Override
  public void onSend(Effect.Send send) {
    onSendToShard(new Effect.SendToShard(shard, send.to(), send.message()));
  }

  @Override
  public void onSendToShard(Effect.SendToShard send) {
    Host to = simulation.host(send.to().nodeId());
    Input received = new Input.Received(host.self(), send.message());
    simulation.deliver(
        host.id,
        to.id,
        () -> {
          HostedReplica receiver = to.replicaOrNull(send.shard());
          if (receiver != null && to.self().equals(send.to())) {
            receiver.step(received);
          }
        });
  }

  @Override
  public void onProposeIsr(Effect.ProposeIsr propose) {
    host.propose(new IsrBatch(List.of(propose.change()), List.of()));
  }

  @Override
  public void onProposeKeys(Effect.ProposeKeys propose) {
    host.propose(propose.change());
  }

  @Override
  public void onResign(Effect.Resign resign) {
    throw new Failure("the leader of shard " + shard + " lacks what is committed");
  }

  @Override
  public void onRebuild(Effect.Rebuild rebuild) {
    simulation.log(() -> "n" + host.id + " fetches shard " + shard);
    host.fetch(this);
  }

  @Override
  public void onWithdrawn(Effect.Withdrawn withdrawn) {}

  @Override
  public void onHalt(Effect.Halt halt) {
    throw new Failure("a replica has halted: " + halt.reason());
  }

  // Requests

  void submit(Proposal proposal) {
    later(() -> step(new Input.Propose(List.of(proposal), host.wallMillis(), host.nanos())));
  }

  /**
   * Reads a key in the same steps as a real node. Each step is a separate simulation event.
   *
   * @param answer gets null if the key is absent. Not called if the read is refused.
   */
  void read(String text, Consistency level, Consumer<@Nullable Versioned> answer) {
    Key key = Client.key(text);
    long epoch = status().epoch();
    boolean ledAlone = status().leadsAlone();
    boolean wasMerged = simulation.controller.metadata().isMerged(shard);
    boolean wasTakenOver = simulation.ledger.isTakenOver(key, shard);
    if (!simulation.parts.mayRead(status(), level)) {
      return;
    }
    PendingTail.Entry pending = replica.pendingTail().newestOrNull(key);
    long offset = pending == null ? ReadBarrier.NOTHING_PENDING : pending.offset();
    later(
        () -> {
          Versioned found = pending == null ? store.get(text) : Versioned.ofOrNull(pending);
          Runnable respond =
              () -> {
                Failure.require(
                    level == Consistency.EVENTUAL || !wasMerged,
                    "a shard has answered a read that began after it was merged");
                Failure.require(
                    level == Consistency.EVENTUAL || !wasTakenOver,
                    "a divided shard has answered a read after the new one began to commit");
                answer.accept(found);
              };
          if (!simulation.parts.stillHas(shard, Controller.ownerOf(host.table(), key).shard())) {
            return;
          }
          if (level == Consistency.EVENTUAL
              || ReadRule.mayAnswer(status(), epoch, ledAlone, offset, host::nanos)) {
            respond.run();
          } else {
            step(new Input.Read(List.of(ReadBarrier.committed(epoch, offset, respond))));
          }
        });
  }

  /** True if an EVENTUAL scan finds the key now. */
  boolean has(String key) {
    PendingTail.Entry pending = replica.pendingTail().newestOrNull(Client.key(key));
    return (pending == null ? store.get(key) : Versioned.ofOrNull(pending)) != null;
  }

  /** The context of a proposal. */
  record Writer(Consumer<WriteResult> answer) {}

  @Override
  public void onCompleteWrite(Effect.CompleteWrite complete) {
    later(() -> ((Writer) complete.proposal().context()).answer.accept(complete.result()));
  }

  @Override
  public void onCompleteRead(Effect.CompleteRead complete) {
    later((Runnable) complete.barrier().context());
  }

  @Override
  public void onFailRead(Effect.FailRead fail) {}

  // Expiry

  @Override
  public ReplicaStatus status() {
    return replica.status();
  }

  @Override
  public List<ExpirySweep.Deadline> deadlines(
      ExpirySweep.@Nullable Deadline after, long untilMillis, int limit) {
    return store.deadlines(after, untilMillis, limit);
  }

  @Override
  public Look look(Key key) {
    Look look = Look.at(status(), replica.pendingTail(), key);
    Versioned stored = store.get(SimulatedStore.text(key));
    return look.found(0) == null ? look.inStore(0, stored == null ? null : stored.entry()) : look;
  }

  @Override
  public void propose(Guard guard, Consumer<WriteResult> answer) {
    submit(new Proposal(guard, Operation.NO_CLIENT, 0, 0, true, new Writer(answer)));
  }

  @Override
  public void onBatch(int expired, long lateMillis) {}
}
