package io.cairn.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.cairn.api.Failure;
import io.cairn.client.Changes;
import io.cairn.client.CloseableIterator;
import io.cairn.client.Condition;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.InvalidRequestException;
import io.cairn.client.KeyRange;
import io.cairn.client.ScanOptions;
import io.cairn.client.Txn;
import io.cairn.client.WatchOptions;
import io.cairn.client.WriteOption;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each call at a limit, one beyond it, and beyond the size of a message; over two shards. */
class LimitsTest extends ClassNodeTest {

  private static final int KEY = 2048;
  private static final int VALUE = 8192;
  private static final int KEYS = 40;
  private static final int MESSAGE = 65_536;
  private static final byte[] SMALL = {'v'};

  @BeforeAll
  void start(@TempDir Path directory) {
    use(
        TestNodes.start(
            directory,
            Map.of(
                "split-keys", "m",
                "limits.max-key", KEY + "B",
                "limits.max-value", VALUE + "B",
                "limits.max-keys", "" + KEYS,
                "limits.max-message", MESSAGE + "B")));
  }

  @Test
  void keys() {
    List<Consumer<byte[]>> calls =
        List.of(
            key -> client.put(key, filled(VALUE)),
            client::get,
            client::exists,
            key -> client.multiGet(List.of(key)),
            key -> drain(client.scan(ScanOptions.in(KeyRange.prefix(key)))),
            key -> drain(client.keys(ScanOptions.in(KeyRange.from(key)))),
            key -> watch(WatchOptions.key(key)),
            key -> client.txn(new Txn().get(key)),
            key -> client.transact(txn -> txn.scan(KeyRange.prefix(key))),
            key -> client.deleteIf(key, Condition.present()),
            key -> client.increment(key, 1),
            key -> client.txn(new Txn().clear(KeyRange.prefix(key))),
            key -> client.lock(key, Duration.ofMinutes(1)).close(),
            key -> client.clear(KeyRange.prefix(key), ConsistencyLevel.STRONG),
            client::delete);
    for (Consumer<byte[]> call : calls) {
      call.accept(filled(KEY));
      assertRefused(() -> call.accept(filled(KEY + 1)), Failure.KEY_TOO_LARGE, KEY);
      assertRefused(() -> call.accept(filled(2 * MESSAGE)), Failure.KEY_TOO_LARGE, KEY);
    }
  }

  @Test
  void values() {
    List<Consumer<byte[]>> calls =
        List.of(
            value -> client.put(SMALL, value),
            value -> client.putIf(SMALL, value, Condition.present()),
            value -> client.txn(new Txn().put(SMALL, value)));
    for (Consumer<byte[]> call : calls) {
      call.accept(filled(VALUE));
      assertRefused(() -> call.accept(filled(VALUE + 1)), Failure.VALUE_TOO_LARGE, VALUE);
    }
    Condition huge = Condition.value(filled(2 * MESSAGE));
    assertRefused(() -> client.putIf(SMALL, SMALL, huge), Failure.VALUE_TOO_LARGE, VALUE);
    assertRefused(() -> client.deleteIf(SMALL, huge), Failure.VALUE_TOO_LARGE, VALUE);
  }

  @Test
  void aKeyThatATransactionReadsAndWritesCountsOnce() {
    IntConsumer copy =
        count ->
            client.transact(txn -> {
              for (int i = 0; i < count; i++) {
                byte[] key = ((i % 2 == 0 ? "a" : "z") + i).getBytes(UTF_8);
                txn.put(key, txn.exists(key) ? SMALL : new byte[0]);
              }
              return count;
            });

    copy.accept(KEYS);

    assertRefused(() -> copy.accept(KEYS + 1), Failure.INVALID_TRANSACTION, KEYS);
    Txn again = new Txn();
    Collections.nCopies(4 * KEYS + 1, SMALL).forEach(again::get);
    assertRefused(() -> client.txn(again), Failure.INVALID_TRANSACTION, 4 * KEYS);
    assertThat(client.exists(("a" + KEYS).getBytes(UTF_8))).isFalse();
  }

  @Test
  void manyKeys() {
    assertThat(client.multiGet(Collections.nCopies(KEYS, filled(3)))).hasSize(KEYS);

    assertRefused(
        () -> client.multiGet(Collections.nCopies(KEYS + 1, SMALL)), Failure.TOO_MANY_KEYS, KEYS);
    List<byte[]> large = Collections.nCopies(KEYS, filled(KEY));
    assertRefused(() -> client.multiGet(large), Failure.TOO_MANY_KEYS, MESSAGE);
    assertRefused(
        () -> watch(WatchOptions.key(large.toArray(byte[][]::new))),
        Failure.INVALID_RANGE,
        MESSAGE);
  }

  /** The client adds a write id, which must not push an accepted request over the limit. */
  @Test
  void aTransactionAroundTheSizeOfAMessageIsAnsweredOrRefused() {
    int refused = 0;
    for (int rest = 8_000; rest <= VALUE; rest += 8) {
      Txn txn = new Txn().ifValue(SMALL, filled(rest)).delete(SMALL);
      for (int i = 0; i < 7; i++) {
        txn.ifValue(SMALL, filled(VALUE));
      }
      try {
        assertThat(client.txn(txn).done()).isFalse();
      } catch (InvalidRequestException tooLarge) {
        assertThat(tooLarge).hasMessageContaining("the limit is " + MESSAGE);
        refused++;
      }
    }
    assertThat(refused).isBetween(1, 23);
  }

  @Test
  void timesToLive() {
    client.put(SMALL, SMALL, WriteOption.expireAfter(Duration.ofDays(3653)));

    for (Duration ttl :
        List.of(Duration.ofDays(3653).plusMillis(1), ChronoUnit.FOREVER.getDuration())) {
      assertRefused(
          () -> client.put(SMALL, SMALL, WriteOption.expireAfter(ttl)), Failure.INVALID_TTL, 10);
    }
  }

  private void watch(WatchOptions options) {
    try (Changes changes = client.watch(options.snapshotFirst())) {
      assertThat(changes.iterator().next().changes()).hasSize(1);
    }
  }

  private static void drain(CloseableIterator<?> items) {
    try (items) {
      assertThat(items.hasNext()).isTrue();
    }
  }

  private static byte[] filled(int length) {
    byte[] bytes = new byte[length];
    Arrays.fill(bytes, (byte) 'k');
    return bytes;
  }

  private static void assertRefused(ThrowingCallable call, Failure reason, int limit) {
    InvalidRequestException refused = catchThrowableOfType(InvalidRequestException.class, call);

    assertThat(refused).hasMessageContaining(" " + limit);
    assertThat(refused.reason()).isEqualTo(reason);
  }
}
