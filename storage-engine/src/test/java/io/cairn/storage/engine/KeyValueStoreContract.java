package io.cairn.storage.engine;

import static io.cairn.storage.StoreTesting.apply;
import static io.cairn.storage.StoreTesting.bytes;
import static io.cairn.storage.StoreTesting.delete;
import static io.cairn.storage.StoreTesting.deleteRange;
import static io.cairn.storage.StoreTesting.put;
import static io.cairn.storage.StoreTesting.reversed;
import static io.cairn.storage.StoreTesting.scan;
import static io.cairn.storage.StoreTesting.text;
import static io.cairn.storage.StoreTesting.verifyFiles;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.cairn.storage.ClockMark;
import io.cairn.storage.Deadline;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.ScanRange;
import io.cairn.storage.StoreBatch;
import io.cairn.storage.StoreCursor;
import io.cairn.storage.StoreException;
import io.cairn.storage.StoredRecord;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The promises of every store; run on each implementation. */
abstract class KeyValueStoreContract {
  @TempDir Path directory;
  @AutoClose KeyValueStore store;

  /** Opens the store. Later calls open the same one again. */
  abstract KeyValueStore open();

  /** Ends the store as a crash would: nothing more is written to its files. */
  abstract void crash(KeyValueStore running);

  @BeforeEach
  void openStore() {
    store = open();
  }

  @Test
  void returnsWhatWasPut() {
    try (StoreBatch batch = store.newBatch()) {
      put(batch, bytes("k"), bytes("v"), 7, 1234, 0);
      put(batch, bytes("expiring"), bytes("w"), 8, 1235, 99_999);
      store.apply(batch, 9);
    }

    StoredRecord record = store.get(bytes("k"));
    assertThat(record).isNotNull();
    assertThat(text(record.value())).isEqualTo("v");
    assertThat(record.version()).isEqualTo(7);
    assertThat(record.modifiedMillis()).isEqualTo(1234);
    assertThat(record.expiryMillis()).isZero();
    StoredRecord expiring = store.get(bytes("expiring"));
    assertThat(expiring).isNotNull();
    assertThat(expiring.expiryMillis()).isEqualTo(99_999);
    assertThat(text(expiring.value())).isEqualTo("w");
    assertThat(store.get(bytes("absent"))).isNull();
    assertThat(store.appliedOffset()).isEqualTo(9);
  }

  @Test
  void keepsEmptyAndLargeValuesAndKeysOfAnyBytes() {
    byte[] large = new byte[1 << 20];
    large[12345] = 1;
    byte[] zeros = new byte[3];
    byte[] ones = {(byte) 0xff, (byte) 0xff, (byte) 0xff};
    byte[] longKey = new byte[64 << 10];
    try (StoreBatch batch = store.newBatch()) {
      put(batch, zeros, new byte[0], 0);
      put(batch, ones, large, 1);
      put(batch, longKey, bytes("long"), 2);
      store.apply(batch, 3);
    }

    assertThat(store.get(zeros)).extracting(StoredRecord::value).isEqualTo(new byte[0]);
    assertThat(store.get(ones)).extracting(StoredRecord::value).isEqualTo(large);
    assertThat(store.get(longKey)).extracting(StoredRecord::value).isEqualTo(bytes("long"));
    try (StoreCursor cursor = store.scan(ScanRange.all())) {
      assertThat(cursor.next()).isTrue();
      assertThat(cursor.key()).isEqualTo(zeros);
      assertThat(cursor.next()).isTrue();
      assertThat(cursor.key()).isEqualTo(longKey);
      assertThat(cursor.next()).isTrue();
      assertThat(cursor.key()).isEqualTo(ones);
      assertThat(cursor.record().value()).isEqualTo(large);
      assertThat(cursor.next()).isFalse();
    }
  }

  @Test
  void knowsWhichKeysWereToExpire() {
    assertThat(store.clockMarkOrNull()).isNull();
    try (StoreBatch batch = store.newBatch()) {
      put(batch, bytes("late"), bytes("1"), 0, 0, 300);
      put(batch, bytes("b"), bytes("2"), 1, 0, 100);
      put(batch, bytes("a"), bytes("3"), 2, 0, 100);
      put(batch, bytes("never"), bytes("4"), 3, 0, 0);
      put(batch, bytes("later after all"), bytes("5"), 4, 0, 50);
      put(batch, bytes("later after all"), bytes("6"), 5, 0, 200);
      assertThat(batch.count()).isEqualTo(6);
      store.apply(batch, 6);
    }

    assertThat(deadlines(null, 99)).containsExactly("50 later after all");
    assertThat(deadlines(null, 299))
        .containsExactly("50 later after all", "100 a", "100 b", "200 later after all");
    List<Deadline> first = store.deadlines(null, 299, 2);
    assertThat(first).hasSize(2);
    assertThat(deadlines(first.get(1), 299)).containsExactly("100 b", "200 later after all");
    assertThat(store.deadlines(new Deadline(300, bytes("late")), 299, 9)).isEmpty();

    try (StoreBatch batch = store.newBatch()) {
      batch.clock(150, 7777);
      store.apply(batch, 7);
    }
    assertThat(deadlines(null, 99)).containsExactly("50 later after all");
    try (StoreBatch batch = store.newBatch()) {
      batch.forgetDeadlines(100);
      store.apply(batch, 8);
    }
    assertThat(deadlines(null, 299)).containsExactly("200 later after all");
    assertThat(store.clockMarkOrNull()).isEqualTo(new ClockMark(150, 7777));

    store.close();
    store = open();
    assertThat(deadlines(null, 1000)).containsExactly("200 later after all", "300 late");
    assertThat(store.clockMarkOrNull()).isEqualTo(new ClockMark(150, 7777));
    assertThat(scan(store, ScanRange.all()))
        .containsExactly("a=3", "b=2", "late=1", "later after all=6", "never=4");
  }

  /** System entries are separate from the keys of clients. */
  @Test
  void systemEntriesAreBesideTheKeys() {
    assertThat(store.systemEntries()).isEmpty();
    try (StoreBatch batch = store.newBatch()) {
      byte[] bytes = bytes("onetwo");
      batch.put(bytes, 0, 3, 3, 3, 1, 1, 0);
      batch.putSystem(bytes, 0, 3, 3, 3);
      batch.putSystem(bytes, 3, 3, 0, 0);
      batch.deleteRange(bytes, 0, 0, 0, 0);
      store.apply(batch, 5);
      batch.clear();
      batch.deleteSystem(bytes, 3, 3);
      store.apply(batch, 6);
    }
    store.close();
    store = open();

    assertThat(store.get(bytes("one"))).isNull();
    assertThat(store.systemEntries())
        .extracting(entry -> text(entry.key()) + "=" + text(entry.value()))
        .containsExactly("one=two");
  }

  private List<String> deadlines(@Nullable Deadline after, long until) {
    return store.deadlines(after, until, 9).stream()
        .map(deadline -> deadline.millis() + " " + text(deadline.key()))
        .toList();
  }

  @Test
  void appliesInOrder() {
    try (StoreBatch batch = store.newBatch()) {
      put(batch, bytes("a"), bytes("1"), 0);
      put(batch, bytes("a"), bytes("2"), 1);
      put(batch, bytes("b"), bytes("3"), 2);
      delete(batch, bytes("b"));
      put(batch, bytes("c"), bytes("4"), 4);
      deleteRange(batch, bytes("c"), bytes("d"));
      put(batch, bytes("d"), bytes("5"), 6);
      delete(batch, bytes("never there"));
      assertThat(batch.count()).isEqualTo(8);
      assertThat(batch.sizeBytes()).isPositive();
      store.apply(batch, 8);
    }

    assertThat(scan(store, ScanRange.all())).containsExactly("a=2", "d=5");
  }

  @Test
  void usesABatchAgain() {
    try (StoreBatch batch = store.newBatch()) {
      put(batch, bytes("a"), new byte[300_000], 0);
      store.apply(batch, 1);
      batch.clear();
      assertThat(batch.count()).isZero();
      put(batch, bytes("b"), bytes("2"), 1);
      store.apply(batch, 2);
      delete(batch, bytes("a"));
      store.apply(batch, 3);
    }

    assertThat(scan(store, ScanRange.all())).containsExactly("b=2");
    assertThat(store.appliedOffset()).isEqualTo(3);
  }

  @Test
  void appliesAnOffsetWithoutOperations() {
    try (StoreBatch batch = store.newBatch()) {
      store.apply(batch, 5);
      store.apply(batch, 5);
      assertThatThrownBy(() -> store.apply(batch, 4))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessage("applied offset 4 is below 5");
    }

    assertThat(store.appliedOffset()).isEqualTo(5);
  }

  @Test
  void deletesRanges() {
    fill("a", "b", "c", "d");
    byte[] afterAll = {(byte) 0xff, (byte) 0xff, 1};

    deleteAndExpect(bytes("c"), bytes("b"), "a", "b", "c", "d"); // ends before it starts
    deleteAndExpect(bytes("b"), bytes("b"), "a", "b", "c", "d");
    deleteAndExpect(bytes("b"), bytes("c"), "a", "c", "d");
    deleteAndExpect(new byte[0], bytes("c"), "c", "d");
    deleteAndExpect(bytes("d"), new byte[0], "c");
    try (StoreBatch batch = store.newBatch()) {
      put(batch, afterAll, bytes("x"), 20);
      store.apply(batch, 21);
    }
    deleteAndExpect(new byte[0], new byte[0]);
  }

  private void deleteAndExpect(byte[] start, byte[] end, String... left) {
    try (StoreBatch batch = store.newBatch()) {
      deleteRange(batch, start, end);
      store.apply(batch, store.appliedOffset() + 1);
    }
    assertThat(scan(store, ScanRange.all()))
        .isEqualTo(List.of(left).stream().map(key -> key + "=" + key).toList());
  }

  private void fill(String... keys) {
    for (String key : keys) {
      apply(store, key, key, store.appliedOffset());
    }
  }

  @Test
  void scansRangesInBothDirections() {
    fill("a", "b", "ba", "bb", "c");
    ScanRange range = new ScanRange(bytes("b"), bytes("c"), false, false);

    assertThat(scan(store, range)).containsExactly("b=b", "ba=ba", "bb=bb");
    assertThat(scan(store, reversed(range))).containsExactly("bb=bb", "ba=ba", "b=b");
    assertThat(scan(store, range.withKeysOnly())).containsExactly("b=", "ba=", "bb=");
    assertThat(scan(store, new ScanRange(bytes("x"), bytes("y"), false, false))).isEmpty();
    assertThat(scan(store, reversed(ScanRange.all()).withKeysOnly()))
        .containsExactly("c=", "bb=", "ba=", "b=", "a=");
    assertThat(scan(store, new ScanRange(bytes("bb"), new byte[0], false, false)))
        .containsExactly("bb=bb", "c=c");
    assertThat(scan(store, new ScanRange(new byte[0], bytes("b"), true, false)))
        .containsExactly("a=a");
    for (boolean reverse : new boolean[] {false, true}) {
      assertThat(scan(store, new ScanRange(bytes("c"), bytes("b"), reverse, false))).isEmpty();
      assertThat(scan(store, new ScanRange(bytes("b"), bytes("b"), reverse, false))).isEmpty();
    }
  }

  @Test
  void scansFromOnesOn() {
    byte[] ones = {(byte) 0xff};
    byte[] more = {(byte) 0xff, (byte) 0xff, 5};
    try (StoreBatch batch = store.newBatch()) {
      put(batch, bytes("a"), bytes("1"), 0);
      put(batch, ones, bytes("2"), 1);
      put(batch, more, bytes("3"), 2);
      store.apply(batch, 3);
    }

    try (StoreCursor cursor = store.scan(new ScanRange(ones, new byte[0], false, false))) {
      assertThat(cursor.next()).isTrue();
      assertThat(cursor.key()).isEqualTo(ones);
      assertThat(cursor.next()).isTrue();
      assertThat(cursor.key()).isEqualTo(more);
      assertThat(cursor.next()).isFalse();
    }
  }

  @Test
  void cursorWithKeysOnlyTellsVersions() {
    try (StoreBatch batch = store.newBatch()) {
      put(batch, bytes("k"), new byte[10_000], 3, 4, 5);
      store.apply(batch, 4);
    }

    try (StoreCursor cursor = store.scan(ScanRange.all().withKeysOnly())) {
      assertThat(cursor.next()).isTrue();
      assertThat(cursor.record())
          .usingRecursiveComparison()
          .isEqualTo(new StoredRecord(new byte[0], 3, 4, 5));
    }
  }

  @Test
  void cursorSeesOneSnapshot() {
    fill("a", "b");
    try (StoreCursor cursor = store.scan(ScanRange.all())) {
      apply(store, "a", "changed", 2);
      apply(store, "c", "new", 3);
      store.flush();
      assertThat(cursor.appliedOffset()).isEqualTo(2);
      assertThat(cursor.next()).isTrue();
      assertThat(text(cursor.record().value())).isEqualTo("a");
      assertThat(cursor.next()).isTrue();
      assertThat(text(cursor.key())).isEqualTo("b");
      assertThat(cursor.next()).isFalse();
      assertThat(cursor.next()).isFalse();
      assertThatThrownBy(cursor::key).isInstanceOf(IllegalStateException.class);
      assertThatThrownBy(cursor::record).isInstanceOf(IllegalStateException.class);
    }
  }

  @Test
  void cursorThatStepsBackReadsItsRecordAgainFromTheSameSnapshot() {
    fill("a", "b");
    try (StoreCursor cursor = store.scan(ScanRange.all())) {
      for (String key : List.of("a", "b")) {
        assertThat(cursor.next()).isTrue();
        cursor.stepBack();
        cursor.release();
        apply(store, key, "changed", store.appliedOffset());
        assertThat(cursor.next()).isTrue();
        assertThat(text(cursor.record().value())).isEqualTo(key);
      }
      assertThat(cursor.next()).isFalse();
    }
  }

  @Test
  void cursorStandsOnNothingBeforeTheFirstStepAndAfterClosing() {
    fill("a");
    StoreCursor cursor = store.scan(ScanRange.all());
    assertThatThrownBy(cursor::record).isInstanceOf(IllegalStateException.class);
    cursor.close();
    cursor.close();
    assertThatThrownBy(cursor::next).isInstanceOf(IllegalStateException.class);
  }

  @Test
  void aPrefetchChangesNoResult() {
    fill("a", "c");
    store.flush();

    store.prefetch(List.of(bytes("c"), bytes("b"), bytes("a"), bytes("c"), new byte[64 << 10]));
    store.prefetch(List.of());

    assertThat(store.get(bytes("a"))).extracting(StoredRecord::version).isEqualTo(0L);
    assertThat(store.get(bytes("b"))).isNull();
    assertThat(store.get(bytes("c"))).extracting(StoredRecord::version).isEqualTo(1L);
  }

  @Test
  void getCachedAnswersFromMemory() {
    fill("a");

    StoredRecord record = store.getCached(bytes("a"));

    assertThat(record).isNotNull();
    assertThat(text(record.value())).isEqualTo("a");
    assertThat(store.getCached(bytes("absent"))).isNull();
  }

  @Test
  void closingKeepsEverything() {
    fill("a", "b");
    store.close();
    store.close();

    store = open();

    assertThat(store.appliedOffset()).isEqualTo(2);
    assertThat(store.flushedOffset()).isEqualTo(2);
    assertThat(scan(store, ScanRange.all())).containsExactly("a=a", "b=b");
  }

  @Test
  void crashKeepsWhatWasFlushedWithItsOffset() {
    assertThat(store.flushedOffset()).isZero();
    fill("a", "b");
    store.flush();
    assertThat(store.flushedOffset()).isEqualTo(2);
    fill("c");
    apply(store, "a", "changed", 3);
    assertThat(store.flushedOffset()).isEqualTo(2);
    assertThat(store.appliedOffset()).isEqualTo(4);

    crash(store);
    store = open();

    assertThat(store.appliedOffset()).isEqualTo(2);
    assertThat(store.flushedOffset()).isEqualTo(2);
    assertThat(scan(store, ScanRange.all())).containsExactly("a=a", "b=b");
  }

  @Test
  void closedStoreRefusesEverything() {
    fill("a");
    StoreBatch batch = store.newBatch();
    StoreCursor cursor = store.scan(ScanRange.all());
    store.close();

    List<org.assertj.core.api.ThrowableAssert.ThrowingCallable> calls =
        List.of(
            () -> store.get(bytes("a")),
            () -> store.getCached(bytes("a")),
            () -> store.prefetch(List.of(bytes("a"))),
            () -> store.scan(ScanRange.all()),
            () -> store.apply(batch, 2),
            () -> store.appliedOffset(),
            () -> store.flushedOffset(),
            () -> store.flush(),
            () -> store.checkpoint(directory.resolve("late")),
            () -> verifyFiles(store),
            () -> store.statistics(),
            () -> cursor.next());
    for (int i = 0; i < calls.size(); i++) {
      assertThatThrownBy(calls.get(i)).as("call %s", i).isInstanceOf(IllegalStateException.class);
    }
    cursor.close();
    batch.close();
  }

  @Test
  void checkpointTellsItsOffset() {
    fill("a", "b");
    Path copy = directory.resolve("copy");

    assertThat(store.checkpoint(copy)).isEqualTo(2);

    assertThat(Files.isDirectory(copy)).isTrue();
    assertThatThrownBy(() -> store.checkpoint(copy)).isInstanceOf(StoreException.class);
    assertThat(store.get(bytes("a"))).isNotNull();
  }

  @Test
  void verifiesAndCounts() {
    fill("a", "b");
    store.flush();

    verifyFiles(store);

    assertThat(store.estimateKeys()).isEqualTo(2);

    assertThat(store.statistics().backgroundErrors()).isZero();
  }

  @Test
  void findsTheMiddleOfARange() {
    byte[] value = new byte[10_000];
    Random random = new Random(1); // random values cannot be compressed
    try (StoreBatch batch = store.newBatch()) {
      for (int i = 100; i < 900; i++) {
        random.nextBytes(value);
        put(batch, bytes("user/" + i), value, i, 0, 0);
      }
      put(batch, bytes("a"), new byte[1], 1, 0, 0);
      store.apply(batch, 1_000);
    }
    store.flush();
    assertThat(store.bytesIn(ScanRange.all())).isBetween(7_000_000L, 9_000_000L);
    assertMiddle(ScanRange.all(), 450, 550);
    assertMiddle(new ScanRange(bytes("user/200"), bytes("user/400"), false, false), 280, 320);
    assertThat(store.middleOrNull(new ScanRange(bytes("b"), bytes("c"), false, false))).isNull();
    assertThat(store.middleOrNull(new ScanRange(bytes("a"), bytes("user/101"), false, false)))
        .isNull();
  }

  private void assertMiddle(ScanRange range, int least, int most) {
    byte[] middle = store.middleOrNull(range);
    assertThat(middle).isNotNull();
    assertThat(Arrays.compareUnsigned(middle, bytes("user/" + least))).isPositive();
    assertThat(Arrays.compareUnsigned(middle, bytes("user/" + most))).isNegative();
  }

  @Test
  void refusesABatchOfAnotherKind() {
    StoreBatch other =
        (StoreBatch)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {StoreBatch.class},
                (batch, method, arguments) -> null);
    assertThatThrownBy(() -> store.apply(other, 1)).isInstanceOf(IllegalArgumentException.class);
  }
}
