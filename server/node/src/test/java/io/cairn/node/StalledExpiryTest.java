package io.cairn.node;

import static io.cairn.node.TestNodes.bytes;
import static io.cairn.node.TestNodes.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.cairn.node.shard.Shard;
import io.cairn.v1.ExistsRequest;
import io.cairn.v1.GetRequest;
import io.cairn.v1.KeyRange;
import io.cairn.v1.KeysRequest;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.MultiGetRequest;
import io.cairn.v1.SetExpiryRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A shard whose commits stall can neither sweep, nor prove that a key has not been renewed. */
@Timeout(120)
class StalledExpiryTest extends OwnNodeTest {

  @Test
  void strongReadsShowNoKeyThatExpiredASecondAgo() throws Exception {
    startFailing(Map.of());
    Shard shard = node.shards().get(0);
    KvGrpc.KvFutureStub calls = KvGrpc.newFutureStub(channel);
    kv.put(put("lives", "v").toBuilder().setTtlMillis(3_600_000).build());
    for (String key : List.of("a", "b", "c", "d", "x", "y")) {
      kv.put(put(key, "v").toBuilder().setTtlMillis(1_000).build());
    }
    long lateMillis = shard.clock().at(System.nanoTime()) + 2_000;
    CountDownLatch release = new CountDownLatch(1);
    engines.holdFsyncs(release);
    var write = calls.put(put("stalls", "v"));
    var renewal =
        calls.setExpiry(
            SetExpiryRequest.newBuilder().setKey(bytes("y")).setTtlMillis(3_600_000).build());
    await().until(() -> shard.clock().at(System.nanoTime()) > lateMillis);

    var get = calls.get(GetRequest.newBuilder().setKey(bytes("a")).build());
    var exists = calls.exists(ExistsRequest.newBuilder().setKey(bytes("b")).build());
    var several = calls.multiGet(MultiGetRequest.newBuilder().addKeys(bytes("c")).build());
    KeyRange.Builder fromD = KeyRange.newBuilder().setStart(bytes("d")).setEnd(bytes("m"));
    var scan = kv.keys(KeysRequest.newBuilder().setRange(fromD).build());
    HeldSnapshot snapshot = new HeldSnapshot(channel, "x", "z");
    assertThat(TestNodes.get(kv, "lives")).as("this read does not wait").isEqualTo("v");
    release.countDown();

    assertThat(get.get().hasValue()).isFalse();
    assertThat(exists.get().getExists()).isFalse();
    assertThat(several.get().getValues(0).hasValue()).isFalse();
    List<ByteString> scanned = new ArrayList<>();
    scan.forEachRemaining(message -> scanned.addAll(message.getKeysList()));
    assertThat(scanned).containsExactly(bytes("lives"));
    write.get();

    try (HeldSnapshot taken = snapshot.taken()) {
      kv.put(put("x", "written again"));
      assertThat(taken.keys()).isEqualTo(renewal.get().getNotMet() ? List.of() : List.of("y"));
    }
  }
}
