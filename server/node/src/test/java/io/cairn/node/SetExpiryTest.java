package io.cairn.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.cairn.client.Condition;
import io.cairn.client.VersionedValue;
import io.cairn.v1.SetExpiryRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Changes of a key's expiry that leave its value alone. */
class SetExpiryTest extends ClassNodeTest {

  private static final Duration DAY = Duration.ofDays(1);

  @BeforeAll
  void start(@TempDir Path directory) {
    use(TestNodes.start(directory));
    use(TestNodes.clientOf(node).deadline(Duration.ofMinutes(2)));
  }

  private VersionedValue stored(String key) {
    return requireNonNull(client.get(key.getBytes(UTF_8)));
  }

  private long daysLeft(String key) {
    return Math.round((double) stored(key).ttlMillis() / DAY.toMillis());
  }

  @Test
  void anExpiryIsSetShortenedAndRemoved() {
    store.put("a", "value");
    assertThat(store.setExpiry("a", Duration.ofDays(9))).isTrue();
    assertThat(daysLeft("a")).isEqualTo(9);
    assertThat(store.setExpiry("a", DAY)).isTrue();
    assertThat(daysLeft("a")).isEqualTo(1);
    assertThat(store.removeExpiry("a")).isTrue();
    assertThat(stored("a").ttlMillis()).isZero();
    assertThat(store.get("a")).isEqualTo("value");

    store.setExpiry("a", Duration.ofMillis(1));
    await().until(() -> !store.exists("a"));
    assertThat(store.setExpiry("a", DAY)).isFalse();
    assertThat(store.removeExpiry("a")).isFalse();
    assertThat(store.extendExpiry("a", DAY)).isFalse();
    assertThat(store.exists("a")).isFalse();
  }

  @Test
  void aRetryChangesNothingAndAnExtensionSaysWhyItWroteNothing() {
    long seen = kv.put(TestNodes.put("b", "")).getVersion();
    SetExpiryRequest.Builder request =
        SetExpiryRequest.newBuilder().setKey(TestNodes.bytes("b")).setTtlMillis(DAY.toMillis());
    request.getWriteIdBuilder().setClientId(7).setSequence(1).setSeenOffset(seen).setAttempt(1);
    long version = kv.setExpiry(request.build()).getVersion();
    store.put("b", "permanent");
    request.getWriteIdBuilder().setAttempt(2);

    assertThat(kv.setExpiry(request.build()).getVersion()).isEqualTo(version);
    assertThat(kv.setExpiry(request.clearWriteId().setOnlyExtend(true).build()).getLivesLonger())
        .isTrue();
    assertThat(stored("b").ttlMillis()).isZero();
  }

  @Test
  void aConditionMustHold() {
    byte[] key = "c".getBytes(UTF_8);
    assertThat(client.setExpiryIf(key, DAY, Condition.absent()).done()).isFalse();
    Condition unchanged = Condition.version(client.put(key, key));
    assertThat(client.setExpiryIf(key, DAY, unchanged).version()).isEqualTo(stored("c").version());
    assertThat(client.setExpiryIf(key, null, unchanged).done()).isFalse();
    assertThat(daysLeft("c")).isEqualTo(1);
  }

  @Test
  void badArgumentsAreRefused() {
    assertThatThrownBy(() -> store.setExpiry("d", Duration.ZERO)).hasMessageContaining("1 ms");
    assertThatThrownBy(() -> store.setExpiry("d", Duration.ofSeconds(Long.MAX_VALUE)))
        .hasMessageContaining("10 years");
    assertThatThrownBy(() -> store.removeExpiry("")).hasMessageContaining("empty");
    assertThatThrownBy(() -> client.setExpiryIf(new byte[1], DAY, Condition.version(0)))
        .hasMessageContaining("version 0");
  }

  @Test
  void aBusyCounterLosesNoIncrement() {
    byte[] key = "e".getBytes(UTF_8);
    client.increment(key, 0);
    List<CompletableFuture<?>> calls = new ArrayList<>();
    for (int i = 0; i < 500; i++) {
      calls.add(client.async().increment(key, 1));
      calls.add(client.async().setExpiry(key, DAY));
    }
    calls.forEach(CompletableFuture::join);
    assertThat(store.get("e")).isEqualTo("500");
    assertThat(daysLeft("e")).isEqualTo(1);
  }

  @Test
  void aValueThatGrowsAfterTheLookupIsKept() {
    byte[] key = "f".getBytes(UTF_8);
    client.put(key, key);
    for (int bytes = 200; bytes < 10_000; bytes += 200) {
      CompletableFuture<Long> put = client.async().put(key, new byte[bytes]);
      assertThat(client.setExpiry(key, DAY)).isTrue();
      put.join();
      assertThat(stored("f").value()).hasSize(bytes);
    }
  }

  @Test
  void theLargestEntryFitsAndItsMemoryIsGivenBack() {
    String key = "g".repeat(64 << 10);
    store.put(key, "v".repeat(1 << 20));
    assertThat(store.setExpiry(key, DAY)).isTrue();
    assertThat(stored(key).value()).hasSize(1 << 20);
    await().until(() -> TestNodes.inFlightBytes(node) == 0);
  }
}
