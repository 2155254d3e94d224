package io.cairn.replication.core.placement;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.PendingMembership;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.placement.Placement.Disk;
import io.cairn.replication.core.placement.Placement.Facts;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Each node's data, disk, zone and moves, as {@link Placement} sees them while making one plan.
 *
 * <p>A <i>move</i> copies a shard to a node that is added to its replicas, and usually removes
 * another replica once the copy is in sync. The layout counts the moves that the metadata shows as
 * pending, and those that the plan has chosen so far ({@link #begin}), so that each choice takes
 * the earlier ones into account.
 *
 * <p>A disk is measured in two ways. Its {@link #share} counts only the shards, as if all moves had
 * finished, and is used to balance the data. Its {@link #fill} is the usage that the node has
 * reported, and decides whether another replica fits.
 */
final class ReplicaLayout {
  /** The minimum size assumed for a shard, in bytes, so that small shards are spread evenly. */
  private static final long MIN_WEIGHT = 64L << 20;

  private final ClusterMetadata metadata;

  /** What the nodes have reported, such as the sizes of their disks and shards. */
  private final Facts facts;

  /** Nodes that get a replica now. */
  private final Set<Integer> receiving = new TreeSet<>();

  /** Leaders that send a copy now. */
  private final Set<Integer> sending = new TreeSet<>();

  /** Nodes that will lose a replica once its replacement is in sync. */
  private final Set<Integer> giving = new TreeSet<>();

  /**
   * By node id, the sum of the {@link #weight}s of the shards that the node will hold after all
   * moves.
   */
  private final Map<Integer, Long> weights = new TreeMap<>();

  ReplicaLayout(ClusterMetadata metadata, Facts facts) {
    this.metadata = metadata;
    this.facts = facts;
    for (int nodeId : metadata.nodes().keySet()) {
      weights.put(nodeId, 0L);
    }
    for (ShardMetadata shard : metadata.shards().values()) {
      shard.replicas().forEach(nodeId -> weights.merge(nodeId, weight(shard), Long::sum));
      PendingMembership pending = shard.pending();
      if (pending != null) {
        begin(shard, pending.adding(), pending.removing());
      }
    }
  }

  /**
   * Counts a move as under way.
   *
   * @param adding the node that gets the new replica
   * @param removing the node whose replica it replaces, or {@link NodeMetadata#NONE}
   */
  void begin(ShardMetadata shard, int adding, int removing) {
    receiving.add(adding);
    if (metadata.isAlive(adding)) {
      sending.add(shard.leader());
    }
    weights.merge(adding, weight(shard), Long::sum);
    if (removing != NodeMetadata.NONE) {
      giving.add(removing);
      weights.merge(removing, -weight(shard), Long::sum);
    }
  }

  boolean hasMoves() {
    return !receiving.isEmpty();
  }

  boolean isReceiving(int nodeId) {
    return receiving.contains(nodeId);
  }

  boolean isSending(int nodeId) {
    return sending.contains(nodeId);
  }

  boolean isGiving(int nodeId) {
    return giving.contains(nodeId);
  }

  /**
   * Returns the best node for a new replica, or null. Prefers the node that spreads the shard over
   * the most zones, then the node whose disk the shards would fill least. Returns null while all
   * nodes that give the most zones are receiving other replicas.
   *
   * @param removing the node whose replica is replaced, or {@link NodeMetadata#NONE}
   * @param maxFill the fraction of a node's disk that may be in use with the new replica
   * @param reasons receives the reason for each node that cannot take the replica. It stays empty
   *     if some node can take it, now or later.
   */
  @Nullable Integer bestOrNull(
      ShardMetadata shard, int removing, double maxFill, List<String> reasons) {
    List<Integer> candidates = new ArrayList<>();
    List<String> obstaclesOfNodes = new ArrayList<>();

    for (NodeMetadata node : metadata.nodes().values()) {
      String obstacle = obstacleOrNull(shard, node, maxFill);
      if (obstacle == null) {
        candidates.add(node.nodeId());
      } else if (!obstacle.isEmpty()) {
        obstaclesOfNodes.add("node " + node.nodeId() + " " + obstacle);
      }
    }
    if (candidates.isEmpty()) {
      reasons.addAll(obstaclesOfNodes);
    }
    int mostZones =
        candidates.stream().mapToInt(nodeId -> zones(shard, removing, nodeId)).max().orElse(0);
    return candidates.stream()
        .filter(nodeId -> !isReceiving(nodeId) && zones(shard, removing, nodeId) == mostZones)
        .min(
            Comparator.comparingDouble(nodeId -> (weightOf(nodeId) + weight(shard)) / size(nodeId)))
        .orElse(null);
  }

  /**
   * Returns why a node cannot get a replica; empty if it already holds or copies the shard, and
   * null if it can get one.
   */
  @Nullable String obstacleOrNull(ShardMetadata shard, NodeMetadata node, double maxFill) {
    if (shard.involves(node.nodeId())) {
      return "";
    }
    if (!node.alive()) {
      return "is away";
    }
    if (node.place().leaving()) {
      return "is leaving";
    }
    Disk disk = facts.disks().get(node.nodeId());
    if (disk == null || disk.totalBytes() == 0) {
      return "has not reported the size of its disk";
    }
    return fill(node.nodeId()) + (double) facts.usage(shard).bytes() / disk.totalBytes() > maxFill
        ? "has too little free space"
        : null;
  }

  NodeMetadata node(int nodeId) {
    return Invariant.checkPresent(metadata.nodes().get(nodeId), "a replica's node is known");
  }

  /** Returns the size with which a shard counts for balance, in bytes. */
  long weight(ShardMetadata shard) {
    return Math.max(MIN_WEIGHT, facts.usage(shard).bytes());
  }

  /** Returns the fraction of the node's disk that its shards occupy. */
  double share(int nodeId) {
    return weightOf(nodeId) / size(nodeId);
  }

  /** Returns the size of the node's disk in bytes; 1 TiB if it is unknown. */
  double size(int nodeId) {
    Disk disk = facts.disks().get(nodeId);
    return disk == null || disk.totalBytes() == 0 ? 1L << 40 : disk.totalBytes();
  }

  /** Returns the fraction of the node's disk that is in use, by shards or anything else. */
  double fill(int nodeId) {
    Disk disk = facts.disks().get(nodeId);
    return disk == null || disk.totalBytes() == 0
        ? 0
        : 1 - (double) disk.freeBytes() / disk.totalBytes();
  }

  /** True if another replica of the shard is in this node's zone. */
  boolean sharesZone(ShardMetadata shard, int nodeId) {
    String zone = node(nodeId).place().zone();
    return !zone.isEmpty()
        && shard.replicas().stream()
            .anyMatch(other -> other != nodeId && node(other).place().zone().equals(zone));
  }

  /**
   * Returns the number of zones that a shard would span after a move. A node without a zone counts
   * as a zone of its own.
   *
   * @param without the node that loses its replica, or {@link NodeMetadata#NONE}
   * @param with the node that gets a replica, or {@link NodeMetadata#NONE}
   */
  int zones(ShardMetadata shard, int without, int with) {
    Set<String> zones = new TreeSet<>();
    for (int nodeId : shard.replicas()) {
      if (nodeId != without) {
        zones.add(zone(nodeId));
      }
    }
    if (with != NodeMetadata.NONE) {
      zones.add(zone(with));
    }
    return zones.size();
  }

  boolean keepsZones(ShardMetadata shard, int from, int to) {
    return zones(shard, from, to) >= zones(shard, NodeMetadata.NONE, NodeMetadata.NONE);
  }

  /**
   * True if the shard was moved away from this node earlier. Placement does not move it back, or
   * moves that balance data and moves that balance load would undo each other for ever.
   */
  boolean hasLeft(ShardMetadata shard, int nodeId) {
    return facts.left().getOrDefault(shard.shard(), Set.of()).contains(nodeId);
  }

  private String zone(int nodeId) {
    String zone = node(nodeId).place().zone();
    return zone.isEmpty() ? "node " + nodeId : "zone " + zone;
  }

  private long weightOf(int nodeId) {
    return weights.getOrDefault(nodeId, 0L);
  }
}
