package io.cairn.node.shard;

import io.cairn.node.data.NodeStartException;
import io.cairn.node.thread.NodeThread;
import io.cairn.replication.core.commit.Outcome;
import io.cairn.replication.core.host.RepairHost;
import io.cairn.replication.core.host.ReplicaHistory;
import io.cairn.replication.core.host.ReplicaReconciler;
import io.cairn.replication.core.host.ReplicaRepairs;
import io.cairn.replication.core.metadata.IsrChange;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.replica.ReplicaStatus;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Does the I/O for the node's {@link ReplicaRepairs}, which decides how to replace damaged
 * replicas: it stops a replica, fetches a copy from another node, and reopens or discards the
 * shard.
 *
 * <p>Only the cluster's thread calls it, through the {@code ReconcilerDriver}. Each of these steps
 * runs as a <i>job</i> on another thread, and reports its outcome to the cluster's thread.
 */
public final class Repairer implements RepairHost {

  /** The calls to other nodes and to the metadata quorum that a repair needs. */
  public interface Links {
    /** Does the job of {@link RepairHost#copy}, and reports its end from any thread. */
    void copy(ShardMetadata shard, Consumer<Outcome> then);

    /**
     * Asks other nodes which operations they have of a shard. The callback runs on any thread, and
     * gets null if no node answers now.
     */
    void askHistory(int shard, Consumer<@Nullable ReplicaHistory> then);

    void proposeForRepair(IsrChange change);

    /** Runs the task on any thread if the process answers a call, and otherwise never. */
    void ifRunning(ProcessId process, Runnable task);
  }

  private static final Logger LOG = LoggerFactory.getLogger(Repairer.class);

  private final Shards shards;
  private final DamagedShards damage;
  private final NodeThread thread;
  private final Links links;
  private final ReplicaRepairs repairs;
  private final Runnable advanceAll;

  /** The shards that have a copy which is not installed yet. */
  private final Set<Integer> copied = ConcurrentHashMap.newKeySet();

  /**
   * @param advanceAll calls {@link #advance}, and then advances the reconciler
   */
  Repairer(
      Shards shards,
      ProcessId self,
      ReplicaReconciler reconciler,
      NodeThread thread,
      Links links,
      Runnable advanceAll) {
    this.shards = shards;
    this.thread = thread;
    this.links = links;
    this.advanceAll = advanceAll;
    damage = shards.damage();
    repairs = new ReplicaRepairs(self, reconciler, this);
  }

  void advance() {
    repairs.advance(System.nanoTime());
    damage.isKept(repairs.keepsDamage());
    repairs.kept().forEach(this::maybeStopNode);
  }

  /**
   * Stops the node if the log of a damaged replica has failed, and no other replica can take over.
   * A replica without a log serves nothing. To recover it would have to lead in a new epoch, which
   * only a new process gets. So the node stops, as a standalone node does.
   */
  private void maybeStopNode(int shard) {
    RunningReplica own = shards.shard(shard).slot().runningOrNull();
    RuntimeException failure = own == null ? null : own.logFailureOrNull();
    if (failure != null) {
      shards.failStop().fail("Writing the log of shard " + shard + " failed", failure);
    }
  }

  @Override
  public List<Integer> damaged() {
    return damage.shards();
  }

  @Override
  public @Nullable ReplicaStatus statusOrNull(int shard) {
    return shards.isHeld(shard) ? shards.shard(shard).status() : null;
  }

  @Override
  public void stop(int number) {
    Shard shard = shards.shard(number);
    begin(
        number,
        () -> {
          if (shard.isHeld()) {
            if (!shard.slot().stopDamaged(shards.failStop())) {
              return Outcome.FAILED;
            }
            shards.engines().saveMarks(List.of(shard));
          }
          shards.closeDamaged(number);
          return Outcome.DONE;
        });
  }

  @Override
  public void copy(ShardMetadata shard) {
    links.copy(
        shard,
        outcome -> {
          if (outcome == Outcome.DONE) {
            copied.add(shard.shard());
          }
          end(shard.shard(), outcome);
        });
  }

  @Override
  public void reopen(int shard) {
    begin(
        shard,
        () -> {
          if (copied.remove(shard)) {
            shards.onCopied(shard);
          }
          shards.add(shard, null);
          return shards.isHeld(shard) ? Outcome.DONE : Outcome.DAMAGED;
        });
  }

  @Override
  public void discard(int shard) {
    links.askHistory(shard, successor -> thread.execute(() -> discard(shard, successor)));
  }

  private void discard(int shard, @Nullable ReplicaHistory successor) {
    begin(
        shard,
        () -> {
          if (successor == null) {
            return Outcome.FAILED;
          }
          shards.delete(shard, successor);
          return Outcome.DONE;
        });
  }

  @Override
  public void propose(IsrChange change) {
    links.proposeForRepair(change);
  }

  @Override
  public void proposeIfRunning(ProcessId process, IsrChange change) {
    links.ifRunning(process, () -> links.proposeForRepair(change));
  }

  private interface Job {
    Outcome run() throws IOException;
  }

  private void begin(int shard, Job job) {
    shards.inBackground(() -> {
      try {
        end(shard, job.run());
      } catch (IOException | NodeStartException failed) {
        LOG.warn("Shard {} cannot be repaired now: {}", shard, failed.getMessage());
        end(shard, Outcome.FAILED);
      }
    });
  }

  private void end(int shard, Outcome outcome) {
    thread.execute(() -> {
      repairs.onJobEnded(shard, outcome, System.nanoTime());
      advanceAll.run();
    });
  }
}
