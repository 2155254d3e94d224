package io.cairn.replication.core.placement;

import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ShardMetadata;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Finds the replica move that best evens out the disk usage of the nodes. */
record DataBalance(ClusterMetadata metadata, ReplicaLayout layout) {
  record Move(ShardMetadata shard, int from, int to, double worth) {}

  /**
   * Returns the best move, or null if no move is worthwhile.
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
   * shard's number of zones, or null.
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
   * Returns how much a move lowers the sum of (data of a node)² / (size of its disk), so that few
   * moves are needed. A margin keeps small changes of size from moving a replica back.
   */
  private double worth(ShardMetadata shard, int from, int to) {
    double fromSize = layout.size(from);
    double toSize = layout.size(to);
    return layout.weight(shard)
        * (2 * (layout.share(from) - layout.share(to))
            - Placement.WORTH * layout.weight(shard) * (1 / fromSize + 1 / toSize));
  }
}
