package io.cairn.node.flow;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.storage.KeyValueStore;
import io.cairn.storage.StoreBatch;
import io.cairn.storage.StoreOptions;
import io.cairn.storage.engine.RocksDbStore;
import io.cairn.storage.engine.StoreResources;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WriteMemoryTest {
  private static final long LIMIT_BYTES = 16 << 20;
  private static final StoreOptions OPTIONS =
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

  @TempDir Path directory;

  private final WriteMemory memory = new WriteMemory(LIMIT_BYTES);
  private final StoreResources shared = StoreResources.open(OPTIONS);
  private final List<KeyValueStore> stores = new ArrayList<>();

  @AfterEach
  void close() {
    stores.forEach(KeyValueStore::close);
    shared.close();
  }

  @Test
  void theFullestStoresAreFlushedBeforeTheMemoryIsUsedUp() {
    for (int mebibytes : List.of(1, 5, 4, 3)) {
      memory.maybeFlush(stores);
      assertThat(stores).allMatch(store -> store.flushedOffset() == 0);
      storeWith(mebibytes);
    }

    memory.maybeFlush(stores);

    assertThat(stores).map(KeyValueStore::flushedOffset).containsExactly(0L, 1L, 1L, 0L);
  }

  @Test
  void idleStoresGiveUpTheMemoryThatAWrittenOneNeeds() {
    List.of(2, 4, 1).forEach(this::storeWith);

    keepWriting(storeWith(0));

    assertThat(stores).map(KeyValueStore::flushedOffset).containsExactly(0L, 1L, 0L, 0L);
  }

  @Test
  void aStoreThatIsWrittenKeepsItsMemory() {
    storeWith(2);

    keepWriting(storeWith(7));

    assertThat(stores).allMatch(store -> store.flushedOffset() == 0);
  }

  private KeyValueStore storeWith(int mebibytes) {
    KeyValueStore store = RocksDbStore.open(directory.resolve("" + mebibytes), OPTIONS, shared);
    stores.add(store);
    put(store, mebibytes << 20);
    return store;
  }

  private void keepWriting(KeyValueStore written) {
    for (int i = 0; i < 300; i++) {
      memory.maybeFlush(stores);
      put(written, 100);
    }
  }

  private static void put(KeyValueStore store, int bytes) {
    try (StoreBatch batch = store.newBatch()) {
      batch.put(new byte[1 + bytes], 0, 1, 1, bytes, store.appliedOffset(), 0, 0);
      store.apply(batch, store.appliedOffset() + 1);
    }
  }
}
