package io.cairn.storage;

import static io.cairn.storage.StoreTesting.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.RocksDBException;

@Timeout(120)
class BacklogTest {
  @TempDir Path directory;

  /** By its own defaults RocksDB refuses every write at 20 files. */
  @Test
  void aStoreWhoseCompactionsAreFarBehindSaysSoAndStillTakesWrites() throws RocksDBException {
    try (StoreResources resources = StoreResources.open(StoreTesting.SMALL)) {
      RocksHandles handles =
          RocksHandles.open(directory, StoreTesting.SMALL, resources, Integer.MAX_VALUE, true);
      try {
        handles.db.setOptions(
            handles.data,
            MutableColumnFamilyOptions.builder().setLevel0FileNumCompactionTrigger(100).build());
        for (int files = 0; files < 24; files++) {
          assertThat(handles.backlog.files()).isEqualTo(files);
          handles.db.put(handles.data, handles.writeOptions, bytes("key"), bytes("value"));
          handles.flush();
        }
        handles.db.compactRange(handles.data);
        assertThat(handles.backlog.files()).isZero();
      } finally {
        handles.close(() -> {});
      }
    }
  }
}
