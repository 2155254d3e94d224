package io.cairn.node;

import static io.cairn.node.TestNodes.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.v1.GetRequest;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.PutRequest;
import io.cairn.v1.PutResponse;
import io.cairn.v1.ScanRequest;
import io.cairn.v1.ScanResponse;
import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A client that asks for too much gets refusals and does not exhaust the node's memory. */
@Timeout(120)
class OverloadTest extends OwnNodeTest {
  private static final int WRITES = 500;
  private static final ByteString VALUE = ByteString.copyFrom(new byte[32 << 10]);

  @Test
  void aFloodIsRefusedInPartAndWhatWasConfirmedIsThere() throws Exception {
    startFailing(Map.of("limits.max-in-flight", "3MiB", "limits.max-unapplied", "2MiB"));
    KvGrpc.KvStub async = KvGrpc.newStub(channel);
    Queue<String> confirmed = new ConcurrentLinkedQueue<>();
    Queue<Throwable> refused = new ConcurrentLinkedQueue<>();
    CountDownLatch answered = new CountDownLatch(WRITES);
    // Holds the disk until there is a refusal, so that it is slower than any client.
    CountDownLatch firstRefusal = new CountDownLatch(1);
    engines.holdFsyncs(firstRefusal);
    for (int i = 0; i < WRITES; i++) {
      String key = "flood-" + i;
      async.put(
          PutRequest.newBuilder().setKey(bytes(key)).setValue(VALUE).build(),
          new StreamObserver<PutResponse>() {
            @Override
            public void onNext(PutResponse response) {
              confirmed.add(key);
            }

            @Override
            public void onError(Throwable error) {
              refused.add(error);
              firstRefusal.countDown();
              answered.countDown();
            }

            @Override
            public void onCompleted() {
              answered.countDown();
            }
          });
    }
    assertThat(answered.await(60, TimeUnit.SECONDS)).isTrue();

    assertThat(refused).isNotEmpty();
    for (Throwable error : refused) {
      FailureStatus status = TestNodes.failureOf(error);
      assertThat(status.failure()).isEqualTo(Failure.OVERLOADED);
      assertThat(status.failure().code()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
      assertThat(status.retryDelay()).isPositive();
    }
    assertThat(confirmed).isNotEmpty();

    for (String key : confirmed) {
      assertThat(kv.get(GetRequest.newBuilder().setKey(bytes(key)).build()).getValue().getData())
          .isEqualTo(VALUE);
    }
  }

  @Test
  void aScanThatNobodyReadsLocksOutNobody() throws Exception {
    start(Map.of("limits.max-scans", "1", "limits.scan-chunk", "4KiB"));
    for (int i = 0; i < 200; i++) {
      kv.put(PutRequest.newBuilder().setKey(bytes("k" + i)).setValue(VALUE).build());
    }
    SlowReader slow = new SlowReader();
    KvGrpc.newStub(channel).scan(ScanRequest.getDefaultInstance(), slow);
    assertThat(slow.first.await(30, TimeUnit.SECONDS)).isTrue();

    org.awaitility.Awaitility.await()
        .untilAsserted(() -> assertThat(scanFailureOrNull(kv)).isNull());

    slow.readOn();
    assertThat(slow.ended.await(30, TimeUnit.SECONDS)).isTrue();
    FailureStatus why = TestNodes.failureOf(Objects.requireNonNull(slow.error));
    assertThat(why.failure()).isEqualTo(Failure.OVERLOADED);
    assertThat(why.message()).contains("close scans");
  }

  @Test
  void aScanInManyChunksIsWhole() throws Exception {
    start(Map.of("limits.scan-chunk", "1KiB"));
    List<String> expected = new ArrayList<>();
    List<ListenableFuture<PutResponse>> puts = new ArrayList<>();
    for (int i = 0; i < 1_000; i++) {
      String key = String.format(Locale.ROOT, "%05d", i);
      puts.add(KvGrpc.newFutureStub(channel).put(TestNodes.put(key, "value of " + i)));
      expected.add(key);
    }
    for (ListenableFuture<PutResponse> put : puts) {
      put.get(60, TimeUnit.SECONDS);
    }
    List<String> found = new ArrayList<>();
    int messages = 0;
    var answers = kv.scan(ScanRequest.getDefaultInstance());
    while (answers.hasNext()) {
      messages++;
      answers.next().getEntriesList().forEach(e -> found.add(e.getKey().toStringUtf8()));
    }
    assertThat(found).isEqualTo(expected);
    assertThat(messages).isGreaterThan(20);
  }

  private static @Nullable FailureStatus scanFailureOrNull(KvGrpc.KvBlockingStub kv) {
    try {
      kv.scan(ScanRequest.newBuilder().setLimit(1).build()).forEachRemaining(message -> {});
      return null;
    } catch (io.grpc.StatusRuntimeException refused) {
      return TestNodes.failureOf(refused);
    }
  }

  /** Takes only one message until it is told to take more. */
  private static final class SlowReader
      implements ClientResponseObserver<ScanRequest, ScanResponse> {
    final CountDownLatch first = new CountDownLatch(1);
    final CountDownLatch ended = new CountDownLatch(1);
    volatile @Nullable Throwable error;
    private volatile @Nullable ClientCallStreamObserver<ScanRequest> call;

    @Override
    public void beforeStart(ClientCallStreamObserver<ScanRequest> requestStream) {
      call = requestStream;
      requestStream.disableAutoRequestWithInitial(1);
    }

    void readOn() {
      Objects.requireNonNull(call).request(1_000);
    }

    @Override
    public void onNext(ScanResponse response) {
      first.countDown();
    }

    @Override
    public void onError(Throwable thrown) {
      error = thrown;
      ended.countDown();
    }

    @Override
    public void onCompleted() {
      ended.countDown();
    }
  }
}
