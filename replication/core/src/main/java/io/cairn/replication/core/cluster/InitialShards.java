package io.cairn.replication.core.cluster;

import io.cairn.replication.core.metadata.LogEnd;
import io.cairn.replication.core.metadata.ReplicaChange.CreateShard;
import io.cairn.replication.core.metadata.ReplicaChange.CreateShards;
import io.cairn.replication.core.placement.Placement;
import io.cairn.replication.core.record.Key;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Decides how many shards a new cluster has, which nodes hold them, and which lead them first. */
final class InitialShards {
  private InitialShards() {}

  /**
   * Gives every shard to {@link Placement#DEFAULT_FACTOR} members, and spreads the leaders. The
   * controller is the last choice as a leader: if it dies, its shards must wait for a new
   * controller before they get a new leader. If one member already has data, it leads all shards
   * and others copy them.
   *
   * <p>The shards are those of the member with data. Without data, they are those of the member
   * that was configured with the most.
   *
   * @param logEnds ends of the members' logs, by node id and shard
   * @param starts by node id, the first keys of the shards that the node has, or was configured
   *     with
   * @throws IllegalStateException if these members cannot form a cluster; the message says why
   */
  static CreateShards create(
      List<Integer> members,
      int controller,
      Map<Integer, Map<Integer, LogEnd>> logEnds,
      Map<Integer, List<Key>> starts) {
    List<Integer> withData = members.stream().filter(id -> hasData(logEnds, id)).toList();
    if (withData.size() > 1) {
      throw new IllegalStateException(
          "nodes " + withData + " have data of their own: only one of a new cluster's nodes may");
    }
    List<Key> chosen = List.of(Key.EMPTY);
    for (int member : withData.isEmpty() ? members : withData) {
      List<Key> own = starts.getOrDefault(member, List.of());
      chosen = own.size() > chosen.size() ? own : chosen;
    }
    List<CreateShard> shards = new ArrayList<>();
    for (int shard = 0; shard < chosen.size(); shard++) {
      int first =
          withData.isEmpty()
              ? members.indexOf(controller) + 1 + shard
              : members.indexOf(withData.getFirst());
      List<Integer> replicas = new ArrayList<>();
      for (int i = 0; i < Math.min(members.size(), Placement.DEFAULT_FACTOR); i++) {
        replicas.add(members.get((first + i) % members.size()));
      }
      LogEnd end = ends(logEnds, replicas.getFirst()).get(shard);
      shards.add(
          new CreateShard(shard, chosen.get(shard), replicas, end == null ? 0 : end.lastEpoch()));
    }
    return new CreateShards(shards);
  }

  private static boolean hasData(Map<Integer, Map<Integer, LogEnd>> logEnds, int member) {
    return ends(logEnds, member).values().stream().anyMatch(end -> end.lastEpoch() > 0);
  }

  private static Map<Integer, LogEnd> ends(Map<Integer, Map<Integer, LogEnd>> logEnds, int member) {
    return logEnds.getOrDefault(member, Map.of());
  }
}
