package io.cairn.storage.compaction;

import static io.cairn.storage.StoreTesting.bytes;
import static io.cairn.storage.engine.StoreInternals.handles;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.storage.StoreTesting;
import io.cairn.storage.db.RocksHandles;
import io.cairn.storage.engine.RocksDbStore;
import io.cairn.storage.engine.StoreInternals;
import io.cairn.storage.engine.StoreResources;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.RocksDBException;

@Timeout(120)
class CompactionBacklogTest {
  @TempDir Path directory;

  /** By its own defaults RocksDB refuses every write at 20 files. */
  @Test
  void aStoreWhoseCompactionsAreFarBehindSaysSoAndStillTakesWrites() throws RocksDBException {
    try (StoreResources resources = StoreResources.open(StoreTesting.SMALL)) {
      RocksDbStore store = RocksDbStore.open(directory, StoreTesting.SMALL, resources);
      RocksHandles handles = handles(store);
      try {
        handles.db.setOptions(
            handles.data,
            MutableColumnFamilyOptions.builder().setLevel0FileNumCompactionTrigger(100).build());
        for (int files = 0; files < 24; files++) {
          assertThat(store.backlog()).isEqualTo(files);
          handles.db.put(handles.data, handles.writeOptions, bytes("key"), bytes("value"));
          handles.flush();
        }
        handles.db.compactRange(handles.data);
        assertThat(store.backlog()).isZero();
      } finally {
        StoreInternals.crash(store);
      }
    }
  }
}
