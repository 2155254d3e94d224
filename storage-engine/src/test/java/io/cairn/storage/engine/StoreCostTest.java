package io.cairn.storage.engine;

import static io.cairn.storage.StoreTesting.bytes;
import static io.cairn.storage.StoreTesting.withBlockCache;
import static io.cairn.storage.engine.StoreInternals.handles;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.cairn.storage.KeyValueStore;
import io.cairn.storage.ScanRange;
import io.cairn.storage.StoreBatch;
import io.cairn.storage.StoreOptions;
import io.cairn.storage.StoreTesting;
import io.cairn.storage.db.RocksHandles;
import io.cairn.storage.format.StoreFormat;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.FlushOptions;
import org.rocksdb.Options;
import org.rocksdb.PerfContext;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.TableProperties;

/** Costs that must not grow with the data of a store. */
class StoreCostTest {
  private static final Path OPEN_FILES = Path.of("/proc/self/fd");

  @TempDir Path directory;

  /** The filter of the one file has 750 KB, which is more than its part of the cache holds. */
  @Test
  void aGetReadsOnlyItsPartOfFilterAndIndex() throws Exception {
    int keys = 600_000;
    StoreOptions loading = withBlockCache(StoreOptions.defaults(), 1 << 20);
    try (StoreResources resources = StoreResources.open(loading);
        KeyValueStore store = RocksDbStore.open(directory, loading, resources);
        StoreBatch batch = store.newBatch()) {
      for (int i = 0; i < keys; i++) {
        StoreTesting.put(batch, bytes("k" + (keys + i)), bytes("v"), i);
      }
      store.apply(batch, keys);
    }
    StoreOptions tight =
        new StoreOptions(
            1 << 20, 1 << 20, 1 << 20, 2, 8192, loading.compressionByLevel(), 10, 100, 2);
    try (StoreResources resources = StoreResources.open(tight)) {
      RocksDbStore store = RocksDbStore.open(directory, tight, resources);
      RocksHandles handles = handles(store);
      try {
        handles.db.compactRange(handles.data);
        Random random = new Random(1);
        long before = handles.db.getPerfContext().getBlockReadByte();
        for (int i = 0; i < 200; i++) {
          byte[] key = StoreFormat.lowerBound(bytes("k" + (keys + random.nextInt(keys))));
          assertThat(handles.db.get(key)).isNotNull();
        }
        long bytes = handles.db.getPerfContext().getBlockReadByte() - before;
        assertThat(bytes / 200).isBetween(100L, 16_000L);
      } finally {
        StoreInternals.crash(store);
      }
    }
  }

  @Test
  void aGetFromTheDiskReadsOneSmallBlock() {
    int keys = 20_000;
    StoreOptions options = withBlockCache(StoreOptions.defaults(), 16 << 20);
    try (StoreResources resources = StoreResources.open(options);
        RocksDbStore store = RocksDbStore.open(directory, options, resources);
        StoreBatch batch = store.newBatch()) {
      Random random = new Random(1);
      byte[] value = new byte[1024];
      for (int i = 0; i < keys; i++) {
        random.nextBytes(value);
        StoreTesting.put(batch, bytes("k" + (keys + i)), value, i);
      }
      store.apply(batch, keys);
      store.flush();
      PerfContext counts = handles(store).db.getPerfContext();
      counts.reset();
      for (int i = 0; i < keys; i += keys / 100) {
        assertThat(store.get(bytes("k" + (keys + i)))).isNotNull();
      }
      assertThat(counts.getBlockReadCount()).isEqualTo(100);
      assertThat(counts.getBlockReadByte() / 100).isBetween(1024L, 4_400L);
    }
  }

  /** A block that begins anywhere would take two pages to read. */
  @Test
  void eachBlockOfSmallIncompressibleValuesHasAPageOfItsOwn() throws RocksDBException {
    StoreOptions options = StoreOptions.defaults();
    try (StoreResources resources = StoreResources.open(options);
        RocksDbStore store = RocksDbStore.open(directory, options, resources);
        StoreBatch batch = store.newBatch()) {
      Random random = new Random(1);
      byte[] value = new byte[128];
      for (int i = 10_000; i < 20_000; i++) {
        random.nextBytes(value);
        StoreTesting.put(batch, bytes("k" + i), value, random.nextLong() >>> 1);
      }
      store.apply(batch, 1);
      store.flush();
      TableProperties table =
          handles(store).db.getPropertiesOfAllTables().values().iterator().next();
      assertThat(table.getNumDataBlocks()).isEqualTo((table.getDataSize() + 4095) / 4096);
    }
  }

  @Test
  void filesOfAscendingKeysAreWrittenOnce() throws Exception {
    StoreOptions options = StoreOptions.defaults();
    try (StoreResources resources = StoreResources.open(options);
        FlushOptions flush = new FlushOptions()) {
      RocksDbStore store = RocksDbStore.open(directory, options, resources);
      RocksHandles handles = handles(store);
      try {
        for (int file = 0; file < 4; file++) {
          handles.db.put(handles.data, handles.writeOptions, bytes("k" + file), new byte[1000]);
          handles.db.flush(flush, handles.data);
        }
        await().until(() -> !handles.db.getProperty("rocksdb.num-files-at-level0").equals("4"));
        assertThat(handles.db.getColumnFamilyMetaData(handles.data).fileCount())
            .as("a compaction would have joined them")
            .isEqualTo(4);
      } finally {
        StoreInternals.crash(store);
      }
    }
  }

  /** Earlier releases have the same RocksDB, and ask it for one filter and index for each file. */
  @Test
  void aNodeOfAnEarlierReleaseReadsPartitionedFiles() throws RocksDBException {
    try (StoreResources resources = StoreResources.open(StoreTesting.PARTITIONED);
        KeyValueStore store = RocksDbStore.open(directory, StoreTesting.PARTITIONED, resources)) {
      StoreTesting.apply(store, "key", "value", 0);
    }
    try (BloomFilter filter = new BloomFilter(10);
        Options whole =
            new Options()
                .setTableFormatConfig(new BlockBasedTableConfig().setFilterPolicy(filter));
        RocksDB earlier = RocksDB.openReadOnly(whole, directory.toString())) {
      assertThat(earlier.get(StoreFormat.lowerBound(bytes("key")))).endsWith(bytes("value"));
      assertThat(earlier.get(StoreFormat.lowerBound(bytes("kez")))).isNull();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aStoreKeepsNoMoreFilesOpenThanItsShare(boolean fromItsStart) throws IOException {
    assumeTrue(Files.isDirectory(OPEN_FILES));
    try (StoreResources resources = StoreResources.open(StoreTesting.SMALL);
        KeyValueStore store =
            RocksDbStore.open(directory, StoreTesting.SMALL, resources, fromItsStart ? 12 : 500)) {
      if (!fromItsStart) {
        store.limitOpenFiles(12);
      }
      for (int i = 10; i < 50; i++) {
        StoreTesting.apply(store, "key " + i, "value", i);
        store.flush(); // files that do not overlap are never joined
      }
      assertThat(StoreTesting.scan(store, ScanRange.all())).hasSize(40);
      assertThat(store.tableFiles()).hasSizeGreaterThan(39);
      assertThat(openTableFiles()).isLessThan(30); // a running compaction has some of its own
    }
  }

  private long openTableFiles() throws IOException {
    Path store = directory.toRealPath();
    try (Stream<Path> all = Files.list(OPEN_FILES)) {
      return all.map(StoreCostTest::target)
          .filter(file -> file.startsWith(store) && file.toString().endsWith(".sst"))
          .count();
    }
  }

  private static Path target(Path link) {
    try {
      return Files.readSymbolicLink(link);
    } catch (IOException closed) {
      return link;
    }
  }
}
