package io.cairn.node;

import static io.cairn.node.TestNodes.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.api.Failure;
import io.cairn.v1.Condition;
import io.cairn.v1.Consistency;
import io.cairn.v1.DeleteRequest;
import io.cairn.v1.ExistsRequest;
import io.cairn.v1.PutRequest;
import io.cairn.v1.WriteId;
import java.nio.file.Path;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A stub uses one write id for two different writes. */
class WriteIdReuseTest extends ClassNodeTest {
  private long sequence;

  @BeforeAll
  void start(@TempDir Path directory) {
    use(TestNodes.start(directory));
  }

  private PutRequest.Builder put(String key, String value, int attempt) {
    return TestNodes.put(key + sequence, value).toBuilder().setWriteId(id(attempt));
  }

  private WriteId.Builder id(int attempt) {
    return WriteId.newBuilder().setClientId(1).setSequence(sequence).setAttempt(attempt);
  }

  private static void assertRefused(ThrowingCallable call) {
    assertThat(TestNodes.failureOf(call).failure()).isEqualTo(Failure.INVALID_WRITE_ID);
  }

  @ParameterizedTest
  @CsvSource({"1, CONSISTENCY_STRONG", "2, CONSISTENCY_STRONG", "2, CONSISTENCY_EVENTUAL"})
  void aDifferentWriteIsRefused(int attempt, Consistency level) {
    sequence++;
    kv.put(put("first", "1", 1).setConsistency(level).build());

    assertRefused(() -> kv.put(put("second", "1", attempt).setConsistency(level).build()));
    assertRefused(() -> kv.put(put("first", "2", attempt).setConsistency(level).build()));
    assertRefused(() ->
        kv.delete(
            DeleteRequest.newBuilder()
                .setKey(bytes("first" + sequence))
                .setWriteId(id(attempt))
                .build()));
    assertRefused(() -> kv.put(put("first", "1", attempt).setTtlMillis(60_000).build()));
    Condition.Builder absent = Condition.newBuilder().setAbsent(true);
    assertRefused(() -> kv.put(put("second", "1", attempt).setCondition(absent).build()));
    assertRefused(() -> kv.put(put("first", "2", attempt).setCondition(absent).build()));

    assertThat(TestNodes.get(kv, "first" + sequence)).isEqualTo("1");
    ExistsRequest second = ExistsRequest.newBuilder().setKey(bytes("second" + sequence)).build();
    assertThat(kv.exists(second).getExists()).isFalse();
  }

  @Test
  void aRetryGetsTheFirstResultAfterTheKeyHasChanged() {
    sequence++;
    long version = kv.put(put("key", "1", 1).setTtlMillis(3_600_000).build()).getVersion();
    kv.put(TestNodes.put("key" + sequence, "2"));

    assertThat(kv.put(put("key", "1", 2).setTtlMillis(3_600_000).build()).getVersion())
        .isEqualTo(version);
    assertThat(TestNodes.get(kv, "key" + sequence)).isEqualTo("2");
  }
}
