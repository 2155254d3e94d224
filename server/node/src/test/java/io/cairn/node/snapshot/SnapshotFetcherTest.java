package io.cairn.node.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.cairn.node.TestNodes;
import io.cairn.node.data.DataDirectory;
import io.cairn.node.thread.FailStop;
import io.cairn.peer.v1.FetchSnapshotRequest;
import io.cairn.peer.v1.Hello;
import io.cairn.peer.v1.PeerGrpc;
import io.cairn.peer.v1.SnapshotChunk;
import io.cairn.peer.v1.SnapshotHeader;
import io.cairn.peer.v1.SnapshotPart;
import io.cairn.replication.core.host.RepairHost;
import io.cairn.replication.core.host.ReplicaHistory;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.IsrChange.AlterIsr;
import io.cairn.replication.core.metadata.IsrChange.ForceLeader;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.MetadataFixture;
import io.cairn.replication.core.metadata.NodeChange.Failed;
import io.cairn.replication.core.metadata.NodeChange.Ready;
import io.cairn.replication.core.metadata.NodeChange.Register;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.Release;
import io.cairn.replication.core.metadata.ReplicaChange.CreateShard;
import io.cairn.replication.metadata.StandaloneMetadata;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SnapshotFetcherTest {
  private static final UUID STORE = new UUID(1, 1);
  private static final UUID OTHER_STORE = new UUID(2, 2);
  private static final ProcessId OTHER = new ProcessId(2, OTHER_STORE, 1);

  @TempDir Path temporary;

  private final List<String> reopened = new CopyOnWriteArrayList<>();

  private final AtomicInteger opensOnAFullDisk = new AtomicInteger();
  private long incarnation = 1;

  @Test
  void aShardIsOpenedWhenItsDiskHasSpaceAgain() throws IOException {
    try (StandaloneMetadata quorum = ledByTheOther();
        DataDirectory directory = TestNodes.openDirectory(temporary.resolve("data"));
        SnapshotFetcher fetcher = fetcher(directory, nodeId -> null, quorum, 1_000)) {
      opensOnAFullDisk.set(1);
      fetcher.fetch(7); // the cluster has no shard 7, so nothing is copied

      await().untilAsserted(() -> assertThat(reopened).containsExactly("7 false"));
      assertThat(directory.snapshot(7)).as("a directory needs space, too").doesNotExist();
    }
  }

  /** Found by the simulator: a replica forced to lead would have waited for a copy from itself. */
  @Test
  void whoIsForcedToLeadKeepsWhatItHas() throws IOException {
    try (StandaloneMetadata quorum = ledByTheOther();
        DataDirectory directory = TestNodes.openDirectory(temporary.resolve("data"));
        SnapshotFetcher fetcher = fetcher(directory, nodeId -> null, quorum, 1_000)) {
      fetcher.fetch(0);
      agree(quorum, new Failed(new ProcessId(2, OTHER_STORE, 1), List.of()));
      assertThat(reopened).isEmpty();
      agree(quorum, new ForceLeader(0, 1, 1));

      await().untilAsserted(() -> assertThat(reopened).containsExactly("0 false"));
    }
  }

  /** A node with a new disk replays old versions, and the ISR may go on naming its old disk. */
  @Test
  void whatTheMetadataSaysOfTheOldDiskEndsNoCopy() throws IOException {
    incarnation = 2;
    try (StandaloneMetadata quorum = ledByTheOther();
        DataDirectory directory = TestNodes.openDirectory(temporary.resolve("data"));
        SnapshotFetcher fetcher = fetcher(directory, nodeId -> null, quorum, 1_000)) {
      agree(quorum, new AlterIsr(0, 2, 1, 2, List.of(OTHER, new ProcessId(1, STORE, 1))));
      fetcher.fetch(0);
      fetcher.fetch(7);
      failRepair(fetcher, quorum); // runs after both
      assertThat(reopened).isEmpty();

      long version = quorum.current().version();
      agree(
          quorum,
          new Register(
              new ProcessId(1, new UUID(1, 2), 2), List.of("a"), version, Release.UNKNOWN));
      await().untilAsserted(() -> assertThat(reopened).containsExactly("7 false"));
    }
  }

  @Test
  void aSourceThatSendsNothingIsGivenUp() throws IOException {
    fetchFrom(new Source(List.of()), 1);
  }

  /** The source sends one copy at a time: a call that nobody reads would hold up the others. */
  @Test
  void aCopyThatCannotBeWrittenEndsTheCall() throws IOException {
    SnapshotChunk fromTheMiddle = SnapshotChunk.newBuilder().setFile("a").setFileOffset(7).build();
    fetchFrom(
        new Source(
            List.of(
                SnapshotPart.newBuilder().setHeader(SnapshotHeader.getDefaultInstance()).build(),
                SnapshotPart.newBuilder().setChunk(fromTheMiddle).build())),
        1_000);
  }

  /** A source that is short of space gives up each copy after a while. */
  @Test
  void aRepairKeepsItsFilesUntilTheReplicaIsInSync() throws IOException {
    List<FetchSnapshotRequest> requests = new CopyOnWriteArrayList<>();
    String name = InProcessServerBuilder.generateName();
    Server server =
        InProcessServerBuilder.forName(name).addService(givingWay(requests)).build().start();
    IntFunction<@Nullable ManagedChannel> channels =
        nodeId -> InProcessChannelBuilder.forName(name).build();
    try (StandaloneMetadata quorum = ledByTheOther();
        DataDirectory directory = TestNodes.openDirectory(temporary.resolve("data"))) {
      directory.checkShard(0);
      for (int process = 0; process < 2; process++) {
        try (SnapshotFetcher fetcher = fetcher(directory, channels, quorum, 1_000)) {
          failRepair(fetcher, quorum);
          failRepair(fetcher, quorum);
        }
        assertThat(ReceivedSnapshot.install(directory, 0, Assertions::fail)).isNull();
      }
      assertThat(requests.subList(1, requests.size()))
          .allMatch(request -> request.getReceivedCount() == 1 && request.getWholeLog());

      try (SnapshotFetcher fetcher = fetcher(directory, channels, quorum, 1_000)) {
        assertThat(fetcher.problems()).isEmpty();
        agree(quorum, new Failed(new ProcessId(2, OTHER_STORE, 1), List.of()));
        agree(quorum, new ForceLeader(0, 1, 1));
        await().until(() -> Files.notExists(directory.snapshot(0)));
      }
    } finally {
      server.shutdownNow();
    }
  }

  private static void failRepair(SnapshotFetcher fetcher, StandaloneMetadata quorum) {
    CompletableFuture<RepairHost.Outcome> outcome = new CompletableFuture<>();
    fetcher.fetchForRepair(MetadataFixture.shard(quorum.current(), 0), outcome::complete);
    assertThat(outcome.join()).isEqualTo(RepairHost.Outcome.FAILED);
  }

  /** Sends one byte in its first call, and completes no copy. */
  private static PeerGrpc.PeerImplBase givingWay(List<FetchSnapshotRequest> requests) {
    return new PeerGrpc.PeerImplBase() {
      @Override
      public void fetchSnapshot(FetchSnapshotRequest request, StreamObserver<SnapshotPart> parts) {
        requests.add(request);
        if (requests.size() == 1) {
          CRC32C crc = new CRC32C();
          crc.update(0);
          SnapshotChunk.Builder chunk =
              SnapshotChunk.newBuilder()
                  .setFile("a")
                  .setData(ByteString.copyFrom(new byte[1]))
                  .setCrc((int) crc.getValue());
          SnapshotHeader.Builder header = SnapshotHeader.newBuilder().setPreviousEpoch(1);
          parts.onNext(SnapshotPart.getDefaultInstance()); // while it prepares the copy
          parts.onNext(SnapshotPart.newBuilder().setHeader(header).build());
          parts.onNext(SnapshotPart.newBuilder().setChunk(chunk).build());
        }
        parts.onCompleted();
      }
    };
  }

  /** Fetches from the source until a second call has come, and the first was cancelled. */
  private void fetchFrom(Source source, long waitMillis) throws IOException {
    String name = InProcessServerBuilder.generateName();
    Server server = InProcessServerBuilder.forName(name).addService(source).build().start();
    try (StandaloneMetadata quorum = ledByTheOther();
        DataDirectory directory = TestNodes.openDirectory(temporary.resolve("data"));
        SnapshotFetcher fetcher =
            fetcher(
                directory,
                nodeId -> InProcessChannelBuilder.forName(name).build(),
                quorum,
                waitMillis)) {
      fetcher.fetch(0);
      await().until(() -> source.calls.get() > 1 && source.cancelled.get() > 0);
      assertThat(reopened).isEmpty();
    } finally {
      server.shutdownNow();
    }
  }

  /** Sends the same parts in each call, and never ends it. */
  private static final class Source extends PeerGrpc.PeerImplBase {
    final AtomicInteger calls = new AtomicInteger();
    final AtomicInteger cancelled = new AtomicInteger();
    private final List<SnapshotPart> parts;

    Source(List<SnapshotPart> parts) {
      this.parts = parts;
    }

    @Override
    public void fetchSnapshot(FetchSnapshotRequest request, StreamObserver<SnapshotPart> observer) {
      ((ServerCallStreamObserver<SnapshotPart>) observer)
          .setOnCancelHandler(cancelled::incrementAndGet);
      calls.incrementAndGet();
      parts.forEach(observer::onNext);
    }
  }

  private SnapshotFetcher fetcher(
      DataDirectory directory,
      IntFunction<@Nullable ManagedChannel> channels,
      StandaloneMetadata quorum,
      long waitMillis) {
    return new SnapshotFetcher(
        directory,
        channels,
        quorum,
        new Replicas(),
        new FailStop(failure -> reopened.add(failure.reason())),
        Hello.newBuilder().setNodeId(1).setIncarnation(incarnation).build(),
        new SnapshotFetcher.Limits(1, 0, waitMillis));
  }

  private final class Replicas implements SnapshotFetcher.Replicas {
    @Override
    public void reopen(int shard, boolean received) {
      if (opensOnAFullDisk.getAndDecrement() > 0) {
        throw new ReplicaLog.LogFullException("planted: the disk is full", new IOException());
      }
      reopened.add(shard + " " + received);
    }

    @Override
    public boolean deleteStore(int shard, ReplicaHistory successor) {
      throw new AssertionError("the disk has room");
    }

    @Override
    public long toldEpoch(int shard) {
      return Long.MAX_VALUE;
    }

    @Override
    public long freeBytes() {
      return Long.MAX_VALUE;
    }
  }

  /** Metadata in which only the other node is in sync. */
  private StandaloneMetadata ledByTheOther() throws IOException {
    StandaloneMetadata quorum = StandaloneMetadata.open(1, temporary.resolve("metadata"));
    agree(quorum, new Register(new ProcessId(1, STORE, 1), List.of("a"), 0, Release.UNKNOWN));
    agree(quorum, new Register(new ProcessId(2, OTHER_STORE, 1), List.of("b"), 0, Release.UNKNOWN));
    agree(quorum, new Ready(new ProcessId(1, STORE, 1), List.of()));
    agree(quorum, new Ready(new ProcessId(2, OTHER_STORE, 1), List.of()));
    agree(quorum, new CreateShard(0, List.of(2, 1), 0));
    agree(quorum, new AlterIsr(0, 2, 1, 1, List.of(OTHER)));
    return quorum;
  }

  private static void agree(StandaloneMetadata quorum, MetadataChange change) {
    assertThat(quorum.propose(change).join()).isInstanceOf(ChangeResult.Applied.class);
  }
}
