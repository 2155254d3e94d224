package io.cairn.replication.metadata;

import com.google.protobuf.ByteString;
import io.cairn.replication.core.metadata.AssignId;
import io.cairn.replication.core.metadata.ChangeSetting;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.replication.core.metadata.FeatureLevel;
import io.cairn.replication.core.metadata.IsrBatch;
import io.cairn.replication.core.metadata.IsrChange;
import io.cairn.replication.core.metadata.LogEnd;
import io.cairn.replication.core.metadata.MergeChange;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.NodeChange;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.ReplicaChange;
import io.cairn.replication.core.metadata.ShardBatch;
import io.cairn.replication.core.metadata.SplitChange;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.metadata.v1.AlterIsr;
import io.cairn.replication.metadata.v1.CreateShard;
import io.cairn.replication.metadata.v1.Elect;
import io.cairn.replication.metadata.v1.IsrChanges;
import io.cairn.replication.metadata.v1.LeaderChange;
import io.cairn.replication.metadata.v1.Merge;
import io.cairn.replication.metadata.v1.MetadataChangeMessage;
import io.cairn.replication.metadata.v1.PlanMerge;
import io.cairn.replication.metadata.v1.ProcessChange;
import io.cairn.replication.metadata.v1.Register;
import io.cairn.replication.metadata.v1.Resign;
import io.cairn.replication.metadata.v1.ShardChanges;
import io.cairn.replication.metadata.v1.Split;
import java.util.List;

/** Converts a {@link MetadataChange} to its message and back. */
final class ChangeMessages {
  private ChangeMessages() {}

  static MetadataChangeMessage.Builder toMessage(MetadataChange any) {
    MetadataChangeMessage.Builder message = MetadataChangeMessage.newBuilder();
    switch (any) {
      case NodeChange.Register change ->
          message
              .getRegisterBuilder()
              .setProcess(MetadataMessages.process(change.process()))
              .addAllEndpoints(change.endpoints())
              .setSeenVersion(change.seenVersion())
              .setRelease(MetadataMessages.release(change.release()))
              .setZone(change.zone())
              .setHasData(change.hasData());
      case NodeChange.Ready change ->
          message.setReady(processChange(change.process(), change.knownEnds()));
      case NodeChange.Failed change ->
          message.setFailed(processChange(change.process(), change.knownEnds()));
      case NodeChange.Remove change -> message.getRemoveNodeBuilder().setNodeId(change.nodeId());
      case NodeChange.Leave change ->
          message.getLeaveBuilder().setNodeId(change.nodeId()).setLeaving(change.leaving());
      case IsrChange.AlterIsr change -> {
        AlterIsr.Builder alterIsr =
            message
                .getAlterIsrBuilder()
                .setShard(change.shard())
                .setLeader(change.leader())
                .setEpoch(change.epoch())
                .setExpectedVersion(change.expectedVersion());
        change.isr().forEach(candidate -> alterIsr.addIsr(MetadataMessages.process(candidate)));
      }
      case IsrBatch batch -> {
        IsrChanges.Builder all = message.getIsrBatchBuilder();
        batch.changes().forEach(change -> all.addChanges(toMessage(change).getAlterIsr()));
        batch.elections().forEach(election -> all.addElections(toMessage(election).getElect()));
      }
      case ShardBatch batch -> {
        ShardChanges.Builder all = message.getShardBatchBuilder();
        batch.parts().forEach(part -> all.addParts(toMessage(part)));
      }
      case IsrChange.Elect change ->
          message
              .getElectBuilder()
              .setShard(change.shard())
              .setEpoch(change.epoch())
              .addAllKnownEnds(endMessages(change.knownEnds()));
      case IsrChange.Resign change ->
          message
              .getResignBuilder()
              .setShard(change.shard())
              .setLeader(change.leader())
              .setEpoch(change.epoch());
      case IsrChange.Transfer change ->
          message.setTransfer(leaderChange(change.shard(), change.epoch(), change.target()));
      case IsrChange.ForceLeader change ->
          message.setForceLeader(leaderChange(change.shard(), change.epoch(), change.target()));
      case SplitChange.PlanSplit change -> {
        Key at = change.at();
        message
            .getPlanSplitBuilder()
            .setShard(change.shard())
            .setAt(at == null ? ByteString.EMPTY : ByteString.copyFrom(at.toByteArray()));
      }
      case SplitChange.Split change ->
          message
              .getSplitBuilder()
              .setShard(change.shard())
              .setLeader(change.leader())
              .setEpoch(change.epoch())
              .setExpectedVersion(change.expectedVersion())
              .setLastEpoch(change.lastEpoch())
              .setEndOffset(change.endOffset())
              .setLastCrc(change.lastCrc());
      case MergeChange.PlanMerge change -> {
        PlanMerge.Builder plan = message.getPlanMergeBuilder().setShard(change.shard());
        if (change.plan() != null) {
          plan.setPlan(MetadataMessages.mergePlan(change.plan()));
        }
      }
      case MergeChange.Merge change ->
          message
              .getMergeBuilder()
              .setShard(change.shard())
              .setLeader(change.leader())
              .setEpoch(change.epoch())
              .setExpectedVersion(change.expectedVersion())
              .setLastEpoch(change.lastEpoch())
              .setEndOffset(change.endOffset());
      case ReplicaChange.CreateShard change -> message.setCreateShard(createShard(change));
      case ReplicaChange.CreateShards change ->
          message
              .getCreateShardsBuilder()
              .addAllShards(change.shards().stream().map(ChangeMessages::createShard).toList());
      case ReplicaChange.AddReplica change ->
          message
              .getAddReplicaBuilder()
              .setShard(change.shard())
              .setAdding(change.adding())
              .setRemoving(change.removing());
      case ReplicaChange.CancelAdd change -> message.getCancelAddBuilder().setShard(change.shard());
      case ReplicaChange.RemoveReplica change ->
          message.getRemoveReplicaBuilder().setShard(change.shard()).setRemoving(change.removing());
      case ChangeSetting change ->
          message.setChangeSetting(MetadataMessages.setting(change.setting(), change.value()));
      case AssignId change -> message.setAssignId(change.randomId());
      case FeatureLevel.Raise change ->
          message
              .getRaiseLevelBuilder()
              .setLevel(change.level())
              .setByOperator(change.byOperator());
    }
    return message;
  }

  private static CreateShard createShard(ReplicaChange.CreateShard create) {
    return CreateShard.newBuilder()
        .setShard(create.shard())
        .setStart(ByteString.copyFrom(create.start().toByteArray()))
        .addAllReplicas(create.replicas())
        .setLastEpoch(create.lastEpoch())
        .build();
  }

  private static ReplicaChange.CreateShard createShard(CreateShard message) {
    return new ReplicaChange.CreateShard(
        message.getShard(),
        Key.of(message.getStart().toByteArray()),
        message.getReplicasList(),
        message.getLastEpoch());
  }

  private static ProcessChange processChange(ProcessId process, List<LogEnd> knownEnds) {
    return ProcessChange.newBuilder()
        .setProcess(MetadataMessages.process(process))
        .addAllKnownEnds(endMessages(knownEnds))
        .build();
  }

  private static List<io.cairn.replication.metadata.v1.LogEnd> endMessages(List<LogEnd> ends) {
    return ends.stream()
        .map(end ->
            io.cairn.replication.metadata.v1.LogEnd.newBuilder()
                .setShard(end.shard())
                .setNodeId(end.nodeId())
                .setLastEpoch(end.lastEpoch())
                .setDurableEndOffset(end.durableEndOffset())
                .build())
        .toList();
  }

  private static LeaderChange leaderChange(int shard, long epoch, int target) {
    return LeaderChange.newBuilder().setShard(shard).setEpoch(epoch).setTarget(target).build();
  }

  static MetadataChange fromMessage(MetadataChangeMessage message) {
    return switch (message.getChangeCase()) {
      case REGISTER -> register(message.getRegister());
      case READY ->
          new NodeChange.Ready(
              MetadataMessages.process(message.getReady().getProcess()),
              knownEnds(message.getReady().getKnownEndsList()));
      case FAILED ->
          new NodeChange.Failed(
              MetadataMessages.process(message.getFailed().getProcess()),
              knownEnds(message.getFailed().getKnownEndsList()));
      case REMOVE_NODE -> new NodeChange.Remove(message.getRemoveNode().getNodeId());
      case LEAVE ->
          new NodeChange.Leave(message.getLeave().getNodeId(), message.getLeave().getLeaving());
      case ALTER_ISR -> alterIsr(message.getAlterIsr());
      case ISR_BATCH ->
          new IsrBatch(
              message.getIsrBatch().getChangesList().stream()
                  .map(ChangeMessages::alterIsr)
                  .toList(),
              message.getIsrBatch().getElectionsList().stream()
                  .map(ChangeMessages::elect)
                  .toList());
      case SHARD_BATCH ->
          new ShardBatch(
              message.getShardBatch().getPartsList().stream().map(ChangeMessages::part).toList());
      case TRANSFER -> {
        LeaderChange transfer = message.getTransfer();
        yield new IsrChange.Transfer(
            transfer.getShard(), transfer.getEpoch(), transfer.getTarget());
      }
      case FORCE_LEADER -> {
        LeaderChange force = message.getForceLeader();
        yield new IsrChange.ForceLeader(force.getShard(), force.getEpoch(), force.getTarget());
      }
      case ELECT -> elect(message.getElect());
      case RESIGN -> {
        Resign resign = message.getResign();
        yield new IsrChange.Resign(resign.getShard(), resign.getLeader(), resign.getEpoch());
      }
      case CREATE_SHARD -> createShard(message.getCreateShard());
      case PLAN_SPLIT -> {
        ByteString at = message.getPlanSplit().getAt();
        yield new SplitChange.PlanSplit(
            message.getPlanSplit().getShard(), at.isEmpty() ? null : Key.of(at.toByteArray()));
      }
      case SPLIT -> {
        Split split = message.getSplit();
        yield new SplitChange.Split(
            split.getShard(),
            split.getLeader(),
            split.getEpoch(),
            split.getExpectedVersion(),
            split.getLastEpoch(),
            split.getEndOffset(),
            split.getLastCrc());
      }
      case PLAN_MERGE -> {
        PlanMerge plan = message.getPlanMerge();
        yield new MergeChange.PlanMerge(
            plan.getShard(), plan.hasPlan() ? MetadataMessages.mergePlan(plan.getPlan()) : null);
      }
      case MERGE -> {
        Merge merge = message.getMerge();
        yield new MergeChange.Merge(
            merge.getShard(),
            merge.getLeader(),
            merge.getEpoch(),
            merge.getExpectedVersion(),
            merge.getLastEpoch(),
            merge.getEndOffset());
      }
      case CREATE_SHARDS ->
          new ReplicaChange.CreateShards(
              message.getCreateShards().getShardsList().stream()
                  .map(ChangeMessages::createShard)
                  .toList());
      case ADD_REPLICA ->
          new ReplicaChange.AddReplica(
              message.getAddReplica().getShard(),
              message.getAddReplica().getAdding(),
              message.getAddReplica().getRemoving());
      case CANCEL_ADD -> new ReplicaChange.CancelAdd(message.getCancelAdd().getShard());
      case REMOVE_REPLICA ->
          new ReplicaChange.RemoveReplica(
              message.getRemoveReplica().getShard(), message.getRemoveReplica().getRemoving());
      case SET_MIN_INSYNC_REPLICAS ->
          new ChangeSetting(
              ClusterSetting.MIN_INSYNC_REPLICAS,
              MetadataMessages.firstMinInsyncReplicas(
                  message.getSetMinInsyncReplicas().getReplicas()));
      case SET_READ_LEASE ->
          new ChangeSetting(ClusterSetting.READ_LEASE, message.getSetReadLease().getMillis());
      case CHANGE_SETTING ->
          new ChangeSetting(
              MetadataMessages.setting(message.getChangeSetting()),
              message.getChangeSetting().getValue());
      case ASSIGN_ID -> new AssignId(message.getAssignId());
      case RAISE_LEVEL ->
          new FeatureLevel.Raise(
              message.getRaiseLevel().getLevel(), message.getRaiseLevel().getByOperator());
      case CHANGE_NOT_SET -> throw MetadataCodec.unknown("has a change");
    };
  }

  private static ShardBatch.Part part(MetadataChangeMessage message) {
    if (fromMessage(message) instanceof ShardBatch.Part part) {
      return part;
    }
    throw MetadataCodec.unknown("has a part of a batch");
  }

  private static NodeChange.Register register(Register message) {
    return new NodeChange.Register(
        MetadataMessages.process(message.getProcess()),
        message.getEndpointsList(),
        message.getSeenVersion(),
        MetadataMessages.release(message.getRelease()),
        message.getZone(),
        message.getHasData());
  }

  private static List<LogEnd> knownEnds(List<io.cairn.replication.metadata.v1.LogEnd> messages) {
    return messages.stream()
        .map(end ->
            new LogEnd(
                end.getShard(), end.getNodeId(), end.getLastEpoch(), end.getDurableEndOffset()))
        .toList();
  }

  private static IsrChange.Elect elect(Elect message) {
    return new IsrChange.Elect(
        message.getShard(), message.getEpoch(), knownEnds(message.getKnownEndsList()));
  }

  private static IsrChange.AlterIsr alterIsr(AlterIsr message) {
    List<ProcessId> isr = message.getIsrList().stream().map(MetadataMessages::process).toList();
    return new IsrChange.AlterIsr(
        message.getShard(),
        message.getLeader(),
        message.getEpoch(),
        message.getExpectedVersion(),
        isr);
  }
}
