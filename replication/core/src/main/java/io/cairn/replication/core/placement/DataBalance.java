package io.cairn.replication.core.placement;

import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ShardMetadata;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds the replica move that best evens out the disk usage of the nodes.
 *
 * <p>A node's <i>share</i> is the fraction of its disk that its shards occupy, counting moves that
 * are under way as done. A shard's <i>weight</i> is its size in bytes, but at least 64 MiB. A move
 * goes from a node with a larger share to one with a smaller share. A node that is already giving a
 * replica away is no source, and one that is already receiving a replica is no target.
 */
record DataBalance(ClusterMetadata metadata, ReplicaLayout layout) {
  /**
   * A move of a shard's replica between two nodes.
   *
   * @param worth how much it improves the balance; only a move with a positive worth is made
   */
  record Move(ShardMetadata shard, int from, int to, double worth) {}

  /**
   * Returns the best move of a follower's replica, or null if no move is worthwhile.
   *
   * @param maxFill the largest fraction of the receiving node's disk that may be full after the
   *     move
   */
  @Nullable Move bestMoveOrNull(List<ShardMetadata> movable, double maxFill) {
    return bestOrNull(movable, maxFill, false);
  }

  /** The same for the replicas of leaders, which can move only once another replica leads. */
  @Nullable Move bestLeadersMoveOrNull(List<ShardMetadata> movable, double maxFill) {
    return bestOrNull(movable, maxFill, true);
  }

  private @Nullable Move bestOrNull(List<ShardMetadata> movable, double maxFill, boolean ofLeader) {
    List<Integer> emptiestFirst = new ArrayList<>(metadata.nodes().keySet());
    emptiestFirst.sort(Comparator.comparingDouble(layout::share));
    Move best = null;
    for (ShardMetadata shard : movable) {
      for (int from : shard.replicas()) {
        Integer to =
            (from == shard.leader()) != ofLeader || layout.isGiving(from)
                ? null
                : emptierOrNull(shard, from, emptiestFirst, maxFill);
        double worth = to == null ? 0 : worth(shard, from, to);
        if (to != null && worth > (best == null ? 0 : best.worth)) {
          best = new Move(shard, from, to, worth);
        }
      }
    }
    return best;
  }

  /**
   * Returns the emptiest node that can take the replica from a fuller node without reducing the
   * shard's number of zones, or null. It skips nodes from which the shard was moved away earlier,
   * so that no move is undone.
   */
  private @Nullable Integer emptierOrNull(
      ShardMetadata shard, int from, List<Integer> emptiestFirst, double maxFill) {
    for (int to : emptiestFirst) {
      if (layout.share(to) >= layout.share(from)) {
        return null;
      }
      if (!layout.isReceiving(to)
          && layout.obstacleOrNull(shard, layout.node(to), maxFill) == null
          && layout.keepsZones(shard, from, to)
          && !layout.hasLeft(shard, to)) {
        return to;
      }
    }
    return null;
  }

  /**
   * Returns how much a move lowers the imbalance, less a margin. The imbalance is the sum over all
   * nodes of (data of the node)² / (size of its disk), which is lowest when all shares are equal.
   * Preferring the move that lowers it most keeps the number of moves small.
   *
   * <p>Moving a weight w lowers the sum by w * (2 * (difference of the shares) - w * (1 / fromSize
   * + 1 / toSize)). The margin comes from multiplying the second term by {@link Placement#WORTH},
   * which is more than 1. It keeps small changes of size from moving a replica back.
   */
  private double worth(ShardMetadata shard, int from, int to) {
    double fromSize = layout.size(from);
    double toSize = layout.size(to);
    return layout.weight(shard)
        * (2 * (layout.share(from) - layout.share(to))
            - Placement.WORTH * layout.weight(shard) * (1 / fromSize + 1 / toSize));
  }
}
