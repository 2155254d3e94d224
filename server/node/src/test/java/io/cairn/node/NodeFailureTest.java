package io.cairn.node;

import static io.cairn.node.TestNodes.bytes;
import static io.cairn.node.TestNodes.failureOf;
import static io.cairn.node.TestNodes.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.common.util.concurrent.ListenableFuture;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.node.data.NodeStartException;
import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.log.LogSpace;
import io.cairn.replication.core.metadata.MetadataQuorum;
import io.cairn.replication.core.metadata.SplitChange;
import io.cairn.replication.core.record.Key;
import io.cairn.storage.StoreException;
import io.cairn.v1.ClusterGrpc;
import io.cairn.v1.Consistency;
import io.cairn.v1.DeleteRequest;
import io.cairn.v1.GetRequest;
import io.cairn.v1.GetResponse;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.NodeHealth;
import io.cairn.v1.PutResponse;
import io.cairn.v1.ScanRequest;
import io.cairn.v1.StatusRequest;
import io.cairn.v1.WriteOutcome;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Failures of disk, log or store. The node never confirms a write that is not safe. */
@Timeout(120)
class NodeFailureTest extends OwnNodeTest {

  /** Otherwise the node would serve on, and no key would ever expire again. */
  @Test
  void aBugInTheExpiryThreadStopsTheNode() throws Exception {
    Runnable bug =
        () -> {
          throw new IllegalStateException("planted");
        };
    startFailing(Map.of());
    kv.put(put("k", "1").toBuilder().setTtlMillis(60_000).build());
    engines.onDeadlines(bug);
    node.awaitTermination();
    assertThat(node.failureOrNull()).isEqualTo("cairn-expiry failed: planted");
  }

  /** Otherwise every later change of the metadata would fail, with no word in the log. */
  @Test
  void aViolationOnTheMetadataThreadStopsTheNode() throws Exception {
    startFailing(Map.of());
    MetadataQuorum quorum = node.cluster().quorum();
    quorum.listen(metadata ->
        Invariant.check(
            metadata.shards().values().stream().allMatch(each -> each.keys().splitAt() == null),
            "planted"));
    assertThat(quorum.propose(new SplitChange.PlanSplit(0, Key.of(new byte[] {9}))))
        .failsWithin(Duration.ofSeconds(60));
    node.awaitTermination();
    assertThat(node.failureOrNull()).startsWith("cairn-metadata failed: planted");
  }

  @Test
  void aFailedSyncConfirmsNothingAndStopsTheNode() throws Exception {
    startFailing(Map.of());
    kv.put(put("safe", "1"));
    engines.failFsyncs();

    FailureStatus status = failureOf(() -> kv.put(put("lost", "2")));
    assertThat(status.failure()).isEqualTo(Failure.STOPPED);
    assertThat(status.writeOutcome()).isEqualTo(WriteOutcome.WRITE_OUTCOME_UNKNOWN);

    node.awaitTermination();
    assertThat(node.failureOrNull()).contains("the log of shard 0", "refuses to sync");
    assertThat(node.view().healthReporter().health()).isEqualTo(NodeHealth.NODE_HEALTH_FAILED);
    assertThatThrownBy(() -> kv.put(put("later", "3"))).isInstanceOf(StatusRuntimeException.class);
    stop();
    assertThat(directory.resolve("shards/0/log/manifest"))
        .as("the log is not sealed over what may not be there")
        .content()
        .contains(" open");
    start();
    assertThat(TestNodes.get(kv, "safe")).isEqualTo("1");
  }

  @Test
  void aLogThatFailsWhileNothingIsWrittenStopsTheNode() throws Exception {
    startFailing(Map.of());
    engines.failLogsInBackground();
    await().until(() -> node.view().healthReporter().health() == NodeHealth.NODE_HEALTH_FAILED);
    assertThat(node.failureOrNull()).contains("the log of shard 0", "failed in the background");
  }

  @Test
  void acceptedWritesWaitForSpace() throws Exception {
    startFailing(Map.of("log.slow-sync", "300ms", "split-keys", "1,2"));

    engines.leaveSpaceFor(2);
    List<ListenableFuture<PutResponse>> writes = new ArrayList<>();
    for (int i = 0; i < 30; i++) {
      writes.add(KvGrpc.newFutureStub(channel).put(put(i % 3 + "/" + i, "v")));
    }
    awaitStalledDisk(node);
    assertThat(writes).anyMatch(write -> !write.isDone());

    engines.leaveSpaceFor(Long.MAX_VALUE);

    for (int i = 0; i < 30; i++) {
      writes.get(i).get();
      assertThat(TestNodes.get(kv, i % 3 + "/" + i)).isEqualTo("v");
    }
    await().until(() -> node.problems().isEmpty());
  }

  @Test
  void aNodeThatWaitsForSpaceCanBeStopped() throws Exception {
    startFailing(Map.of("log.slow-sync", "300ms", "drain-timeout", "10ms"));
    kv.put(put("k", "confirmed"));
    engines.leaveSpaceFor(0);
    ListenableFuture<PutResponse> write = KvGrpc.newFutureStub(channel).put(put("k", "waits"));
    awaitStalledDisk(node);

    node.close();

    assertThat(node.failureOrNull()).isNull();
    assertThatThrownBy(write::get).hasCauseInstanceOf(StatusRuntimeException.class);
    stop();
    start();
    assertThat(TestNodes.get(kv, "k")).isEqualTo("confirmed");
  }

  private static void awaitStalledDisk(CairnNode node) {
    await().until(() -> node.problems().toString().contains("waiting for its disk"));
  }

  @Test
  void aStoreThatIsFullIsTriedAgainAndTheLogGoesOn() throws Exception {
    startFailing(Map.of());
    engines.failApplies(StoreException.Category.NO_SPACE);

    kv.put(
        put("k", "eventual").toBuilder().setConsistency(Consistency.CONSISTENCY_EVENTUAL).build());
    assertThat(TestNodes.get(kv, "k")).isEqualTo("eventual");
    ListenableFuture<PutResponse> strong = KvGrpc.newFutureStub(channel).put(put("k", "strong"));
    await()
        .untilAsserted(() ->
            assertThat(node.problems())
                .anySatisfy(problem -> assertThat(problem).contains("takes no writes")));

    engines.failApplies(null);
    assertThat(strong.get(30, TimeUnit.SECONDS).getVersion()).isPositive();
    await()
        .untilAsserted(() ->
            assertThat(node.problems())
                .noneSatisfy(problem -> assertThat(problem).contains("takes no writes")));
  }

  /** The log has the writes that the store refused. The next start waits for a busy store. */
  @Test
  void aStoreThatIsBehindWhileTheLogIsReplayedIsTriedAgain() throws Exception {
    leaveOutOfTheStore("k", "v");
    startFailing(Map.of(), planted -> planted.failApplies(StoreException.Category.BUSY, 3));
    assertThat(TestNodes.get(kv, "k")).isEqualTo("v");
    assertThat(engines.appliesFail()).isFalse();
  }

  @Test
  void aStartThatIsInterruptedLeavesNothingBehind() throws Exception {
    leaveOutOfTheStore("k", "v");
    Thread starter = Thread.currentThread();
    Consumer<FailingEngines> plant =
        planted -> planted.failApplies(StoreException.Category.BUSY, starter::interrupt);
    assertThatThrownBy(() -> startFailing(Map.of(), plant))
        .isInstanceOf(NodeStartException.class)
        .hasMessageContaining("interrupted");
    assertThat(Thread.interrupted()).isTrue();
    startFailing(Map.of());
    assertThat(node.view().healthReporter().health()).isEqualTo(NodeHealth.NODE_HEALTH_SERVING);
  }

  /** A node that waited for one busy store after the other would outlast the test. */
  @Test
  void allShardsShareTheTimeOfAStop() throws Exception {
    List<String> keys = IntStream.range(10, 50).mapToObj(i -> "k" + i).toList();
    Map<String, String> shards =
        Map.of("split-keys", String.join(",", keys), "drain-timeout", "4s");
    startFailing(shards);
    engines.failApplies(StoreException.Category.BUSY);
    for (String key : keys) {
      kv.put(put(key, "v").toBuilder().setConsistency(Consistency.CONSISTENCY_EVENTUAL).build());
    }
    stop();

    assertThat(node.failureOrNull()).isNull();
    assertThat(engines.openStores()).isZero();
  }

  private void leaveOutOfTheStore(String key, String value) throws Exception {
    startFailing(Map.of("drain-timeout", "10ms"));
    engines.failApplies(StoreException.Category.BUSY);
    kv.put(put(key, value).toBuilder().setConsistency(Consistency.CONSISTENCY_EVENTUAL).build());
    stop();
  }

  @Test
  void aSyncThatHangsIsReportedAndNothingIsConfirmedMeanwhile() throws Exception {
    startFailing(Map.of("log.slow-sync", "10ms"));
    CountDownLatch release = new CountDownLatch(1);
    engines.holdFsyncs(release);
    ListenableFuture<PutResponse> write = KvGrpc.newFutureStub(channel).put(put("k", "v"));
    await()
        .untilAsserted(() ->
            assertThat(
                    ClusterGrpc.newBlockingStub(channel)
                        .status(StatusRequest.getDefaultInstance())
                        .getProblemsList())
                .anySatisfy(p -> assertThat(p).contains("waiting for its disk")));
    assertThat(write.isDone()).isFalse();
    release.countDown();
    write.get(30, TimeUnit.SECONDS);
  }

  /**
   * A STRONG read never shows a value that a power cut could still remove. An EVENTUAL read may.
   */
  @Test
  void aStrongReadWaitsUntilWhatItSawIsCommitted() throws Exception {
    startFailing(Map.of());
    CountDownLatch release = new CountDownLatch(1);
    engines.holdFsyncs(release);
    ListenableFuture<PutResponse> write = KvGrpc.newFutureStub(channel).put(put("k", "v"));
    GetRequest eventual =
        GetRequest.newBuilder()
            .setKey(bytes("k"))
            .setConsistency(Consistency.CONSISTENCY_EVENTUAL)
            .build();
    await().until(() -> kv.get(eventual).hasValue());
    var strong =
        KvGrpc.newFutureStub(channel).get(GetRequest.newBuilder().setKey(bytes("k")).build());
    // If the node answered the strong read at once, that answer would come before this one.
    assertThat(kv.get(eventual).hasValue()).isTrue();
    assertThat(strong.isDone()).isFalse();
    release.countDown();
    assertThat(strong.get(30, TimeUnit.SECONDS).getValue().getData()).isEqualTo(bytes("v"));
    write.get(30, TimeUnit.SECONDS);
  }

  @Test
  void aDrainAnswersWhatIsUnderWayAndRefusesTheRest() throws Exception {
    startFailing(Map.of());
    CountDownLatch release = new CountDownLatch(1);
    engines.holdFsyncs(release);
    String value = "v".repeat(32 << 10);
    ListenableFuture<PutResponse> write = KvGrpc.newFutureStub(channel).put(put("k", value));
    GetRequest eventual =
        GetRequest.newBuilder()
            .setKey(bytes("k"))
            .setConsistency(Consistency.CONSISTENCY_EVENTUAL)
            .build();
    await().until(() -> kv.get(eventual).hasValue());
    double writing = TestNodes.inFlightBytes(node);
    ListenableFuture<GetResponse> read =
        KvGrpc.newFutureStub(channel).get(GetRequest.newBuilder().setKey(bytes("k")).build());
    await().until(() -> TestNodes.inFlightBytes(node) > writing);
    Thread closer = new Thread(node::close);
    closer.start();
    await().until(() -> node.view().healthReporter().health() == NodeHealth.NODE_HEALTH_STOPPING);
    await()
        .untilAsserted(() ->
            assertThat(failureOf(() -> kv.put(put("x", "y"))).failure())
                .isEqualTo(Failure.SHUTTING_DOWN));
    release.countDown();
    assertThat(write.get(30, TimeUnit.SECONDS).getVersion()).isPositive();
    assertThat(read.get(30, TimeUnit.SECONDS).getValue().getData()).isEqualTo(bytes(value));
    closer.join();
  }

  @Test
  void whatLittleSpaceIsLeftIsForDeletesAndReadsGoOn() throws Exception {
    startFailing(Map.of());
    kv.put(put("a", "1"));
    kv.put(put("b", "2"));
    DeleteRequest delete = DeleteRequest.newBuilder().setKey(bytes("a")).build();

    engines.plantSpace(LogSpace.DELETES_ONLY);
    await()
        .untilAsserted(() ->
            assertThat(failureOf(() -> kv.put(put("c", "3"))).failure())
                .isEqualTo(Failure.DISK_FULL));
    assertThat(node.view().healthReporter().health()).isEqualTo(NodeHealth.NODE_HEALTH_READ_ONLY);
    assertThat(node.problems()).singleElement().asString().contains("refuses puts");
    assertThat(TestNodes.http(node, "/readyz").statusCode()).isEqualTo(200);
    kv.delete(delete);
    assertThat(TestNodes.get(kv, "a")).isEqualTo("(absent)");
    assertThat(TestNodes.get(kv, "b")).isEqualTo("2");

    engines.plantSpace(LogSpace.EXHAUSTED);
    await()
        .untilAsserted(() ->
            assertThat(failureOf(() -> kv.delete(delete)).failure()).isEqualTo(Failure.DISK_FULL));
    assertThat(TestNodes.get(kv, "b")).isEqualTo("2");

    engines.plantSpace(null);
    // Constant retries must not keep the log thread from checking its space.
    await()
        .ignoreExceptionsMatching(thrown ->
            thrown instanceof StatusRuntimeException call
                && FailureStatus.read(call.getStatus(), call.getTrailers()).failure()
                    == Failure.DISK_FULL)
        .pollInterval(Duration.ofMillis(20))
        .until(() -> kv.put(put("c", "3")).getVersion() > 0);
    assertThat(node.view().healthReporter().health()).isEqualTo(NodeHealth.NODE_HEALTH_SERVING);
    assertThat(TestNodes.get(kv, "c")).isEqualTo("3");
  }

  @Test
  void aScanThatMeetsDamageSaysSoAndLeavesNoCursorOpen() throws Exception {
    startFailing(Map.of("split-keys", "h,p"));
    engines.failCursors();
    for (Consistency level :
        List.of(Consistency.CONSISTENCY_STRONG, Consistency.CONSISTENCY_EVENTUAL)) {
      ScanRequest scan = ScanRequest.newBuilder().setConsistency(level).build();
      assertThat(failureOf(() -> kv.scan(scan).forEachRemaining(message -> {})).failure())
          .isEqualTo(Failure.DATA_CORRUPT);
    }
    assertThat(engines.openCursors()).isZero();
  }
}
