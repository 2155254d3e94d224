package io.cairn.node.access;

import static io.cairn.node.TestNodes.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import com.google.protobuf.ByteString;
import io.cairn.node.TestNodes;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.metrics.NodeMetrics;
import io.cairn.node.trace.SlowCalls;
import io.cairn.v1.SampledCall;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class SampleTest {
  private final NodeConfig config = TestNodes.load(Map.of());
  @AutoClose private final NodeMetrics metrics = new NodeMetrics(Integer.MAX_VALUE);
  private final CallOrigin origin =
      new CallOrigin(
          new Access(config.network(), null, new SlowCalls(config, key -> 0, metrics), () -> {}),
          new Connection("here:1", false, null),
          null);
  private final Sample sample = new Sample(false);

  /** Each tolerance is at least seven standard deviations. */
  @Test
  void aHotKeyAndARareLargeValueStandOutAmongAMillionKeys() {
    IntStream.range(0, 1_050_000)
        .parallel()
        .forEach(i -> {
          if (i % 100_000 == 1) {
            sample.offer(origin, bytes("large"), 1, 1_000_000);
          } else {
            sample.offer(origin, bytes(i % 20 == 0 ? "hot" : "key/" + i), 1, 100);
          }
        });

    List<SampledCall> calls = sample.estimates();
    assertThat(calls).hasSizeLessThan(Sample.CAPACITY);
    assertThat(sum(calls, "", SampledCall::getCalls)).isCloseTo(1_050_000, withinPercentage(20));
    assertThat(sum(calls, "hot", SampledCall::getCalls)).isCloseTo(52_500, withinPercentage(70));
    assertThat(sum(calls, "large", SampledCall::getBytes)).isEqualTo(11_000_000);
    assertThat(sum(calls, "large", SampledCall::getCalls)).isEqualTo(11);
    assertThat(calls).allMatch(call -> call.getCalls() < 1_050_000 / 1_000.0);
  }

  @Test
  void longKeysAreCutBetweenCharactersAndStayDistinct() {
    String start = "x".repeat(Sample.KEY_BYTES - 1);
    for (String key : List.of(start + "é1", start + "é2", start + "é1", start + "y")) {
      sample.offer(origin, bytes(key), 1, 1);
    }

    List<SampledCall> calls = sample.estimates();
    assertThat(calls.get(0).getKey()).isEqualTo(bytes(start));
    assertThat(calls.get(0)).isEqualTo(calls.get(2)).isNotEqualTo(calls.get(1));
    assertThat(calls.get(3).hasCutKeyCrc()).isFalse();
  }

  private static double sum(
      List<SampledCall> calls, String prefix, ToDoubleFunction<SampledCall> number) {
    ByteString start = bytes(prefix);
    return calls.stream().filter(it -> it.getKey().startsWith(start)).mapToDouble(number).sum();
  }
}
