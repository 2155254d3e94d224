package io.cairn.storage.table;

import static io.cairn.storage.engine.StoreInternals.handles;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.storage.KeyValueStore;
import io.cairn.storage.ScanRange;
import io.cairn.storage.StoreTesting;
import io.cairn.storage.engine.RocksDbStore;
import io.cairn.storage.engine.StoreResources;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StoreCheckpointTest {
  @TempDir Path directory;

  @Test
  void withoutHardLinksACheckpointIsACopy() throws Exception {
    Path original = directory.resolve("store");
    Path target = directory.resolve("copy");
    try (StoreResources resources = StoreResources.open(StoreTesting.SMALL);
        RocksDbStore store = RocksDbStore.open(original, StoreTesting.SMALL, resources)) {
      StoreTesting.apply(store, "flushed", "1", 1);
      store.flush();
      StoreTesting.apply(store, "in memory", "2", 2);
      long applied = store.appliedOffset();

      StoreCheckpoint.copy(handles(store), original, target);
      StoreTesting.apply(store, "later", "3", 3);

      try (KeyValueStore copy = RocksDbStore.open(target, StoreTesting.SMALL, resources)) {
        assertThat(copy.appliedOffset()).isEqualTo(applied);
        assertThat(StoreTesting.scan(copy, ScanRange.all()))
            .containsExactly("flushed=1", "in memory=2");
      }
    }
  }
}
