package io.cairn.node.quorum;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.node.TestNodes;
import io.cairn.node.config.Address;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.data.DataDirectory;
import io.cairn.node.peer.PeerCodec;
import io.cairn.node.thread.FailStop;
import io.cairn.node.thread.NodeThread;
import io.cairn.peer.v1.FoundingAnswer;
import io.cairn.peer.v1.FoundingAnswer.Founding;
import io.cairn.peer.v1.FoundingRequest;
import io.cairn.peer.v1.Hello;
import io.cairn.peer.v1.PeerGrpc;
import io.cairn.peer.v1.SeatAnswer;
import io.cairn.peer.v1.SeatRequest;
import io.cairn.replication.core.TestPorts;
import io.cairn.replication.core.quorum.FoundingRecord;
import io.cairn.replication.metadata.RatisMetadata;
import io.cairn.replication.metadata.RatisOptions;
import io.grpc.Server;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

@Tag("cluster")
@Tag("drawn")
@Execution(ExecutionMode.CONCURRENT)
class QuorumBootstrapTest {
  private static final Duration LIMIT = Duration.ofSeconds(30);
  private static final UUID OTHER_STORE = new UUID(5, 6);

  @TempDir Path directory;
  private final NodeThread timer = new NodeThread("timer", new FailStop(failure -> {}));
  private final String otherName = InProcessServerBuilder.generateName();
  private Server other;
  private DataDirectory data;

  /** The newest start of this node, on its present disk, that the other node knows of. */
  private volatile long newestStart;

  @BeforeEach
  void startTheOther() throws IOException {
    data = TestNodes.openDirectory(directory.resolve("data"));
    other =
        InProcessServerBuilder.forName(otherName)
            .addService(
                new PeerGrpc.PeerImplBase() {
                  @Override
                  public void askFounding(
                      FoundingRequest request, StreamObserver<FoundingAnswer> answers) {
                    answers.onNext(
                        FoundingAnswer.newBuilder()
                            .setFounding(Founding.FOUNDING_NOT_BEGUN)
                            .setStoreId(PeerCodec.text(OTHER_STORE))
                            .setNewestStart(newestStart)
                            .build());
                    answers.onCompleted();
                  }

                  @Override
                  public void vacateSeat(SeatRequest request, StreamObserver<SeatAnswer> answers) {
                    answers.onNext(SeatAnswer.getDefaultInstance());
                    answers.onCompleted();
                  }
                })
            .build()
            .start();
  }

  @AfterEach
  void stopAll() {
    other.shutdownNow();
    timer.shutdownNow();
    data.close();
  }

  /**
   * The file founding.properties is written before the first vote. So founding waits for free
   * space, while the node runs on.
   */
  @Test
  void onAFullDiskItFoundsWhenThereIsRoom() throws IOException {
    Path quorum = directory.resolve("quorum");
    Files.createDirectory(quorum);
    Path obstacle =
        Files.createSymbolicLink(
            quorum.resolve("founding.properties.tmp"), Path.of("no-such-directory/file"));
    AtomicInteger refused = new AtomicInteger();
    FailStop failStop = new FailStop(failure -> {});
    RatisOptions.Peer self = new RatisOptions.Peer(1, "127.0.0.1", TestPorts.take(1).get(0));
    try (RatisMetadata metadata =
        RatisMetadata.waiting(RatisOptions.of(self, List.of(self), "test", quorum), () -> false)) {
      Hello hello = Hello.newBuilder().setNodeId(1).setStoreId("0".repeat(32)).build();
      QuorumBootstrap founding =
          new QuorumBootstrap(
              quorum,
              Set.of(),
              new KnownIncarnations(directory.resolve("newest-starts"), quorum),
              new QuorumPeers(
                  hello,
                  new RandomId(data, metadata),
                  List.of(member(1), member(2)),
                  address -> InProcessChannelBuilder.forName(otherName).build(),
                  timer,
                  1_000),
              metadata,
              failure -> refused.incrementAndGet() > 0,
              failStop);
      founding.start();
      await().atMost(LIMIT).until(() -> refused.get() > 1);
      assertThat(FoundingFile.readOrNull(quorum)).isNull();

      Files.delete(obstacle);
      await().atMost(LIMIT).until(() -> FoundingFile.readOrNull(quorum) != null);
      assertThat(FoundingFile.readOrNull(quorum))
          .isEqualTo(new FoundingRecord(false, Map.of(2, OTHER_STORE)));
      assertThat(failStop.hasFailed()).isFalse();
      founding.close();
    }
  }

  @Test
  void aMemberVotesAgainOnlyWhenNobodyKnowsANewerStart() throws IOException {
    newestStart = 7;
    assertThat(beginsAgain(Set.of(5L, 6L))).isFalse();
    assertThat(beginsAgain(Set.of(5L, 7L))).isTrue();
  }

  /** Starts on a disk that was part of the quorum. Returns false if the node fails. */
  private boolean beginsAgain(Set<Long> earlierStarts) throws IOException {
    Path quorum = directory.resolve("quorum");
    FoundingFile.write(new FoundingRecord(false, Map.of(2, OTHER_STORE)), quorum);
    FailStop failStop = new FailStop(failure -> {});
    RatisOptions.Peer self = new RatisOptions.Peer(1, "127.0.0.1", TestPorts.take(1).get(0));
    try (RatisMetadata metadata =
        RatisMetadata.waiting(RatisOptions.of(self, List.of(self), "test", quorum), () -> false)) {
      QuorumBootstrap founding = founding(quorum, earlierStarts, metadata, failStop);
      assertThat(founding.answer(2, OTHER_STORE).getStarting()).isTrue();
      founding.start();
      await().atMost(LIMIT).until(() -> failStop.hasFailed() || metadata.isController());
      await().until(() -> failStop.hasFailed() || !founding.answer(2, OTHER_STORE).getStarting());
      founding.close();
      return metadata.isController();
    }
  }

  /** The crash came after its removal for a repair, and before the cluster had registered it. */
  @Test
  void aRemovedFounderThatNobodyKnowsYetJoinsAnew() throws IOException {
    Path quorum = directory.resolve("quorum");
    FoundingFile.write(new FoundingRecord(false, Map.of(2, OTHER_STORE)), quorum);
    FailStop failStop = new FailStop(failure -> {});
    List<Integer> ports = TestPorts.take(2);
    RatisOptions.Peer self = new RatisOptions.Peer(1, "127.0.0.1", ports.get(0));
    RatisOptions.Peer stays = new RatisOptions.Peer(2, "127.0.0.1", ports.get(1));
    List<RatisOptions.Peer> both = List.of(self, stays);
    try (RatisMetadata metadata =
            RatisMetadata.waiting(RatisOptions.of(self, both, "test", quorum), () -> false);
        RatisMetadata second =
            RatisMetadata.waiting(
                RatisOptions.of(stays, both, "test", directory.resolve("2")), () -> false)) {
      QuorumBootstrap founding = founding(quorum, Set.of(), metadata, failStop);
      metadata.standAside(true);
      second.begin();
      founding.start();
      await()
          .atMost(LIMIT)
          .until(() -> {
            if (metadata.isController()) {
              second.campaign(); // of two members, one that has won does not hand over
            }
            return second.isController();
          });
      second.changeMembers(List.of(stays)).join();

      FoundingRecord joined = new FoundingRecord(true, Map.of());
      await()
          .atMost(LIMIT)
          .until(() -> failStop.hasFailed() || joined.equals(FoundingFile.readOrNull(quorum)));
      assertThat(failStop.hasFailed()).isFalse();
      founding.close();
    }
  }

  private QuorumBootstrap founding(
      Path quorum, Set<Long> earlierStarts, RatisMetadata metadata, FailStop failStop)
      throws IOException {
    return new QuorumBootstrap(
        quorum,
        earlierStarts,
        new KnownIncarnations(directory.resolve("newest-starts"), quorum),
        new QuorumPeers(
            Hello.newBuilder().setNodeId(1).setStoreId("0".repeat(32)).build(),
            new RandomId(data, metadata),
            List.of(member(1), member(2), member(3)),
            address -> InProcessChannelBuilder.forName(otherName).build(),
            timer,
            1_000),
        metadata,
        failure -> false,
        failStop);
  }

  private static NodeConfig.Member member(int nodeId) {
    return new NodeConfig.Member(nodeId, new Address("127.0.0.1", nodeId), nodeId);
  }
}
