package io.cairn.storage.engine;

import static io.cairn.storage.StoreTesting.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.storage.KeyValueStore;
import io.cairn.storage.StoreBatch;
import io.cairn.storage.StoreOptions;
import io.cairn.storage.StoreTesting;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two stores share 16 MiB of write memory. */
class SharedWriteMemoryTest {
  private static final StoreOptions OPTIONS =
      new StoreOptions(
          8 << 20, 16 << 20, 16 << 20, 4, 4096, List.of(StoreOptions.Compression.NONE), 10, 100, 2);

  @TempDir Path directory;

  @Test
  void theStoreThatUsesUpTheMemoryIsFlushedAndNotTheNextOneToBeWritten() {
    try (StoreResources shared = StoreResources.open(OPTIONS);
        KeyValueStore busy = RocksDbStore.open(directory.resolve("busy"), OPTIONS, shared);
        KeyValueStore quiet = RocksDbStore.open(directory.resolve("quiet"), OPTIONS, shared)) {
      put(quiet, 20_000);
      put(busy, 10 << 20);
      assertThat(busy.unflushedBytes()).isGreaterThan(10 << 20);

      put(busy, 5 << 20);
      put(quiet, 20_000);

      assertThat(quiet.unflushedBytes()).isGreaterThan(40_000);
      assertThat(busy.unflushedBytes()).isLessThan(1 << 20);
    }
  }

  private static void put(KeyValueStore store, int valueBytes) {
    try (StoreBatch batch = store.newBatch()) {
      StoreTesting.put(batch, bytes("key"), new byte[valueBytes], store.appliedOffset());
      store.apply(batch, store.appliedOffset() + 1);
    }
  }
}
