package io.cairn.backup.stopped;

import io.cairn.node.data.NodeIdentity;
import io.cairn.replication.core.feed.Lineage;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.record.KeySelection.Range;
import java.io.IOException;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.BinaryOperator;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The replicas that a {@link Salvage} can read, the best first. The logs decide, because the
 * metadata of a survivor may be older than they are, or missing.
 */
final class SalvageSources {

  /** Where keys have changed shards, the later owner has had them since a higher offset. */
  private static final Comparator<StoppedReplica> EARLIER_OWNER_FIRST =
      Comparator.comparingLong(StoppedReplica::keysSinceOffset)
          .thenComparing(StoppedReplica.OLDEST_FIRST);

  private final List<StoppedNode> nodes;
  private final ClusterMetadata metadata;
  private final Lineage lineage;

  /** The replicas that were not tried yet, by shard, the newest first. */
  private final Map<Integer, PriorityQueue<StoppedReplica>> untried = new TreeMap<>();

  /** The newest replica of each shard, whether or not it can be read. */
  private final Map<Integer, StoppedReplica> newest = new TreeMap<>();

  /**
   * @param onTrouble gets a sentence for each thing that cannot be read
   * @throws IOException if the directories do not belong together
   */
  SalvageSources(List<StoppedNode> nodes, Consumer<String> onTrouble) throws IOException {
    this.nodes = nodes;
    ClusterMetadata latest = ClusterMetadata.empty();
    for (StoppedNode node : nodes) {
      check(node, nodes);
      try {
        ClusterMetadata known =
            node.identity().clusterName().isEmpty() ? node.soleMetadata() : node.clusterMetadata();
        latest = known.version() > latest.version() ? known : latest;
      } catch (IOException damaged) {
        onTrouble.accept(
            "The metadata in " + node.path() + " is not used: " + damaged.getMessage());
      }
    }
    metadata = latest;
    lineage = new Lineage(metadata);
    for (StoppedNode node : nodes) {
      for (int shard : node.shards()) {
        try {
          add(node.replicaOrNull(shard));
        } catch (IOException damaged) {
          onTrouble.accept(unreadable(shard, node.identity().nodeId(), damaged));
        }
      }
    }
  }

  private static void check(StoppedNode node, List<StoppedNode> all) throws IOException {
    if (node.hashedShards() > 0) {
      throw new IOException(node.path() + " has hashed shards: use cairn migrate --without");
    }
    NodeIdentity own = node.identity();
    for (StoppedNode other : all) {
      String randomId = other.identity().randomId();
      if (!own.clusterId().equals(other.identity().clusterId())
          || !(own.randomId().isEmpty() || randomId.isEmpty() || own.randomId().equals(randomId))) {
        throw new IOException(
            node.path() + " and " + other.path() + " are not of the same cluster");
      }
    }
  }

  static String unreadable(int shard, int nodeId, Exception why) {
    return "Shard " + shard + " of node " + nodeId + " cannot be read: " + why.getMessage() + ".";
  }

  private void add(@Nullable StoppedReplica replica) {
    if (replica != null && replica.logEndOffset() > 0) {
      untried
          .computeIfAbsent(
              replica.shard(),
              unused -> new PriorityQueue<>(StoppedReplica.OLDEST_FIRST.reversed()))
          .add(replica);
      newest.merge(replica.shard(), replica, BinaryOperator.maxBy(StoppedReplica.OLDEST_FIRST));
    }
  }

  /** Returns the number of shards that were not read yet. */
  int shardsLeft() {
    return untried.size();
  }

  /** Returns the best replica that was not tried yet; null if none is left. */
  @Nullable StoppedReplica nextOrNull() {
    return untried.values().stream()
        .filter(replicas -> !replicas.isEmpty())
        .max(Comparator.comparing(PriorityQueue::element, EARLIER_OWNER_FIRST))
        .map(PriorityQueue::remove)
        .orElse(null);
  }

  /** Drops the other replicas of a shard that was read. */
  void onRead(int shard) {
    untried.remove(shard);
  }

  /** Returns the keys that a replica had at its end; null if neither log nor metadata knows. */
  @Nullable Range keysOrNull(StoppedReplica replica) {
    ShardMetadata agreed = metadata.shards().get(replica.shard());
    boolean isKnown =
        agreed == null
            ? metadata.former().mergedOrNull(replica.shard()) != null
            : agreed.epoch() >= replica.lastEpoch();
    return replica.keys() == null && isKnown
        ? lineage.keysAt(replica.shard(), replica.lastEpoch(), false)
        : replica.keys();
  }

  /** True if the metadata or another log shows that this replica may lack confirmed writes. */
  boolean wasBehind(StoppedReplica replica) {
    ShardMetadata agreed = metadata.shards().get(replica.shard());
    if (metadata.isMerged(replica.shard())) {
      return true;
    }
    return (agreed != null && agreed.epoch() >= replica.lastEpoch())
        ? agreed.memberOrNull(replica.nodeId()) == null
        : StoppedReplica.OLDEST_FIRST.compare(
                replica, newest.getOrDefault(replica.shard(), replica))
            < 0;
  }

  boolean isMerged(int shard) {
    return metadata.isMerged(shard);
  }

  /** True if the metadata is known, and each of its nodes is here. */
  boolean hasAllNodes() {
    Set<UUID> disks = new HashSet<>();
    nodes.forEach(node -> disks.add(node.identity().storeUuid()));
    return !metadata.nodes().isEmpty()
        && metadata.nodes().values().stream().allMatch(node -> disks.contains(node.storeId()));
  }
}
