package io.cairn.node.quorum;

import io.cairn.peer.v1.FoundingAnswer;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.NodeMetadata;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Notices that the history of the metadata has forked, and that this member is on the abandoned
 * branch. That happens when a member on an old copy of its disk forms a majority with members that
 * never had the changes which it has forgotten. Raft cannot notice it, because it trusts all disks.
 *
 * <p>The other branch begins when nodes start, and they register at versions that this member has
 * used for other changes. Used by the quorum's thread.
 */
public final class ForkCheck {
  /** The cause of a fork, and the way back. */
  public static final String ADVICE =
      "another member was started on an old copy of its disk. Keep this node's data directory,"
          + " which may have the last copy of confirmed writes. Move the folder metadata-quorum out"
          + " of it and start the node again: it then rejoins, and sets aside the replicas that have"
          + " such writes";

  private final int members;
  private final Set<Integer> contradicting = new HashSet<>();

  ForkCheck(int members) {
    this.members = members;
  }

  /** Returns the value of {@link FoundingAnswer#getRegisteredVersionsMap}. */
  static Map<Integer, Long> registeredVersions(ClusterMetadata metadata) {
    return metadata.nodes().values().stream()
        .collect(Collectors.toMap(NodeMetadata::nodeId, NodeMetadata::registeredAtVersion));
  }

  /** Takes another member's answer. Returns true if a majority is on another branch. */
  boolean isStranded(ClusterMetadata own, int member, Map<Integer, Long> registeredVersions) {
    boolean contradicts =
        own.nodes().values().stream()
            .anyMatch(node -> {
              long version = registeredVersions.getOrDefault(node.nodeId(), 0L);
              return node.registeredAtVersion() < version && version <= own.version();
            });
    if (contradicts) {
      contradicting.add(member);
    } else {
      contradicting.remove(member);
    }
    return contradicting.size() > members / 2;
  }
}
