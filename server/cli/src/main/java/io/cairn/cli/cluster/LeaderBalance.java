package io.cairn.cli.cluster;

import io.cairn.v1.DescribeResponse;
import io.cairn.v1.NodeDescription;
import io.cairn.v1.ShardDescription;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Computes which shards need a new leader so that all nodes lead about the same number. Afterwards
 * no shard has an in-sync replica on a node that leads at least two shards fewer than the shard's
 * leader does. In a tie the controller gets fewer shards: if it fails, its shards must first wait
 * for a new controller.
 */
final class LeaderBalance {

  /**
   * @param shard its number
   * @param from the node that leads it
   * @param to an in-sync replica
   */
  record Move(int shard, int from, int to) {}

  private final DescribeResponse cluster;

  /** The number of shards that each live node leads. */
  private final Map<Integer, Integer> led = new TreeMap<>();

  private final Map<Integer, Integer> leaders = new TreeMap<>();

  private LeaderBalance(DescribeResponse cluster) {
    this.cluster = cluster;
    cluster.getNodesList().stream()
        .filter(NodeDescription::getAlive)
        .forEach(node -> led.put(node.getNodeId(), 0));
    for (ShardDescription shard : cluster.getShardsList()) {
      leaders.put(shard.getShard(), shard.getLeader());
      led.computeIfPresent(shard.getLeader(), (node, count) -> count + 1);
    }
  }

  static List<Move> moves(DescribeResponse cluster) {
    LeaderBalance balance = new LeaderBalance(cluster);
    Optional<Move> next = balance.best();
    while (next.isPresent()) {
      Move move = next.get();
      balance.leaders.put(move.shard(), move.to());
      balance.led.merge(move.from(), -1, Integer::sum);
      balance.led.merge(move.to(), 1, Integer::sum);
      next = balance.best();
    }
    // A shard that moved several times goes directly to its last leader.
    return cluster.getShardsList().stream()
        .map(shard -> new Move(shard.getShard(), shard.getLeader(), balance.leader(shard)))
        .filter(move -> move.from() != move.to())
        .toList();
  }

  /** Returns the running nodes that would get shards to lead if they were in sync. */
  static List<Integer> tooFarBehind(DescribeResponse cluster) {
    LeaderBalance balance = new LeaderBalance(cluster);
    return cluster.getShardsList().stream()
        .flatMap(shard ->
            shard.getReplicasList().stream()
                .filter(to -> !shard.getInSyncReplicasList().contains(to))
                .filter(balance.led::containsKey)
                .filter(to ->
                    balance.difference(new Move(shard.getShard(), shard.getLeader(), to)) >= 2))
        .distinct()
        .sorted()
        .toList();
  }

  private int leader(ShardDescription shard) {
    return leaders.getOrDefault(shard.getShard(), 0);
  }

  private Optional<Move> best() {
    return cluster.getShardsList().stream()
        .filter(shard -> led.containsKey(leader(shard)))
        .flatMap(shard ->
            shard.getInSyncReplicasList().stream()
                .filter(led::containsKey)
                .map(to -> new Move(shard.getShard(), leader(shard), to)))
        .filter(move -> difference(move) >= 2)
        .max(
            Comparator.<Move>comparingInt(this::difference)
                .thenComparing(move -> move.to() != cluster.getController())
                .thenComparing(move -> move.from() == cluster.getController()));
  }

  private int difference(Move move) {
    return led.getOrDefault(move.from(), 0) - led.getOrDefault(move.to(), 0);
  }
}
