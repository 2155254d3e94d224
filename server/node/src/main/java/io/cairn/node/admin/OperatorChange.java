package io.cairn.node.admin;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ChangeSetting;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.replication.core.metadata.FeatureLevel;
import io.cairn.replication.core.metadata.IsrChange;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.MetadataQuorum;
import io.cairn.replication.core.metadata.NodeChange;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ReplicaChange;
import io.cairn.replication.core.metadata.ShardBatch;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.metadata.SplitChange;
import io.cairn.replication.core.record.Key;
import io.cairn.v1.AddReplicas;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.ChangeResponse;
import io.cairn.v1.RemoveReplicas;
import io.cairn.v1.ResponseHeader;
import io.cairn.v1.SetSetting;
import io.cairn.v1.TransferLeadership;
import io.grpc.stub.StreamObserver;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Turns an operator's request into metadata changes, often one for each shard. They are proposed as
 * one {@link ShardBatch} if that will be accepted. Otherwise they are proposed one after the other:
 * the first refusal ends the request, and the changes before it stay.
 */
final class OperatorChange {
  private final MetadataQuorum quorum;
  private final Set<Integer> aside;
  private final ResponseHeader header;
  private final StreamObserver<ChangeResponse> observer;
  private final ClusterMetadata metadata;

  /**
   * @param aside the running nodes that stand aside because of a bad link or disk
   */
  OperatorChange(
      MetadataQuorum quorum,
      Set<Integer> aside,
      ResponseHeader header,
      StreamObserver<ChangeResponse> observer) {
    this.quorum = quorum;
    this.aside = aside;
    this.header = header;
    this.observer = observer;
    metadata = quorum.current();
  }

  void begin(ChangeRequest request) {
    try {
      checkNotAside(request);
      propose(changes(request));
    } catch (IllegalArgumentException wrong) {
      refuse(String.valueOf(wrong.getMessage()));
    }
  }

  /**
   * Refuses to remove a node that stands aside, or to make it a leader. The check is made here,
   * because the metadata cannot tell such a node from one that has stopped.
   */
  private void checkNotAside(ChangeRequest request) {
    String repair = "repair the cause first, which `cairn cluster status` names.";
    checkNotAside(request.getRemoveNode().getNodeId(), "stop it first.");
    checkNotAside(request.getTransfer().getTo(), repair);
    checkNotAside(request.getForceLeader().getNodeId(), repair);
  }

  private void checkNotAside(int nodeId, String cure) {
    NodeMetadata node = metadata.nodes().get(nodeId);
    if (node != null && !node.alive() && aside.contains(nodeId)) {
      throw new IllegalArgumentException(
          "Node " + nodeId + " is running, but stands aside: " + cure);
    }
  }

  private List<? extends MetadataChange> changes(ChangeRequest request) {
    return switch (request.getChangeCase()) {
      case ADD_REPLICAS -> add(request.getAddReplicas());
      case REMOVE_REPLICAS -> remove(request.getRemoveReplicas());
      case TRANSFER -> transfer(request.getTransfer());
      case FORCE_LEADER ->
          request.getForceLeader().getAcceptDataLoss()
              ? shards(List.of(request.getForceLeader().getShard()), shard -> true)
                  .map(shard ->
                      new IsrChange.ForceLeader(
                          shard.shard(), shard.epoch(), request.getForceLeader().getNodeId()))
                  .toList()
              : List.of();
      case REMOVE_NODE -> List.of(new NodeChange.Remove(request.getRemoveNode().getNodeId()));
      case SET_SETTING -> List.of(setting(request.getSetSetting()));
      case RAISE_LEVEL -> List.of(new FeatureLevel.Raise(request.getRaiseLevel().getLevel(), true));
      case CANCEL_ADDING ->
          shards(request.getCancelAdding().getShardsList(), shard -> shard.pending() != null)
              .map(shard -> new ReplicaChange.CancelAdd(shard.shard()))
              .toList();
      case SPLIT_SHARD -> split(Key.of(request.getSplitShard().getAt().toByteArray()));
      case DRAIN_NODE ->
          List.of(
              new NodeChange.Leave(
                  request.getDrainNode().getNodeId(), !request.getDrainNode().getCancel()));
      case CHANGE_NOT_SET -> List.of();
    };
  }

  private List<SplitChange> split(Key at) {
    boolean cancel = at.length() == 0;
    return metadata.shards().values().stream()
        .filter(
            shard -> cancel ? shard.keys().splitAt() != null : metadata.keysOf(shard).contains(at))
        .<SplitChange>map(shard -> new SplitChange.PlanSplit(shard.shard(), cancel ? null : at))
        .toList();
  }

  private static ChangeSetting setting(SetSetting request) {
    ClusterSetting setting = ClusterSetting.byTitleOrNull(request.getName());
    if (setting == null) {
      throw new IllegalArgumentException("There is no setting " + request.getName() + ".");
    }
    return new ChangeSetting(setting, SettingText.parse(setting, request.getValue()));
  }

  private void propose(List<? extends MetadataChange> changes) {
    if (changes.isEmpty()) {
      refuse(
          metadata.shards().isEmpty()
              ? "The cluster has no shards yet: wait until all of its first nodes run."
              : "There is nothing to change: no shard matches the request.");
    } else {
      next(new ArrayDeque<>(batchedIfAccepted(changes)), metadata);
    }
  }

  private List<? extends MetadataChange> batchedIfAccepted(List<? extends MetadataChange> changes) {
    if (changes.size() == 1 || !changes.stream().allMatch(ShardBatch.Part.class::isInstance)) {
      return changes;
    }
    ShardBatch batch = new ShardBatch(changes.stream().map(ShardBatch.Part.class::cast).toList());
    return metadata.apply(batch) instanceof ChangeResult.Applied ? List.of(batch) : changes;
  }

  /** Returns the shards in {@code named}. If it is empty, returns all that match the predicate. */
  private Stream<ShardMetadata> shards(
      Collection<Integer> named, Predicate<ShardMetadata> qualifies) {
    return metadata.shards().values().stream()
        .filter(shard -> named.isEmpty() ? qualifies.test(shard) : named.contains(shard.shard()));
  }

  private List<ReplicaChange.AddReplica> add(AddReplicas request) {
    int replacing = request.getReplacing();
    return shards(
            request.getShardsList(),
            shard ->
                !shard.involves(request.getNodeId())
                    && (replacing == NodeMetadata.NONE || shard.replicas().contains(replacing)))
        .map(shard -> new ReplicaChange.AddReplica(shard.shard(), request.getNodeId(), replacing))
        .toList();
  }

  private List<ReplicaChange.RemoveReplica> remove(RemoveReplicas request) {
    return shards(request.getShardsList(), shard -> shard.replicas().contains(request.getNodeId()))
        .map(shard -> new ReplicaChange.RemoveReplica(shard.shard(), request.getNodeId()))
        .toList();
  }

  private List<IsrChange.Transfer> transfer(TransferLeadership request) {
    return shards(
            request.getShardsList(),
            shard -> request.getFrom() == NodeMetadata.NONE || shard.leader() == request.getFrom())
        .flatMap(shard ->
            target(shard, request.getTo())
                .map(to -> new IsrChange.Transfer(shard.shard(), shard.epoch(), to)))
        .toList();
  }

  private Stream<Integer> target(ShardMetadata shard, int to) {
    if (to != NodeMetadata.NONE) {
      return shard.leader() == to ? Stream.empty() : Stream.of(to);
    }
    return shard.isr().stream()
        .map(member -> member.nodeId())
        .filter(nodeId -> nodeId != shard.leader())
        .filter(nodeId -> {
          NodeMetadata node = metadata.nodes().get(nodeId);
          return node != null && node.alive();
        })
        .limit(1);
  }

  private void next(Deque<MetadataChange> changes, ClusterMetadata known) {
    MetadataChange change = changes.poll();
    if (change == null) {
      observer.onNext(
          ChangeResponse.newBuilder().setHeader(header).setVersion(known.version()).build());
      observer.onCompleted();
    } else if (isPlanned(change, known)) {
      // This split seems to be planned already. Planning it again would raise the shard's version,
      // and so void the leader's own changes, among them the split. But this node's metadata may be
      // stale, so propose a no-op, whose answer has the current metadata, and check again.
      submit(
          new FeatureLevel.Raise(known.level(), false),
          agreed -> {
            if (!isPlanned(change, agreed)) {
              changes.addFirst(change);
            }
            next(changes, agreed);
          });
    } else {
      submit(change, agreed -> next(changes, agreed));
    }
  }

  private static boolean isPlanned(MetadataChange change, ClusterMetadata known) {
    if (!(change instanceof SplitChange.PlanSplit plan)) {
      return false;
    }
    ShardMetadata shard = known.shards().get(plan.shard());
    return shard != null && plan.at() != null && Objects.equals(plan.at(), shard.keys().splitAt());
  }

  @SuppressWarnings("FutureReturnValueIgnored") // its callback handles both endings
  private void submit(MetadataChange change, Consumer<ClusterMetadata> then) {
    quorum
        .propose(change)
        .whenComplete((result, failed) -> {
          if (failed != null) {
            observer.onError(
                FailureStatus.ofWrite(
                        Failure.METADATA_UNAVAILABLE,
                        "The metadata quorum gave no answer: "
                            + failed.getMessage()
                            + ". Look at the cluster's status before you try again.")
                    .toException());
          } else {
            switch (result) {
              case ChangeResult.Applied applied -> then.accept(applied.metadata());
              case ChangeResult.Refused refused -> refuse(refused.sentence() + ".");
            }
          }
        });
  }

  private void refuse(String sentence) {
    observer.onError(FailureStatus.ofWrite(Failure.CHANGE_REFUSED, sentence).toException());
  }
}
