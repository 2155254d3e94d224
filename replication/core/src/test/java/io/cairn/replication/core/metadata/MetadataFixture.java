package io.cairn.replication.core.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.metadata.ChangeResult.Applied;
import io.cairn.replication.core.metadata.ChangeResult.Refusal;
import io.cairn.replication.core.metadata.ChangeResult.Refused;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;

/** The metadata of a small cluster, with short helpers to change it. */
public final class MetadataFixture {
  static final int SHARD = 0;
  public ClusterMetadata metadata = ClusterMetadata.empty();

  /** Returns live nodes 1 to {@code count}. Each node's disk id is its node id. */
  public static MetadataFixture ofNodes(int count) {
    MetadataFixture fixture = new MetadataFixture();
    for (int nodeId = 1; nodeId <= count; nodeId++) {
      fixture.start(nodeId, nodeId, 1);
    }
    return fixture;
  }

  /** Like {@link #ofNodes}, plus one shard on nodes 1, 2 and 3, led by 1 in epoch 1. */
  public static MetadataFixture ofNodesWithShard(int count) {
    MetadataFixture fixture = ofNodes(count);
    fixture.apply(new ReplicaChange.CreateShard(SHARD, List.of(1, 2, 3), 0));
    return fixture;
  }

  public static UUID disk(long number) {
    return new UUID(0, number);
  }

  public ShardMetadata shard() {
    return shard(SHARD);
  }

  public ShardMetadata shard(int number) {
    return shard(metadata, number);
  }

  public static ShardMetadata shard(ClusterMetadata metadata, int number) {
    return Invariant.checkPresent(metadata.shards().get(number), "a shard");
  }

  static NodeMetadata node(ClusterMetadata metadata, int nodeId) {
    return Invariant.checkPresent(metadata.nodes().get(nodeId), "a node");
  }

  public List<Integer> isr() {
    return shard().isr().stream().map(IsrMember::nodeId).toList();
  }

  public void apply(MetadataChange change) {
    ChangeResult result = metadata.apply(change);
    assertThat(result).isInstanceOf(Applied.class);
    metadata = ((Applied) result).metadata();
  }

  void refuse(MetadataChange change, Refusal refusal) {
    ChangeResult result = metadata.apply(change);
    assertThat(result).isInstanceOf(Refused.class);
    assertThat(((Refused) result).refusal()).isEqualTo(refusal);
  }

  NodeChange.Register register(int nodeId, long disk, long incarnation) {
    return new NodeChange.Register(
        new ProcessId(nodeId, disk(disk), incarnation),
        List.of("n" + nodeId + ":7401"),
        metadata.version(),
        Release.UNKNOWN);
  }

  void start(int nodeId, long disk, long incarnation) {
    apply(register(nodeId, disk, incarnation));
    ready(nodeId);
  }

  /** Returns three nodes at the newest level, with a shard that node 1 leads in epoch 1. */
  public static MetadataFixture atNewestLevel() {
    MetadataFixture fixture = ofNodes(3);
    List.of(1, 2, 3).forEach(fixture::restart);
    fixture.apply(
        new ReplicaChange.CreateShards(
            List.of(new ReplicaChange.CreateShard(SHARD, List.of(1, 2, 3), 0))));
    return fixture;
  }

  /** Starts another process on the node's disk, with a release that knows all levels. */
  public void restart(int nodeId) {
    NodeMetadata node = node(metadata, nodeId);
    apply(
        new NodeChange.Register(
            new ProcessId(nodeId, node.storeId(), node.incarnation() + 1),
            node.endpoints(),
            metadata.version(),
            new Release("", 1, FeatureLevel.NEWEST)));
    ready(nodeId);
  }

  void ready(int nodeId, LogEnd... ends) {
    NodeMetadata node = node(metadata, nodeId);
    apply(new NodeChange.Ready(node.process(), List.of(ends)));
  }

  void fail(int nodeId, LogEnd... ends) {
    NodeMetadata node = node(metadata, nodeId);
    apply(new NodeChange.Failed(node.process(), List.of(ends)));
  }

  /** Returns a proposal of the current leader, with the current processes of these nodes. */
  IsrChange.AlterIsr alterIsr(Integer... nodeIds) {
    List<ProcessId> isr =
        Arrays.stream(nodeIds)
            .map(nodeId -> node(metadata, nodeId))
            .map(node -> new ProcessId(node.nodeId(), node.storeId(), node.incarnation()))
            .toList();
    ShardMetadata shard = shard();
    return new IsrChange.AlterIsr(SHARD, shard.leader(), shard.epoch(), shard.version(), isr);
  }
}
