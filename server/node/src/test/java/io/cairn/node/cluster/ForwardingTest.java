package io.cairn.node.cluster;

import static io.cairn.node.TestNodes.bytes;
import static io.cairn.node.TestNodes.failureOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.api.Forwarding;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.client.Changes;
import io.cairn.client.DistributedKVStore;
import io.cairn.client.WatchOptions;
import io.cairn.node.CairnNode;
import io.cairn.node.TestNodes;
import io.cairn.node.access.SampledCalls;
import io.cairn.replication.core.metadata.ChangeSetting;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.v1.Change;
import io.cairn.v1.ChangeFeedGrpc;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.ClearRequest;
import io.cairn.v1.Condition;
import io.cairn.v1.Consistency;
import io.cairn.v1.DeleteRequest;
import io.cairn.v1.ExistsRequest;
import io.cairn.v1.GetRequest;
import io.cairn.v1.IncrementRequest;
import io.cairn.v1.KeyRange;
import io.cairn.v1.KeysRequest;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.MultiGetRequest;
import io.cairn.v1.MultiGetResponse;
import io.cairn.v1.PageRequest;
import io.cairn.v1.PageResponse;
import io.cairn.v1.PipelineAnswer;
import io.cairn.v1.PipelineOperation;
import io.cairn.v1.PipelineRequest;
import io.cairn.v1.PipelineResponse;
import io.cairn.v1.PutRequest;
import io.cairn.v1.PutResponse;
import io.cairn.v1.SampledCall;
import io.cairn.v1.ScanRequest;
import io.cairn.v1.ScanResponse;
import io.cairn.v1.Seen;
import io.cairn.v1.SetExpiryRequest;
import io.cairn.v1.SplitShard;
import io.cairn.v1.TransferLeadership;
import io.cairn.v1.TxnRequest;
import io.cairn.v1.WatchRequest;
import io.cairn.v1.WatchResponse;
import io.cairn.v1.WriteId;
import io.cairn.v1.WriteOutcome;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Plain stubs at any node. Three nodes hold the shards at g, n and t; the fourth holds none. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("cluster")
@Timeout(240)
class ForwardingTest {

  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final int EMPTY = 4;
  private static final List<String> KEYS = List.of("a", "h", "p", "z");

  private final Map<Integer, ManagedChannel> channels = new HashMap<>();
  private TestCluster cluster;
  private CairnClient operator;

  @BeforeAll
  void start(@TempDir Path directory) {
    Map<String, String> settings = Map.of("split-keys", "g,n,t", "limits.max-message", "1MiB");
    // No call is repeated here, so a starved machine must not take replicas out.
    cluster = TestCluster.started(directory, 3, TestCluster.withLongTimeouts(settings));
    cluster.propose(new ChangeSetting(ClusterSetting.PLACEMENT_HOLD, 1));
    CairnNode empty =
        cluster.start(
            EMPTY,
            Map.of(
                "peer-listen",
                cluster.newPeerAddress(),
                "listen",
                "127.0.0.1:0",
                "metrics-listen",
                "127.0.0.1:0",
                "slow-call",
                "1ms"));
    cluster.awaitAlive(EMPTY, true);
    for (int node = 1; node <= EMPTY; node++) {
      channels.put(node, TestNodes.channel(cluster.node(node)));
    }
    operator = cluster.patientClient(1);
    for (int shard = 0; shard < 4; shard++) {
      lead(shard, shard % 3 + 1);
    }
    await().until(() -> empty.shards().isEmpty());
  }

  @AfterEach
  void noCallKeepsItsBytes() {
    await().until(() -> TestNodes.inFlightBytes(cluster.node(EMPTY)) == 0);
  }

  @AfterAll
  void stop() {
    channels.values().forEach(ManagedChannel::shutdownNow);
    if (operator != null) {
      operator.close();
    }
    cluster.close();
  }

  @Test
  @Order(1)
  void everyCallWorksAtEveryNode() {
    for (int node = 1; node <= EMPTY; node++) {
      KvGrpc.KvBlockingStub kv = kv(node);
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      for (String key : KEYS) {
        long version = kv.put(put(key, "1").build()).getVersion();
        assertThat(kv.increment(increment(key)).getValue()).isEqualTo(2);
        assertThat(kv.increment(increment(key).toBuilder().setMax(2).build()).getNotMet()).isTrue();
        SetExpiryRequest permanent = SetExpiryRequest.newBuilder().setKey(bytes(key)).build();
        assertThat(kv.setExpiry(permanent).getVersion()).isGreaterThan(version);
        PutResponse stale =
            kv.put(put(key, "3").setCondition(Condition.newBuilder().setVersion(version)).build());
        assertThat(stale.getNotMet()).isTrue();

        kv.delete(DeleteRequest.newBuilder().setKey(bytes(key)).build());
        assertThat(kv.exists(ExistsRequest.newBuilder().setKey(bytes(key)).build()).getExists())
            .isFalse();
        txn.addWritesBuilder().getPutBuilder().setKey(bytes(key)).setValue(bytes(key + node));
      }
      List<Seen> seen = kv.txn(txn.build()).getSeenList();

      MultiGetResponse values = kv.multiGet(multiGet(List.of("z", "missing", "a", "p")));
      assertThat(values.getValuesList())
          .map(it -> it.getValue().getData().toStringUtf8())
          .containsExactly("z" + node, "", "a" + node, "p" + node);
      assertThat(values.getSeenList()).map(Seen::getShard).containsExactlyInAnyOrder(0, 1, 2, 3);
      assertThat(values.getHeader().getClusterId()).isNotEmpty();
      GetRequest session =
          GetRequest.newBuilder()
              .setKey(bytes("h"))
              .setConsistency(Consistency.CONSISTENCY_SESSION)
              .addAllSeen(seen)
              .build();
      assertThat(kv.get(session).getValue().getData().toStringUtf8()).isEqualTo("h" + node);

      assertThat(keys(kv.scan(ScanRequest.getDefaultInstance()))).isEqualTo(KEYS);
      List<ByteString> some = new ArrayList<>();
      kv.keys(KeysRequest.newBuilder().setReverse(true).setAfter(bytes("z")).setLimit(2).build())
          .forEachRemaining(chunk -> some.addAll(chunk.getKeysList()));
      assertThat(some).containsExactly(bytes("p"), bytes("h"));
      for (boolean reverse : List.of(false, true)) {
        PageRequest.Builder page = PageRequest.newBuilder().setLimit(9).setReverse(reverse);
        List<String> paged = new ArrayList<>();
        for (boolean hasRest = true; hasRest; ) {
          PageResponse answer = kv.page(page.build());
          answer.getEntriesList().forEach(entry -> paged.add(entry.getKey().toStringUtf8()));
          page.setRange(answer.getRest());
          hasRest = answer.hasRest();
        }
        assertThat(paged).isEqualTo(reverse ? KEYS.reversed() : KEYS);
      }

      assertThat(
              kv.clear(ClearRequest.newBuilder().setRange(range("b", "y")).build()).getSeenCount())
          .isEqualTo(4);
      assertThat(keys(kv.scan(ScanRequest.getDefaultInstance()))).containsExactly("a", "z");
      kv.clear(TestNodes.CLEAR_ALL);
    }
  }

  @Test
  @Order(1)
  void aSampleCountsEachCallOnceUnderItsCaller() throws Throwable {
    List<CairnNode> nodes = channels.keySet().stream().map(cluster::node).toList();
    TxnRequest.Builder txn = TxnRequest.newBuilder().addGets(bytes("a"));
    txn.addChecksBuilder().setKey(bytes("b")).getConditionBuilder().setAbsent(true);
    txn.addWritesBuilder().getPutBuilder().setKey(bytes("p")).setValue(bytes("123"));
    txn.addWritesBuilder().setDelete(bytes("z"));
    for (int node : List.of(1, EMPTY)) {
      KvGrpc.KvBlockingStub kv = kv(node);
      List<SampledCall> calls =
          SampledCalls.during(
              nodes,
              () -> {
                kv.put(put("a", "1").build());
                kv.put(put("h", "v".repeat(100_000)).build()); // too large for a pipelined stream
                kv.increment(increment("i"));
                kv.txn(txn.build());
                kv.get(GetRequest.newBuilder().setKey(bytes("p")).build());
                kv.multiGet(multiGet(List.of("a", "h", "z")));
                keys(kv.scan(ScanRequest.newBuilder().setRange(range("A", "zz")).build()));
                pipelined(
                    1, PipelineOperation.newBuilder().setId(1).setMultiGet(multiGet(List.of("a"))));
                kv.clear(ClearRequest.newBuilder().setRange(range("A", "zz")).build());
              });

      assertThat(calls)
          .map(SampledCalls::text)
          .map(text -> text.replace("write ", "w ").replace("read ", ""))
          .containsExactlyInAnyOrder(
              ("w a 1 2,w h 1 100001,w i 1 1,b 1 1,a 1 2,w p 1 4,w z 1 1,p 1 4,a 1 2,h 1 100001,z 1 1,"
                      + "A 1 0,a 0 2,h 0 100001,i 0 2,p 0 4,a 1 2,w A 1 1")
                  .split(",", -1));
      assertThat(calls.stream().map(SampledCall::getAddress).distinct()).hasSize(node == 1 ? 1 : 2);
    }
  }

  @Test
  @Order(1)
  void aSlowCallOfSeveralShardsIsNotBlamedOnTheNodeThatForwardsIt() {
    String series = "cairn_slow_seconds_total{peer=\"%s\",stage=\"forward\"}";
    await()
        .until(() -> {
          double before = TestNodes.metric(cluster.node(EMPTY), series.formatted(""));
          kv(EMPTY).clear(ClearRequest.newBuilder().setRange(range("A", "zz")).build());
          assertThat(TestNodes.http(cluster.node(EMPTY), "/metrics").body())
              .doesNotContain(series.formatted(EMPTY));
          return TestNodes.metric(cluster.node(EMPTY), series.formatted("")) > before;
        });
  }

  @Test
  @Order(2)
  void theCalledNodeKeepsItsLimitsAndTheCallersId() {
    KvGrpc.KvBlockingStub kv = kv(EMPTY);
    assertThat(failureOf(() -> kv.put(put("", "v").build())).failure())
        .isEqualTo(Failure.KEY_EMPTY);
    KEYS.forEach(key -> kv.put(put(key, "v".repeat(300_000)).build()));
    assertThat(failureOf(() -> kv.multiGet(multiGet(KEYS))).failure())
        .isEqualTo(Failure.ANSWER_TOO_LARGE);
    FailureStatus text = failureOf(() -> kv.increment(increment("a")));
    assertThat(text.failure()).isEqualTo(Failure.NOT_A_NUMBER);
    assertThat(text.writeOutcome()).isEqualTo(WriteOutcome.WRITE_OUTCOME_NOT_APPLIED);
    long offset =
        kv.clear(ClearRequest.newBuilder().setRange(range("a", "b")).build())
            .getHeader()
            .getOffset();

    WriteId.Builder id = WriteId.newBuilder().setClientId(7).setSequence(1).setSeenOffset(offset);
    for (int node = EMPTY; node >= 1; node--) {
      id.setAttempt(id.getAttempt() + 1);
      assertThat(kv(node).increment(increment("a").toBuilder().setWriteId(id).build()).getValue())
          .isEqualTo(1);
    }
    PutRequest.Builder swap = put("a", "2").setReturnFound(true);
    assertThat(
            kv(leaderOf(0))
                .put(swap.setWriteId(id.setSequence(3).setAttempt(1)).build())
                .hasFound())
        .isTrue();
    assertThat(failureOf(() -> kv.put(swap.setWriteId(id.setAttempt(2)).build())).failure())
        .isEqualTo(Failure.OUTSIDE_RETRY_WINDOW);
    id.setSequence(2).setAttempt(1).setSeenOffset(Long.MAX_VALUE);
    assertThat(failureOf(() -> kv.put(put("a", "v").setWriteId(id).build())).failure())
        .isEqualTo(Failure.SEEN_OFFSET_TOO_OLD);
    kv.clear(TestNodes.CLEAR_ALL);
  }

  @Test
  @Order(3)
  void clientsThatRouteAreToldTheLeader() {
    KvGrpc.KvBlockingStub off =
        kv(EMPTY)
            .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(Forwarding.headers(false)));
    await()
        .untilAsserted(() -> {
          Metadata trailers =
              catchThrowableOfType(
                      StatusRuntimeException.class, () -> off.put(put("h", "v").build()))
                  .getTrailers();
          assertThat(trailer(trailers, "cairn-reason")).isEqualTo("NOT_LEADER");
          assertThat(trailer(trailers, "cairn-outcome")).isEqualTo("NOT_APPLIED");
          assertThat(trailer(trailers, "cairn-leader")).isEqualTo(cluster.endpoints(leaderOf(1)));
        });
    ScanRequest partial = ScanRequest.newBuilder().setPartial(true).build();
    assertThat(failureOf(() -> keys(kv(EMPTY).scan(partial))).failure())
        .isEqualTo(Failure.NOT_LEADER);
    assertThat(
            failureOf(
                    () -> kv(EMPTY).clear(TestNodes.CLEAR_ALL.toBuilder().setPartial(true).build()))
                .failure())
        .isEqualTo(Failure.NOT_LEADER);
    FailureStatus piped =
        FailureStatus.read(
            pipelined(EMPTY, PipelineOperation.newBuilder().setPut(put("h", "v"))).getFailure());
    assertThat(piped.failure()).isEqualTo(Failure.NOT_LEADER);
    assertThat(piped.metadata()).containsKeys("leader", "epoch");
  }

  @Test
  @Order(4)
  void aForwardedScanKeepsTheTimesOfExpiry() {
    long hourMillis = Duration.ofHours(1).toMillis();
    kv(EMPTY).put(put("a", "v").build());
    kv(EMPTY).put(put("b", "v").setTtlMillis(hourMillis).build());
    kv(EMPTY).put(put("h", "v").setTtlMillis(3 * hourMillis).build());
    long nowMillis = operator.describe().getTimeMillis();

    List<Long> hours = new ArrayList<>();
    kv(EMPTY)
        .scan(ScanRequest.getDefaultInstance())
        .forEachRemaining(chunk ->
            chunk
                .getExpiresMillisList()
                .forEach(
                    millis -> hours.add(Math.round((millis - nowMillis) / (double) hourMillis))));

    assertThat(hours).containsExactly(1L, 3L);
    kv(1).clear(TestNodes.CLEAR_ALL);
  }

  @Test
  @Order(5)
  void theJavaClientCanUseOneAddressOnly() throws Exception {
    double before = TestNodes.metric(cluster.node(EMPTY), "cairn_calls_forwarded_total");
    try (CairnClient client =
            CairnClient.builder()
                .endpoints(cluster.endpoints(EMPTY))
                .onlyEndpoints(true)
                .deadline(PATIENCE)
                .build();
        DistributedKVStore store = DistributedKVStore.over(client);
        Changes changes = client.watch(WatchOptions.all())) {
      KEYS.forEach(key -> store.put(key, key));
      assertThat(store.keys()).containsExactlyElementsOf(KEYS);
      store.clear();
      int puts = 0;
      while (puts < KEYS.size()) {
        puts +=
            (int)
                changes.next().changes().stream()
                    .filter(it -> it.type() == io.cairn.client.Change.Type.PUT)
                    .count();
      }
    }
    assertThat(TestNodes.metric(cluster.node(EMPTY), "cairn_calls_forwarded_total") - before)
        .isGreaterThanOrEqualTo(KEYS.size() + 3);
  }

  @Test
  @Order(6)
  void aSlowScanContinuesThroughASplitAndAMove() {
    List<String> all = new ArrayList<>();
    for (int i = 10; i < 42; i++) {
      all.add("c" + i);
      kv(1).put(put("c" + i, "v".repeat(400_000)).build());
    }
    all.add("e");
    kv(1).put(put("e", "v").build());
    ScanRequest request = ScanRequest.newBuilder().setRange(range("c", "f")).build();
    List<Iterator<ScanResponse>> scans = List.of(kv(1).scan(request), kv(EMPTY).scan(request));
    assertThat(scans).allMatch(Iterator::hasNext);
    split("d");
    lead(0, 2);

    for (Iterator<ScanResponse> scan : scans) {
      assertThat(keys(scan)).isEqualTo(all);
    }
    TxnRequest.Builder unchanged = TxnRequest.newBuilder().addUnchanged(range("d", "i"));
    kv(EMPTY)
        .scan(ScanRequest.newBuilder().setRange(range("d", "i")).build())
        .forEachRemaining(chunk -> {
          if (chunk.hasRead()) {
            unchanged.addRead(chunk.getRead());
          }
        });
    assertThat(kv(EMPTY).txn(unchanged.build()).getNotMet()).isFalse();
    kv(1).put(put("h", "v").build());
    assertThat(kv(EMPTY).txn(unchanged.build()).getNotMet()).isTrue();

    Context.CancellableContext abandoned = Context.current().withCancellation();
    abandoned.run(() -> assertThat(kv(EMPTY).scan(request).hasNext()).isTrue());
    abandoned.close();
    kv(1).clear(TestNodes.CLEAR_ALL);
  }

  @Test
  @Order(7)
  void countersStayExactAndWatchesWholeWhileShardsSplitMoveAndFailOver() throws Exception {
    List<Iterator<WatchResponse>> watches = List.of(watch(1), watch(EMPTY));
    Map<String, AtomicLong> counted = new HashMap<>();
    AtomicBoolean enough = new AtomicBoolean();
    ExecutorService threads = Executors.newCachedThreadPool();
    List<Future<?>> counters = new ArrayList<>();
    try {
      for (String key : KEYS) {
        AtomicLong count = new AtomicLong();
        counted.put(key, count);
        counters.add(
            threads.submit(() -> {
              while (!enough.get()) {
                int node = count.get() % 2 == 0 ? 1 : EMPTY;
                assertThat(kv(node).increment(increment(key)).getValue())
                    .isEqualTo(count.incrementAndGet());
              }
            }));
      }
      for (Runnable step :
          List.<Runnable>of(
              () -> lead(1, 1),
              () -> split("o"),
              () -> lead(1, 3),
              () -> lead(3, 3),
              () -> cluster.stop(3))) {
        step.run();
        long total = counted.values().stream().mapToLong(AtomicLong::get).sum();
        await()
            .until(() ->
                counters.stream().anyMatch(Future::isDone)
                    || counted.values().stream().mapToLong(AtomicLong::get).sum() > total + 20);
      }
    } finally {
      enough.set(true);
      threads.shutdown();
    }
    for (Future<?> counter : counters) {
      counter.get();
    }

    long total = counted.values().stream().mapToLong(AtomicLong::get).sum();
    for (Iterator<WatchResponse> watch : watches) {
      Map<String, Long> seen = new HashMap<>();
      for (long changes = 0; changes < total; ) {
        for (Change change : watch.next().getChangesList()) {
          long next = seen.merge(change.getKey().toStringUtf8(), 1L, Long::sum);
          assertThat(change.getValue().getData().toStringUtf8()).isEqualTo(Long.toString(next));
          changes++;
        }
      }
    }
  }

  @Test
  @Order(8)
  void aCallThatRunsOutOfTimeGetsTheReason() {
    cluster.stop(3);
    cluster.propose(new ChangeSetting(ClusterSetting.MIN_INSYNC_REPLICAS, 3));
    await()
        .untilAsserted(() -> {
          FailureStatus status =
              failureOf(() ->
                  kv(EMPTY).withDeadlineAfter(1, TimeUnit.SECONDS).put(put("a", "v").build()));
          assertThat(status.failure()).isEqualTo(Failure.NOT_ENOUGH_REPLICAS);
          assertThat(status.writeOutcome()).isEqualTo(WriteOutcome.WRITE_OUTCOME_NOT_APPLIED);
        });
  }

  private KvGrpc.KvBlockingStub kv(int node) {
    return KvGrpc.newBlockingStub(channels.get(node)).withDeadlineAfter(200, TimeUnit.SECONDS);
  }

  /** Returns a watch of all keys that has begun. */
  private Iterator<WatchResponse> watch(int node) {
    Iterator<WatchResponse> watch =
        ChangeFeedGrpc.newBlockingStub(channels.get(node)).watch(WatchRequest.getDefaultInstance());
    assertThat(watch.next().getChangesList()).isEmpty();
    return watch;
  }

  private PipelineAnswer pipelined(int node, PipelineOperation.Builder operation) {
    CompletableFuture<PipelineAnswer> answer = new CompletableFuture<>();
    StreamObserver<PipelineRequest> stream =
        KvGrpc.newStub(channels.get(node))
            .pipeline(
                new StreamObserver<>() {
                  @Override
                  public void onNext(PipelineResponse response) {
                    response.getAnswersList().forEach(answer::complete);
                  }

                  @Override
                  public void onError(Throwable failure) {
                    answer.completeExceptionally(failure);
                  }

                  @Override
                  public void onCompleted() {}
                });
    stream.onNext(PipelineRequest.newBuilder().addOperations(operation.setId(1)).build());
    stream.onCompleted();
    return answer.join();
  }

  private int leaderOf(int shard) {
    return cluster.metadataOf(shard).leader();
  }

  private void lead(int shard, int node) {
    change(
        ChangeRequest.newBuilder()
            .setTransfer(TransferLeadership.newBuilder().setTo(node).addShards(shard)),
        () -> leaderOf(shard) == node);
  }

  private void split(String key) {
    int before = cluster.metadata().shards().size();
    change(
        ChangeRequest.newBuilder().setSplitShard(SplitShard.newBuilder().setAt(bytes(key))),
        () -> cluster.metadata().shards().size() > before);
    cluster.awaitInSync(3);
  }

  private void change(ChangeRequest.Builder change, BooleanSupplier isDone) {
    await()
        .pollDelay(Duration.ZERO)
        .ignoreExceptionsInstanceOf(CairnException.class)
        .until(() -> {
          if (!isDone.getAsBoolean()) {
            operator.change(change.build());
          }
          return isDone.getAsBoolean();
        });
  }

  private static String trailer(Metadata trailers, String name) {
    return trailers.get(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER));
  }

  private static List<String> keys(Iterator<ScanResponse> scan) {
    List<String> keys = new ArrayList<>();
    scan.forEachRemaining(
        chunk -> chunk.getEntriesList().forEach(it -> keys.add(it.getKey().toStringUtf8())));
    return keys;
  }

  private static PutRequest.Builder put(String key, String value) {
    return PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes(value));
  }

  private static IncrementRequest increment(String key) {
    return IncrementRequest.newBuilder().setKey(bytes(key)).setDelta(1).build();
  }

  private static MultiGetRequest multiGet(List<String> keys) {
    return MultiGetRequest.newBuilder()
        .addAllKeys(keys.stream().map(TestNodes::bytes).toList())
        .build();
  }

  private static KeyRange range(String start, String end) {
    return KeyRange.newBuilder().setStart(bytes(start)).setEnd(bytes(end)).build();
  }
}
