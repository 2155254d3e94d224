package io.cairn.replication.core.metadata;

import static io.cairn.replication.core.metadata.ClusterMetadata.refused;

import io.cairn.replication.core.metadata.ChangeResult.Applied;
import io.cairn.replication.core.metadata.ChangeResult.Refusal;
import java.util.Collection;

/**
 * The feature level of a cluster: a number that names the formats, messages and rules that every
 * node understands. Nothing that a higher level introduced is written or sent before the cluster
 * has reached that level.
 *
 * <p>A {@linkplain Release release} knows the levels of the releases before it, so that nodes of
 * two releases work side by side during an upgrade. The level rises when all nodes know the next
 * one, and never falls. (Compare Kafka's {@code metadata.version} and CockroachDB's cluster
 * version.)
 */
public final class FeatureLevel {
  /** The level of a cluster that has no node yet. */
  public static final int NONE = 0;

  /** The level from which a cluster has a random id. */
  public static final int CLUSTER_ID = 2;

  /** The level from which a node writes its journal, which is a Chronicle queue. */
  public static final int JOURNAL_QUEUE = 2;

  /** The level from which the metadata quorum knows a {@link ShardBatch}. */
  public static final int SHARD_BATCH = 2;

  /** The level from which a replica leaves the ISR only if a checked one remains. */
  public static final int CHECKED_REMAINS = 3;

  /** The level from which a follower learns that its leader lacks committed records of its log. */
  public static final int DIVERGED_FOLLOWER = 3;

  /**
   * The level from which writes that may have been acknowledged return to a shard that has
   * continued without them: see {@link ShardMetadata#doubtfulEpoch}.
   */
  public static final int DOUBTFUL_WRITES = 4;

  /** The newest level. A release that changes a format, a message or a rule adds one. */
  public static final int NEWEST = 4;

  private FeatureLevel() {}

  /** Returns the newest level that all of these nodes know. */
  static int newestOf(Collection<NodeMetadata> nodes) {
    return nodes.stream().mapToInt(node -> node.release().newestLevel()).min().orElse(NONE);
  }

  /** True if every node of the cluster knows the next level. */
  public static boolean canRise(ClusterMetadata metadata) {
    return !metadata.shards().isEmpty() && newestOf(metadata.nodes().values()) > metadata.level();
  }

  /**
   * Raises the level by one. After that, no node can go back to an older release that lacks it.
   *
   * @param level the new level
   * @param byOperator false if the controller proposes it, which {@link
   *     ClusterSetting#UPGRADE_HOLD} prevents
   */
  public record Raise(int level, boolean byOperator) implements MetadataChange {

    @Override
    public ChangeResult applyTo(ClusterMetadata before) {
      if (level <= before.level()) {
        return new Applied(before);
      }
      if (level != before.level() + 1) {
        return refused(
            Refusal.INVALID,
            "the feature level is " + before.level() + " and rises by one at a time");
      }
      if (!byOperator && before.settings().get(ClusterSetting.UPGRADE_HOLD) != 0) {
        return refused(Refusal.UPGRADE_PENDING, "an operator holds the feature level");
      }
      for (NodeMetadata node : before.nodes().values()) {
        if (node.release().newestLevel() < level) {
          return refused(Refusal.UPGRADE_PENDING, tooOld(node, level));
        }
      }
      return new Applied(before.withLevel(level));
    }
  }

  private static String tooOld(NodeMetadata node, int level) {
    return "node "
        + node.nodeId()
        + (node.alive() ? " runs " : " is down and last ran ")
        + (node.release().version().isEmpty() ? "an older version" : node.release().name())
        + ", which does not know level "
        + level
        + ": start it with a newer version"
        + (node.alive() ? "" : ", or forget it (cairn cluster forget " + node.nodeId() + ")");
  }
}
