package io.cairn.storage.table;

import static io.cairn.storage.StoreTesting.bytes;
import static io.cairn.storage.engine.StoreInternals.handles;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.storage.StoreBatch;
import io.cairn.storage.StoreOptions;
import io.cairn.storage.StoreTesting;
import io.cairn.storage.engine.RocksDbStore;
import io.cairn.storage.engine.StoreInternals;
import io.cairn.storage.engine.StoreResources;
import io.cairn.storage.format.StoreFormat;
import java.nio.file.Path;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.TableProperties;

class TableIndexesTest {
  /** Filters and indexes may take 568 KB, and each key has 8 bytes of filter. */
  private static final StoreOptions OPTIONS =
      new StoreOptions(
          1 << 20, 64 << 20, 1 << 20, 6, 4096, StoreTesting.SMALL.compressionByLevel(), 64, 100, 2);

  @TempDir Path directory;
  @AutoClose private final StoreResources resources = StoreResources.open(OPTIONS);

  @Test
  void aStoreOfTenTimesTheCacheKeepsThemWholeIfTheyFit() throws RocksDBException {
    try (RocksDbStore store = open("large")) {
      load(store, 2_500, 4_096);
      assertThat(partitionsItsNextFile(store)).isFalse();
    }
    try (RocksDbStore store = open("large")) {
      assertThat(StoreInternals.indexes(store).isPartitioned())
          .as("before it has measured")
          .isTrue();
      assertThat(partitionsItsNextFile(store)).isFalse();
    }
  }

  @Test
  void storesPartitionThemWhileTogetherTheyCrowdTheCache() throws RocksDBException {
    try (RocksDbStore first = open("first")) {
      load(first, 45_000, 1);
      assertThat(partitionsItsNextFile(first)).isFalse();
      try (RocksDbStore second = open("second")) {
        load(second, 45_000, 1);
        assertThat(partitionsItsNextFile(second)).isTrue();
        assertThat(partitionsItsNextFile(first)).isTrue();
      }
      assertThat(partitionsItsNextFile(first)).isFalse();
    }
  }

  @Test
  void aLargeStorePinsThemUntilTheyCrowdTheCache() throws RocksDBException {
    try (RocksDbStore store = open("large")) {
      load(store, 20_000, 512);
      StoreInternals.handles(store).db.compactRange();
    }
    // RocksDB never closes the tables in the first quarter of its limit, which is empty here.
    try (RocksDbStore store =
        RocksDbStore.open(directory.resolve("large"), OPTIONS, resources, 3)) {
      store.limitOpenFiles(90);
      long filterBytes = 20_000 * 8;
      long unpinned = pinnedAfterGets(store);
      store.adapt(Long.MAX_VALUE, false);
      assertThat(pinnedAfterGets(store)).isGreaterThan(unpinned + filterBytes / 2);

      try (RocksDbStore other = open("other")) {
        load(other, 80_000, 1);
        other.adapt(Long.MAX_VALUE, false);
        long before = pinnedAfterGets(store);
        store.adapt(Long.MAX_VALUE, false);
        assertThat(pinnedAfterGets(store)).isLessThan(before - filterBytes / 2);
      }
    }
  }

  private static long pinnedAfterGets(RocksDbStore store) throws RocksDBException {
    RocksDB db = StoreInternals.handles(store).db;
    for (int i = 0; i < 20_000; i += 500) {
      db.get(StoreFormat.lowerBound(bytes("k" + (100_000 + i))));
    }
    return db.getLongProperty("rocksdb.block-cache-pinned-usage");
  }

  private RocksDbStore open(String name) {
    return RocksDbStore.open(directory.resolve(name), OPTIONS, resources);
  }

  private static void load(RocksDbStore store, int keys, int valueBytes) {
    byte[] value = new byte[valueBytes];
    Random random = new Random(1);
    try (StoreBatch batch = store.newBatch()) {
      for (int i = 0; i < keys; i++) {
        random.nextBytes(value);
        StoreTesting.put(batch, bytes("k" + (100_000 + i)), value, 1);
      }
      store.apply(batch, store.appliedOffset() + 1);
    }
    store.flush();
  }

  private static boolean partitionsItsNextFile(RocksDbStore store) throws RocksDBException {
    store.adapt(Long.MAX_VALUE, false);
    long offset = store.appliedOffset();
    StoreTesting.apply(store, "z" + offset, "value", offset);
    store.flush();
    Map.Entry<String, TableProperties> newest =
        new TreeMap<>(handles(store).db.getPropertiesOfAllTables()).lastEntry();
    assertThat(newest.getValue().getFilterSize()).isPositive();
    return newest.getValue().getIndexPartitions() > 0;
  }
}
