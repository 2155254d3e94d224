package io.cairn.replication.core.host;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.host.RepairHost.Outcome;
import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.IsrChange;
import io.cairn.replication.core.metadata.IsrMember;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.replica.ReplicaStatus;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Replaces a node's damaged replicas. It runs on the thread of the node's {@link
 * ReplicaReconciler}, which leaves a shard to it while that shard is <i>suspended</i>. Each step is
 * a job of the {@link RepairHost}.
 *
 * <p>If another in-sync replica runs, a damaged one hands over the lead, stops, and leaves the
 * in-sync replicas. Then a verified copy from the leader replaces its log and store in one step.
 * That copy has the leader's whole log, and so all that the replica has ever acknowledged. This
 * matters because a delayed proposal of the leader may put the replica back into the in-sync
 * replicas (the ISR) at any time. Even then the replica is not empty, and has lost nothing
 * (invariant I16).
 *
 * <p>If the disk has no room for both, the store of a {@linkplain #isDispensable dispensable}
 * replica is deleted first. The replica then cannot be opened, so it is still never empty.
 *
 * <p>While no other replica is known to be better, the damaged one runs and serves what it can. Its
 * files also stay while they are {@linkplain ReplicaReconciler#isAwaited awaited} by another shard,
 * such as a new shard that a split has yet to make from them. A new shard that cannot be made from
 * them (an <i>unmade</i> one) is treated like a damaged one, but has no files to reopen.
 *
 * <p>A leader has two ways to give up the lead. A <i>transfer</i> names the successor, which must
 * be <i>checked</i>: a leader has seen its log since it last restarted. A <i>resignation</i> names
 * nobody, and works without a checked successor. Variables named {@code agreed} hold a shard's
 * entry in the metadata.
 */
public final class ReplicaRepairs {
  /** The pause before a failed job or an unanswered proposal is repeated. */
  private static final long RETRY_NANOS = 500_000_000L;

  /** The pause before damaged files are tried again. The operator may mend them meanwhile. */
  private static final long REOPEN_NANOS = 10_000_000_000L;

  /**
   * After a node has offered a damaged copy, its replica counts as no better than this one for this
   * long.
   */
  private static final long DISTRUST_NANOS = 3_600_000_000_000L;

  private enum Job {
    /** Closes the damaged replica, and keeps its files. */
    STOP,

    /** Fetches and verifies a copy from the leader, and keeps it beside the damaged files. */
    COPY,

    /** Opens the replica on the copy if there is one, and otherwise on its own files. */
    REOPEN,

    /** Deletes the files, because the shard has moved to other nodes or was merged. */
    DISCARD
  }

  /** The state of the repair of one suspended shard. */
  private static final class Repair {
    /** The job that is under way; null if there is none. */
    @Nullable Job job;

    boolean isStopped;

    /** True once a verified copy from the leader lies beside the damaged files. */
    boolean hasCopy;

    /** The shard's metadata at the last request for a copy, which went to its leader. */
    @Nullable ShardMetadata asked;

    /** The last epoch whose leader has offered a damaged copy; 0 for none. */
    long damagedEpoch;

    /**
     * The shard's version at the last proposal, or -1 if none awaits its answer. A newer version
     * shows that the proposal was answered, and ends the wait for {@link #nextStepNanos}.
     */
    long proposedAtVersion = -1;

    /** The epoch of the last resignation; 0 for none. */
    long resignedEpoch;

    /** The earliest time for the next job or proposal. */
    long nextStepNanos;

    /** The earliest time for the next attempt to reopen the damaged files. */
    long nextReopenNanos;

    Repair(long nowNanos) {
      nextStepNanos = nowNanos;
      nextReopenNanos = nowNanos;
    }
  }

  private final ProcessId self;
  private final ReplicaReconciler reconciler;
  private final RepairHost host;
  private final Map<Integer, Repair> repairs = new TreeMap<>();

  /** By shard and node, the time at which that node's replica was found damaged too. */
  private final Map<Integer, Map<Integer, Long>> alsoDamaged = new TreeMap<>();

  /** By shard, when its damaged leader last asked for a successor. */
  private final Map<Integer, Long> handedOverNanos = new TreeMap<>();

  /** The shards whose damaged replica runs, because no other one is better. */
  private final Set<Integer> kept = new TreeSet<>();

  public ReplicaRepairs(ProcessId self, ReplicaReconciler reconciler, RepairHost host) {
    this.self = self;
    this.reconciler = reconciler;
    this.host = host;
  }

  /**
   * Takes all steps that are possible now. Call it before each {@link ReplicaReconciler#advance},
   * and regularly.
   */
  public void advance(long nowNanos) {
    ClusterMetadata metadata = reconciler.newest();
    boolean isRegistered = metadata.isRegistered(self);
    List<Integer> damaged = host.damaged();
    alsoDamaged.keySet().removeIf(shard -> !damaged.contains(shard) && !reconciler.isUnmade(shard));
    handedOverNanos.keySet().retainAll(damaged);
    kept.clear();
    for (int shard : damaged) {
      ReplicaStatus status = host.statusOrNull(shard);
      ShardMetadata agreed = metadata.shards().get(shard);
      if (status == null) {
        reconciler.maybeSuspend(shard);
      } else if (isRegistered && agreed != null && !status.role().isOver()) {
        List<Integer> healthy = healthyReplicas(metadata, agreed, nowNanos);
        if (healthy.isEmpty()) {
          kept.add(shard);
        } else if (agreed.leader() == self.nodeId()) {
          maybeHandOver(metadata, agreed, healthy, nowNanos);
        } else if (!isLastCopy(metadata, shard, nowNanos)) {
          reconciler.maybeSuspend(shard);
        }
      }
    }
    if (isRegistered) {
      for (int shard : reconciler.suspended()) {
        Repair repair = repairs.computeIfAbsent(shard, _ -> new Repair(nowNanos));
        maybeStep(shard, repair, metadata, nowNanos);
      }
    }
  }

  /**
   * Proposes that a healthy replica takes over. A damaged leader stops only once there is a newer
   * epoch, because it could not resume its own after it is reopened.
   */
  private void maybeHandOver(
      ClusterMetadata metadata, ShardMetadata agreed, List<Integer> healthy, long nowNanos) {
    Long last = handedOverNanos.get(agreed.shard());
    if (last != null && nowNanos - last < RETRY_NANOS) {
      return;
    }
    IsrChange transfer = transferOrNull(metadata, agreed, healthy);
    if (transfer != null) {
      handedOverNanos.put(agreed.shard(), nowNanos);
      host.propose(transfer);
    }
  }

  private static @Nullable IsrChange transferOrNull(
      ClusterMetadata metadata, ShardMetadata agreed, List<Integer> healthy) {
    for (int node : healthy) {
      IsrChange transfer = new IsrChange.Transfer(agreed.shard(), agreed.epoch(), node);
      if (transfer.applyTo(metadata) instanceof ChangeResult.Applied) {
        return transfer;
      }
    }
    return null;
  }

  /** True if a damaged replica runs, because no other one could serve its clients better. */
  public boolean keepsDamage() {
    return !kept.isEmpty();
  }

  /** Returns the shards for which {@link #keepsDamage} is true, in order. */
  public List<Integer> kept() {
    return List.copyOf(kept);
  }

  /**
   * True if a node's store of the shard may be deleted before a copy has replaced it. The node is
   * out of sync, and two other replicas run and have all that is committed. One would not do: it
   * may fail during the copy, or turn out to be damaged.
   */
  public static boolean isDispensable(ClusterMetadata metadata, int shard, int nodeId) {
    ShardMetadata agreed = metadata.shards().get(shard);
    return agreed != null
        && agreed.memberOrNull(nodeId) == null
        && agreed.isr().stream()
                .filter(
                    member -> metadata.isElectable(member) && metadata.isChecked(agreed, member))
                .count()
            >= 2;
  }

  /** Returns the other in-sync replicas that run, and are not known to be damaged. */
  private List<Integer> healthyReplicas(
      ClusterMetadata metadata, ShardMetadata agreed, long nowNanos) {
    Map<Integer, Long> found = alsoDamaged.getOrDefault(agreed.shard(), Map.of());
    return agreed.isr().stream()
        .filter(metadata::isElectable)
        .map(IsrMember::nodeId)
        .filter(node -> node != self.nodeId())
        .filter(node -> !found.containsKey(node) || nowNanos - found.get(node) >= DISTRUST_NANOS)
        .toList();
  }

  /** True if a new shard can get its keys only from this node's files of the shard. */
  private boolean isLastCopy(ClusterMetadata metadata, int shard, long nowNanos) {
    return reconciler.awaiting(shard).stream()
        .anyMatch(child -> healthyReplicas(metadata, child, nowNanos).isEmpty());
  }

  private void maybeStep(int shard, Repair repair, ClusterMetadata metadata, long nowNanos) {
    ShardMetadata agreed = metadata.shards().get(shard);
    if (repair.job == null && !repair.hasCopy && agreed != null && reconciler.canMake(agreed)) {
      end(shard);
      return;
    }
    boolean isAnswered =
        agreed != null
            && repair.proposedAtVersion >= 0
            && agreed.version() > repair.proposedAtVersion;
    if (repair.job != null || (nowNanos - repair.nextStepNanos < 0 && !isAnswered)) {
      return;
    }
    repair.proposedAtVersion = -1;
    if (!repair.isStopped) {
      repair.job = Job.STOP;
      host.stop(shard);
    } else if (repair.hasCopy) {
      repair.job = Job.REOPEN;
      host.reopen(shard);
    } else if (agreed != null && agreed.involves(self.nodeId())) {
      stepStopped(repair, metadata, agreed, nowNanos);
    } else if (reconciler.isLeft(shard) && !reconciler.isAwaited(shard)) {
      repair.job = Job.DISCARD;
      host.discard(shard);
    }
  }

  /**
   * Takes the next step for a stopped replica that has no copy yet. It reopens the damaged files if
   * no other replica is better. Otherwise it gives up the lead and leaves the ISR, and then fetches
   * a copy.
   */
  private void stepStopped(
      Repair repair, ClusterMetadata metadata, ShardMetadata agreed, long nowNanos) {
    List<Integer> healthy = healthyReplicas(metadata, agreed, nowNanos);
    IsrChange change = changeOrNull(repair, metadata, agreed, healthy);
    // This node has resigned before, and the lead has come back to it. So the other in-sync
    // replicas cannot run either, and resigning again at once would not help.
    boolean leadsAgain =
        change instanceof IsrChange.Resign
            && repair.resignedEpoch != 0
            && repair.resignedEpoch != agreed.epoch();
    int shard = agreed.shard();
    if ((healthy.isEmpty() || leadsAgain || isLastCopy(metadata, shard, nowNanos))
        && nowNanos - repair.nextReopenNanos >= 0) {
      repair.resignedEpoch = 0;
      repair.nextReopenNanos = nowNanos + REOPEN_NANOS;
      if (!reconciler.isUnmade(shard)) {
        repair.job = Job.REOPEN;
        host.reopen(shard);
      }
    } else if (leadsAgain) {
      repair.nextStepNanos = nowNanos + RETRY_NANOS;
    } else if (change != null) {
      repair.resignedEpoch =
          change instanceof IsrChange.Resign ? agreed.epoch() : repair.resignedEpoch;
      repair.nextStepNanos = nowNanos + RETRY_NANOS;
      repair.proposedAtVersion = agreed.version();
      if (change.applyTo(metadata) instanceof ChangeResult.Applied) {
        propose(change, metadata);
      }
    } else if (agreed.hasLeader()
        && agreed.leader() != self.nodeId()
        && !reconciler.isAwaited(shard)) {
      repair.job = Job.COPY;
      repair.asked = agreed;
      host.copy(agreed);
    }
  }

  /**
   * Proposes the change, but leaves the ISR only if the leader answers. The metadata may still name
   * a leader that has just been lost with its disk. If the only follower that still has its disk
   * then left the ISR, no replica could ever be elected, not even after the operator has mended its
   * files.
   */
  private void propose(IsrChange change, ClusterMetadata metadata) {
    if (change instanceof IsrChange.AlterIsr leaving) {
      NodeMetadata leader =
          Invariant.checkPresent(metadata.nodes().get(leaving.leader()), "a node");
      host.proposeIfRunning(leader.process(), change);
    } else {
      host.propose(change);
    }
  }

  /**
   * Returns the change of the metadata that must come before a copy can be fetched, or null. If
   * this node leads, it gives up the lead. If it is an in-sync follower, it leaves the ISR. If the
   * leader has offered a damaged copy, a healthy replica is to lead instead.
   */
  private @Nullable IsrChange changeOrNull(
      Repair repair, ClusterMetadata metadata, ShardMetadata agreed, List<Integer> healthy) {
    if (!agreed.hasLeader()) {
      return null;
    }
    if (agreed.leader() == self.nodeId()) {
      IsrChange transfer = transferOrNull(metadata, agreed, healthy);
      // Without a healthy replica, this node keeps the lead: the others may have lost their disks,
      // which leaves this one as the last copy. If no healthy one is checked yet, it resigns.
      return healthy.isEmpty() || transfer != null
          ? transfer
          : new IsrChange.Resign(agreed.shard(), self.nodeId(), agreed.epoch());
    }
    if (agreed.memberOrNull(self.nodeId()) != null) {
      // This is proposed in the leader's name. The leader would propose the same, but its writes
      // would wait for the lag timeout first. NOT_SEEN avoids claiming that the members' logs have
      // been checked.
      List<ProcessId> others =
          agreed.isr().stream()
              .filter(member -> member.nodeId() != self.nodeId())
              .map(member ->
                  new ProcessId(member.nodeId(), member.storeId(), IsrChange.AlterIsr.NOT_SEEN))
              .toList();
      return new IsrChange.AlterIsr(
          agreed.shard(), agreed.leader(), agreed.epoch(), agreed.version(), others);
    }
    // A leader is deposed only for damage in its present epoch. It may have been repaired, and two
    // nodes that each distrust another one would otherwise pass the lead back and forth.
    return healthy.isEmpty()
            || healthy.contains(agreed.leader())
            || repair.damagedEpoch != agreed.epoch()
        ? null
        : new IsrChange.Transfer(agreed.shard(), agreed.epoch(), healthy.getFirst());
  }

  /** Notes that a job of the {@link RepairHost} has ended. Call {@link #advance} afterwards. */
  public void onJobEnded(int shard, Outcome outcome, long nowNanos) {
    Repair repair = Invariant.checkPresent(repairs.get(shard), "a job belongs to a repair");
    Job job = Invariant.checkPresent(repair.job, "a job has begun");
    repair.job = null;
    boolean isDone = outcome == Outcome.DONE;
    repair.nextStepNanos = nowNanos + (isDone ? 0 : RETRY_NANOS);
    switch (job) {
      case STOP -> repair.isStopped = isDone;
      case COPY -> repair.hasCopy = isDone;
      case REOPEN -> {
        repair.hasCopy &= outcome == Outcome.FAILED;
        repair.nextReopenNanos = nowNanos + REOPEN_NANOS;
        if (outcome == Outcome.DAMAGED) {
          alsoDamaged.remove(shard); // any replica that runs is better than one that cannot
        }
      }
      case DISCARD -> {}
    }
    if (job == Job.COPY && outcome == Outcome.DAMAGED) {
      Map<Integer, Long> found = alsoDamaged.computeIfAbsent(shard, _ -> new TreeMap<>());
      ShardMetadata asked = Invariant.checkPresent(repair.asked, "a copy was asked for");
      repair.damagedEpoch = asked.epoch();
      if (found.put(asked.leader(), nowNanos) != null) {
        repair.nextStepNanos = nowNanos + REOPEN_NANOS;
      }
    }
    if (host.statusOrNull(shard) != null || (job == Job.DISCARD && isDone)) {
      end(shard);
    }
  }

  private void end(int shard) {
    repairs.remove(shard);
    reconciler.resume(shard);
  }
}
