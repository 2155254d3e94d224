package io.cairn.replication.core.transaction;

import static io.cairn.replication.core.Utf8.key;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.Operation.ByteSource;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests which keys a prepared part locks. The simulator tests the rest. */
class OpenTransactionsTest {
  private static final TransactionId ID = new TransactionId(1, 2, 3);

  private final OpenTransactions transactions = new OpenTransactions();

  private static byte[] put(String key) {
    return Operation.put(source(key), source("v"), 0, Operation.NO_CLIENT, 0);
  }

  private static byte[] clear(String start, String end) {
    return Operation.deleteRange(source(start), source(end), Operation.NO_CLIENT, 0);
  }

  private static ByteSource source(String text) {
    return ByteSource.of(text.getBytes(StandardCharsets.UTF_8));
  }

  private static KeySelection range(String start, String end) {
    return KeySelection.of(List.of(new KeySelection.Range(key(start), key(end))));
  }

  private static byte[] prepare(TransactionId id, KeySelection unchanged, byte[]... writes) {
    return OpenTransactions.prepare(id, new TransactionPart(List.of(), unchanged, List.of(writes)));
  }

  @Test
  void aRangeThatIsToBeDeletedIsLocked() {
    KeySelection nothing = KeySelection.of(List.of());
    transactions.onOperation(10, prepare(ID, nothing, clear("b", "d"), put("x")));

    assertThat(transactions.mayWrite(key("c"))).isTrue();
    assertThat(transactions.mayWrite(key("d"))).isFalse();
    assertThat(transactions.writersOf(range("a", "bb"))).containsExactly(ID);
    assertThat(transactions.writersOf(range("d", "x"))).isEmpty();
    assertThat(transactions.block(put("b"))).isTrue();
    assertThat(transactions.block(put("e"))).isFalse();
    assertThat(transactions.block(clear("c", "cc"))).isTrue();
    assertThat(transactions.block(clear("d", "x"))).isFalse();
    TransactionId other = new TransactionId(1, 2, 4);
    assertThat(transactions.block(prepare(other, range("a", "c")))).isTrue();
    assertThat(transactions.block(prepare(other, range("e", "f")))).isFalse();
    assertThat(transactions.block(prepare(other, nothing, clear("a", "z")))).isTrue();

    transactions.onOperation(11, OpenTransactions.end(ID, true));
    assertThat(transactions.mayWrite(key("c"))).isTrue();
    transactions.onVisible(12);
    assertThat(transactions.lockNothing()).isTrue();
    assertThat(transactions.mayWrite(key("c"))).isFalse();
  }
}
