package io.cairn.replication.core.metadata;

import io.cairn.replication.core.record.Key;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/** Random changes of cluster metadata: valid ones and stale ones. */
public final class RandomChanges {
  private RandomChanges() {}

  /** Returns a change of a cluster that has shards; it may be refused. */
  public static MetadataChange next(Random random, ClusterMetadata metadata) {
    int nodeId = 1 + random.nextInt(6);
    NodeMetadata node = metadata.nodes().get(nodeId);
    List<ShardMetadata> shards = metadata.shardsByKey();
    int place = random.nextInt(shards.size());
    ShardMetadata shard = shards.get(place);
    if (node == null) {
      return new NodeChange.Register(
          new ProcessId(nodeId, MetadataFixture.disk(nodeId), 1),
          List.of(),
          metadata.version(),
          release(random, metadata));
    }
    int number = shard.shard();
    long end = 10 * metadata.version(); // logs grow
    return switch (random.nextInt(22)) {
      case 0 ->
          new NodeChange.Register(
              new ProcessId(
                  nodeId,
                  random.nextInt(4) == 0
                      ? MetadataFixture.disk(10 * nodeId + random.nextInt(2))
                      : node.storeId(),
                  node.incarnation() + 1 - random.nextInt(2)),
              List.of(),
              metadata.version() - random.nextInt(2),
              release(random, metadata),
              random.nextInt(4) == 0 ? "rack" + random.nextInt(3) : "",
              random.nextBoolean());
      case 1, 2, 3 -> new NodeChange.Ready(node.process(), ends(random));
      case 4 -> new NodeChange.Failed(node.process(), ends(random));
      case 5 ->
          random.nextBoolean()
              ? new NodeChange.Remove(nodeId)
              : new NodeChange.Leave(nodeId, random.nextBoolean());
      case 6 -> new IsrChange.Transfer(number, shard.epoch(), nodeId);
      case 7 -> new IsrChange.ForceLeader(number, shard.epoch(), nodeId);
      case 8 -> new ReplicaChange.AddReplica(number, nodeId, random.nextInt(7));
      case 9 -> new ReplicaChange.CancelAdd(number);
      case 10 -> new ReplicaChange.RemoveReplica(number, nodeId);
      case 11 -> new FeatureLevel.Raise(metadata.level() + random.nextInt(3), random.nextBoolean());
      case 12 -> {
        ClusterSetting[] settings = ClusterSetting.values();
        yield new ChangeSetting(settings[random.nextInt(settings.length)], random.nextInt(4));
      }
      case 13 -> new SplitChange.PlanSplit(number, splitAt(random));
      case 14 ->
          new SplitChange.Split(
              number,
              shard.leader(),
              shard.epoch(),
              shard.version() - random.nextInt(6) / 5,
              shard.epoch(),
              end + random.nextInt(10),
              random.nextInt());
      case 15 ->
          new MergeChange.PlanMerge(
              number,
              random.nextInt(9) == 0
                  ? null
                  : ShardKeys.MergePlan.of(
                      shard,
                      shards.get(Math.abs(place + 1 - 2 * random.nextInt(2)) % shards.size()),
                      end + random.nextInt(500)));
      case 16 ->
          new MergeChange.Merge(
              number,
              shard.leader(),
              shard.epoch(),
              shard.version() - random.nextInt(6) / 5,
              shard.epoch(),
              end + random.nextInt(10));
      default -> alterIsr(random, metadata, shard);
    };
  }

  private static @Nullable Key splitAt(Random random) {
    return random.nextInt(5) == 0 ? null : Key.of(new byte[] {(byte) random.nextInt(256)});
  }

  /**
   * Returns a release that usually supports the cluster's feature level, so that the cluster can be
   * upgraded now and then.
   */
  private static Release release(Random random, ClusterMetadata metadata) {
    int oldest = Math.max(1, metadata.level() + 1 - random.nextInt(3));
    return new Release("1." + oldest, oldest, oldest + 1);
  }

  private static List<LogEnd> ends(Random random) {
    return List.of(
        new LogEnd(0, 1 + random.nextInt(5), random.nextInt(3), random.nextInt(9)),
        new LogEnd(1, 1 + random.nextInt(5), random.nextInt(3), random.nextInt(9)));
  }

  private static MetadataChange alterIsr(
      Random random, ClusterMetadata metadata, ShardMetadata shard) {
    List<ProcessId> isr = new ArrayList<>();
    for (NodeMetadata node : metadata.nodes().values()) {
      boolean mayBe = shard.involves(node.nodeId()) || random.nextInt(20) == 0;
      if (node.nodeId() == shard.leader() || (mayBe && random.nextInt(3) > 0)) {
        isr.add(new ProcessId(node.nodeId(), node.storeId(), node.incarnation()));
      }
    }
    return new IsrChange.AlterIsr(
        shard.shard(), shard.leader(), shard.epoch(), shard.version(), isr);
  }
}
