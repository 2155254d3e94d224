package io.cairn.storage.read;

import static io.cairn.storage.StoreTesting.bytes;
import static io.cairn.storage.engine.StoreInternals.handles;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.storage.ScanRange;
import io.cairn.storage.StoreBatch;
import io.cairn.storage.StoreCursor;
import io.cairn.storage.StoreTesting;
import io.cairn.storage.engine.RocksDbStore;
import io.cairn.storage.engine.StoreResources;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The deleted keys that a scan walks over must not grow with a queue's past. */
class QueueCostTest {
  private static final int ITEMS = 2_000;

  /** The scans read two keys, because a node looks one ahead. */
  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "one queue,                   1, 100, false, false, false",
    "newest first,                1,   1, false, true,  false",
    "descending keys,             1, 100, true,  true,  false",
    "always drained,              1,   0, false, false, false",
    "drained and descending,      1,   0, true,  true,  false",
    "many queues,                20,   5, false, false, false",
    "priorities under one prefix, 3,   0, false, false, true"
  })
  void aScanSkipsFewDeletedKeys(
      String name,
      int queues,
      int length,
      boolean descends,
      boolean reverse,
      boolean scansAll,
      @TempDir Path directory) {
    try (StoreResources resources = StoreResources.open(StoreTesting.SMALL);
        RocksDbStore store = RocksDbStore.open(directory, StoreTesting.SMALL, resources);
        StoreBatch batch = store.newBatch()) {
      long before = skipped(store);
      for (int i = 0; i < ITEMS; i++) {
        String queue = "q/" + i % queues;
        int item = i / queues;
        batch.clear();
        StoreTesting.put(batch, key(queue, item, descends), bytes("job"), i, 0, i % 2);
        StoreTesting.delete(batch, key(queue, item - length, descends));
        store.apply(batch, i);
        if (i == ITEMS / 2) {
          store.flush();
        }
        String prefix = scansAll ? "q" : queue;
        try (StoreCursor head =
            store.scan(new ScanRange(bytes(prefix + "/"), bytes(prefix + "0"), reverse, false))) {
          assertThat(head.next()).isEqualTo(length > 0);
          if (length > 0) {
            assertThat(head.key()).isEqualTo(key(queue, Math.max(0, item - length + 1), descends));
          }
          assertThat(head.next()).isEqualTo(length > 1 && item > 0);
        }
      }

      assertThat((skipped(store) - before) / ITEMS).as(name).isBetween(1L, 16L);

      before = skipped(store);
      try (StoreCursor all = store.scanUncached(ScanRange.all())) {
        while (all.next()) {
          assertThat(all.record().value()).isEqualTo(bytes("job"));
        }
      }
      assertThat(skipped(store) - before).as("a check reads everything").isGreaterThan(ITEMS / 3);
    }
  }

  private static byte[] key(String queue, int item, boolean descends) {
    return bytes(queue + "/" + (500_000 + (descends ? -item : item)));
  }

  private static long skipped(RocksDbStore store) {
    return handles(store).db.getPerfContext().getInternalDeleteSkippedCount();
  }
}
