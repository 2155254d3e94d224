package io.cairn.node.cluster;

import io.cairn.peer.v1.AccessAnswer;
import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.IsrChange;
import io.cairn.replication.core.metadata.ShardMetadata;
import java.util.Comparator;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Refuses to force a leader if that would lose writes which another replica has, or may have. */
final class ForcedLeaderRule {
  private static final Comparator<AccessAnswer> SHORTEST_FIRST =
      Comparator.comparingLong(AccessAnswer::getLogEpoch)
          .thenComparingLong(AccessAnswer::getLogEndOffset);

  private ForcedLeaderRule() {}

  /**
   * @param answers by node; without a log end if its replica does not run
   */
  static @Nullable String objectionOrNull(
      ClusterMetadata metadata,
      ShardMetadata shard,
      int target,
      Map<Integer, AccessAnswer> answers) {
    AccessAnswer own = answers.get(target);
    if (own == null || !own.hasLogEndOffset()) {
      return null; // it is no replica, which the quorum refuses, or runs release 0.7
    }
    String loss = lossOrNull(shard, target, own, answers);
    return loss != null
            && metadata.apply(new IsrChange.ForceLeader(shard.shard(), shard.epoch(), target))
                instanceof ChangeResult.Refused refused
        ? refused.sentence() + "."
        : loss;
  }

  private static @Nullable String lossOrNull(
      ShardMetadata shard, int target, AccessAnswer own, Map<Integer, AccessAnswer> answers) {
    int longest =
        answers.entrySet().stream()
            .max(Map.Entry.comparingByValue(SHORTEST_FIRST))
            .orElseThrow()
            .getKey();
    if (SHORTEST_FIRST.compare(answers.getOrDefault(longest, own), own) > 0) {
      return "Node %s has more of shard %s than node %s: force node %s instead."
          .formatted(longest, shard.shard(), target, longest);
    }
    boolean haveAllAnswered = answers.values().stream().allMatch(AccessAnswer::hasLogEndOffset);
    return own.getLogEndOffset() > 0 || haveAllAnswered
        ? null
        : ("Node %s cannot lead shard %s, because its replica is empty. Start a node that has the"
                + " shard. If all their disks are lost, first start each of the nodes %s on an"
                + " empty data directory.")
            .formatted(target, shard.shard(), shard.replicas());
  }
}
