package io.cairn.node;

import static io.cairn.client.ConsistencyLevel.EVENTUAL;
import static io.cairn.client.WriteOption.expireAfter;
import static io.cairn.replication.core.Utf8.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.cairn.client.DistributedKVStore;
import io.cairn.client.VersionedValue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Keys that expire, from the client to the disk. */
class ExpiryTest extends OwnNodeTest {
  private static final Duration SOON = Duration.ofMillis(300);
  private static final Duration LONG = Duration.ofHours(1);

  private static VersionedValue get(DistributedKVStore store, String key) {
    return Objects.requireNonNull(store.client().get(bytes(key)), key);
  }

  @Test
  void aKeyIsThereUntilItsTimeIsOver() {
    start();
    long began = System.nanoTime();
    store.put("short", "1", expireAfter(SOON), EVENTUAL);
    store.put("long", "2", expireAfter(LONG));
    store.put("ever", "3");
    assertThat(get(store, "long").ttlMillis()).isBetween(1L, LONG.toMillis() + 1);
    assertThat(get(store, "ever").ttlMillis()).isZero();
    await().until(() -> !store.exists("short"));
    assertThat(System.nanoTime() - began).isGreaterThanOrEqualTo(SOON.toNanos());
    assertThat(store.keys()).containsExactly("ever", "long");
  }

  @Test
  void theLastWriteDecidesWhenAKeyExpires() {
    start();
    store.put("kept", "1", expireAfter(SOON));
    store.put("kept", "2");
    store.put("longer", "1", expireAfter(SOON));
    store.put("longer", "2", expireAfter(LONG));
    store.put("shorter", "1", expireAfter(LONG));
    store.put("shorter", "2", expireAfter(SOON));
    assertThat(store.increment("count", 1, expireAfter(LONG))).isEqualTo(1);
    assertThat(store.increment("count", 1)).isEqualTo(2);
    await().until(() -> !store.exists("shorter"));
    assertThat(store.get("kept")).isEqualTo("2");
    assertThat(store.get("longer")).isEqualTo("2");
    assertThat(get(store, "count").ttlMillis()).isPositive();
  }

  @Test
  void aConditionDoesNotSeeAKeyWhoseTimeIsOver() {
    start();
    long began = System.nanoTime();
    assertThat(store.putIfAbsent("owner", "ann", expireAfter(SOON))).isTrue();
    await()
        .pollDelay(Duration.ZERO)
        .until(() -> store.putIfAbsent("owner", "bob", expireAfter(LONG)));
    assertThat(System.nanoTime() - began).isGreaterThanOrEqualTo(SOON.toNanos());
    assertThat(store.putIfAbsent("owner", "cid", expireAfter(LONG))).isFalse();
    assertThat(store.replace("owner", "ann", "cid")).isFalse();
    assertThat(get(store, "owner").ttlMillis()).isPositive();
  }

  @Test
  void keysExpireAfterARestartToo() {
    start();
    store.put("short", "1", expireAfter(SOON));
    store.put("long", "2", expireAfter(LONG));
    stop();
    start();
    await().until(() -> !store.exists("short"));
    assertThat(get(store, "long").ttlMillis()).isBetween(1L, LONG.toMillis() + 1);
  }

  @Test
  void manyKeysExpireAtOnce() {
    start();
    List<CompletableFuture<Long>> puts = new ArrayList<>();
    for (int i = 0; i < 5_000; i++) {
      puts.add(client.async().put(bytes("session/" + i), bytes("x"), expireAfter(SOON)));
    }
    puts.forEach(CompletableFuture::join);
    store.put("other", "1");
    await().until(() -> store.keys().size() == 1);
  }

  @Test
  void wrongOptionsAreRefused() {
    start();
    assertThatThrownBy(() -> expireAfter(Duration.ZERO)).hasMessageContaining("at least 1 ms");
    assertThatThrownBy(() -> store.put("k", "v", expireAfter(Duration.ofDays(9_000))))
        .hasMessageContaining("10 years at most");
    assertThatThrownBy(() -> store.put("k", "v", expireAfter(SOON), expireAfter(LONG)))
        .hasMessageContaining("one of the options");
    assertThatThrownBy(() -> store.putIfAbsent("k", "v", EVENTUAL))
        .hasMessageContaining("always STRONG");
    assertThat(store.exists("k")).isFalse();
  }
}
