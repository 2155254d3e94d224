package io.cairn.replication.core.metadata;

import java.util.Map;
import java.util.TreeMap;

/**
 * Decides which reported log ends a {@link ShardElection} may compare.
 *
 * <p>Among restarted replicas only the length of the logs tells an old copy from a sound disk. A
 * report that is too old makes a sound log look short. So the sender must have known all that can
 * have put the sound log ahead: its entry into the ISR, and the start of every other member.
 */
final class ReportedEnds {
  private ClusterMetadata metadata = ClusterMetadata.empty();

  /** For each shard, the version of the cluster's metadata in which its last change was seen. */
  private final Map<Integer, Long> changedAt = new TreeMap<>();

  void onMetadata(ClusterMetadata newer) {
    changedAt.keySet().retainAll(newer.shards().keySet());
    for (ShardMetadata shard : newer.shards().values()) {
      ShardMetadata old = metadata.shards().get(shard.shard());
      if (old == null || old.version() != shard.version()) {
        changedAt.put(shard.shard(), newer.version());
      }
    }
    metadata = newer;
  }

  /**
   * Ends of replicas outside the ISR never count, because those may enter before the election.
   *
   * @param knownVersion the version of the metadata that the sender had before it read the end
   */
  boolean counts(LogEnd end, long knownVersion) {
    ShardMetadata shard = metadata.shards().get(end.shard());
    IsrMember member = shard == null ? null : shard.memberOrNull(end.nodeId());
    if (shard == null || member == null) {
      return false;
    }
    return metadata.isChecked(shard, member)
        || (knownVersion >= changedAt.getOrDefault(end.shard(), 0L)
            && shard.isr().stream().allMatch(other -> hadStarted(other, knownVersion)));
  }

  private boolean hadStarted(IsrMember member, long version) {
    NodeMetadata node = metadata.nodes().get(member.nodeId());
    return node == null || node.registeredAtVersion() <= version;
  }
}
