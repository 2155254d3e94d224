package io.cairn.backup.legacy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.cairn.storage.KeyValueStore;
import io.cairn.storage.StoreBatch;
import io.cairn.storage.StoreOptions;
import io.cairn.storage.StoredRecord;
import io.cairn.storage.engine.RocksDbStore;
import io.cairn.storage.engine.StoreResources;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KeyCopyTest {
  private static final int OFFSET = 100;
  private static final byte KEY = 'k';

  @Test
  void aReplacedKeyGetsAHigherVersionAndAnyDifferenceIsFound(@TempDir Path folder)
      throws IOException {
    StoreOptions options = StoreOptions.defaults();
    try (StoreResources resources = StoreResources.open(options);
        KeyValueStore from = RocksDbStore.open(folder.resolve("from"), options, resources);
        KeyValueStore to = RocksDbStore.open(folder.resolve("to"), options, resources)) {
      KeyCopy copy = new KeyCopy(OFFSET);
      put(from, 'a', 50);
      copy.copy(from, to, false, keys -> {});
      put(from, 'b', 7);
      copy.copy(from, to, true, keys -> {});

      StoredRecord record = Objects.requireNonNull(to.get(new byte[] {KEY}));
      assertThat(record.value()).containsExactly('b');
      assertThat(record.version()).isEqualTo(51);
      assertThat(copy.keys()).isOne();
      copy.verify(to, keys -> {});

      put(to, 'c', 51);
      assertThatThrownBy(() -> copy.verify(to, keys -> {})).hasMessageContaining("differs");
    }
  }

  private static void put(KeyValueStore store, char value, long version) {
    try (StoreBatch batch = store.newBatch()) {
      batch.put(new byte[] {KEY, (byte) value}, 0, 1, 1, 1, version, 0, 0);
      store.apply(batch, OFFSET);
    }
  }
}
