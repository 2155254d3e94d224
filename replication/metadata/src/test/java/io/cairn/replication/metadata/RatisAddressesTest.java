package io.cairn.replication.metadata;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.cairn.replication.core.TestPorts;
import io.cairn.replication.metadata.RatisOptions.Peer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Members whose addresses differ from those in the quorum's configuration. */
@Tag("cluster")
@Tag("drawn")
@Execution(ExecutionMode.CONCURRENT)
class RatisAddressesTest {
  @TempDir Path directory;

  @Test
  void allMembersMoveWhileNoneRuns() throws Exception {
    try (RatisCluster before = RatisCluster.ofThree(directory)) {
      before.awaitAllKnow(before.apply(Changes.minInsyncReplicas(1)));
    }
    try (RatisCluster after = RatisCluster.ofThree(directory)) {
      int controller = after.controller();
      // A proposal of a member that does not lead must find the leader.
      RatisCluster.applyBy(after.member(controller % 3 + 1), Changes.minInsyncReplicas(2));
      after.awaitAllKnow(
          RatisCluster.applyBy(
              after.member((controller + 1) % 3 + 1), Changes.minInsyncReplicas(3)));
    }
  }

  @Test
  void aMemberMovesWhileTheOthersRun() throws Exception {
    try (RatisCluster cluster = RatisCluster.ofThree(directory)) {
      cluster.awaitAllKnow(cluster.apply(Changes.minInsyncReplicas(1)));
      int moving = cluster.controller();
      cluster.stop(moving);
      Peer place = new Peer(moving, "127.0.0.1", TestPorts.take(1).get(0));
      List<Peer> peers =
          cluster.peers.stream().map(peer -> peer.nodeId() == moving ? place : peer).toList();
      RatisOptions moved =
          RatisCluster.withTiming(
              RatisOptions.of(place, peers, "test", directory.resolve("n" + moving)),
              cluster.options(moving).timing());
      try (RatisMetadata member = RatisCluster.start(moved)) {
        cluster.members().forEach(other -> other.onFound(place));

        RatisCluster.applyBy(member, Changes.minInsyncReplicas(2));

        await().atMost(RatisCluster.LIMIT).until(() -> cluster.any().members().contains(place));
      }
    }
  }

  /** One disk must not count twice. */
  @Test
  void whatIsMeantForAnotherMemberIsRefused() throws IOException {
    try (RatisCluster cluster = new RatisCluster(1, 1, directory, options -> options)) {
      cluster.start(1);
      ManagedChannel channel =
          NettyChannelBuilder.forAddress("127.0.0.1", cluster.peers.get(0).port())
              .usePlaintext()
              .build();
      try {
        RatisOptions own = RatisOptions.of(cluster.peers.get(0), cluster.peers, "test", directory);
        RaftGroupId group = RatisSettings.group(own).getGroupId();
        assertThatThrownBy(() -> askForVote(channel, group, 2))
            .hasMessageContaining("node 1 is here, not node 2");
        assertThatThrownBy(() -> askForVote(channel, RaftGroupId.randomId(), 1))
            .hasMessageContaining("node 1 belongs to another cluster");
      } finally {
        channel.shutdownNow();
      }
    }
  }

  private static void askForVote(ManagedChannel channel, RaftGroupId group, int nodeId) {
    RaftRpcRequestProto.Builder request =
        RaftRpcRequestProto.newBuilder()
            .setRaftGroupId(RaftGroupIdProto.newBuilder().setId(group.toByteString()))
            .setReplyId(RatisSettings.peerId(nodeId).toByteString());
    RaftServerProtocolServiceGrpc.newBlockingStub(channel)
        .requestVote(RequestVoteRequestProto.newBuilder().setServerRequest(request).build());
  }
}
