package io.cairn.node.admin;

import com.google.protobuf.ByteString;
import io.cairn.api.Capability;
import io.cairn.node.peer.PeerCodec;
import io.cairn.node.shard.Shard;
import io.cairn.node.status.NodeView;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.replication.core.metadata.MergedShard;
import io.cairn.replication.core.metadata.MetadataQuorum;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.PendingMembership;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.record.Key;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.Limits;
import io.cairn.v1.NodeDescription;
import io.cairn.v1.ResponseHeader;
import io.cairn.v1.ShardDescription;

/** Describes the agreed metadata to clients. */
final class ClusterDescription {

  private ClusterDescription() {}

  static DescribeResponse of(NodeView view, ResponseHeader header, Limits limits) {
    MetadataQuorum quorum = view.cluster().quorum();
    ClusterMetadata metadata = quorum.current();
    DescribeResponse.Builder response =
        DescribeResponse.newBuilder()
            .setHeader(header)
            .setVersion(metadata.version())
            .setMinInsyncReplicas(metadata.settings().get(ClusterSetting.MIN_INSYNC_REPLICAS))
            .setReadLeaseMillis(metadata.settings().get(ClusterSetting.READ_LEASE))
            .setLevel(metadata.level())
            .setRandomId(view.identity().randomId())
            .setMillisUntilLevelRises(Math.max(0, view.cluster().millisUntilLevelRises()))
            .setController(quorum.controllerOrNone())
            .addAllMetadataMembers(quorum.memberIds())
            .addAllForgottenNodes(metadata.forgotten())
            .setKeyChanges(metadata.keyChanges())
            .addAllCapabilities(Capability.names())
            .setLimits(limits);
    for (MergedShard merged : metadata.former().merged()) {
      response.addMergedShardsBuilder().setShard(merged.shard()).setInto(merged.into());
    }
    for (ClusterSetting setting : ClusterSetting.values()) {
      int value = metadata.settings().get(setting);
      response
          .addSettingsBuilder()
          .setName(setting.title())
          .setValue(SettingText.of(setting, value))
          .setMeaning(setting.sentence(value));
    }
    for (NodeMetadata node : metadata.nodes().values()) {
      response.addNodes(node(node));
    }
    for (ShardMetadata shard : metadata.shards().values()) {
      Shard open = view.shards().openOrNull(shard.shard());
      response.addShards(
          shard(shard)
              .addAllInSyncReplicas(metadata.nodesInSync(shard))
              .setNeededInSync(metadata.minInsyncReplicas(shard.replicas().size()))
              .setHighWatermark(open == null ? 0 : open.status().highWatermark()));
    }
    return response.build();
  }

  private static NodeDescription node(NodeMetadata node) {
    return NodeDescription.newBuilder()
        .setNodeId(node.nodeId())
        .setPeerAddress(node.peerAddress())
        .setClientAddress(node.clientAddress())
        .setAlive(node.alive())
        .setZone(node.place().zone())
        .setLeaving(node.place().leaving())
        .setStoreId(PeerCodec.text(node.storeId()))
        .setIncarnation(node.incarnation())
        .setVersion(node.release().version())
        .setOldestLevel(node.release().oldestLevel())
        .setNewestLevel(node.release().newestLevel())
        .build();
  }

  private static ShardDescription.Builder shard(ShardMetadata shard) {
    PendingMembership pending = shard.pending();
    ShardDescription.Builder described = ShardDescription.newBuilder();
    Key splitAt = shard.keys().splitAt();
    if (splitAt != null) {
      described.setSplitAt(ByteString.copyFrom(splitAt.toByteArray()));
    }
    if (shard.keys().mergePlan() != null) {
      described.setMergingInto(shard.keys().mergePlan().into());
    }
    if (shard.keys().origin() != null) {
      described.setDividedFrom(shard.keys().originOrThrow().shard());
    }
    return described
        .setShard(shard.shard())
        .setStart(ByteString.copyFrom(shard.start().toByteArray()))
        .setLeader(shard.leader())
        .setEpoch(shard.epoch())
        .addAllReplicas(shard.replicas())
        .setAdding(pending == null ? 0 : pending.adding())
        .setRemoving(pending == null ? 0 : pending.removing())
        .setVersion(shard.version());
  }
}
