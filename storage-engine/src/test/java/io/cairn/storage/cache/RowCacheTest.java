package io.cairn.storage.cache;

import static io.cairn.storage.StoreTesting.bytes;
import static io.cairn.storage.engine.StoreInternals.handles;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.cairn.storage.ScanRange;
import io.cairn.storage.StoreClosedException;
import io.cairn.storage.StoreTesting;
import io.cairn.storage.StoredRecord;
import io.cairn.storage.engine.RocksDbStore;
import io.cairn.storage.engine.StoreInternals;
import io.cairn.storage.engine.StoreResources;
import io.cairn.storage.format.RocksDbBatch;
import io.cairn.storage.format.StoredValue;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.Objects;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RowCacheTest {
  private static final byte[] KEY = bytes("key");

  @AutoClose private final StoreResources resources = StoreResources.open(StoreTesting.SMALL);
  @AutoClose private RocksDbStore store;

  @BeforeEach
  void open(@TempDir Path directory) {
    store = RocksDbStore.open(directory, StoreTesting.SMALL, resources);
    StoreTesting.apply(store, "key", "old", 1);
    assertVersion(1);
  }

  private void assertVersion(long version) {
    assertThat(store.get(KEY)).extracting(StoredRecord::version).isEqualTo(version);
  }

  @Test
  void aRowFollowsItsWritesWithoutAnotherMiss() {
    StoreTesting.apply(store, "key", "new", 2);
    assertVersion(2);
    assertThat(store.getCached(KEY)).extracting(StoredRecord::version).isEqualTo(2L);
    assertThat(StoreTesting.scan(store, ScanRange.all())).containsExactly("key=new");
    assertThat(resources.rowCacheStatistics().hits()).isEqualTo(2);
    assertThat(resources.rowCacheStatistics().misses()).isEqualTo(1);
  }

  @Test
  void aRowOutlastsFifteenBatchesWithoutARead() {
    writeVersions(2, 16);
    assertVersion(16);
    assertThat(resources.rowCacheStatistics().hits()).isOne();
  }

  @Test
  void aRowThatIsOnlyWrittenLeavesTheCache() {
    writeVersions(2, 17);
    assertVersion(17);
    assertThat(resources.rowCacheStatistics().hits()).isZero();
  }

  private void writeVersions(int first, int last) {
    for (int version = first; version <= last; version++) {
      StoreTesting.apply(store, "key", "new", version);
    }
  }

  @Test
  void aBatchShowsNoValueWhileItIsUnderWayOrIfItFails() {
    StoreRows rows = StoreInternals.rows(store);
    try (RocksDbBatch batch = (RocksDbBatch) store.newBatch()) {
      StoreTesting.put(batch, KEY, bytes("new"), 2);
      for (int i = 0; i < 300; i++) { // with each mark that a batch can have
        rows.beforeWrite(batch);
        assertVersion(1);
        rows.afterWrite(batch, false);
        assertVersion(1);
      }
    }
  }

  @Test
  void aReadThatAWriteOvertookLeavesNoRow() {
    StoreRows rows = StoreInternals.rows(store);
    long stamp = rows.stamp();
    StoreTesting.apply(store, "key", "new", 2);
    rows.onRead(stamp, KEY, new byte[0], 0);
    assertVersion(2);
  }

  @Test
  void aDamagedOrClosedStoreDoesNotAnswerFromItsRows() {
    assertThat(handles(store).errors.corruption("planted")).isSameAs(store.damageOrNull());
    assertVersion(1);
    store.close();
    assertThatThrownBy(() -> store.getCached(KEY)).isInstanceOf(StoreClosedException.class);
    assertThat(resources.rowCacheStatistics().hits()).isZero();
  }

  @Test
  void aStoreOutlivesTheCache() {
    resources.close();
    StoreTesting.apply(store, "key", "new", 2);
    assertVersion(2);
    assertThat(resources.rowCacheStatistics().bytes()).isZero();
  }

  @Test
  void aFloodStaysWithinTheMemoryAndSparesTheRowsInUse() {
    long directBytes = directBytes();
    RowCache cache = new RowCache(16 << 20);
    StoreRows rows = new StoreRows(cache);
    byte[] value = new byte[200];
    int lost = 0;
    for (int i = 0; i < 300_000; i++) {
      int number = i % 2 == 0 ? i % 2000 : i;
      byte[] key = bytes("key " + number);
      StoredRecord row = Objects.requireNonNull(rows.get(key));
      if (row.isNotCached()) {
        lost += number < i ? 1 : 0;
        StoredValue.writeHeader(value, 0, number, 0, 0);
        rows.onRead(rows.stamp(), key, value, value.length);
      } else {
        assertThat(row.version()).isEqualTo(number);
      }
    }
    assertThat(lost).isLessThan(100);
    assertThat(cache.statistics().bytes()).isBetween(15L << 20, 16L << 20);
    assertThat(directBytes() - directBytes).isLessThan(1 << 20);
    cache.close();
  }

  private static long directBytes() {
    return ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
        .mapToLong(BufferPoolMXBean::getMemoryUsed)
        .sum();
  }
}
