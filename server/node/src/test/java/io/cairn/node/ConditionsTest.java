package io.cairn.node;

import static io.cairn.replication.core.Utf8.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.cairn.client.CairnException;
import io.cairn.client.Condition;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.Written;
import io.cairn.v1.Consistency;
import io.cairn.v1.IncrementRequest;
import io.cairn.v1.PutRequest;
import io.cairn.v1.PutResponse;
import io.cairn.v1.WriteId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Conditional writes, which depend on the current state of their key, from the client to the disk.
 */
class ConditionsTest extends OwnNodeTest {

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void eachConditionDecides(boolean pipelining) {
    start();
    use(TestNodes.clientOf(node).pipelining(pipelining));
    byte[] key = bytes("key");
    assertThat(client.putIf(key, bytes("1"), Condition.present()))
        .isEqualTo(new Written(false, 0, null));
    Written first = client.putIf(key, bytes("1"), Condition.absent());
    assertThat(first.done()).isTrue();
    Written second = client.putIf(key, bytes("2"), Condition.absent());
    assertThat(second.done()).isFalse();
    assertThat(Objects.requireNonNull(second.found()).text()).isEqualTo("1");
    assertThat(second.found().version()).isEqualTo(first.version());

    assertThat(client.putIf(key, bytes("2"), Condition.version(first.version() + 7)).done())
        .isFalse();
    assertThat(client.putIf(key, bytes("2"), Condition.version(first.version())).done()).isTrue();
    assertThat(client.putIf(key, bytes("3"), Condition.value(bytes("1"))).done()).isFalse();
    assertThat(client.putIf(key, bytes("3"), Condition.value(bytes("2"))).done()).isTrue();
    assertThat(client.deleteIf(key, Condition.value(bytes("2"))).done()).isFalse();
    assertThat(client.deleteIf(key, Condition.value(bytes("3"))).done()).isTrue();
    assertThat(client.exists(key)).isFalse();
  }

  @Test
  void whatIsOnlyOnDiskDecidesToo() {
    Map<String, String> noCache = Map.of("storage.block-cache", "1MiB");
    start(noCache);
    store.put("owner", "ann");
    store.increment("hits", 41);
    stop();
    start(noCache);
    assertThat(store.putIfAbsent("owner", "bob")).isFalse();
    assertThat(store.replace("owner", "bob", "cid")).isFalse();
    assertThat(store.replace("owner", "ann", "cid")).isTrue();
    assertThat(store.replace("nobody", "x")).isFalse();
    assertThat(store.replace("owner", "dan")).isTrue();
    assertThat(store.delete("owner", "cid")).isFalse();
    assertThat(store.delete("owner", "dan")).isTrue();
    assertThat(store.increment("hits", 1)).isEqualTo(42);
    assertThat(store.get("hits")).isEqualTo("42");
  }

  @Test
  void incrementsAtTheSameTimeAllCount() {
    start();
    List<CompletableFuture<Long>> sums = new ArrayList<>();
    for (int i = 0; i < 2_000; i++) {
      sums.add(client.async().increment(bytes("hits"), 1));
    }
    assertThat(sums.stream().map(CompletableFuture::join))
        .containsExactlyInAnyOrderElementsOf(LongStream.rangeClosed(1, 2_000).boxed().toList());
  }

  @Test
  void ofManyThatWantAKeyOneGetsIt() {
    start();
    for (int round = 0; round < 50; round++) {
      byte[] key = bytes("owner/" + round);
      List<CompletableFuture<Written>> attempts = new ArrayList<>();
      for (int i = 0; i < 20; i++) {
        attempts.add(client.async().putIf(key, bytes("" + i), Condition.absent()));
      }
      assertThat(attempts.stream().filter(attempt -> attempt.join().done())).hasSize(1);
    }
  }

  @Test
  void aWriteThatIsSentAgainGetsItsFirstAnswer() throws InterruptedException {
    start();
    WriteId.Builder id = WriteId.newBuilder().setClientId(7).setSequence(1).setAttempt(1);
    PutRequest.Builder put =
        PutRequest.newBuilder()
            .setKey(TestNodes.bytes("key"))
            .setValue(TestNodes.bytes("1"))
            .setCondition(io.cairn.v1.Condition.newBuilder().setAbsent(true));
    PutResponse first = kv.put(put.setWriteId(id).build());
    PutResponse again = kv.put(put.setWriteId(id.setAttempt(2)).build());
    assertThat(again.getNotMet()).isFalse();
    assertThat(again.getVersion()).isEqualTo(first.getVersion());

    IncrementRequest.Builder increment =
        IncrementRequest.newBuilder().setKey(TestNodes.bytes("hits")).setDelta(5);
    id.setSequence(2);
    long sum = kv.increment(increment.setWriteId(id.setAttempt(1)).build()).getValue();
    kv.increment(increment.clone().clearWriteId().build());
    assertThat(sum).isEqualTo(5);
    assertThat(kv.increment(increment.setWriteId(id.setAttempt(2)).build()).getValue())
        .isEqualTo(5);
    assertThat(TestNodes.get(kv, "hits")).isEqualTo("10");
  }

  @Test
  void wrongRequestsAreRefused() throws InterruptedException {
    start();
    client.put(bytes("name"), bytes("ann"), ConsistencyLevel.STRONG);
    client.put(bytes("most"), bytes("" + Long.MAX_VALUE), ConsistencyLevel.STRONG);
    for (String key : List.of("name", "most")) {
      assertThatThrownBy(() -> client.increment(bytes(key), 1))
          .isInstanceOf(CairnException.class)
          .hasMessageContaining("not a whole number");
    }
    PutRequest.Builder put = PutRequest.newBuilder().setKey(TestNodes.bytes("key"));
    assertThatThrownBy(() ->
            kv.put(
                put.clone()
                    .setReturnFound(true)
                    .setConsistency(Consistency.CONSISTENCY_EVENTUAL)
                    .build()))
        .hasMessageContaining("must be STRONG");
    assertThatThrownBy(() ->
            kv.put(put.clone().setCondition(io.cairn.v1.Condition.getDefaultInstance()).build()))
        .hasMessageContaining("does not know the condition");
    assertThatThrownBy(() ->
            kv.put(
                put.clone().setCondition(io.cairn.v1.Condition.newBuilder().setVersion(0)).build()))
        .hasMessageContaining("No key has version 0: use absent");
  }
}
