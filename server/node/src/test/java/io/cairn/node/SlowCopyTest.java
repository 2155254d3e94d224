package io.cairn.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.Iterators;
import com.google.common.collect.Streams;
import com.google.protobuf.ByteString;
import io.cairn.files.DurableFiles;
import io.cairn.node.shard.Shard;
import io.cairn.node.snapshot.SnapshotSource;
import io.cairn.node.thread.FailStop;
import io.cairn.peer.v1.FetchSnapshotRequest;
import io.cairn.peer.v1.PeerGrpc;
import io.cairn.peer.v1.ReceivedFile;
import io.cairn.peer.v1.SnapshotChunk;
import io.cairn.peer.v1.SnapshotPart;
import io.cairn.replication.core.host.ReplicaHistory;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.DeleteRequest;
import io.cairn.v1.PutRequest;
import io.cairn.v1.SplitShard;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the space that a copy for a slow receiver holds on the sender's disk. */
class SlowCopyTest extends OwnNodeTest {
  /** Below the time after which the source gives up a receiver that takes nothing. */
  private static final Duration PATIENCE = Duration.ofSeconds(25);

  private static final Map<String, String> SETTINGS =
      Map.of("log.retention", "0B", "retry-window-bytes", "2MiB", "storage.flush-after", "4MiB");

  private final Random random = new Random(1);

  /** While this is incomplete, the source hangs where it would drop the remains of a split. */
  private volatile CompletableFuture<Void> metadataGate = CompletableFuture.completedFuture(null);

  private Path copies;
  private Shard shard;
  private SnapshotSource source;
  private Server server;
  private ManagedChannel toSource;

  @BeforeEach
  void startSource(@TempDir Path folder) throws IOException {
    copies = folder.resolve("copies");
    startFailing(SETTINGS);
    shard = node.shards().get(0);

    source =
        new SnapshotSource(
            number -> shard,
            number -> ReplicaHistory.NONE,
            () -> {
              metadataGate.join();
              return node.cluster().quorum().current();
            },
            copies,
            1 << 30,
            new FailStop(failure -> {}));
    String name = InProcessServerBuilder.generateName();
    PeerGrpc.PeerImplBase service =
        new PeerGrpc.PeerImplBase() {
          @Override
          public void fetchSnapshot(FetchSnapshotRequest request, StreamObserver<SnapshotPart> to) {
            source.send(request, (ServerCallStreamObserver<SnapshotPart>) to);
          }
        };
    server = InProcessServerBuilder.forName(name).addService(service).build().start();
    toSource = InProcessChannelBuilder.forName(name).build();
    putMebibytes(2);
    await().atMost(PATIENCE).until(() -> shard.status().appliedOffset() == shard.log().endOffset());
  }

  @AfterEach
  void stopSource() {
    metadataGate.complete(null);
    toSource.shutdownNow();
    server.shutdownNow();
    source.close();
  }

  @Test
  void aCopyHoldsTheLogOnlyWhileThereIsRoom() throws IOException {
    Iterator<SnapshotPart> first = fetch(FetchSnapshotRequest.newBuilder());
    long copiedOffset = first.next().getHeader().getAppliedOffset();
    putMebibytes(20);
    long middleOffset = shard.log().endOffset() * 3 / 5;
    await().atMost(PATIENCE).until(() -> shard.status().flushedOffset() > middleOffset);
    assertThat(rest(first).hasEnd()).as("the slow copy finishes").isTrue();
    assertThat(shard.log().startOffset()).isLessThanOrEqualTo(copiedOffset);

    engines.plantShortage();

    await().atMost(PATIENCE).until(() -> shard.log().startOffset() > copiedOffset);
  }

  @Test
  void aCopyThatTheLogHasLeftBehindEnds() throws IOException {
    engines.plantShortage();
    assertThat(rest(fetch(FetchSnapshotRequest.newBuilder())).hasEnd())
        .as("a copy that holds nothing finishes on a short disk")
        .isTrue();
    Iterator<SnapshotPart> slow = fetch(FetchSnapshotRequest.newBuilder());
    slow.next();

    putMebibytes(20);

    await().atMost(PATIENCE).until(() -> DurableFiles.list(copies).isEmpty());
    assertThatThrownBy(() -> rest(slow)).hasMessageContaining("disk is too full");
  }

  @Test
  void aCopyGivesUpTheFilesOfDeletedKeysWhenSpaceIsShort() throws IOException {
    Assumptions.assumeTrue(Files.getFileStore(directory).supportsFileAttributeView("unix"));
    Iterator<SnapshotPart> slow = fetch(FetchSnapshotRequest.newBuilder());
    slow.next();
    for (int i = 0; i < 4; i++) {
      kv.delete(DeleteRequest.newBuilder().setKey(TestNodes.bytes("k" + i)).build());
    }

    engines.plantShortage();

    await().atMost(PATIENCE).until(() -> DurableFiles.list(copies).isEmpty());
    assertThatThrownBy(() -> rest(slow)).hasMessageContaining("disk is too full");
  }

  @Test
  void aCopyAlsoGivesUpFilesThatWereCompactedWhileItWasMade() throws IOException {
    Assumptions.assumeTrue(Files.getFileStore(directory).supportsFileAttributeView("unix"));
    engines.onCopied(SlowCopyTest::unshare);
    Iterator<SnapshotPart> slow = fetch(FetchSnapshotRequest.newBuilder());
    slow.next();
    engines.plantShortage();
    await().atMost(PATIENCE).until(() -> DurableFiles.list(copies).isEmpty());
    assertThatThrownBy(() -> rest(slow)).hasMessageContaining("disk is too full");
  }

  /** Leaves the copy with the only link to each of its files, as a compaction of the store does. */
  private static void unshare(Path copy) {
    try {
      for (Path file : DurableFiles.list(copy)) {
        byte[] bytes = Files.readAllBytes(file);
        Files.delete(file);
        Files.write(file, bytes);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void aNewCopyLeavesOutWhatHasArrived() {
    Iterator<SnapshotPart> first = fetch(FetchSnapshotRequest.newBuilder());
    SnapshotChunk arrived = firstData(first);
    rest(first);
    ReceivedFile file =
        ReceivedFile.newBuilder()
            .setName(arrived.getFile())
            .setBytes(arrived.getData().size())
            .setCrc(arrived.getCrc())
            .build();

    Iterator<SnapshotPart> second = fetch(FetchSnapshotRequest.newBuilder().addReceived(file));

    assertThat(second.next().getHeader().getReusedFilesList()).containsExactly(file.getName());
    SnapshotChunk next = firstData(second);
    assertThat(next.getFile()).isEqualTo(file.getName());
    assertThat(next.getFileOffset()).isEqualTo(file.getBytes());
  }

  @Test
  void afterASplitTheCopyBeginsAnewWithoutTheOtherHalf() {
    Iterator<SnapshotPart> whole = fetch(FetchSnapshotRequest.newBuilder());
    long wholeBytes = whole.next().getHeader().getTotalBytes();

    client.change(
        ChangeRequest.newBuilder()
            .setSplitShard(SplitShard.newBuilder().setAt(TestNodes.bytes("k2")))
            .build());

    await().atMost(PATIENCE).until(() -> DurableFiles.list(copies).isEmpty());
    assertThatThrownBy(() -> rest(whole)).hasMessageContaining("the shard was split");
    Iterator<SnapshotPart> half = fetch(FetchSnapshotRequest.newBuilder());
    assertThat(half.next().getHeader().getTotalBytes()).isLessThan(wholeBytes * 2 / 3);
    assertThat(rest(half).hasEnd()).isTrue();
  }

  @Test
  void aSourceThatCompactsBeforeItsCopyKeepsTheReceiverWaiting() {
    metadataGate = new CompletableFuture<>();
    Iterator<SnapshotPart> parts =
        PeerGrpc.newBlockingStub(toSource)
            .withDeadlineAfter(PATIENCE)
            .fetchSnapshot(FetchSnapshotRequest.getDefaultInstance());

    assertThat(parts.next()).isEqualTo(SnapshotPart.getDefaultInstance());

    metadataGate.complete(null);
    assertThat(rest(parts).hasEnd()).isTrue();
  }

  private static SnapshotChunk firstData(Iterator<SnapshotPart> parts) {
    return Streams.stream(parts)
        .map(SnapshotPart::getChunk)
        .filter(chunk -> chunk.getData().size() > 100_000)
        .findFirst()
        .orElseThrow();
  }

  private Iterator<SnapshotPart> fetch(FetchSnapshotRequest.Builder request) {
    return Iterators.filter(
        PeerGrpc.newBlockingStub(toSource).fetchSnapshot(request.build()),
        part -> part.getSerializedSize() > 0);
  }

  /** Reads the remaining parts, and returns the last. */
  private static SnapshotPart rest(Iterator<SnapshotPart> parts) {
    return Streams.findLast(Streams.stream(parts)).orElseThrow();
  }

  /** Overwrites four keys. */
  private void putMebibytes(int mebibytes) {
    byte[] value = new byte[512 << 10];
    for (int i = 0; i < 2 * mebibytes; i++) {
      random.nextBytes(value);
      kv.put(
          PutRequest.newBuilder()
              .setKey(TestNodes.bytes("k" + i % 4))
              .setValue(ByteString.copyFrom(value))
              .build());
    }
  }
}
