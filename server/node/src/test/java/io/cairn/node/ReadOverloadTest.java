package io.cairn.node;

import static io.cairn.node.TestNodes.bytes;
import static io.cairn.node.TestNodes.failureOf;
import static io.cairn.node.TestNodes.inFlightBytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import com.sun.management.ThreadMXBean;
import io.cairn.api.Failure;
import io.cairn.storage.StoreException;
import io.cairn.v1.Consistency;
import io.cairn.v1.GetRequest;
import io.cairn.v1.GetResponse;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.MultiGetRequest;
import io.cairn.v1.MultiGetResponse;
import io.cairn.v1.PageRequest;
import io.cairn.v1.PutRequest;
import io.cairn.v1.PutResponse;
import io.cairn.v1.ScanRequest;
import io.cairn.v1.ScanResponse;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Reads use bounded memory and release it, however they end. */
@Timeout(120)
class ReadOverloadTest extends OwnNodeTest {
  private static final int MIB = 1 << 20;
  private static final Consistency EVENTUAL = Consistency.CONSISTENCY_EVENTUAL;

  @Test
  void theClientDividesAMultiGetThatIsTooLargeForOneAnswer() {
    start();
    List<String> keys = List.of("a", "b", "c", "d", "e");
    keys.forEach(key -> store.put(key, key.repeat(MIB)));
    assertThat(store.multiGet(keys))
        .hasSize(5)
        .allSatisfy((key, value) -> assertThat(value).startsWith(key));
  }

  @Test
  void aMultiGetReadsNoMoreThanItMayAnswer() throws Exception {
    startFailing(Map.of());
    kv.put(put("stored", MIB));
    engines.failApplies(StoreException.Category.BUSY);
    kv.put(put("pending", MIB).toBuilder().setConsistency(EVENTUAL).build());

    for (String key : List.of("stored", "pending")) {
      assertThat(failureOf(() -> kv.multiGet(multiGet(key, 1_000))).failure())
          .isEqualTo(Failure.ANSWER_TOO_LARGE);
    }
    assertThat(allocatedByReaders()).isLessThan(64L * MIB);
    assertThat(kv.multiGet(multiGet("stored", 3)).getValuesCount()).isEqualTo(3);
    await().until(() -> inFlightBytes(node) == 0);
    engines.failApplies(null);
  }

  @Test
  void aMultiGetIsChargedForWhatItFinds() throws Exception {
    startFailing(Map.of("limits.max-in-flight", "3MiB"));
    kv.put(put("k", MIB));
    // The refusal comes first, because a large answer may raise the limit until the next tick.
    assertThat(failureOf(() -> kv.multiGet(multiGet("k", 3))).failure())
        .isEqualTo(Failure.OVERLOADED);
    assertThat(refusals(node, "limits.max-in-flight")).isEqualTo(1);
    await().until(() -> inFlightBytes(node) == 0);
    assertThat(kv.multiGet(multiGet("k", 2)).getValuesCount()).isEqualTo(2);
    await().until(() -> inFlightBytes(node) == 0);
  }

  @Test
  void aLargeReadThatIsGivenUpWhileItWaitsGivesItsShareBack() throws Exception {
    startFailing(Map.of());
    KvGrpc.KvFutureStub kv = KvGrpc.newFutureStub(channel);
    CountDownLatch release = new CountDownLatch(1);
    engines.holdFsyncs(release);
    ListenableFuture<PutResponse> write = kv.put(put("k", 32 << 10));
    awaitPending(channel, "k");
    await().until(() -> inFlightBytes(node) < 34 << 10); // the bytes of the write alone
    double writing = inFlightBytes(node);

    ListenableFuture<GetResponse> get = kv.get(get("k"));
    ListenableFuture<MultiGetResponse> multiGet =
        kv.multiGet(multiGet("k", 2).toBuilder().clearConsistency().build());
    await().until(() -> inFlightBytes(node) > writing + (96 << 10));
    assertThat(get.cancel(true) && multiGet.cancel(true)).isTrue();
    await().until(() -> inFlightBytes(node) == writing);

    release.countDown();
    write.get(30, TimeUnit.SECONDS);
    // This answer comes after those of the cancelled reads, on the same event loop.
    assertThat(kv.get(get("k")).get(30, TimeUnit.SECONDS).hasValue()).isTrue();
    await().until(() -> inFlightBytes(node) == 0);
  }

  @Test
  void answersThatNobodyTakesFillTheBudgetAndNoMore() throws Exception {
    startFailing(Map.of("limits.max-in-flight", "3MiB"));
    narrowChannel();
    // The value is larger than a stream's flow-control window, because the client's gRPC library
    // accepts every answer that fits into the window.
    kv.put(put("k", 128 << 10));
    List<ClientCall<GetRequest, GetResponse>> calls = new ArrayList<>();
    for (int i = 0; i < 40; i++) {
      ClientCall<GetRequest, GetResponse> call =
          channel.newCall(KvGrpc.getGetMethod(), CallOptions.DEFAULT);
      call.start(new ClientCall.Listener<>() {}, new Metadata());
      call.sendMessage(get("k"));
      call.halfClose();
      calls.add(call);
    }
    String refused = "cairn_refused_total{reason=\"OVERLOADED\"}";
    await().until(() -> TestNodes.metric(node, refused) > 0);
    assertThat(inFlightBytes(node)).isBetween(2.5 * MIB, 3.0 * MIB);

    calls.forEach(call -> call.cancel("enough", null));
    await().until(() -> inFlightBytes(node) == 0);
  }

  @Test
  void anOpenScanIsChargedForWhatItCopiedFromTheTail() throws Exception {
    startFailing(Map.of("limits.max-in-flight", "3MiB"));
    narrowChannel();
    engines.failApplies(StoreException.Category.BUSY);
    for (int i = 0; i < 40; i++) {
      kv.put(put("k" + i, 64 << 10).toBuilder().setConsistency(EVENTUAL).build());
    }
    ScanRequest scan = ScanRequest.newBuilder().setConsistency(EVENTUAL).build();
    ClientCall<ScanRequest, ScanResponse> idle =
        channel.newCall(KvGrpc.getScanMethod(), CallOptions.DEFAULT);
    idle.start(new ClientCall.Listener<>() {}, new Metadata());
    idle.sendMessage(scan);
    idle.halfClose();
    await().until(() -> inFlightBytes(node) > 40 * (64 << 10));
    idle.cancel("enough", null);
    await().until(() -> inFlightBytes(node) == 0);
    kv.scan(scan).forEachRemaining(message -> {});

    for (int i = 40; i < 50; i++) {
      kv.put(put("k" + i, 64 << 10).toBuilder().setConsistency(EVENTUAL).build());
    }
    await().until(() -> TestNodes.metric(node, "cairn_unread_bytes") == 0);
    assertThat(failureOf(() -> kv.scan(scan).forEachRemaining(message -> {})).failure())
        .isEqualTo(Failure.OVERLOADED);
    await().until(() -> inFlightBytes(node) == 0);
    engines.failApplies(null);
  }

  @Test
  void aSmallMultiGetOrPageOfCachedKeysNeedsNoReaderThread() {
    startFailing(Map.of());
    kv.put(put("k", 10));
    CountDownLatch release = new CountDownLatch(1);
    engines.holdReads(release);
    try {
      MultiGetRequest keys = multiGet("k", 100).toBuilder().addKeys(TestNodes.bytes("no")).build();
      assertThat(kv.multiGet(keys).getValuesList()).filteredOn(it -> it.hasValue()).hasSize(100);
      assertThat(kv.page(PageRequest.newBuilder().setLimit(10).build()).getEntriesList())
          .hasSize(1);
    } finally {
      release.countDown();
    }
  }

  @Test
  void aBurstOfReadsWaitsForTheReaderThreads() throws Exception {
    startFailing(Map.of("storage.read-threads", "1"));
    CountDownLatch release = new CountDownLatch(1);
    engines.holdReads(release);
    List<ListenableFuture<MultiGetResponse>> reads = new ArrayList<>();
    reads.add(KvGrpc.newFutureStub(channel).multiGet(multiGet("k", 129)));
    await().until(() -> inFlightBytes(node) > 0);
    double oneRead = inFlightBytes(node);
    while (reads.size() < 300) {
      reads.add(KvGrpc.newFutureStub(channel).multiGet(multiGet("k", 129)));
    }
    try {
      await().until(() -> inFlightBytes(node) == 300 * oneRead);
    } finally {
      release.countDown();
    }
    assertThat(failuresOf(reads)).isEmpty();
  }

  @Test
  void strongReadsBeyondThoseThatMayWaitAreRefused() throws Exception {
    startFailing(Map.of("limits.max-waiting-reads", "2"));
    CountDownLatch release = new CountDownLatch(1);
    engines.holdFsyncs(release);
    ListenableFuture<PutResponse> write = KvGrpc.newFutureStub(channel).put(put("k", 1));
    awaitPending(channel, "k");
    List<ListenableFuture<GetResponse>> reads = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      reads.add(KvGrpc.newFutureStub(channel).get(get("k")));
    }
    await().until(() -> reads.stream().filter(ListenableFuture::isDone).count() == 3);
    release.countDown();
    assertThat(failuresOf(reads)).hasSize(3).containsOnly(Failure.OVERLOADED);
    assertThat(refusals(node, "limits.max-waiting-reads")).isEqualTo(3);
    write.get(30, TimeUnit.SECONDS);
  }

  private static double refusals(CairnNode node, String limit) throws Exception {
    return TestNodes.metric(node, "cairn_limit_refusals_total{limit=\"" + limit + "\"}");
  }

  private static void awaitPending(ManagedChannel channel, String key) {
    GetRequest eventual = get(key).toBuilder().setConsistency(EVENTUAL).build();
    await().until(() -> KvGrpc.newBlockingStub(channel).get(eventual).hasValue());
  }

  private static <T> List<Failure> failuresOf(List<ListenableFuture<T>> calls) throws Exception {
    List<Failure> failures = new ArrayList<>();
    for (ListenableFuture<T> call : calls) {
      try {
        call.get(30, TimeUnit.SECONDS);
      } catch (ExecutionException failed) {
        failures.add(failureOf(Objects.requireNonNull(failed.getCause())).failure());
      }
    }
    return failures;
  }

  /** The bytes allocated by the threads that read for MultiGets. */
  private static long allocatedByReaders() {
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> thread.getName().startsWith("cairn-read-"))
        .mapToLong(thread -> threads.getThreadAllocatedBytes(thread.threadId()))
        .sum();
  }

  private static PutRequest put(String key, int valueBytes) {
    ByteString value = ByteString.copyFrom(new byte[valueBytes]);
    return PutRequest.newBuilder().setKey(bytes(key)).setValue(value).build();
  }

  private static GetRequest get(String key) {
    return GetRequest.newBuilder().setKey(bytes(key)).build();
  }

  private static MultiGetRequest multiGet(String key, int times) {
    MultiGetRequest.Builder request = MultiGetRequest.newBuilder().setConsistency(EVENTUAL);
    for (int i = 0; i < times; i++) {
      request.addKeys(bytes(key));
    }
    return request.build();
  }
}
