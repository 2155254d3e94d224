package io.cairn.replication.metadata;

import static io.cairn.replication.metadata.RatisCluster.LIMIT;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.replication.metadata.RatisOptions.Timing;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("cluster")
class StandAsideTest {
  @TempDir Path directory;

  @Test
  void theRoleGoesOnlyToAMemberThatDoesNotStandAside() throws Exception {
    try (RatisCluster cluster = RatisCluster.ofThree(directory)) {
      cluster.awaitAllKnow(cluster.apply(Changes.minInsyncReplicas(1)));
      int first = cluster.controller();
      int second = first % 3 + 1;
      cluster.member(second).standAside(true);
      cluster.member(second % 3 + 1).standAside(true);
      cluster.member(first).standAside(true);
      cluster.awaitAllKnow(cluster.apply(Changes.minInsyncReplicas(2)));
      assertThat(cluster.controller()).isPositive();

      for (int well : new int[] {second, first}) {
        cluster.member(well).standAside(false);
        await().atMost(LIMIT).until(() -> cluster.controller() == well);
        cluster.awaitAllKnow(cluster.apply(Changes.minInsyncReplicas(well)));
        cluster.member(well).standAside(true);
      }
    }
  }

  /**
   * A successor may lack the leader's newest entry. It then asks for votes again and again, and
   * each request restarts the election timeout of the only member that could win.
   */
  @Test
  void aMemberThatRefusesACandidateWithAShorterLogStandsItself() throws Exception {
    Duration never = Duration.ofMinutes(10);
    AtomicReference<UnaryOperator<RatisOptions>> options = new AtomicReference<>(same -> same);
    try (RatisCluster cluster =
        new RatisCluster(3, 3, directory, o -> requireNonNull(options.get()).apply(o))) {
      cluster.startAll(1, 2, 3);
      cluster.awaitAllKnow(cluster.apply(Changes.minInsyncReplicas(1)));
      cluster.stop(3);
      cluster.awaitAllKnow(cluster.apply(Changes.minInsyncReplicas(2)));
      cluster.stop(1);
      cluster.stop(2);
      Timing patient = new Timing(never, never.plusSeconds(1), never.plusSeconds(2));
      options.set(usual -> RatisCluster.withTiming(usual, patient));
      RatisMetadata longer = cluster.start(2);
      await().atMost(LIMIT).until(longer::isVoting); // its quick first election is over
      cluster.start(3);

      AtomicLong term = new AtomicLong(1_000);
      await()
          .atMost(LIMIT)
          .pollDelay(Duration.ZERO)
          .pollInterval(Duration.ofSeconds(4))
          .until(() -> longer.isController() || votesForEmptyLog(cluster, term.addAndGet(10)));
      assertThat(longer.isController()).isTrue();
    }
  }

  /** Asks member 2 for its vote, in the name of member 3. */
  private static boolean votesForEmptyLog(RatisCluster cluster, long term) {
    RequestVoteRequestProto.Builder request = RequestVoteRequestProto.newBuilder();
    request.setCandidateTerm(term).getCandidateLastEntryBuilder().setTerm(1).setIndex(0);
    request
        .getServerRequestBuilder()
        .setRequestorId(RatisSettings.peerId(3).toByteString())
        .setReplyId(RatisSettings.peerId(2).toByteString())
        .getRaftGroupIdBuilder()
        .setId(RatisSettings.group(cluster.options(2)).getGroupId().toByteString());
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", cluster.peers.get(1).port())
            .usePlaintext()
            .build();
    try {
      return RaftServerProtocolServiceGrpc.newBlockingStub(channel)
          .requestVote(request.build())
          .getServerReply()
          .getSuccess();
    } finally {
      channel.shutdownNow();
    }
  }

  @Test
  void theOnlyMemberBecomesTheControllerAllTheSame() throws Exception {
    try (RatisCluster cluster = new RatisCluster(1, 1, directory, options -> options)) {
      cluster.waiting(1).standAside(true);
      cluster.member(1).begin();
      assertThat(cluster.controller()).isEqualTo(1);
    }
  }
}
