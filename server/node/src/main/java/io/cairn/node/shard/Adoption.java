package io.cairn.node.shard;

import io.cairn.node.metrics.NodeMetrics;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.MergedShard;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.ShardKeys;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.replica.ReplicaStatus;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.function.BooleanSupplier;

/**
 * Opens the replicas that new metadata assigns to this node, and deletes those that other nodes
 * hold now. Runs on one thread, while no store is flushed or closed.
 */
final class Adoption {
  private final Shards shards;
  private final Engines engines;
  private final NodeMetrics metrics;
  private final ProcessId self;
  private final BooleanSupplier ending;

  /**
   * @param ending true if the node stops, so that no new work starts
   */
  Adoption(
      Shards shards, Engines engines, NodeMetrics metrics, ProcessId self, BooleanSupplier ending) {
    this.shards = shards;
    this.engines = engines;
    this.metrics = metrics;
    this.self = self;
    this.ending = ending;
  }

  /** True if there is something to open or to delete, which takes a while. */
  boolean isDue(ClusterMetadata metadata) {
    return metadata.shards().values().stream().anyMatch(this::isMissing)
        || shards.held().stream().anyMatch(shard -> isLeft(metadata, shard));
  }

  /**
   * @throws IOException also if the disk is full
   */
  void run(ClusterMetadata metadata) throws IOException {
    openMissing(metadata);
    deleteLeft(metadata);
  }

  /** True if the metadata assigns the shard to this node, but the node does not hold it yet. */
  private boolean isMissing(ShardMetadata agreed) {
    return agreed.involves(self.nodeId()) && !shards.isHeld(agreed.shard());
  }

  /**
   * True if the cluster no longer counts on the replica: other nodes hold the shard, or it was
   * merged into another one. Always false while the replica is being copied. Also false until this
   * node has registered, which proves that the data belongs to the cluster.
   */
  private boolean isLeft(ClusterMetadata metadata, Shard shard) {
    ShardMetadata agreed = metadata.shards().get(shard.number());
    NodeMetadata node = metadata.nodes().get(self.nodeId());
    return (agreed == null ? metadata.isMerged(shard.number()) : !agreed.involves(self.nodeId()))
        && node != null
        && node.process().equals(self)
        && !shard.status().role().isOver();
  }

  /**
   * Deletes the replicas on which the cluster no longer counts. Meanwhile, newer metadata may
   * assign such a shard to this node again. The node then starts with an empty replica, and the
   * leader does not count on its old data ({@link
   * io.cairn.replication.core.metadata.PendingMembership#sinceVersion}).
   */
  private void deleteLeft(ClusterMetadata metadata) throws IOException {
    for (Shard shard : shards.held()) {
      if (ending.getAsBoolean() || !isLeft(metadata, shard)) {
        continue;
      }
      tellHeir(metadata, shard.number());
      CountDownLatch withdrawn = new CountDownLatch(1);
      shard.onMetadata(metadata);
      shard.withdraw(withdrawn::countDown);
      Division.await(() -> withdrawn.getCount() == 0, ending);
      if (shard.status().role() == ReplicaStatus.Role.WITHDRAWN) {
        shard.leave();
        engines.delete(shard.number());
        metrics.forget(shard.number());
      }
    }
  }

  /**
   * Passes the metadata to the neighbour that took over a merged shard. The neighbour must get it
   * first, because it already receives requests for those keys.
   */
  private void tellHeir(ClusterMetadata metadata, int number) {
    MergedShard merged = metadata.former().mergedOrNull(number);
    Shard heir = merged == null ? null : shards.openOrNull(merged.into());
    if (heir != null && heir.isHeld()) {
      heir.onMetadata(metadata);
    }
  }

  /**
   * Opens the shards that this node is to hold and lacks, in the order of their numbers: a shard
   * created by a division is opened after the shard it came from.
   *
   * <p>The order of the steps matters. First, requests are routed to the new shards. Then the old
   * shards learn of the division and drop the keys that moved. Only then do the new shards take
   * part, so that no former leader still reads a key that moved.
   */
  private void openMissing(ClusterMetadata metadata) throws IOException {
    Set<Integer> known = shards.table().metadata().shards().keySet();
    Set<Shard> divided = new LinkedHashSet<>();
    for (ShardMetadata agreed : metadata.shards().values()) {
      ShardKeys.Origin origin = agreed.keys().origin();
      // Once the old shard has heard of the division, its log and its store may move on at any
      // time.
      Shard other =
          origin == null || known.contains(agreed.shard()) || !shards.isHeld(origin.shard())
              ? null
              : shards.shard(origin.shard());
      if (other != null) {
        divided.add(other); // the new shard may be open already, if the disk was full before
      }
      if (ending.getAsBoolean() || !isMissing(agreed)) {
        continue;
      }
      if (origin != null && other != null) {
        boolean isMember = agreed.isr().stream().anyMatch(self.member()::equals);
        new Division(other, origin, engines, ending).prepare(agreed.shard(), isMember);
      }
      Shard shard = shards.hold(agreed.shard());
      shard.start();
      if (other != null) {
        other.tellEarlierWrites(shard);
      }
      shards.tellHeld(shard);
    }
    if (!ending.getAsBoolean()) {
      shards.adopt(metadata);
      for (Shard shard : divided) {
        CountDownLatch taken = new CountDownLatch(1);
        shard.onMetadata(metadata);
        shard.whenTaken(taken::countDown);
        Division.await(() -> taken.getCount() == 0, ending);
      }
    }
  }
}
