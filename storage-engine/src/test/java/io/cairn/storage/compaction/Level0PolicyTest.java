package io.cairn.storage.compaction;

import static io.cairn.storage.StoreTesting.bytes;
import static io.cairn.storage.engine.StoreInternals.handles;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;
import static org.awaitility.Awaitility.await;

import io.cairn.storage.ScanRange;
import io.cairn.storage.StoreBatch;
import io.cairn.storage.StoreOptions;
import io.cairn.storage.StoreTesting;
import io.cairn.storage.db.RocksHandles;
import io.cairn.storage.db.RocksOptions;
import io.cairn.storage.engine.RocksDbStore;
import io.cairn.storage.engine.StoreInternals;
import io.cairn.storage.engine.StoreResources;
import io.cairn.storage.table.Levels;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rocksdb.RocksDBException;

/** A store of 8 MiB with write buffers of 64 KiB has the shape of 4 GiB with the defaults. */
class Level0PolicyTest {
  private static final StoreOptions OPTIONS = StoreTesting.SMALL.withWriteBufferBytes(64 << 10);
  private static final int LARGE_KEYS = 8 << 10;
  private static final int KEYS_PER_FILE = 40;
  private static final long ROOM = Long.MAX_VALUE;

  @TempDir Path directory;
  private final Random random = new Random(1);
  @AutoClose private final StoreResources resources = StoreResources.open(OPTIONS);
  @AutoClose private RocksDbStore store;
  private int keys;

  @BeforeEach
  void open() {
    store = RocksDbStore.open(directory, OPTIONS, resources);
  }

  @Test
  void aLargeStoreGathersFilesWhileItIsWrittenAndTheyAreNoBacklog() throws RocksDBException {
    load(LARGE_KEYS, ROOM);
    assertThat(mostFilesInLevel0(15)).isEqualTo(15);
    assertThat(store.backlog()).isLessThan(RocksOptions.FEW_FILES);
    assertThat(mostFilesInLevel0(1)).isZero();
  }

  @Test
  void itGathersMoreWhileTheDiskHasSpareSpaceAndGivesThatBack() throws RocksDBException {
    load(LARGE_KEYS, ROOM);
    store.adapt(ROOM, true);
    assertThat(mostFilesInLevel0(39)).isEqualTo(39);
    assertThat(store.backlog()).isLessThan(RocksOptions.FEW_FILES);

    store.adapt(ROOM, false);
    assertThat(settledFilesInLevel0()).isZero();
  }

  /** Until a store is measured, its filters and indexes are assumed to be large. */
  @Test
  void aStoreThatIsNotMeasuredYetTakesNoDepthFromAnother(@TempDir Path other) throws Exception {
    load(LARGE_KEYS, ROOM);
    store.adapt(ROOM, true);
    mostFilesInLevel0(20);
    RocksDbStore.open(other, OPTIONS, resources).close();
    try (RandomAccessFile large = new RandomAccessFile(other.resolve("LOG.old.1").toFile(), "rw")) {
      large.setLength(8 * OPTIONS.blockCacheBytes());
    }
    try (RocksDbStore unmeasured = RocksDbStore.open(other, OPTIONS, resources)) {
      assertThat(StoreInternals.indexes(unmeasured).isPartitioned()).isTrue();
      store.adapt(ROOM, true);
      assertThat(settledFilesInLevel0()).isEqualTo(20);
    }
  }

  @Test
  void onlyOverwrittenValuesCountAsGathered() throws RocksDBException {
    load(LARGE_KEYS, ROOM);
    store.adapt(ROOM, true);
    store.estimateKeys();
    assertThat(store.gatheredBytes()).isLessThan(100_000);

    mostFilesInLevel0(39);
    store.estimateKeys();
    assertThat(store.gatheredBytes()).isCloseTo(39L * KEYS_PER_FILE * 1024, withinPercentage(30));

    handles(store).db.compactRange(handles(store).data);
    assertThat(store.gatheredBytes()).isZero();
  }

  @Test
  void heldCompactionsWaitUntilTheyAreLetGo() throws RocksDBException {
    load(LARGE_KEYS / 4, ROOM);
    store.close();
    resources.holdCompactions(true);
    open();
    store.adapt(ROOM, false);
    for (int i = 0; i < 6; i++) {
      write(KEYS_PER_FILE, true);
      assertThat(store.fitCompactions(ROOM)).isFalse();
    }
    assertThat(new Levels(handles(store)).in(0)).hasSize(6);

    resources.holdCompactions(false);
    store.fitCompactions(ROOM);
    assertThat(settledFilesInLevel0()).isZero();
  }

  @Test
  void aSmallStoreGathersNoFiles() throws RocksDBException {
    load(LARGE_KEYS / 4, ROOM);
    assertThat(mostFilesInLevel0(8)).isEqualTo(3);
  }

  @Test
  void norDoesAStoreWithoutRoomForTheirCompaction() throws RocksDBException {
    load(LARGE_KEYS, 1 << 20);
    assertThat(mostFilesInLevel0(8)).isEqualTo(3);
  }

  @Test
  void aFewReadsChangeNothing() throws RocksDBException {
    load(LARGE_KEYS, ROOM);
    mostFilesInLevel0(6);
    read("scan", 2);
    read("get", 100);
    store.adapt(ROOM, false);
    assertThat(mostFilesInLevel0(1)).isEqualTo(7);
  }

  /** The steps of a search follow each other at once, so no write comes between them. */
  @Test
  void nothingChangesInASearchForGarbage() throws RocksDBException {
    load(LARGE_KEYS, ROOM);
    mostFilesInLevel0(6);
    store.collectGarbage(ROOM);
    store.collectGarbage(ROOM);
    assertThat(settledFilesInLevel0()).isEqualTo(6);
  }

  @Test
  void theEndOfTheWritesBeginsNoCompaction() throws RocksDBException {
    load(LARGE_KEYS, ROOM);
    mostFilesInLevel0(6);
    store.adapt(ROOM, false);
    read("get", 1_000);
    store.adapt(ROOM, false);
    assertThat(settledFilesInLevel0()).isEqualTo(6);
  }

  /** The compaction reads 8.7 MB, and each round of reads costs 2.5 MB in six files. */
  @ParameterizedTest
  @CsvSource({"get, 6400", "scan, 100"})
  void theFilesAreCompactedOnceTheyHaveCostTheReadsAsMuch(String kind, int reads)
      throws RocksDBException {
    load(LARGE_KEYS, ROOM);
    for (int cycle = 0; cycle < 2; cycle++) {
      assertThat(mostFilesInLevel0(6)).isEqualTo(6);
      for (int round = 1; round <= 4; round++) {
        read(kind, reads);
        store.adapt(ROOM, false);
        assertThat(settledFilesInLevel0()).as("round %d", round).isEqualTo(round < 4 ? 6 : 0);
      }
      handles(store).db.compactRange(handles(store).data);
      store.adapt(ROOM, false);
    }
  }

  @Test
  void aRestartBeginsNoCompaction() throws RocksDBException {
    load(LARGE_KEYS, ROOM);
    mostFilesInLevel0(10);
    store.close();
    open();
    assertThat(settledFilesInLevel0()).isEqualTo(10);
  }

  private void load(int count, long roomBytes) throws RocksDBException {
    keys = count;
    write(count, false);
    handles(store).db.compactRange(handles(store).data);
    store.adapt(roomBytes, false);
  }

  /** Overwrites random keys, and returns the most files that level 0 kept meanwhile. */
  private int mostFilesInLevel0(int flushes) {
    int most = 0;
    for (int i = 0; i < flushes; i++) {
      write(KEYS_PER_FILE, true);
      most = Math.max(most, settledFilesInLevel0());
    }
    return most;
  }

  private void write(int count, boolean isRandom) {
    byte[] value = new byte[1024];
    try (StoreBatch batch = store.newBatch()) {
      for (int i = 0; i < count; i++) {
        random.nextBytes(value);
        StoreTesting.put(batch, key(isRandom ? random.nextInt(keys) : i), value, 1);
      }
      store.apply(batch, store.appliedOffset() + 1);
    }
    store.flush();
  }

  private void read(String kind, int count) {
    for (int i = 0; i < count; i++) {
      if (kind.equals("get")) {
        assertThat(store.get(key(i))).isNotNull();
      } else {
        assertThat(StoreTesting.scan(store, new ScanRange(key(i), key(i + 1), false, true)))
            .hasSize(1);
      }
    }
  }

  private int settledFilesInLevel0() {
    RocksHandles handles = handles(store);
    await()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(2))
        .until(() ->
            handles.db.getLongProperty(handles.data, "rocksdb.compaction-pending") == 0
                && store.statistics().runningCompactions() == 0);
    return handles.db.getColumnFamilyMetaData(handles.data).levels().get(0).files().size();
  }

  private static byte[] key(int number) {
    return bytes("key" + (100_000 + number));
  }
}
