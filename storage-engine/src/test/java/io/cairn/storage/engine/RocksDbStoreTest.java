package io.cairn.storage.engine;

import static io.cairn.storage.StoreTesting.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.cairn.storage.KeyValueStore;
import io.cairn.storage.NotCachedException;
import io.cairn.storage.ScanRange;
import io.cairn.storage.StoreBatch;
import io.cairn.storage.StoreCursor;
import io.cairn.storage.StoreOptions;
import io.cairn.storage.StoreTesting;
import io.cairn.storage.StoredRecord;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Runs the contract on RocksDB, and tests what only RocksDB has. */
class RocksDbStoreTest extends KeyValueStoreContract {
  private final StoreResources resources = StoreResources.open(StoreTesting.SMALL);

  @AfterEach
  void closeResources() {
    // Runs before the store is closed, to check that resources may be closed first.
    resources.close();
    resources.close();
    assertThat(store).isNotNull();
  }

  @Override
  KeyValueStore open() {
    return open(directory.resolve("store"));
  }

  private KeyValueStore open(Path path) {
    return RocksDbStore.open(path, StoreTesting.SMALL, resources);
  }

  @Override
  void crash(KeyValueStore running) {
    StoreInternals.crash((RocksDbStore) running);
  }

  /** If small stores used up the shared memory, each write would be flushed to its own file. */
  @Test
  void storesWithLittleDataTakeLittleOfTheSharedMemory() {
    StoreOptions usual = StoreTesting.SMALL;
    StoreOptions options =
        new StoreOptions(
            usual.blockCacheBytes(),
            16 << 20,
            8 << 20,
            usual.writeBufferNumber(),
            usual.blockBytes(),
            usual.compressionByLevel(),
            usual.bloomBitsPerKey(),
            usual.maxOpenFiles(),
            usual.backgroundJobs());
    List<KeyValueStore> stores = new ArrayList<>();
    try (StoreResources shared = StoreResources.open(options)) {
      for (int i = 0; i < 64; i++) {
        KeyValueStore opened = RocksDbStore.open(directory.resolve("of-64-" + i), options, shared);
        stores.add(opened);
      }
      for (int version = 0; version < 50; version++) {
        for (KeyValueStore each : stores) {
          StoreTesting.apply(each, "key", "value", version);
          assertThat(each.flushedOffset()).isZero();
        }
      }
    } finally {
      stores.forEach(KeyValueStore::close);
    }
  }

  /** Includes the reads after a miss, for which the store checks the cache in a different way. */
  @Test
  void getCachedTellsWhatIsOnDiskFromWhatIsAbsent() {
    int keys = 200;
    fill(keys, 1024, 0);
    store.close();
    try (StoreResources empty = StoreResources.open(StoreTesting.SMALL);
        KeyValueStore opened =
            RocksDbStore.open(directory.resolve("store"), StoreTesting.SMALL, empty)) {
      List<Integer> misses = new ArrayList<>();
      for (int i = 0; i < keys; i++) {
        StoredRecord cached = opened.getCached(numbered(i));
        if (cached != null && cached.isNotCached()) {
          misses.add(i);
          cached = opened.get(numbered(i));
        }
        assertThat(cached).as("key %s", i).isNotNull();
        assertThat(cached.version()).isEqualTo(i);
        StoredRecord absent = opened.getCached(bytes("absent " + i));
        assertThat(absent == null || absent.isNotCached()).isTrue();
        assertThat(opened.getCached(numbered(i)))
            .extracting(StoredRecord::version)
            .isEqualTo((long) i);
      }
      assertThat(misses).hasSizeGreaterThan(keys / 8);
    }
  }

  @Test
  void aCachedScanReadsAllOrGivesUp() {
    fill(2_000, 1024, 0);
    store.close();
    try (StoreResources empty = StoreResources.open(StoreTesting.SMALL);
        KeyValueStore opened =
            RocksDbStore.open(directory.resolve("store"), StoreTesting.SMALL, empty)) {
      for (boolean reverse : List.of(false, true)) {
        int first = reverse ? 1_000 : 100;
        ScanRange head = new ScanRange(numbered(first), numbered(first + 10), false, false);
        ScanRange page = new ScanRange(numbered(first), numbered(first + 40), reverse, false);
        assertThat(count(opened::scan, head)).isEqualTo(10);
        assertThatThrownBy(() -> count(opened::scanCached, page))
            .isInstanceOf(NotCachedException.class);

        assertThat(count(opened::scan, page)).isEqualTo(40);
        assertThat(count(opened::scanCached, page)).isEqualTo(40);
      }
    }
  }

  @Test
  void aCachedScanGivesUpAtManyBytesOrTombstones() {
    fill(200, 1024, 0);
    ScanRange hundred = new ScanRange(numbered(0), numbered(100), false, false);
    assertThat(count(store::scan, ScanRange.all())).isEqualTo(200);
    assertThatThrownBy(() -> count(store::scanCached, hundred))
        .isInstanceOf(NotCachedException.class);

    try (StoreBatch batch = store.newBatch()) {
      IntStream.range(0, 90).forEach(i -> batch.delete(numbered(i), 0, numbered(i).length));
      store.apply(batch, store.appliedOffset() + 90);
    }
    assertThatThrownBy(() -> count(store::scanCached, hundred))
        .isInstanceOf(NotCachedException.class);
    assertThat(count(store::scan, hundred)).isEqualTo(10);
    assertThat(count(store::scanCached, hundred)).as("the gap is known now").isEqualTo(10);
    assertThat(store.openCursors()).isEmpty();
  }

  private static int count(Function<ScanRange, StoreCursor> scan, ScanRange range) {
    try (StoreCursor cursor = scan.apply(range)) {
      int count = 0;
      while (cursor.next()) {
        count++;
      }
      return count;
    }
  }

  @Test
  void afterManyMissesInARowMemoryAnswersAgainSoon() {
    int keys = 2_000;
    fill(keys, 1024, 0);
    store.close();
    try (StoreResources empty = StoreResources.open(StoreTesting.SMALL);
        KeyValueStore opened =
            RocksDbStore.open(directory.resolve("store"), StoreTesting.SMALL, empty)) {
      for (int i = 0; i < keys; i++) {
        opened.getCached(numbered(i));
      }
      opened.get(numbered(0));

      int reads = 1;
      while (StoredRecord.notCached().equals(opened.getCached(numbered(0)))) {
        reads++;
        assertThat(reads).isLessThanOrEqualTo(16);
      }
    }
  }

  @Test
  void writingKeysAgainDoesNotRaiseTheirEstimatedNumber() {
    int keys = 6_000;
    for (int round = 0; round < 3; round++) {
      fill(keys, 10, (long) round * keys);
      store.flush();
    }

    assertThat(store.estimateKeys()).isBetween(keys * 8L / 10, keys * 12L / 10);
  }

  private void fill(int keys, int valueBytes, long firstVersion) {
    byte[] value = new byte[valueBytes];
    try (StoreBatch batch = store.newBatch()) {
      for (int i = 0; i < keys; i++) {
        StoreTesting.put(batch, numbered(i), value, firstVersion + i);
        if (i % 100 == 99) {
          store.apply(batch, firstVersion + i + 1);
          batch.clear();
        }
      }
    }
  }

  private static byte[] numbered(int index) {
    return bytes(String.format(Locale.ROOT, "%06d", index));
  }

  @Test
  void checkpointOpensAsAStore() {
    StoreTesting.apply(store, "a", "1", 0);
    Path copy = directory.resolve("copy");
    store.checkpoint(copy);
    StoreTesting.apply(store, "a", "2", 1);

    try (KeyValueStore opened = open(copy)) {
      assertThat(opened.appliedOffset()).isEqualTo(1);
      assertThat(opened.flushedOffset()).isEqualTo(1);
      assertThat(opened.get(bytes("a"))).extracting(StoredRecord::value).isEqualTo(bytes("1"));
    }
  }
}
