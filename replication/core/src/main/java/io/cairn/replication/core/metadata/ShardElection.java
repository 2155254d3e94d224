package io.cairn.replication.core.metadata;

import java.util.ArrayList;
import java.util.List;

/**
 * The rules for electing a shard's leader, and for keeping an electable replica in its ISR. An
 * in-sync replica is <i>checked</i> if a leader has seen its log since it last restarted. An
 * unchecked replica may run on an old copy of its disk, and so lack committed records.
 */
record ShardElection(ClusterMetadata metadata) {

  /**
   * True if a leader can be elected at once for a shard that has none. One in-sync replica that has
   * not restarted is enough. A restarted one may run on an old copy of its disk. So if all have
   * restarted, the log ends of all in-sync replicas, or of a majority of the replicas, must be
   * known. Then the longest log is among the known ones.
   */
  boolean canElect(ShardMetadata shard, List<LogEnd> known) {
    if (hasCheckedCandidate(shard)) {
      return true;
    }
    int members = shard.isr().size();
    long comparable =
        shard.isr().stream()
            .filter(metadata::isElectable)
            .filter(member -> members == 1 || hasEnd(shard, member, known))
            .count();
    return comparable == members || comparable >= ShardMetadata.majority(shard.replicas().size());
  }

  private static boolean hasEnd(ShardMetadata shard, IsrMember member, List<LogEnd> known) {
    return known.stream()
        .anyMatch(end -> end.shard() == shard.shard() && end.nodeId() == member.nodeId());
  }

  private boolean hasCheckedCandidate(ShardMetadata shard) {
    return shard.isr().stream()
        .anyMatch(m -> metadata.isElectable(m) && metadata.isChecked(shard, m));
  }

  /**
   * True if the ISR may be replaced by these members. If one leaves, a member must remain that runs
   * and has been checked: a stopped one may have lost its disk, and a restarted one may be damaged
   * or an old copy.
   */
  boolean mayShrink(ShardMetadata shard, List<IsrMember> remaining) {
    return metadata.level() < FeatureLevel.CHECKED_REMAINS
        || remaining.containsAll(shard.isr())
        || remaining.stream()
            .anyMatch(m -> metadata.isElectable(m) && metadata.isChecked(shard, m));
  }

  static ChangeResult noCheckedRemains(int shard) {
    return ClusterMetadata.refused(
        ChangeResult.Refusal.TOO_FEW_IN_SYNC,
        "the other in-sync replicas of shard "
            + shard
            + " are down, or have restarted and are not checked yet: try again in a moment");
  }

  /**
   * Elects a leader if {@link #canElect} allows it. Otherwise returns the shard unchanged, and the
   * controller elects a leader later.
   */
  ShardMetadata maybeElect(ShardMetadata shard, List<LogEnd> known) {
    return canElect(shard, known) ? elect(shard, known) : shard;
  }

  /**
   * Elects the running in-sync replica with the longest known log. A replica that has restarted
   * since a leader saw its log is elected only if there is no other. If no in-sync replica runs,
   * the shard stays without a leader.
   */
  ShardMetadata elect(ShardMetadata shard, List<LogEnd> known) {
    List<LogEnd> longest = new ArrayList<>();
    boolean anyChecked = hasCheckedCandidate(shard);
    for (IsrMember member : shard.isr()) {
      if (metadata.isElectable(member) && (!anyChecked || metadata.isChecked(shard, member))) {
        LogEnd end = endOf(shard.shard(), member.nodeId(), known);
        int order = longest.isEmpty() ? 0 : LogEnd.SHORTEST_FIRST.compare(end, longest.getFirst());
        if (order > 0) {
          longest.clear();
        }
        if (order >= 0) {
          longest.add(end);
        }
      }
    }
    if (longest.isEmpty()) {
      return shard;
    }
    ShardMetadata led =
        shard.withLeader(longest.get(turnOf(shard.shard(), longest.size())).nodeId());
    return metadata.level() < FeatureLevel.DOUBTFUL_WRITES || canElect(shard, known)
        ? led
        : led.electedBlind();
  }

  /**
   * Breaks ties between replicas, so that the shards of a failed node do not all move to the same
   * node. It uses multiples of the golden ratio, which are evenly spread between 0 and 1 even if
   * only every third one is taken.
   */
  private int turnOf(int shard, int candidates) {
    long fraction = Integer.toUnsignedLong(shard * 0x9E3779B9);
    // Only nodes of feature level 2 agree on a random id, and they all have this rule.
    return metadata.settings().randomId().isEmpty() ? 0 : (int) ((fraction * candidates) >> 32);
  }

  private static LogEnd endOf(int shard, int nodeId, List<LogEnd> known) {
    return known.stream()
        .filter(end -> end.shard() == shard && end.nodeId() == nodeId)
        .findFirst()
        .orElseGet(() -> new LogEnd(shard, nodeId, -1, -1));
  }
}
