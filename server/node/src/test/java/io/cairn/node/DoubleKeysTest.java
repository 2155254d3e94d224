package io.cairn.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.io.Resources;
import io.cairn.client.Codec;
import io.cairn.client.DistributedKVStore;
import io.cairn.client.WriteOption;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Maps whose {@link Codec#DOUBLE} keys were written on Java 17, on Java 25, or on both. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@SuppressWarnings("NullAway.Init")
class DoubleKeysTest {

  private static final Duration HOUR = Duration.ofHours(1);

  private CairnNode node;
  private DistributedKVStore store;
  private List<String> java17;

  @BeforeAll
  void start(@TempDir Path directory) throws IOException {
    node = TestNodes.start(directory);
    store = DistributedKVStore.over(TestNodes.clientOf(node).build());
    java17 =
        Resources.readLines(Resources.getResource(getClass(), "java-17-doubles.txt"), UTF_8)
            .stream()
            .filter(line -> !line.startsWith("#"))
            .toList();
  }

  @AfterAll
  void stop() {
    store.close();
    node.close();
  }

  private Map<Double, String> writeOnJava17(String prefix) {
    store.putAll(java17.stream().collect(toMap(text -> prefix + text, text -> text)));
    return java17.stream().collect(toMap(Double::valueOf, text -> text));
  }

  @Test
  void aMapOfJava17IsRefusedInsteadOfMissedOrDoubled() {
    writeOnJava17("refused/");
    Map<Double, String> map = store.map("refused/", Codec.DOUBLE, Codec.TEXT);
    for (ThrowingCallable call :
        List.<ThrowingCallable>of(
            () -> map.get(2e23),
            () -> map.containsKey(0x1p-44),
            () -> map.put(2e23, "twice"),
            () -> map.putAll(Map.of(2e23, "twice")),
            () -> map.remove(2e23),
            () -> map.size(),
            () -> List.copyOf(map.keySet()),
            () -> store.mirror("refused/", Codec.DOUBLE, Codec.TEXT))) {
      assertThatThrownBy(call).hasMessageContaining("reencodeKeys");
    }
    assertThat(map.get(0.5)).isEqualTo("0.5");
    assertThat(store.count("refused/")).isEqualTo(java17.size());
  }

  @Test
  void aMapOfJava17IsWholeAfterItsKeysAreReencoded() {
    Map<Double, String> expected = writeOnJava17("moved/");
    long changed =
        java17.stream().filter(text -> !Double.valueOf(text).toString().equals(text)).count();
    assertThat(store.reencodeKeys("moved/", Codec.DOUBLE, Codec.TEXT, (old, current) -> current))
        .isEqualTo(changed)
        .isGreaterThan(450);
    Map<Double, String> map = store.map("moved/", Codec.DOUBLE, Codec.TEXT);
    expected.forEach((key, value) -> assertThat(map.get(key)).isEqualTo(value));
    assertThat(map.size()).isEqualTo(expected.size());
    assertThat(new HashMap<>(map)).isEqualTo(expected);
    assertThat(store.reencodeKeys("moved/", Codec.DOUBLE, Codec.TEXT, (old, current) -> current))
        .isZero();
  }

  @Test
  void reencodingMergesDoubledKeysAndKeepsExpiryAndConcurrentWrites() {
    store.put("both/1.9999999999999998E23", "1");
    store.put("both/2.0E23", "20", WriteOption.expireAfter(HOUR));
    store.put("both/9.999999999999999E22", "3", WriteOption.expireAfter(HOUR));
    store.put("both/foreign", "text");
    store.reencodeKeys(
        "both/",
        Codec.DOUBLE,
        Codec.LONG,
        (old, current) -> {
          if (current == 20) {
            store.increment("both/2.0E23", 300);
          }
          return old + current;
        });
    assertThat(store.scan("both/"))
        .isEqualTo(Map.of("both/2.0E23", "321", "both/1.0E23", "3", "both/foreign", "text"));
    for (String key : List.of("both/2.0E23", "both/1.0E23")) {
      assertThat(requireNonNull(store.client().get(key.getBytes(UTF_8))).ttlMillis())
          .isBetween(1L, HOUR.toMillis());
    }
  }

  @Test
  void aMapOfJava25WorksAsItIsAndIsCheckedOnce() {
    store.putAll(Map.of("current/2.0E23", "a", "current/1.7E12", "b", "current/foreign", "c"));
    assertThat(store.map("current/", Codec.DOUBLE, Codec.TEXT).get(2e23)).isEqualTo("a");
    store.put("current/9.999999999999999E22", "which only another scan would find");
    assertThat(store.map("current/", Codec.DOUBLE, Codec.TEXT).get(2e23)).isEqualTo("a");
  }
}
