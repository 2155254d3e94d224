package io.cairn.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.cairn.api.Failure;
import io.cairn.client.Codec;
import io.cairn.client.DistributedKVStore;
import io.cairn.client.PutAllException;
import io.cairn.client.WriteOption;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A node with two shards, whose transactions are smaller than its values may be. */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class PutAllOnNodeTest extends NodeWithCallers {
  private static final int MAX_VALUE = 96 << 10;

  @BeforeAll
  void start(@TempDir Path directory) {
    use(
        TestNodes.start(
            directory,
            Map.of(
                "split-keys", "many/5",
                "limits.max-keys", "300",
                "limits.max-key", "1KiB",
                "limits.max-value", "96KiB",
                "log.max-record", "128KiB")));
  }

  @AfterAll
  void end() {
    stop();
  }

  @Test
  void moreEntriesThanAWindowArriveAndTheLastOfAKeyWins() {
    List<Map.Entry<byte[], byte[]>> entries =
        IntStream.range(0, 6_000)
            .mapToObj(i -> Map.entry(bytes("many/" + i % 2_500), bytes(i + "x".repeat(300))))
            .toList();
    client.async().putAll(entries).join();

    Map<String, String> last = new TreeMap<>();
    IntStream.range(0, 6_000).forEach(i -> last.put("many/" + i % 2_500, i + "x".repeat(300)));
    assertThat(store.scan("many/")).isEqualTo(last);
  }

  @Test
  void entriesAtTheLimitsAreWrittenAndThoseBeyondFailAlone() {
    List<Map.Entry<String, String>> entries =
        List.of(
            Map.entry("", "1"),
            Map.entry("limit/" + "k".repeat(1018), ""),
            Map.entry("limit/" + "k".repeat(1019), ""),
            Map.entry("limit/a", "v".repeat(MAX_VALUE)),
            Map.entry("limit/b", "v".repeat(MAX_VALUE + 1)),
            Map.entry("limit/c", ""),
            Map.entry("limit/d", "\uD800"),
            Map.entry("limit/e", ""));
    assertThatThrownBy(() -> store.putAll(entries))
        .isInstanceOfSatisfying(
            PutAllException.class,
            failed -> {
              assertThat(failed.entriesRead()).isEqualTo(7);
              assertThat(failed.failures()).containsOnlyKeys(0L, 2L, 4L, 6L);
              assertThat(failed.failures().values())
                  .map(each -> each.reason())
                  .containsExactly(
                      Failure.KEY_EMPTY,
                      Failure.KEY_TOO_LARGE,
                      Failure.VALUE_TOO_LARGE,
                      Failure.NOT_TEXT);
            });
    assertThat(store.scan("limit/"))
        .isEqualTo(Map.ofEntries(entries.get(1), entries.get(3), entries.get(5)));
  }

  @Test
  void optionsApplyToEveryEntry() {
    store.putAll(Map.of("ttl/a", "1", "ttl/b", "1"), WriteOption.expireAfter(Duration.ofDays(1)));
    store.putAll(Map.of("ttl/a", "2", "ttl/c", "2"), WriteOption.keepExpiry());
    assertThat(List.of("ttl/a", "ttl/b", "ttl/c"))
        .map(key -> Objects.requireNonNull(client.get(bytes(key))).ttlMillis() > 0)
        .containsExactly(true, true, false);
  }

  @Test
  void aCodecMayReuseItsArray() {
    byte[] buffer = new byte[1];
    Codec<Byte> codec =
        Codec.of(
            number -> {
              buffer[0] = number;
              return buffer;
            },
            bytes -> bytes[0]);
    Map<String, Byte> entries = Map.of("a", (byte) 1, "b", (byte) 2);
    Map<String, Byte> map = store.map("codec/", Codec.TEXT, codec);
    map.putAll(entries);
    assertThat(map).isEqualTo(entries);
  }

  @Test
  void anEmbeddedStoreTakesBatchesToo(@TempDir Path directory) {
    Map<String, String> entries = Map.of("a", "1", "b", "2");
    try (DistributedKVStore embedded = DistributedKVStore.open(directory)) {
      embedded.putAll(Map.of());
      embedded.putAll(entries);
      assertThat(embedded.scan("")).isEqualTo(entries);
    }
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
