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
 * Judges the changes that release 0.1 left in the quorum's log as that release did.
 *
 * <p>The log has changes, not their results, and each member replays it from its own last snapshot.
 * Under other rules the members would differ from each other, or agree on leaders and in-sync
 * replicas that never existed. Release 0.1 is older than the feature levels, so no level tells its
 * changes apart. But its nodes named no release: its rules hold until a node registers that names
 * one.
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
   * True if release 0.2, the only one that knows just level 1, took this log over. It judged all of
   * it by the rules of level 1, and its own changes build on that result.
   */
  public static boolean wereOverruled(Iterable<MetadataChange> log) {
    for (MetadataChange change : log) {
      if (change instanceof Register register && !register.release().equals(Release.UNKNOWN)) {
        return register.release().newestLevel() == 1;
      }
    }
    return false;
  }

  private static ChangeResult judge(ClusterMetadata before, MetadataChange change) {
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

  /** That release counted the starts of a node. */
  private static boolean isEarlierStart(ClusterMetadata before, Register register) {
    NodeMetadata known = before.nodes().get(register.process().nodeId());
    return known != null
        && known.storeId().equals(register.process().storeId())
        && known.incarnation() > register.process().incarnation();
  }

  /**
   * Returns metadata on which level 1 decides as that release did. A restarted replica could lead
   * at once, and a process could displace one that ran at another address.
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
