package io.cairn.node;

import static java.util.Map.entry;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.cairn.client.Codec;
import io.cairn.client.DistributedKVStore;
import io.cairn.client.Mirror;
import io.cairn.client.WatchOptions;
import io.cairn.replication.core.TestPorts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A mirror of a prefix, at one node that is stopped and whose data is replaced. */
@Tag("slow")
@Tag("drawn")
@Timeout(300)
class MirrorTest {

  @TempDir Path directory;
  private final String address = "127.0.0.1:" + TestPorts.take(1).get(0);
  private CairnNode node;
  private DistributedKVStore store;

  @BeforeEach
  void start() {
    node = start("data", address);
    store = DistributedKVStore.connect(address);
  }

  private CairnNode start(String folder, String listen) {
    return TestNodes.start(
        directory.resolve(folder),
        Map.of(
            "listen",
            listen,
            "split-keys",
            "m/5",
            "log.retention",
            "0B",
            "storage.flush-after",
            "1MiB",
            "retry-window-bytes",
            "1MiB",
            "retry-window",
            "10"));
  }

  @AfterEach
  void stop() {
    store.close();
    node.close();
  }

  private Mirror<String, String> mirror() {
    return store.mirror("m/", Codec.TEXT, Codec.TEXT);
  }

  /** Waits until the age says that the mirror has everything that is committed now. */
  private static void awaitCurrent(Mirror<?, ?> mirror) {
    long nowNanos = System.nanoTime();
    await().until(() -> System.nanoTime() - nowNanos > mirror.age().toNanos());
  }

  @Test
  void itFollowsEveryKindOfChange() {
    List.of("m/1", "m/2", "m/30", "m/31", "m/4", "m/6", "n").forEach(key -> store.put(key, "old"));
    Mirror<String, String> mirror = mirror();
    assertThat(mirror.keySet()).containsExactly("1", "2", "30", "31", "4", "6");

    store.put("m/1", "");
    store.delete("m/2");
    store.clearPrefix("m/3");
    store.setExpiry("m/6", Duration.ofMillis(1));
    await().until(() -> !store.exists("m/6"));
    awaitCurrent(mirror);
    assertThat(mirror).containsExactly(entry("1", ""), entry("4", "old"));
    assertThatThrownBy(() -> mirror.remove("1")).isInstanceOf(UnsupportedOperationException.class);

    store.clear();
    await().until(mirror::isEmpty);
  }

  @Test
  void aValueThatCannotBeDecodedSpoilsOnlyItsKey() {
    store.put("m/bad", "x");
    store.put("m/good", "7");
    try (Mirror<String, Long> mirror = store.mirror("m/", Codec.TEXT, Codec.LONG)) {
      assertThat(mirror.get("good")).isEqualTo(7);
      assertThatThrownBy(() -> mirror.get("bad")).isInstanceOf(NumberFormatException.class);
    }
  }

  @Test
  void itStopsGrowingAtItsLimitAndRecovers() {
    Mirror<String, String> mirror = store.mirror("m/", Codec.TEXT, Codec.TEXT, 1_000);
    store.put("m/1", "x".repeat(1_000));
    await().until(() -> mirror.failureOrNull() instanceof IllegalStateException);
    store.put("m/2", "later");
    assertThatThrownBy(() -> store.mirror("m/", Codec.TEXT, Codec.TEXT, 1_000))
        .hasMessageContaining("'m/' needs more than 1000 bytes");
    assertThatThrownBy(() -> mirror.get("2")).hasMessageContaining("needs more than 1000 bytes");
    assertThatThrownBy(mirror::size).hasMessageContaining("needs more than 1000 bytes");

    store.delete("m/1");
    await().until(() -> mirror.failureOrNull() == null);
    assertThat(mirror).containsExactly(entry("2", "later"));
  }

  @Test
  void itAnswersNothingOnceItOrItsStoreIsClosed() {
    Mirror<String, String> first = mirror();
    Mirror<String, String> second = mirror();
    first.close();
    assertThatThrownBy(() -> first.get("1")).hasMessageContaining("is closed");
    assertThat(second).isEmpty();
    store.close();
    assertThatThrownBy(() -> second.keySet().iterator().hasNext())
        .hasMessageContaining("is closed");
  }

  /** With the same folder the log is trimmed, and with another the cursor is of another cluster. */
  @ParameterizedTest
  @ValueSource(strings = {"data", "restored"})
  void afterAGapItSwitchesToACompleteNewCopy(String folder) {
    store.put("m/0", "old");
    Mirror<String, String> mirror = mirror();
    WatchOptions saved = WatchOptions.prefix("m/").snapshotFirst().cursorIn("place");
    store.client().watch(WatchOptions.prefix("m/").cursorIn("place")).close();
    String cursor = requireNonNull(store.get("place"));
    node.close();
    long stoppedNanos = System.nanoTime();

    try (CairnNode hidden = start(folder, "127.0.0.1:0");
        DistributedKVStore other = DistributedKVStore.connect(TestNodes.address(hidden))) {
      other.delete("m/0");
      other.put("place", cursor);
      for (int i = 0; i < 60; i++) {
        other.put("m/" + (1 + i % 4), "x".repeat(500_000));
      }
      await().until(() -> hidden.shards().get(0).log().startOffset() > 5);
    }
    assertThat(System.nanoTime() - stoppedNanos).isLessThanOrEqualTo(mirror.age().toNanos());
    assertThat(mirror).containsExactly(entry("0", "old"));

    node = start(folder, address);
    List<String> first =
        await()
            .pollInterval(Duration.ofMillis(1))
            .until(() -> mirror.keySet().stream().toList(), keys -> !keys.equals(List.of("0")));
    assertThat(first).containsExactly("1", "2", "3", "4");
    assertThatThrownBy(() -> store.client().watch(saved)).hasMessageContaining("the key 'place'");
  }
}
