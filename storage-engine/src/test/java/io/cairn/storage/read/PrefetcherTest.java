package io.cairn.storage.read;

import static io.cairn.storage.StoreTesting.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.storage.StoreTesting;
import io.cairn.storage.db.RocksHandles;
import io.cairn.storage.engine.RocksDbStore;
import io.cairn.storage.engine.StoreInternals;
import io.cairn.storage.engine.StoreResources;
import io.cairn.storage.format.StoreFormat;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.RocksDBException;

class PrefetcherTest {
  private static final List<byte[]> KEYS =
      IntStream.range(0, 32).mapToObj(i -> bytes("key" + i)).toList();

  @AutoClose private final StoreResources resources = StoreResources.open(StoreTesting.PARTITIONED);
  @AutoClose private final StoreResources coldCache = StoreResources.open(StoreTesting.PARTITIONED);
  @AutoClose private RocksDbStore store;
  private Path directory;
  private Prefetcher prefetcher;
  private boolean needsDisk = true;
  private int hints;

  @BeforeEach
  void open(@TempDir Path folder) throws RocksDBException {
    directory = folder;
    store = RocksDbStore.open(directory, StoreTesting.PARTITIONED, resources);
    prefetcher =
        new Prefetcher(
            StoreInternals.handles(store).db,
            keys -> (hints += keys.size()) > 0 && needsDisk,
            StoreInternals.rows(store));
    prefetcher.prefetch(KEYS); // sees what earlier tests have read on this thread
    uncachedGets();
    hints = 0;
  }

  @Test
  void getsFromTheDiskAreHintedAndBypassTheBlockCache() throws RocksDBException {
    assertThat(prefetcher.prefetch(KEYS)).isTrue();
    assertThat(hints).isEqualTo(32);
    assertThat(uncachedGets()).isEqualTo(32);
  }

  @Test
  void getsFromTheFileCacheAreOnlySampledUntilOneNeedsTheDisk() throws RocksDBException {
    needsDisk = false;
    for (int i = 0; i < 8; i++) {
      prefetcher.prefetch(KEYS);
    }
    hints = 0;
    assertThat(prefetcher.prefetch(KEYS)).isFalse();
    assertThat(hints).isEqualTo(2);
    assertThat(uncachedGets()).isZero();

    needsDisk = true;
    assertThat(prefetcher.prefetch(KEYS)).isTrue();
    assertThat(hints).isEqualTo(2 + 2 + 32);
  }

  @Test
  void hotKeysAtTheStartOfEachBatchDoNotHideTheColdOnes() throws RocksDBException {
    KEYS.subList(0, 2).forEach(store::get);
    needsDisk = false;
    for (int i = 0; i < 8; i++) {
      prefetcher.prefetch(KEYS);
    }
    needsDisk = true;
    for (int i = 0; i < 20; i++) {
      prefetcher.prefetch(KEYS);
    }
    assertThat(prefetcher.prefetch(KEYS)).isTrue();
  }

  @Test
  void someValuesThatAreTooLargeForRowsEnterTheBlockCache() throws RocksDBException {
    prefetcher.onRead(false);
    prefetcher.prefetch(Collections.nCopies(1_000, bytes("key")));
    assertThat(IntStream.range(0, 1_000).filter(_ -> prefetcher.bypassesCache()).count())
        .isBetween(750L, 970L);
  }

  @Test
  void aKeyInTheRowCacheNeedsNoHint() throws RocksDBException {
    KEYS.subList(0, 10).forEach(store::get);
    prefetcher.prefetch(KEYS);
    assertThat(hints).isEqualTo(22);
  }

  @Test
  void getsFillTheBlockCacheAfterOneHasMissedAnIndex() throws RocksDBException {
    StoreTesting.apply(store, "key", "value", 1);
    store.flush();
    RocksHandles handles = StoreInternals.handles(store);
    handles.db.compactRange(); // the indexes of level 0 never leave the cache
    store.close();
    store = RocksDbStore.open(directory, StoreTesting.PARTITIONED, coldCache);
    handles = StoreInternals.handles(store);
    prefetcher = new Prefetcher(handles.db, _ -> true, StoreInternals.rows(store));
    prefetcher.prefetch(KEYS);
    uncachedGets();

    handles.db.get(handles.uncachedReadOptions, StoreFormat.lowerBound(bytes("key")));
    prefetcher.prefetch(KEYS);
    assertThat(uncachedGets()).isZero();

    handles.db.get(handles.readOptions, StoreFormat.lowerBound(bytes("key")));
    prefetcher.prefetch(KEYS);
    handles.db.get(handles.uncachedReadOptions, StoreFormat.lowerBound(bytes("key")));
    prefetcher.prefetch(KEYS);
    assertThat(uncachedGets()).isEqualTo(32);
  }

  private int uncachedGets() {
    int gets = 0;
    while (prefetcher.bypassesCache()) {
      gets++;
    }
    return gets;
  }
}
