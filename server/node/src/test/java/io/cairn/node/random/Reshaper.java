package io.cairn.node.random;

import static org.awaitility.Awaitility.await;

import io.cairn.node.cluster.TestCluster;
import io.cairn.node.shard.Shard;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.IsrChange;
import io.cairn.replication.core.metadata.MergeChange;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.ReplicaChange;
import io.cairn.replication.core.metadata.ShardKeys;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.metadata.SplitChange;
import io.cairn.replication.core.record.Key;
import java.time.Duration;
import java.util.List;

/**
 * Changes the shards of a cluster, one change at a time. It plans merges as the controller does,
 * which would wait for seconds without any write first.
 */
final class Reshaper {
  private static final int MAX_SHARDS = 6;

  private final TestCluster cluster;
  private int moves;

  Reshaper(TestCluster cluster) {
    this.cluster = cluster;
  }

  int splits() {
    return cluster.metadata().nextNumber() - 1;
  }

  int merges() {
    ClusterMetadata metadata = cluster.metadata();
    return metadata.nextNumber() - metadata.shards().size();
  }

  /** Counts the changes after which the cluster may lack a part of some log. */
  int lostLogs() {
    return merges() + moves;
  }

  /**
   * Proposes a change. A merge becomes a split if there is one shard, and a split a merge if many.
   */
  void begin(Reshape.Kind kind, String text) {
    awaitEnd(() -> {});
    ClusterMetadata metadata = cluster.metadata();
    Key key = Key.of(Span.bytes(text));
    List<ShardMetadata> shards = metadata.shardsByKey();
    int index = (int) shards.stream().filter(each -> each.start().compareTo(key) <= 0).count() - 1;
    ShardMetadata shard = shards.get(index);
    boolean canSplit = shards.size() < MAX_SHARDS && !shard.start().equals(key);
    if (kind == Reshape.Kind.TRANSFER) {
      List<Integer> replicas = shard.replicas();
      int next = replicas.get((replicas.indexOf(shard.leader()) + 1) % replicas.size());
      propose(new IsrChange.Transfer(shard.shard(), shard.epoch(), next));
    } else if (kind == Reshape.Kind.MOVE) {
      move(shard);
    } else if (shards.size() == 1 || (kind == Reshape.Kind.SPLIT && canSplit)) {
      propose(new SplitChange.PlanSplit(shard.shard(), key));
    } else {
      merge(shard, shards.get(index == 0 ? 1 : index - 1));
    }
  }

  /** Replaces the oldest replica by one on the node that has none. */
  private void move(ShardMetadata shard) {
    moves++;
    cluster.metadata().nodes().keySet().stream()
        .filter(nodeId -> !shard.involves(nodeId))
        .map(nodeId -> new ReplicaChange.AddReplica(shard.shard(), nodeId, shard.replicas().get(0)))
        .forEach(this::propose);
  }

  /** The shard with the longer log stays, because versions must not fall. */
  private void merge(ShardMetadata one, ShardMetadata other) {
    boolean oneStays = committed(one) > committed(other);
    ShardMetadata heir = oneStays ? one : other;
    ShardMetadata merged = oneStays ? other : one;
    propose(
        new MergeChange.PlanMerge(
            merged.shard(), ShardKeys.MergePlan.of(merged, heir, committed(heir))));
  }

  private long committed(ShardMetadata shard) {
    return cluster.node(shard.leader()).shards().stream()
        .filter(held -> held.number() == shard.shard())
        .mapToLong(held -> held.status().highWatermark())
        .sum();
  }

  /** A refusal is no fault. The test counts the changes that were made. */
  private void propose(MetadataChange change) {
    var unusedResult = cluster.node(1).cluster().quorum().propose(change).join();
  }

  void awaitEnd(Runnable meanwhile) {
    await()
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(10))
        .until(() -> {
          if (isSettled()) {
            return true;
          }
          meanwhile.run();
          return false;
        });
  }

  /** Waits until every replica knows its leader, and that all writes so far are committed. */
  void awaitReplicas() {
    await()
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(10))
        .until(() -> cluster.metadata().shards().values().stream().allMatch(this::isEverywhere));
  }

  private boolean isEverywhere(ShardMetadata shard) {
    List<Shard> replicas =
        shard.replicas().stream()
            .flatMap(nodeId -> cluster.node(nodeId).shards().stream())
            .filter(held -> held.number() == shard.shard())
            .toList();
    long end = replicas.stream().mapToLong(held -> held.status().logEndOffset()).max().orElse(0);
    return replicas.size() == shard.replicas().size()
        && replicas.stream()
            .allMatch(held ->
                held.status().epoch() == shard.epoch()
                    && held.status().highWatermark() == end
                    && held.transactions().lockNothing());
  }

  private boolean isSettled() {
    return cluster.metadata().shards().values().stream()
        .allMatch(shard ->
            shard.hasLeader()
                && shard.pending() == null
                && shard.isr().size() == shard.replicas().size()
                && shard.keys().splitAt() == null
                && shard.keys().mergePlan() == null);
  }

  @Override
  public String toString() {
    StringBuilder text = new StringBuilder();
    for (ShardMetadata shard : cluster.metadata().shardsByKey()) {
      text.append("\n  shard ").append(shard.shard());
      text.append(" from '").append(Span.text(shard.start().toByteArray()));
      text.append("', led by ").append(shard.leader()).append(" in epoch ").append(shard.epoch());
    }
    return text.toString();
  }
}
