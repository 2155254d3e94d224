package io.cairn.replication.simulator.node;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.commit.Outcome;
import io.cairn.replication.core.host.DamagedReplicaState;
import io.cairn.replication.core.host.RepairHost;
import io.cairn.replication.core.host.ReplicaHistory;
import io.cairn.replication.core.host.ReplicaReconciler;
import io.cairn.replication.core.host.ReplicaRepairs;
import io.cairn.replication.core.log.EpochHistory;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.IsrChange;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.replica.CommitMark;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.replication.simulator.world.Chance;
import io.cairn.replication.simulator.world.Event;
import io.cairn.replication.simulator.world.SimulatedLog;
import io.cairn.replication.simulator.world.Snapshot;
import io.cairn.replication.simulator.world.World;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Does the IO for the product's {@link ReplicaRepairs}, and scrubs the folders of a process. */
final class SimulatedRepairs implements RepairHost {
  private static final int COPY_LIMIT_MICROS = 600_000;

  private final SimulatedProcess process;
  private final Shards shards;
  private final World world;
  private final Chance chance;
  private final NodeDisk disk;
  private final ReplicaRepairs repairs;

  /** The copies for shards that have no folder yet. */
  private final Map<Integer, Snapshot> firstCopies = new TreeMap<>();

  /** By shard, the offset from which a replica has saved all its records when it stopped. */
  private final Map<Integer, Long> savedFrom = new TreeMap<>();

  SimulatedRepairs(SimulatedProcess process, Shards shards, ReplicaReconciler reconciler) {
    this.process = process;
    this.shards = shards;
    world = process.world;
    chance = world.chance;
    disk = process.disk();
    repairs = new ReplicaRepairs(process.self(), reconciler, this);
  }

  void advance() {
    repairs.advance(process.nanos());
  }

  /** Now and then finds the rot in a folder. */
  void scrub() {
    disk.folders.forEach((shard, folder) -> {
      if (folder.rot != Folder.Rot.NONE && chance.perMille(150)) {
        disk.damaged.add(shard);
      }
      if (world.isLiveness() && disk.damaged.contains(shard) && isLastResort(shard)) {
        folder.rot = Folder.Rot.NONE; // the operator puts sound files back
        folder.hasStore = true;
        if (shards.replicaOrNull(shard) != null) {
          disk.damaged.remove(shard);
        }
      }
    });
  }

  private boolean isLastResort(int shard) {
    ShardMetadata agreed = process.cluster.metadata().shards().get(shard);
    return agreed != null
        && agreed.isr().contains(process.self().member())
        && (agreed.isr().stream().noneMatch(member -> process.cluster.holds(member, shard))
            || (repairs.keepsDamage() && agreed.isr().size() > 1 && chance.perMille(20)));
  }

  @Override
  public List<Integer> damaged() {
    return List.copyOf(disk.damaged);
  }

  @Override
  public @Nullable ReplicaStatus statusOrNull(int shard) {
    return shards.statusOrNull(shard);
  }

  @Override
  public void stop(int shard) {
    RunningReplica replica = shards.replicaOrNull(shard);
    if (replica != null && !replica.status().role().isOver()) {
      replica.post(() -> replica.step(new Input.Damaged()));
      process.schedule(chance.between(100, 20_000), () -> stop(shard));
      return;
    }
    job(
        shard,
        () -> {
          if (replica != null && replica.status().role() != ReplicaStatus.Role.DAMAGED) {
            return Outcome.FAILED;
          }
          world.countIf(!disk.folders.containsKey(shard), Event.SPLITS_OF_DAMAGED_SHARDS);
          if (replica != null) {
            List<LogRecord> saved = replica.withdrawn();
            if (!saved.isEmpty()
                && saved.getLast().endOffset() >= replica.status().logEndOffset()) {
              savedFrom.put(shard, saved.getFirst().baseOffset());
            }
            shards.close(shard);
            if (!process.cluster.parts.keepsDamagedFiles()) {
              replica.folder().install(Snapshot.EMPTY);
            }
          }
          return Outcome.DONE;
        });
  }

  @Override
  public void copy(ShardMetadata agreed) {
    new Copy(agreed).ask();
  }

  /** One attempt to get a copy. Request and answer may get lost. */
  private final class Copy {
    private final ShardMetadata agreed;
    private boolean hasEnded;

    Copy(ShardMetadata agreed) {
      this.agreed = agreed;
    }

    void ask() {
      process.schedule(COPY_LIMIT_MICROS, () -> onAnswer(Outcome.FAILED, null));
      SimulatedProcess source = process.cluster.node(agreed.leader()).processOrNull();
      if (source != null) {
        world.network.deliver(
            process.node().place(),
            source.node().place(),
            () -> source.schedule(0, () -> onAsked(source)));
      }
    }

    private void onAsked(SimulatedProcess source) {
      RunningReplica leader = source.shards().replicaOrNull(agreed.shard());
      if (leader != null && leader.status().role() == ReplicaStatus.Role.LEADER) {
        answerOnceApplied(source, leader, leader.status().epoch(), leader.status().logEndOffset());
      }
    }

    private void answerOnceApplied(
        SimulatedProcess source, RunningReplica leader, long epoch, long end) {
      if (hasEnded || leader.status().epoch() != epoch || leader.status().role().isOver()) {
        return;
      }
      if (leader.status().appliedOffset() < end) {
        leader.schedule(10_000, () -> answerOnceApplied(source, leader, epoch, end));
        return;
      }
      Snapshot made = leader.held.snapshotOrNull();
      Outcome outcome =
          made == null
              ? Outcome.DAMAGED
              : made.previousEpoch() != agreed.epoch() ? Outcome.FAILED : Outcome.DONE;
      world.network.deliver(
          source.node().place(),
          process.node().place(),
          () -> process.schedule(0, () -> onAnswer(outcome, made)));
    }

    private void onAnswer(Outcome outcome, @Nullable Snapshot made) {
      if (hasEnded) {
        return;
      }
      hasEnded = true;
      Folder folder = disk.folders.get(agreed.shard());
      if (outcome == Outcome.DONE && folder != null) {
        ReplicaHistory successor = Invariant.checkPresent(made, "a copy").history();
        if (maybeDeleteStore(agreed.shard(), folder, successor)) {
          end(agreed.shard(), Outcome.FAILED); // the transfer is interrupted
          return;
        }
        maybeSetAside(agreed.shard(), successor);
        folder.staged = made;
      } else if (outcome == Outcome.DONE && made != null) {
        firstCopies.put(agreed.shard(), made);
      }
      end(agreed.shard(), outcome);
    }
  }

  @Override
  public void reopen(int shard) {
    job(
        shard,
        () -> {
          Snapshot first = firstCopies.remove(shard);
          Folder folder = first == null ? disk.folders.get(shard) : disk.create(shard, first);
          if (folder == null || !folder.opens()) {
            return Outcome.DAMAGED;
          }
          if (folder.log.failing) { // since before the replica was stopped
            process.schedule(0, process::crash);
            return Outcome.FAILED;
          }
          if (first != null || folder.staged != null) {
            world.count(Event.REPAIRS);
            shards.nextOpening(); // a copy is never the first opening, as in a real node
            disk.damaged.remove(shard);
          }
          savedFrom.remove(shard);
          shards.hold(shard, folder).open();
          return Outcome.DONE;
        });
  }

  @Override
  public void discard(int shard) {
    job(
        shard,
        () -> {
          ReplicaHistory successor = historyOrNull(shard);
          if (successor == null) {
            return Outcome.FAILED;
          }
          maybeSetAside(shard, successor);
          savedFrom.remove(shard);
          shards.deleteNow(shard);
          return Outcome.DONE;
        });
  }

  /** Returns what the shard's leader has, or had when it was merged. Null if it does not tell. */
  private @Nullable ReplicaHistory historyOrNull(int shard) {
    ClusterMetadata metadata = process.cluster.metadata();
    ShardMetadata agreed = metadata.shards().get(shard);
    if (agreed == null) {
      ReplicaHistory kept = process.cluster.merged.getOrDefault(shard, ReplicaHistory.NONE);
      return kept.lastEpoch() == 0 && isSoundSomewhere(shard)
          ? null
          : kept.continuedBy(ReplicaHistory.of(metadata, shard));
    }
    SimulatedProcess source =
        agreed.hasLeader() ? process.cluster.node(agreed.leader()).processOrNull() : null;
    RunningReplica leader = source == null ? null : source.shards().replicaOrNull(shard);
    return leader != null
            && leader.status().role() == ReplicaStatus.Role.LEADER
            && leader.status().epoch() == agreed.epoch()
            && leader.status().highWatermark() == leader.held.log.endOffset()
        ? leader.held.history()
        : null;
  }

  /**
   * A real node also answers before it has deleted a merged shard. A simulated one is waited for,
   * because the files are kept on suspicion if nobody answers.
   */
  private boolean isSoundSomewhere(int shard) {
    return process.cluster.nodes().stream()
        .map(SimulatedNode::disk)
        .anyMatch(other -> other.folders.containsKey(shard) && !other.damaged.contains(shard));
  }

  /** Sometimes the copy does not fit beside the old store. */
  private boolean maybeDeleteStore(int shard, Folder folder, ReplicaHistory successor) {
    boolean deletes =
        folder.hasStore
            && !folder.hasDiverged
            && !world.isLiveness()
            && ReplicaRepairs.isDispensable(process.agent().known(), shard, process.nodeId())
            && chance.coin()
            && leftoversOrNull(shard, folder, successor) != null;
    if (deletes) {
      world.count(Event.STORES_DELETED);
      folder.hasStore = false;
      folder.rot = Folder.Rot.VITAL;
    }
    return deletes;
  }

  private void maybeSetAside(int shard, ReplicaHistory successor) {
    Folder folder = disk.folders.get(shard);
    if (folder != null && folder.staged == null && folder.hasDiverged) {
      world.count(Event.FILES_SET_ASIDE);
      process.cluster.truth.onDiverged(folder.truth);
    } else if (folder != null && folder.staged == null) {
      List<LogRecord> leftovers = leftoversOrNull(shard, folder, successor);
      if (leftovers == null) {
        world.count(Event.FILES_SET_ASIDE);
        process.cluster.truth.onSetAside(folder.truth, folder.hasStore);
      } else {
        process.cluster.truth.onRepaired(
            folder.truth, new SimulatedLog(folder.log.copy()).endOffset(), leftovers);
      }
    }
  }

  /** Asks the product's rule. A replica that ran may have saved its last records itself. */
  private @Nullable List<LogRecord> leftoversOrNull(
      int shard, Folder folder, ReplicaHistory successor) {
    SimulatedLog log = new SimulatedLog(folder.log.copy());
    long committed =
        Math.max(log.startOffset(), folder.hasStore ? folder.store.appliedOffset() : 0);
    long end = Math.min(log.endOffset(), savedFrom.getOrDefault(shard, Long.MAX_VALUE));
    CommitMark mark =
        new CommitMark(EpochHistory.epochBefore(log.epochHistory(), committed), committed);
    ReplicaHistory whole = ReplicaHistory.of(log);
    Map<Long, Long> ends = new TreeMap<>(whole.epochEnds());
    ends.replace(0L, 0L); // a real node gives epoch 0 only the records whose epoch it cannot tell
    DamagedReplicaState known =
        new DamagedReplicaState(
            new ReplicaHistory(ends, whole.startCrcs(), 0),
            mark,
            committed,
            Math.max(end, committed),
            folder.hasStore);
    return process
        .cluster
        .parts
        .remains(known)
        .leftoversOrNull(
            successor,
            (from, to, visitor) -> {
              ReplicaLog.Reader reader = log.read(Math.max(from, log.startOffset()));
              for (LogRecord record = reader.nextOrNull();
                  record != null && record.baseOffset() < to;
                  record = reader.nextOrNull()) {
                visitor.accept(record);
              }
            });
  }

  @Override
  public void proposeIfRunning(ProcessId asked, IsrChange change) {
    SimulatedNode node = process.cluster.node(asked.nodeId());
    process
        .wiring()
        .call(
            node,
            back -> {
              SimulatedProcess other = node.processOrNull();
              if (other != null && other.self().equals(asked)) {
                other.schedule(
                    0, () -> back.execute(() -> process.schedule(0, () -> propose(change))));
              }
            });
  }

  @Override
  public void propose(IsrChange change) {
    if (change instanceof IsrChange.AlterIsr leaving) {
      process.cluster.truth.shard(change.shard()).onProposal(leaving);
    }
    process.wiring().propose(change);
  }

  private void job(int shard, Supplier<Outcome> work) {
    int micros = process.stalls() ? chance.between(2_000, 900_000) : chance.between(100, 20_000);
    process.schedule(micros, () -> end(shard, work.get()));
  }

  private void end(int shard, Outcome outcome) {
    process.log(() -> "a repair job of shard " + shard + " ends: " + outcome);
    repairs.onJobEnded(shard, outcome, process.nanos());
    shards.advanceSoon();
  }
}
