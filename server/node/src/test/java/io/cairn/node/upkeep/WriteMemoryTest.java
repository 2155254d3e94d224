package io.cairn.node.upkeep;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.storage.KeyValueStore;
import io.cairn.storage.RocksDbStore;
import io.cairn.storage.StoreBatch;
import io.cairn.storage.StoreOptions;
import io.cairn.storage.StoreResources;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WriteMemoryTest {
  private static final long LIMIT_BYTES = 16 << 20;

  @TempDir Path directory;

  @Test
  void idleStoresGiveUpTheMemoryThatAWrittenOneNeeds() {
    StoreOptions options =
        new StoreOptions(
            8 << 20,
            LIMIT_BYTES,
            8 << 20,
            4,
            4096,
            List.of(StoreOptions.Compression.NONE),
            10,
            100,
            2);
    WriteMemory memory = new WriteMemory(LIMIT_BYTES);
    List<KeyValueStore> stores = new ArrayList<>();
    try (StoreResources shared = StoreResources.open(options)) {
      for (int mebibytes : List.of(2, 5, 4, 3)) {
        memory.maybeFlush(stores);
        assertThat(stores).allMatch(store -> store.flushedOffset() == 0);
        KeyValueStore idle = RocksDbStore.open(directory.resolve("" + mebibytes), options, shared);
        stores.add(idle);
        put(idle, mebibytes << 20);
      }
      KeyValueStore written = RocksDbStore.open(directory.resolve("written"), options, shared);
      stores.add(written);

      for (int i = 0; i < 300; i++) {
        memory.maybeFlush(stores);
        put(written, 100);
      }

      assertThat(stores).map(KeyValueStore::flushedOffset).containsExactly(0L, 1L, 1L, 0L, 0L);
    } finally {
      stores.forEach(KeyValueStore::close);
    }
  }

  private static void put(KeyValueStore store, int bytes) {
    try (StoreBatch batch = store.newBatch()) {
      batch.put(new byte[1 + bytes], 0, 1, 1, bytes, store.appliedOffset(), 0, 0);
      store.apply(batch, store.appliedOffset() + 1);
    }
  }
}
