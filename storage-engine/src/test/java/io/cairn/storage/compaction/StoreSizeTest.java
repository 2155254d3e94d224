package io.cairn.storage.compaction;

import static io.cairn.storage.StoreTesting.bytes;
import static io.cairn.storage.engine.StoreInternals.handles;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.assertj.core.api.Assertions.withinPercentage;
import static org.awaitility.Awaitility.await;

import io.cairn.storage.KeyValueStore;
import io.cairn.storage.ScanRange;
import io.cairn.storage.StoreBatch;
import io.cairn.storage.StoreCursor;
import io.cairn.storage.StoreOptions;
import io.cairn.storage.StoreTesting;
import io.cairn.storage.db.RocksHandles;
import io.cairn.storage.engine.RocksDbStore;
import io.cairn.storage.engine.StoreInternals;
import io.cairn.storage.engine.StoreResources;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The number of keys and the space of a store follow its deletes. */
class StoreSizeTest {
  private static final int BATCH = 500;

  @TempDir Path directory;
  private final Random random = new Random(1);
  @AutoClose private final StoreResources resources = StoreResources.open(StoreOptions.defaults());
  @AutoClose private RocksDbStore store;

  @BeforeEach
  void open() {
    store = RocksDbStore.open(directory.resolve("store"), StoreOptions.defaults(), resources);
  }

  /** Both stores are too large to be counted exactly. */
  @ParameterizedTest
  @CsvSource({"120000, 10", "600, 65536"})
  void theEstimateFollowsEveryKindOfChange(int keys, int valueBytes) {
    put(0, keys, valueBytes);
    store.flush();
    assertKeys(keys);

    put(0, keys / 2, valueBytes);
    assertKeys(keys);
    store.flush();
    assertKeys(keys);

    deleteRange(keys / 2, keys);
    assertKeys(keys / 2);
    store.close();
    open();
    assertKeys(keys / 2);

    delete(0, keys / 2, 2);
    assertKeys(keys / 4);
    store.flush();
    assertKeys(keys / 4);
    store.reclaim(Long.MAX_VALUE);
    assertKeys(keys / 4);
  }

  @Test
  void aLargeWriteBufferIsSampled() {
    put(0, 60_000, 1);
    assertThat(store.estimateKeys()).isEqualTo(60_000);
    for (int i = 0; i < 2_000; i++) {
      put(30_000, 30_010, 1);
    }
    assertThat(store.estimateKeys()).isCloseTo(60_000, withinPercentage(40));
  }

  @Test
  void deletedKeysInALargeWriteBufferDoNotCount() {
    put(0, 60_000, 1);
    delete(0, 50_000, 1);
    assertThat(store.estimateKeys()).isLessThan(30_000);
  }

  private void assertKeys(long keys) {
    assertThat(store.estimateKeys()).isCloseTo(keys, withinPercentage(20));
  }

  @Test
  void deletedKeysGiveTheirSpaceBack() {
    put(0, 1_000, 4_000);
    store.flush();
    long full = store.statistics().diskBytes();
    assertThat(store.deletedBytes()).isZero();

    deleteRange(0, 500);
    put(7, 8, 4_000);
    assertThat(store.deletedBytes()).isCloseTo(full / 2, withinPercentage(20));
    assertThat(store.clearedBytes()).isEqualTo(store.deletedBytes());
    store.reclaim(1 << 20);
    assertThat(store.statistics().diskBytes()).isCloseTo(full / 2, withinPercentage(20));
    assertThat(store.clearedBytes()).isZero();

    delete(500, 1_000, 2);
    store.close();
    open();
    assertThat(store.deletedBytes()).isCloseTo(full / 4, withinPercentage(20));
    store.reclaim(1 << 20);
    assertThat(store.statistics().diskBytes()).isCloseTo(full / 4, withinPercentage(20));
    assertThat(store.deletedBytes()).isZero();
    assertThat(StoreTesting.scan(store, ScanRange.all().withKeysOnly())).hasSize(251);
    assertThat(store.get(key(7))).isNotNull();
  }

  @Test
  void aRangeThatACursorStillSeesIsNotWorthACompaction() {
    put(0, 1_000, 4_000);
    store.flush();
    StoreCursor older = store.scan(ScanRange.all());
    deleteRange(0, 500);
    store.scan(ScanRange.all());
    assertThat(store.deletedBytes()).isBetween(1L, 10_000L);
    older.close();
    assertThat(store.deletedBytes()).isCloseTo(2_000_000, withinPercentage(20));
  }

  /** Level 0 is larger than the room, and a copy shares it, as after a split. */
  @ParameterizedTest
  @CsvSource({"false", "true"})
  void withoutRoomOnlyFilesWithoutAVisibleKeyAreDropped(boolean hasReader) {
    for (int file = 0; file < 4; file++) {
      put(250 * file, 250 * (file + 1), 4_000);
      store.reclaimOutside(new ScanRange(key(2_000), new byte[0], false, false), 1 << 30);
    }
    put(600, 1_000, 4_000);
    store.checkpoint(directory.resolve("copy"));
    store.fitCompactions(1 << 20);
    List<String> shared = store.tableFiles();
    long full = store.statistics().diskBytes();
    StoreCursor reader = hasReader ? store.scan(ScanRange.all()) : null;
    deleteRange(0, 600);
    put(300, 301, 10);

    store.reclaim(1 << 20);
    store.reclaim(1 << 20);

    assertThat(full - store.statistics().diskBytes())
        .isCloseTo(hasReader ? 0 : 1_000_000, within(50_000L));
    assertThat(handles(store).dataFiles())
        .filteredOn(file -> file.size() > 50_000)
        .allMatch(file -> shared.stream().anyMatch(name -> file.fileName().endsWith(name)));
    int seen = 0;
    while (reader != null && reader.next()) {
      seen++;
    }
    assertThat(seen).isEqualTo(hasReader ? 1_000 : 0);
    StoreInternals.crash(store);
    open();
    assertThat(StoreTesting.scan(store, ScanRange.all().withKeysOnly())).hasSize(401);
  }

  @Test
  void aReopenedStoreDropsWhatLiesOutsideARange() {
    put(0, 900, 4_000);
    store.flush();
    long full = store.statistics().diskBytes();
    deleteRange(0, 300);
    deleteRange(600, 900);
    store.close();
    open();
    store.reclaimOutside(new ScanRange(key(300), key(600), false, false), 1 << 20);
    assertThat(store.statistics().diskBytes()).isCloseTo(full / 3, withinPercentage(20));
    assertThat(StoreTesting.scan(store, ScanRange.all().withKeysOnly())).hasSize(300);
  }

  @Test
  void aSplitRewritesOnlyTheFilesAroundItsKey() {
    put(0, 200, 4_000);
    store.reclaimOutside(new ScanRange(key(999), new byte[0], false, false), 1 << 30);
    long lowerLevel = store.bytesAcross(key(100));
    assertThat(lowerLevel).isCloseTo(800_000, withinPercentage(10));
    assertThat(store.bytesAcross(key(0))).isZero();
    assertThat(store.bytesAcross(key(250))).isZero();

    put(199, 299, 4_000);
    store.flush();
    assertThat(store.bytesAcross(key(100))).isEqualTo(lowerLevel);
    assertThat(store.bytesAcross(key(250))).isCloseTo(1_200_000, withinPercentage(10));
  }

  @Test
  void valuesThatHaveShrunkGiveTheirSpaceBack() {
    put(0, 10_000, 10);
    put(4_000, 4_100, 60_000);
    store.flush();
    List<String> files = store.tableFiles();
    collectGarbage();
    assertThat(store.tableFiles()).isEqualTo(files);

    long full = store.statistics().diskBytes();
    put(4_000, 4_100, 10);
    store.close();
    open();
    assertThat(store.deletedBytes()).isZero();
    collectGarbage();
    assertThat(store.statistics().diskBytes()).isLessThan(full / 10);
    assertThat(StoreTesting.scan(store, ScanRange.all().withKeysOnly())).hasSize(10_000);
  }

  @Test
  void aSmallFileDoesNotMakeALargeStoreRewriteItself() {
    put(1_000, 1_300, 60_000);
    store.flush();
    put(0, 30, 60_000);
    put(500, 501, 8);
    put(2_000, 2_001, 8);
    store.flush();
    delete(500, 501, 1);
    List<String> files = store.tableFiles();
    collectGarbage();
    assertThat(store.tableFiles()).isEqualTo(files);
  }

  @Test
  void renewalsLeaveNoDeadlinesBehind() {
    int sessions = 640;
    for (int round = 1; round <= 150; round++) {
      long expiry = round;
      apply(batch -> {
        for (int i = 0; i < sessions; i++) {
          batch.put(key(i), 0, key(i).length, 0, 0, 1, 1, expiry * 1_000 + i);
        }
      });
    }
    store.flush();
    long full = store.statistics().diskBytes();
    collectGarbage();
    assertThat(store.deadlines(null, Long.MAX_VALUE - 1, 100_000))
        .hasSize(sessions)
        .allMatch(deadline -> deadline.millis() >= 150_000);
    assertThat(store.statistics().diskBytes()).isLessThan(full / 10);

    deleteRange(0, sessions);
    collectGarbage();
    assertThat(store.deadlines(null, Long.MAX_VALUE - 1, 1)).isEmpty();
  }

  @Test
  void theInputOfACompactionGoesAlthoughAReadHeldItAtTheEnd() throws Exception {
    RocksHandles handles = handles(store);
    put(0, 1_000, 100);
    AtomicBoolean reads = new AtomicBoolean(true);
    CompletableFuture<Void> reader =
        CompletableFuture.runAsync(() -> {
          while (reads.get()) {
            store.bytesIn(ScanRange.all());
          }
        });
    try {
      await()
          .pollInterval(Duration.ofMillis(1))
          .atMost(Duration.ofMinutes(2))
          .until(() -> {
            put(0, 1_000, 100);
            handles.db.compactRange(handles.data);
            return tablesOnDisk() > handles.db.getLiveFilesMetaData().size();
          });
    } finally {
      reads.set(false);
      reader.get();
    }
    store.fitCompactions(Long.MAX_VALUE);
    await().until(() -> tablesOnDisk() == handles.db.getLiveFilesMetaData().size());
  }

  @Test
  void theValuesThatAScanKeptGoWhenItEnds() throws Exception {
    RocksHandles handles = handles(store);
    put(0, 40_000, 1_000);
    store.flush();
    long liveBytes = store.statistics().diskBytes();
    try (StoreCursor _ = store.scan(ScanRange.all())) {
      put(0, 40_000, 1_000);
      store.flush();
      handles.db.compactRange(handles.data);
      store.fitCompactions(Long.MAX_VALUE);
      assertThat(store.statistics().diskBytes()).isCloseTo(2 * liveBytes, withinPercentage(5));
    }

    store.fitCompactions(Long.MAX_VALUE);

    await()
        .untilAsserted(() ->
            assertThat(store.statistics().diskBytes()).isCloseTo(liveBytes, withinPercentage(5)));
  }

  @Test
  void aScanThatKeptNothingInTheFilesCausesNoWork() throws Exception {
    put(0, 100, 100);
    store.flush();
    store.fitCompactions(Long.MAX_VALUE);
    long before = handles(store).property("current-super-version-number");
    try (StoreCursor _ = store.scan(ScanRange.all())) {
      put(0, 100, 100);
    }

    store.fitCompactions(Long.MAX_VALUE);

    assertThat(handles(store).property("current-super-version-number")).isEqualTo(before);
  }

  private int tablesOnDisk() {
    return directory.resolve("store").toFile().list((in, name) -> name.endsWith(".sst")).length;
  }

  private void collectGarbage() {
    for (int steps = 0;
        store.collectGarbage(Long.MAX_VALUE) != KeyValueStore.GarbageState.DONE;
        steps++) {
      assertThat(steps).isLessThan(20);
    }
  }

  private static byte[] key(int number) {
    return bytes("key/" + (1_000_000 + number));
  }

  private void put(int from, int to, int valueBytes) {
    byte[] value = new byte[valueBytes];
    for (int first = from; first < to; first += BATCH) {
      int start = first;
      apply(batch -> {
        for (int i = start; i < Math.min(to, start + BATCH); i++) {
          random.nextBytes(value);
          StoreTesting.put(batch, key(i), value, i + 1);
        }
      });
    }
  }

  private void delete(int from, int to, int step) {
    apply(batch -> {
      for (int i = from; i < to; i += step) {
        StoreTesting.delete(batch, key(i));
      }
    });
  }

  private void deleteRange(int from, int to) {
    apply(batch -> StoreTesting.deleteRange(batch, key(from), key(to)));
  }

  private void apply(Consumer<StoreBatch> fill) {
    try (StoreBatch batch = store.newBatch()) {
      fill.accept(batch);
      store.apply(batch, store.appliedOffset() + 1);
    }
  }
}
