package io.cairn.replication.metadata;

import com.google.protobuf.ByteString;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.replication.core.metadata.ClusterSettings;
import io.cairn.replication.core.metadata.FormerShards;
import io.cairn.replication.core.metadata.IsrMember;
import io.cairn.replication.core.metadata.MergedShard;
import io.cairn.replication.core.metadata.NodeLocation;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.PendingMembership;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.Release;
import io.cairn.replication.core.metadata.ShardKeys;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.metadata.v1.MergePlan;
import io.cairn.replication.metadata.v1.Metadata;
import io.cairn.replication.metadata.v1.Node;
import io.cairn.replication.metadata.v1.Origin;
import io.cairn.replication.metadata.v1.Process;
import io.cairn.replication.metadata.v1.Setting;
import io.cairn.replication.metadata.v1.Shard;
import io.cairn.replication.metadata.v1.StoreId;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;

/** Converts {@link ClusterMetadata} to its message and back. */
public final class MetadataMessages {
  private MetadataMessages() {}

  public static Metadata toMessage(ClusterMetadata metadata) {
    Metadata.Builder message =
        Metadata.newBuilder()
            .setVersion(metadata.version())
            .setLevel(metadata.level())
            .setRandomId(metadata.settings().randomId())
            .setLongestReadLeaseMillis(metadata.readLease().longestMillis());
    for (ClusterSetting setting : ClusterSetting.values()) {
      int value = metadata.settings().get(setting);
      if (value != 0) {
        message.addSettings(setting(setting, value));
      }
    }
    metadata.nodes().values().forEach(node -> message.addNodes(toMessage(node)));
    metadata.shards().values().forEach(shard -> message.addShards(toMessage(shard)));
    message.addAllForgotten(metadata.forgotten());
    message.setFormerNumbers(metadata.former().numbers());
    metadata.former().merged().forEach(shard -> message.addMergedShards(toMessage(shard)));
    return message.build();
  }

  public static ClusterMetadata fromMessage(Metadata message) {
    SortedMap<Integer, NodeMetadata> nodes = new TreeMap<>();
    message.getNodesList().forEach(node -> nodes.put(node.getProcess().getNodeId(), node(node)));
    SortedMap<Integer, ShardMetadata> shards = new TreeMap<>();
    message.getShardsList().forEach(shard -> shards.put(shard.getShard(), shard(shard)));
    if (shards.values().stream().filter(shard -> shard.start().equals(Key.EMPTY)).count() > 1) {
      throw hashedShards();
    }
    return new ClusterMetadata(
        message.getVersion(),
        nodes.isEmpty() ? message.getLevel() : Math.max(1, message.getLevel()),
        settings(message),
        nodes,
        shards,
        new TreeSet<>(message.getForgottenList()),
        new FormerShards(
            message.getFormerNumbers(),
            message.getMergedShardsList().stream().map(MetadataMessages::merged).toList()));
  }

  /** Returns the refusal of metadata that has the hashed shards of release 0.1. */
  public static MetadataFormatException hashedShards() {
    return new MetadataFormatException(
        "an earlier release has spread these keys over shards by their hashes: stop all nodes, and"
            + " copy the keys into a new directory with cairn migrate",
        null);
  }

  /** Release 0.1 accepted any number. Today's largest one also means all replicas. */
  static int firstMinInsyncReplicas(int replicas) {
    return Math.min(replicas, ClusterSetting.MIN_INSYNC_REPLICAS.max());
  }

  private static ClusterSettings settings(Metadata message) {
    // The settings remember the longest read lease ever set. So set that first, then the current
    // one.
    ClusterSettings settings =
        ClusterSettings.DEFAULTS
            .with(ClusterSetting.READ_LEASE, message.getLongestReadLeaseMillis())
            .with(ClusterSetting.READ_LEASE, message.getReadLeaseMillis())
            .with(
                ClusterSetting.MIN_INSYNC_REPLICAS,
                firstMinInsyncReplicas(message.getMinInsyncReplicas()));
    for (Setting each : message.getSettingsList()) {
      settings = settings.with(setting(each), each.getValue());
    }
    return settings.withRandomId(message.getRandomId());
  }

  static Setting setting(ClusterSetting setting, int value) {
    return Setting.newBuilder().setNumber(setting.number()).setValue(value).build();
  }

  static ClusterSetting setting(Setting message) {
    ClusterSetting setting = ClusterSetting.byNumberOrNull(message.getNumber());
    if (setting == null) {
      throw MetadataCodec.unknown("has a setting " + message.getNumber());
    }
    return setting;
  }

  static io.cairn.replication.metadata.v1.Release release(Release release) {
    return io.cairn.replication.metadata.v1.Release.newBuilder()
        .setVersion(release.version())
        .setOldestLevel(release.oldestLevel())
        .setNewestLevel(release.newestLevel())
        .build();
  }

  static Release release(io.cairn.replication.metadata.v1.Release message) {
    return message.equals(io.cairn.replication.metadata.v1.Release.getDefaultInstance())
        ? Release.UNKNOWN
        : new Release(message.getVersion(), message.getOldestLevel(), message.getNewestLevel());
  }

  private static Node toMessage(NodeMetadata node) {
    return Node.newBuilder()
        .setProcess(process(node.process()))
        .addAllEndpoints(node.endpoints())
        .setAlive(node.alive())
        .setRegisteredAtVersion(node.registeredAtVersion())
        .setRelease(release(node.release()))
        .setZone(node.place().zone())
        .setLeaving(node.place().leaving())
        .build();
  }

  private static NodeMetadata node(Node message) {
    Process process = message.getProcess();
    return new NodeMetadata(
        process.getNodeId(),
        storeId(process.getStoreId()),
        process.getIncarnation(),
        message.getEndpointsList(),
        message.getAlive(),
        message.getRegisteredAtVersion(),
        release(message.getRelease()),
        new NodeLocation(message.getZone(), message.getLeaving()));
  }

  private static Shard toMessage(ShardMetadata shard) {
    Shard.Builder message =
        Shard.newBuilder()
            .setShard(shard.shard())
            .setStart(ByteString.copyFrom(shard.start().toByteArray()))
            .addAllReplicas(shard.replicas())
            .setLeader(shard.leader())
            .setEpoch(shard.epoch())
            .setForcedEpoch(shard.forcedEpoch())
            .setBlindEpoch(shard.blindEpoch())
            .setCheckedAtVersion(shard.checkedAtVersion())
            .setVersion(shard.version());
    Key splitAt = shard.keys().splitAt();
    if (splitAt != null) {
      message.setSplitAt(ByteString.copyFrom(splitAt.toByteArray()));
    }
    ShardKeys.Origin origin = shard.keys().origin();
    if (origin != null) {
      message.setOrigin(origin(origin));
    }
    message.setMergedEpoch(shard.keys().mergedEpoch());
    ShardKeys.MergePlan mergePlan = shard.keys().mergePlan();
    if (mergePlan != null) {
      message.setMergePlan(mergePlan(mergePlan));
    }
    PendingMembership pending = shard.pending();
    if (pending != null) {
      message
          .getPendingBuilder()
          .setAdding(pending.adding())
          .setRemoving(pending.removing())
          .setSinceVersion(pending.sinceVersion());
    }
    for (IsrMember member : shard.isr()) {
      message.addIsrBuilder().setNodeId(member.nodeId()).setStoreId(storeId(member.storeId()));
    }
    return message.build();
  }

  private static ShardMetadata shard(Shard message) {
    return new ShardMetadata(
        message.getShard(),
        keys(message),
        message.getReplicasList(),
        message.hasPending()
            ? new PendingMembership(
                message.getPending().getAdding(),
                message.getPending().getRemoving(),
                message.getPending().getSinceVersion())
            : null,
        message.getLeader(),
        message.getEpoch(),
        message.getIsrList().stream()
            .map(member -> new IsrMember(member.getNodeId(), storeId(member.getStoreId())))
            .toList(),
        message.getForcedEpoch(),
        message.getBlindEpoch(),
        message.getCheckedAtVersion(),
        message.getVersion());
  }

  private static ShardKeys keys(Shard message) {
    return new ShardKeys(
        Key.of(message.getStart().toByteArray()),
        message.getSplitAt().isEmpty() ? null : Key.of(message.getSplitAt().toByteArray()),
        message.hasMergePlan() ? mergePlan(message.getMergePlan()) : null,
        message.hasOrigin() ? origin(message.getOrigin()) : null,
        message.getMergedEpoch());
  }

  private static Origin origin(ShardKeys.Origin origin) {
    return Origin.newBuilder()
        .setShard(origin.shard())
        .setEpoch(origin.epoch())
        .setEndOffset(origin.endOffset())
        .setCrc(origin.crc())
        .build();
  }

  private static ShardKeys.Origin origin(Origin message) {
    return new ShardKeys.Origin(
        message.getShard(), message.getEpoch(), message.getEndOffset(), message.getCrc());
  }

  static MergePlan mergePlan(ShardKeys.MergePlan plan) {
    return MergePlan.newBuilder()
        .setEpoch(plan.epoch())
        .setInto(plan.into())
        .setIntoEpoch(plan.intoEpoch())
        .setEndOffset(plan.endOffset())
        .build();
  }

  static ShardKeys.MergePlan mergePlan(MergePlan message) {
    return new ShardKeys.MergePlan(
        message.getEpoch(), message.getInto(), message.getIntoEpoch(), message.getEndOffset());
  }

  private static io.cairn.replication.metadata.v1.MergedShard toMessage(MergedShard shard) {
    io.cairn.replication.metadata.v1.MergedShard.Builder message =
        io.cairn.replication.metadata.v1.MergedShard.newBuilder()
            .setShard(shard.shard())
            .setStart(ByteString.copyFrom(shard.keys().start().toByteArray()))
            .setEnd(ByteString.copyFrom(shard.keys().end().toByteArray()))
            .setLastEpoch(shard.lastEpoch())
            .setEndOffset(shard.endOffset())
            .setInto(shard.into())
            .setSinceEpoch(shard.sinceEpoch());
    if (shard.origin() != null) {
      message.setOrigin(origin(shard.origin()));
    }
    return message.build();
  }

  private static MergedShard merged(io.cairn.replication.metadata.v1.MergedShard message) {
    return new MergedShard(
        message.getShard(),
        new KeySelection.Range(
            Key.of(message.getStart().toByteArray()), Key.of(message.getEnd().toByteArray())),
        message.hasOrigin() ? origin(message.getOrigin()) : null,
        message.getLastEpoch(),
        message.getEndOffset(),
        message.getInto(),
        message.getSinceEpoch());
  }

  static Process process(ProcessId id) {
    return Process.newBuilder()
        .setNodeId(id.nodeId())
        .setStoreId(storeId(id.storeId()))
        .setIncarnation(id.incarnation())
        .build();
  }

  static ProcessId process(Process message) {
    return new ProcessId(
        message.getNodeId(), storeId(message.getStoreId()), message.getIncarnation());
  }

  private static StoreId storeId(UUID storeId) {
    return StoreId.newBuilder()
        .setMostSignificant(storeId.getMostSignificantBits())
        .setLeastSignificant(storeId.getLeastSignificantBits())
        .build();
  }

  private static UUID storeId(StoreId message) {
    return new UUID(message.getMostSignificant(), message.getLeastSignificant());
  }
}
