package io.cairn.node;

import static io.cairn.node.TestNodes.bytes;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.common.util.concurrent.ListenableFuture;
import io.cairn.v1.Condition;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.MultiGetRequest;
import io.cairn.v1.PipelineOperation;
import io.cairn.v1.PutRequest;
import io.cairn.v1.TxnPut;
import io.cairn.v1.TxnRequest;
import io.cairn.v1.TxnWrite;
import java.util.Collections;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Plants one cause after another in a standalone node. A cause is planted again until its line
 * appears, because a busy machine may add a longer stage of its own.
 */
@Timeout(180)
class SlowCallsTest extends OwnNodeTest {
  private static final int SLOW_MILLIS = 150;
  private static final int DEADLINE_MILLIS = 250;

  @AutoClose private final LogLines log = LogLines.of("io.cairn.slow");

  static TxnRequest txn(String... keys) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (String key : keys) {
      txn.addWrites(TxnWrite.newBuilder().setPut(TxnPut.newBuilder().setKey(bytes(key))));
    }
    return txn.build();
  }

  @Test
  void eachLineNamesItsCause() throws Exception {
    startFailing(Map.of("slow-call", SLOW_MILLIS + "ms", "split-keys", "m"));
    KvGrpc.KvFutureStub async = KvGrpc.newFutureStub(channel);

    String key = "carts/\n2027 INFO \"forged\"\033" + "é".repeat(50);
    expect(
        () -> whileSyncsHang(() -> async.put(TestNodes.put(key, "v".repeat(1000))), () -> {}),
        "Put on shard 0 by \\(anybody\\) at 127.0.0.1:\\d+ took \\d+ ms: OK; fsync \\d+ ms.*;"
            + " 11\\d\\d bytes in, \\d+ out; key \"carts/#\\p{XDigit}{8}\"");

    expect(
        () ->
            whileSyncsHang(
                () -> async.txn(txn("a", "z")), () -> timeOut(PipelineCaller.put(1, "z", "v"))),
        "Put on shard 1 .*: DEADLINE_EXCEEDED; key-lock \\d+ ms.*key \"z\"");

    expect(
        () -> whileSyncsHang(() -> async.txn(txn("a", "z")), () -> {}),
        "Txn on shard 0 .*: OK; fsync \\d+ ms.*key \"a\"");

    CountDownLatch disk = new CountDownLatch(1);
    engines.holdReads(disk);
    MultiGetRequest read = // too many keys for the event loop
        MultiGetRequest.newBuilder().addAllKeys(Collections.nCopies(200, bytes("c/1"))).build();
    try {
      expect(
          () ->
              assertThatThrownBy(
                  () -> kv.withDeadlineAfter(DEADLINE_MILLIS, MILLISECONDS).multiGet(read)),
          "MultiGet on shard 0 .*: CANCELLED; disk-read \\d+ ms.*key \"c/1\"");
    } finally {
      disk.countDown();
    }
    for (String stage : new String[] {"fsync", "key-lock", "disk-read"}) {
      assertThat(slowSeconds(stage)).as(stage).isPositive();
    }
    assertThat(slowSeconds("follower")).isZero();
  }

  @Test
  void aKeyCanBeHiddenAndOrdinaryCallsAreNotLogged() throws Exception {
    start(Map.of("slow-call", "800ms", "shown-key-bytes", "0"));
    kv.put(TestNodes.put("lock", "taken"));
    PutRequest.Builder waiter =
        TestNodes.put("lock", "mine").toBuilder()
            .setCondition(Condition.newBuilder().setAbsent(true));

    await()
        .untilAsserted(() -> {
          log.lines().clear();
          double before = slowSeconds("key-lock");
          TestNodes.get(kv, "lock");
          kv.put(waiter.setAwaitDeleteMillis(SLOW_MILLIS).build());
          assertThat(log.lines()).isEmpty();
          assertThat(slowSeconds("key-lock")).isGreaterThan(before);
        });
    expect(
        () -> kv.put(waiter.setAwaitDeleteMillis(800).build()),
        "Put .*: OK; key-lock \\d+ ms.* bytes in, \\d+ out");
  }

  private void expect(ThrowingRunnable plant, String line) {
    await()
        .untilAsserted(() -> {
          plant.run();
          assertThat(log.lines())
              .anyMatch(each -> each.matches("Slow call: " + line + "( \\(and .*)?"));
        });
  }

  private interface Write {
    ListenableFuture<?> begin();
  }

  /** Lets a write wait for its fsync until it is slow, and until the other task has run. */
  private void whileSyncsHang(Write write, ThrowingRunnable meanwhile) throws Throwable {
    CountDownLatch disk = new CountDownLatch(1);
    engines.holdFsyncs(disk);
    ListenableFuture<?> answer = write.begin();
    try {
      await().until(() -> node.shards().stream().anyMatch(it -> it.syncingMillis() > SLOW_MILLIS));
      meanwhile.run();
    } finally {
      disk.countDown();
    }
    answer.get();
  }

  private void timeOut(PipelineOperation.Builder operation) throws InterruptedException {
    PipelineCaller stream = PipelineCaller.open(channel);
    stream.send(operation.setTimeoutMillis(DEADLINE_MILLIS));
    stream.nextFailure(operation.getId());
  }

  private double slowSeconds(String stage) throws Exception {
    return TestNodes.metric(node, "cairn_slow_seconds_total{peer=\"\",stage=\"" + stage + "\"}");
  }
}
