package io.cairn.node;

import static io.cairn.node.TestNodes.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.api.Failure;
import io.cairn.v1.IncrementRequest;
import io.cairn.v1.IncrementResponse;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.WriteId;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Increments with bounds, through a stub that does not retry. */
class BoundedIncrementTest extends ClassNodeTest {
  private static final long HOUR = 3_600_000;

  @BeforeAll
  void start(@TempDir Path directory) {
    use(TestNodes.start(directory));
  }

  @BeforeEach
  void empty() {
    store.clear();
  }

  @ParameterizedTest
  @CsvSource({
    ",   1,  , 1, 1",
    ",   2,  , 1, ",
    ",  -1, 0,  , ",
    "4,  1,  , 5, 5",
    "5,  1,  , 5, ",
    "1, -1, 0,  , 0",
    "9, -1, 0, 5, ",
    "9223372036854775807, 1, , 9223372036854775807, ",
    "-9223372036854775808, -1, 0, , ",
    "9223372036854775807, -9223372036854775808, 0, , "
  })
  void onlyASumWithinTheBoundsIsWritten(String before, long delta, Long min, Long max, Long sum) {
    if (before != null) {
      store.put("n", before);
    }
    IncrementRequest.Builder request = add(delta);
    if (min != null) {
      request.setMin(min);
    }
    if (max != null) {
      request.setMax(max);
    }
    IncrementResponse response = kv.increment(request.build());
    String after = sum == null ? before : sum.toString();
    assertThat(response.getNotMet()).isEqualTo(sum == null);
    assertThat(response.getValue()).isEqualTo(after == null ? 0 : Long.parseLong(after));
    assertThat(response.getTtlMillis()).isZero();
    assertThat(store.get("n")).isEqualTo(after);
  }

  @Test
  void aCrowdGetsExactlyTheLimitAndEachLearnsTheTimeLeft() throws Exception {
    KvGrpc.KvFutureStub stub = KvGrpc.newFutureStub(channel);
    IncrementRequest take = add(1).setMax(100).setTtlMillis(HOUR).build();
    List<IncrementResponse> responses = new ArrayList<>();
    for (Future<IncrementResponse> call :
        IntStream.range(0, 300).mapToObj(_ -> stub.increment(take)).toList()) {
      responses.add(call.get());
    }
    assertThat(responses).filteredOn(it -> !it.getNotMet()).hasSize(100);
    assertThat(responses).allSatisfy(it -> assertThat(it.getTtlMillis()).isBetween(1L, HOUR));
    assertThat(store.get("n")).isEqualTo("100");
  }

  @Test
  void aRetryKeepsTheRecordedVerdict() {
    IncrementRequest.Builder take = add(1).setMax(1).setTtlMillis(HOUR);
    kv.increment(take.setWriteId(id(1, 1)).build());
    assertThat(kv.increment(take.setWriteId(id(2, 2)).build()).getNotMet()).isTrue();

    IncrementResponse applied = kv.increment(take.setWriteId(id(1, 2)).build());
    assertThat(applied.getNotMet()).isFalse();
    assertThat(applied.getValue()).isEqualTo(1);
    assertThat(applied.getTtlMillis()).isBetween(1L, HOUR);

    kv.increment(add(-1).build());
    IncrementResponse refused = kv.increment(take.setWriteId(id(2, 3)).build());
    assertThat(refused.getNotMet()).isTrue();
    assertThat(refused.getTtlMillis()).isBetween(1L, HOUR);
    assertThat(store.get("n")).isEqualTo("0");
  }

  @Test
  void badRequestsWriteNothing() {
    assertThat(failureOf(add(1).setMin(2).setMax(1))).isEqualTo(Failure.INVALID_CONDITION);
    assertThat(store.exists("n")).isFalse();

    store.put("n", "many");
    for (int attempt = 1; attempt <= 3; attempt++) {
      assertThat(failureOf(add(1).setMax(5).setWriteId(id(3, attempt))))
          .isEqualTo(Failure.NOT_A_NUMBER);
    }
    assertThat(store.get("n")).isEqualTo("many");
  }

  private Failure failureOf(IncrementRequest.Builder request) {
    return TestNodes.failureOf(() -> kv.increment(request.build())).failure();
  }

  private static IncrementRequest.Builder add(long delta) {
    return IncrementRequest.newBuilder().setKey(bytes("n")).setDelta(delta);
  }

  private static WriteId.Builder id(int sequence, int attempt) {
    return WriteId.newBuilder().setClientId(7).setSequence(sequence).setAttempt(attempt);
  }
}
