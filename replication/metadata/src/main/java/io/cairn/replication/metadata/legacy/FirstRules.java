package io.cairn.replication.metadata.legacy;

import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ChangeResult.Applied;
import io.cairn.replication.core.metadata.ChangeResult.Refusal;
import io.cairn.replication.core.metadata.ChangeResult.Refused;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.NodeChange.Register;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.Release;
import io.cairn.replication.core.metadata.ReplicaChange.CreateShard;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.metadata.MetadataMessages;
import io.cairn.replication.metadata.v1.Metadata;
import io.cairn.replication.metadata.v1.Node;
import io.cairn.replication.metadata.v1.Shard;

/**
 * Applies the metadata changes that release 0.1 left in the quorum's Raft log by the rules of that
 * release, which accepted or refused some changes differently than later ones do.
 *
 * <p>The log has changes, not their results, and each member replays it from its own last snapshot.
 * Under other rules the members would differ from each other, or agree on leaders and in-sync
 * replicas that never existed.
 *
 * <p>Later releases tie each set of rules to a <i>feature level</i>, a number in the metadata that
 * begins at 1. Release 0.1 is older than the feature levels, so no level tells its changes apart.
 * But its nodes did not name their release when they registered, so they appear as {@code
 * Release.UNKNOWN}. Its rules hold until a node registers that names a release.
 */
public final class FirstRules {
  private FirstRules() {}

  /** Returns the result of a change, under the rules that held when it was made. */
  public static ChangeResult apply(ClusterMetadata before, MetadataChange change) {
    boolean isFirstRelease =
        change instanceof Register register
            ? register.release().equals(Release.UNKNOWN)
            : !before.nodes().isEmpty();
    return isFirstRelease && mayHold(before) ? judge(before, change) : before.apply(change);
  }

  /** True if no node of a later release has registered. */
  public static boolean mayHold(ClusterMetadata metadata) {
    return metadata.nodes().values().stream()
        .allMatch(node -> node.release().equals(Release.UNKNOWN));
  }

  /**
   * True if release 0.2 was the next to run on this log, in which case the rules of release 0.1
   * must not be used. Release 0.2 replayed the whole log by the rules of level 1, and its own
   * changes build on that result. It is the only release whose newest level is 1, so the first
   * registration that names a release tells whether it was 0.2.
   */
  public static boolean wereOverruled(Iterable<MetadataChange> log) {
    for (MetadataChange change : log) {
      if (change instanceof Register register && !register.release().equals(Release.UNKNOWN)) {
        return register.release().newestLevel() == 1;
      }
    }
    return false;
  }

  /**
   * Returns the result that release 0.1 gave. It applies the current code to metadata in which the
   * later checks cannot object, and then removes what that release did not record.
   */
  private static ChangeResult judge(ClusterMetadata before, MetadataChange change) {
    // A second shard without a first key means that the keys were spread by their hashes, which no
    // later release can run on.
    if (change instanceof CreateShard create
        && create.shard() > 0
        && create.start().equals(Key.EMPTY)) {
      throw MetadataMessages.hashedShards();
    }
    if (change instanceof Register register && isEarlierStart(before, register)) {
      return new Refused(Refusal.STALE_INCARNATION, "the node has run on a newer copy of its data");
    }
    ChangeResult result = withoutLaterObstacles(before, change).apply(change);
    if (!(result instanceof Applied applied)) {
      return result;
    }
    ClusterMetadata after = applied.metadata();
    return new Applied(after.version() == before.version() ? before : withoutLaterFields(after));
  }

  /**
   * True if the same data directory has already registered with a higher incarnation. In release
   * 0.1 the incarnation counted a node's starts, so a lower one meant an old copy of the directory.
   */
  private static boolean isEarlierStart(ClusterMetadata before, Register register) {
    NodeMetadata known = before.nodes().get(register.process().nodeId());
    return known != null
        && known.storeId().equals(register.process().storeId())
        && known.incarnation() > register.process().incarnation();
  }

  /**
   * Returns metadata on which the rules of level 1 decide as release 0.1 did. That release lacked
   * two checks. A restarted replica could lead at once, without being verified by a leader first,
   * so every shard is marked as verified. And a process could displace one that ran at another
   * address, so a node that registers is given its new addresses beforehand.
   */
  private static ClusterMetadata withoutLaterObstacles(
      ClusterMetadata metadata, MetadataChange change) {
    Metadata.Builder message = MetadataMessages.toMessage(metadata).toBuilder();
    message.getShardsBuilderList().forEach(shard -> shard.setCheckedAtVersion(Long.MAX_VALUE));
    for (Node.Builder node : message.getNodesBuilderList()) {
      if (change instanceof Register register
          && register.process().nodeId() == node.getProcess().getNodeId()) {
        node.clearEndpoints().addAllEndpoints(register.endpoints());
      }
    }
    return MetadataMessages.fromMessage(message.build());
  }

  /** Clears the fields that the snapshots of that release lack. */
  private static ClusterMetadata withoutLaterFields(ClusterMetadata metadata) {
    Metadata.Builder message = MetadataMessages.toMessage(metadata).toBuilder();
    for (Shard.Builder shard : message.getShardsBuilderList()) {
      shard.clearCheckedAtVersion();
      if (shard.hasPending()) {
        shard.getPendingBuilder().clearSinceVersion();
      }
    }
    return MetadataMessages.fromMessage(message.build());
  }
}
