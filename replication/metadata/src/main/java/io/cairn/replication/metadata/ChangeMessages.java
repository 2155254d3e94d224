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
import io.cairn.replication.metadata.v1.AddReplica;
import io.cairn.replication.metadata.v1.AlterIsr;
import io.cairn.replication.metadata.v1.CancelAdd;
import io.cairn.replication.metadata.v1.CreateShard;
import io.cairn.replication.metadata.v1.CreateShards;
import io.cairn.replication.metadata.v1.Elect;
import io.cairn.replication.metadata.v1.IsrChanges;
import io.cairn.replication.metadata.v1.LeaderChange;
import io.cairn.replication.metadata.v1.Leave;
import io.cairn.replication.metadata.v1.Merge;
import io.cairn.replication.metadata.v1.MetadataChangeMessage;
import io.cairn.replication.metadata.v1.PlanMerge;
import io.cairn.replication.metadata.v1.PlanSplit;
import io.cairn.replication.metadata.v1.Process;
import io.cairn.replication.metadata.v1.ProcessChange;
import io.cairn.replication.metadata.v1.RaiseLevel;
import io.cairn.replication.metadata.v1.Register;
import io.cairn.replication.metadata.v1.RemoveNode;
import io.cairn.replication.metadata.v1.RemoveReplica;
import io.cairn.replication.metadata.v1.Resign;
import io.cairn.replication.metadata.v1.ShardChanges;
import io.cairn.replication.metadata.v1.Split;
import java.util.List;
import java.util.UUID;

/** Converts a {@link MetadataChange} to its message and back. */
final class ChangeMessages {
  private static final MetadataChange.Visitor<MetadataChangeMessage.Builder> ENCODER =
      new Encoder();

  private ChangeMessages() {}

  static MetadataChangeMessage.Builder toMessage(MetadataChange change) {
    return change.accept(ENCODER);
  }

  private static final class Encoder
      implements MetadataChange.Visitor<MetadataChangeMessage.Builder> {
    private static MetadataChangeMessage.Builder message() {
      return MetadataChangeMessage.newBuilder();
    }

    @Override
    public MetadataChangeMessage.Builder register(NodeChange.Register change) {
      return message()
          .setRegister(
              Register.newBuilder()
                  .setProcess(
                      MetadataMessages.process(
                          change.nodeId(), change.storeId(), change.incarnation()))
                  .addAllEndpoints(change.endpoints())
                  .setSeenVersion(change.seenVersion())
                  .setRelease(MetadataMessages.release(change.release()))
                  .setZone(change.zone())
                  .setHasData(change.hasData()));
    }

    @Override
    public MetadataChangeMessage.Builder ready(NodeChange.Ready change) {
      return message()
          .setReady(
              processChange(
                  change.nodeId(), change.storeId(), change.incarnation(), change.knownEnds()));
    }

    @Override
    public MetadataChangeMessage.Builder failed(NodeChange.Failed change) {
      return message()
          .setFailed(
              processChange(
                  change.nodeId(), change.storeId(), change.incarnation(), change.knownEnds()));
    }

    @Override
    public MetadataChangeMessage.Builder removeNode(NodeChange.Remove change) {
      return message().setRemoveNode(RemoveNode.newBuilder().setNodeId(change.nodeId()));
    }

    @Override
    public MetadataChangeMessage.Builder leave(NodeChange.Leave change) {
      return message()
          .setLeave(Leave.newBuilder().setNodeId(change.nodeId()).setLeaving(change.leaving()));
    }

    @Override
    public MetadataChangeMessage.Builder alterIsr(IsrChange.AlterIsr change) {
      AlterIsr.Builder alterIsr =
          AlterIsr.newBuilder()
              .setShard(change.shard())
              .setLeader(change.leader())
              .setEpoch(change.epoch())
              .setExpectedVersion(change.expectedVersion());
      for (ProcessId candidate : change.isr()) {
        alterIsr.addIsr(
            MetadataMessages.process(
                candidate.nodeId(), candidate.storeId(), candidate.incarnation()));
      }
      return message().setAlterIsr(alterIsr);
    }

    @Override
    public MetadataChangeMessage.Builder isrBatch(IsrBatch batch) {
      IsrChanges.Builder all = IsrChanges.newBuilder();
      batch.changes().forEach(change -> all.addChanges(alterIsr(change).getAlterIsr()));
      batch.elections().forEach(election -> all.addElections(elect(election).getElect()));
      return message().setIsrBatch(all);
    }

    @Override
    public MetadataChangeMessage.Builder shardBatch(ShardBatch batch) {
      ShardChanges.Builder all = ShardChanges.newBuilder();
      batch.parts().forEach(part -> all.addParts(toMessage(part)));
      return message().setShardBatch(all);
    }

    @Override
    public MetadataChangeMessage.Builder elect(IsrChange.Elect change) {
      return message()
          .setElect(
              Elect.newBuilder()
                  .setShard(change.shard())
                  .setEpoch(change.epoch())
                  .addAllKnownEnds(endMessages(change.knownEnds())));
    }

    @Override
    public MetadataChangeMessage.Builder resign(IsrChange.Resign change) {
      return message()
          .setResign(
              Resign.newBuilder()
                  .setShard(change.shard())
                  .setLeader(change.leader())
                  .setEpoch(change.epoch()));
    }

    @Override
    public MetadataChangeMessage.Builder transfer(IsrChange.Transfer change) {
      return message().setTransfer(leaderChange(change.shard(), change.epoch(), change.target()));
    }

    @Override
    public MetadataChangeMessage.Builder forceLeader(IsrChange.ForceLeader change) {
      return message()
          .setForceLeader(leaderChange(change.shard(), change.epoch(), change.target()));
    }

    @Override
    public MetadataChangeMessage.Builder planSplit(SplitChange.PlanSplit change) {
      Key at = change.at();
      return message()
          .setPlanSplit(
              PlanSplit.newBuilder()
                  .setShard(change.shard())
                  .setAt(at == null ? ByteString.EMPTY : ByteString.copyFrom(at.toByteArray())));
    }

    @Override
    public MetadataChangeMessage.Builder split(SplitChange.Split change) {
      return message()
          .setSplit(
              Split.newBuilder()
                  .setShard(change.shard())
                  .setLeader(change.leader())
                  .setEpoch(change.epoch())
                  .setExpectedVersion(change.expectedVersion())
                  .setLastEpoch(change.lastEpoch())
                  .setEndOffset(change.endOffset())
                  .setLastCrc(change.lastCrc()));
    }

    @Override
    public MetadataChangeMessage.Builder planMerge(MergeChange.PlanMerge change) {
      PlanMerge.Builder plan = PlanMerge.newBuilder().setShard(change.shard());
      if (change.plan() != null) {
        plan.setPlan(MetadataMessages.mergePlan(change.plan()));
      }
      return message().setPlanMerge(plan);
    }

    @Override
    public MetadataChangeMessage.Builder merge(MergeChange.Merge change) {
      return message()
          .setMerge(
              Merge.newBuilder()
                  .setShard(change.shard())
                  .setLeader(change.leader())
                  .setEpoch(change.epoch())
                  .setExpectedVersion(change.expectedVersion())
                  .setLastEpoch(change.lastEpoch())
                  .setEndOffset(change.endOffset()));
    }

    @Override
    public MetadataChangeMessage.Builder createShard(ReplicaChange.CreateShard change) {
      return message().setCreateShard(ChangeMessages.createShard(change));
    }

    @Override
    public MetadataChangeMessage.Builder createShards(ReplicaChange.CreateShards change) {
      return message()
          .setCreateShards(
              CreateShards.newBuilder()
                  .addAllShards(
                      change.shards().stream().map(ChangeMessages::createShard).toList()));
    }

    @Override
    public MetadataChangeMessage.Builder addReplica(ReplicaChange.AddReplica change) {
      return message()
          .setAddReplica(
              AddReplica.newBuilder()
                  .setShard(change.shard())
                  .setAdding(change.adding())
                  .setRemoving(change.removing()));
    }

    @Override
    public MetadataChangeMessage.Builder cancelAdd(ReplicaChange.CancelAdd change) {
      return message().setCancelAdd(CancelAdd.newBuilder().setShard(change.shard()));
    }

    @Override
    public MetadataChangeMessage.Builder removeReplica(ReplicaChange.RemoveReplica change) {
      return message()
          .setRemoveReplica(
              RemoveReplica.newBuilder().setShard(change.shard()).setRemoving(change.removing()));
    }

    @Override
    public MetadataChangeMessage.Builder changeSetting(ChangeSetting change) {
      return message().setChangeSetting(MetadataMessages.setting(change.setting(), change.value()));
    }

    @Override
    public MetadataChangeMessage.Builder assignId(AssignId change) {
      return message().setAssignId(change.randomId());
    }

    @Override
    public MetadataChangeMessage.Builder raiseLevel(FeatureLevel.Raise change) {
      return message()
          .setRaiseLevel(
              RaiseLevel.newBuilder().setLevel(change.level()).setByOperator(change.byOperator()));
    }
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

  private static ProcessChange processChange(
      int nodeId, UUID storeId, long incarnation, List<LogEnd> knownEnds) {
    return ProcessChange.newBuilder()
        .setProcess(MetadataMessages.process(nodeId, storeId, incarnation))
        .addAllKnownEnds(endMessages(knownEnds))
        .build();
  }

  private static List<io.cairn.replication.metadata.v1.LogEnd> endMessages(List<LogEnd> ends) {
    return ends.stream()
        .map(
            end ->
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
      case READY -> ready(message.getReady());
      case FAILED -> failed(message.getFailed());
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
    Process process = message.getProcess();
    return new NodeChange.Register(
        process.getNodeId(),
        MetadataMessages.storeId(process.getStoreId()),
        process.getIncarnation(),
        message.getEndpointsList(),
        message.getSeenVersion(),
        MetadataMessages.release(message.getRelease()),
        message.getZone(),
        message.getHasData());
  }

  private static NodeChange.Ready ready(ProcessChange message) {
    ProcessId id = processId(message.getProcess());
    List<LogEnd> ends = knownEnds(message.getKnownEndsList());
    return new NodeChange.Ready(id.nodeId(), id.storeId(), id.incarnation(), ends);
  }

  private static NodeChange.Failed failed(ProcessChange message) {
    ProcessId id = processId(message.getProcess());
    List<LogEnd> ends = knownEnds(message.getKnownEndsList());
    return new NodeChange.Failed(id.nodeId(), id.storeId(), id.incarnation(), ends);
  }

  private static ProcessId processId(Process message) {
    UUID storeId = MetadataMessages.storeId(message.getStoreId());
    return new ProcessId(message.getNodeId(), storeId, message.getIncarnation());
  }

  private static List<LogEnd> knownEnds(List<io.cairn.replication.metadata.v1.LogEnd> messages) {
    return messages.stream()
        .map(
            end ->
                new LogEnd(
                    end.getShard(), end.getNodeId(), end.getLastEpoch(), end.getDurableEndOffset()))
        .toList();
  }

  private static IsrChange.Elect elect(Elect message) {
    return new IsrChange.Elect(
        message.getShard(), message.getEpoch(), knownEnds(message.getKnownEndsList()));
  }

  private static IsrChange.AlterIsr alterIsr(AlterIsr message) {
    List<ProcessId> isr = message.getIsrList().stream().map(ChangeMessages::processId).toList();
    return new IsrChange.AlterIsr(
        message.getShard(),
        message.getLeader(),
        message.getEpoch(),
        message.getExpectedVersion(),
        isr);
  }
}
