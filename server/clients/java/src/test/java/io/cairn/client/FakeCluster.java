package io.cairn.client;

import com.google.protobuf.ByteString;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.api.KeyRanges;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.Limits;
import io.cairn.v1.NodeDescription;
import io.cairn.v1.ResponseHeader;
import io.cairn.v1.ShardDescription;
import io.cairn.v1.Value;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The metadata and the data of a cluster of fake nodes. Each node may use it on its own threads.
 */
final class FakeCluster {

  static final int NOBODY = -1;

  final List<FakeNode> nodes = new ArrayList<>();
  final NavigableMap<ByteString, Value> data =
      new ConcurrentSkipListMap<>(ByteString.unsignedLexicographicalComparator());

  /** Versions of the writes that were applied, by client id and sequence. */
  final Map<List<Long>, Long> done = new ConcurrentHashMap<>();

  /** The changes of all shards, for {@link FakeFeed}. */
  final List<FakeFeed.Logged> log = new CopyOnWriteArrayList<>();

  /** The index of a node that the metadata lists as failed. */
  volatile int aside = NOBODY;

  /** The index of the only node with replicas; {@link #NOBODY} if all nodes have them. */
  volatile int onlyReplica = NOBODY;

  long version = 1;
  private final int[] leaders;
  private final long[] epochs;

  /** Shard 0 has the keys before k10, shard 1 those before k20, and so on. */
  final KeyRanges ranges;

  /** A cluster whose first node leads all shards. */
  FakeCluster(int shards) {
    ranges =
        KeyRanges.of(
            IntStream.range(0, shards)
                .mapToObj(shard -> ClientFixture.bytes(shard == 0 ? "" : "k" + shard + "0"))
                .toList());
    leaders = new int[shards];
    epochs = new long[shards];
    Arrays.fill(epochs, 1);
  }

  /** Makes a node the leader of a shard. All nodes know it at once. */
  void lead(int shard, int node) {
    leaders[shard] = node;
    epochs[shard]++;
    version++;
  }

  /** Changes a key and notifies the change feeds; a null value deletes it. */
  void change(ByteString key, @Nullable Value value) {
    if (value == null) {
      data.remove(key);
    } else {
      data.put(key, value);
    }
    log.add(new FakeFeed.Logged(key, value));
    nodes.forEach(node -> node.feed.onLogged());
  }

  void leadAll(int node) {
    for (int shard = 0; shard < leaders.length; shard++) {
      lead(shard, node);
    }
  }

  int shardOf(ByteString key) {
    return ranges.indexOf(key.toByteArray());
  }

  int shardCount() {
    return leaders.length;
  }

  boolean leads(FakeNode node, int shard) {
    return leaders[shard] == nodes.indexOf(node);
  }

  /** The failure that a node reports if it does not lead a shard. */
  FailureStatus notLeader(int shard) {
    int leader = leaders[shard];
    return leader == NOBODY
        ? FakeNode.status(Failure.NOT_LEADER)
        : hint(nodes.get(leader).address, leader + 1, epochs[shard]);
  }

  static FailureStatus hint(String address, int nodeId, long epoch) {
    return FakeNode.status(Failure.NOT_LEADER)
        .withMetadata(
            Map.of(
                "leader",
                address,
                "leader-node",
                Integer.toString(nodeId),
                "epoch",
                Long.toString(epoch)));
  }

  /** Node ids count from 1. */
  DescribeResponse describe(FakeNode by) {
    DescribeResponse.Builder answer =
        DescribeResponse.newBuilder()
            .setHeader(
                ResponseHeader.newBuilder()
                    .setClusterId(by.clusterId)
                    .setNodeId(Integer.toString(nodes.indexOf(by) + 1)))
            .setVersion(version)
            .mergeFrom(by.announced)
            .setLimits(
                Limits.newBuilder()
                    .setMaxMessageBytes(4 << 20)
                    .setMaxKeyBytes(64 << 10)
                    .setMaxValueBytes(by.maxValueBytes));
    for (int node = 0; node < nodes.size(); node++) {
      answer.addNodes(
          NodeDescription.newBuilder()
              .setNodeId(node + 1)
              .setClientAddress(nodes.get(node).address)
              .setAlive(node != aside));
    }
    for (int shard = 0; shard < leaders.length; shard++) {
      ShardDescription.Builder described =
          ShardDescription.newBuilder()
              .setShard(shard)
              .setStart(ByteString.copyFrom(ranges.start(shard)))
              .setLeader(leaders[shard] + 1)
              .setEpoch(epochs[shard])
              .setHighWatermark(by.offset);
      for (int node = 0; node < nodes.size(); node++) {
        if (onlyReplica == NOBODY || onlyReplica == node) {
          described.addReplicas(node + 1);
        }
      }
      answer.addShards(described);
    }
    return answer.build();
  }
}
