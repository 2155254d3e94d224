package io.cairn.storage;

import static io.cairn.storage.StoreTesting.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KeyOrderTest {
  private record Write(byte[] key, int version) {}

  private final List<Write> writes = new ArrayList<>();

  /** Many keys repeat, and some are prefixes of others. */
  KeyOrderTest() {
    Random random = new Random(1);
    for (int i = 0; i < 2 * KeyOrder.LEAST_WRITES; i++) {
      byte[] key = Arrays.copyOf(bytes("a/long/prefix/"), 14 + random.nextInt(7));
      for (int at = 14; at < key.length; at++) {
        key[at] = (byte) (1 + 127 * random.nextInt(3));
      }
      writes.add(new Write(key, i));
    }
  }

  @Test
  void aLargeBatchIsSortedAndHasOnlyTheLastWriteOfEachKey() {
    byte[] sealed = batch().seal(1);

    keepLastWritesInKeyOrder();
    assertThat(writes).hasSizeLessThan(2 * KeyOrder.LEAST_WRITES);
    assertHasRecordsOf(batch(), sealed);
  }

  @Test
  void recordsOfTheMetaFamilyGoFirstAndKeepTheirOrder() {
    RocksDbBatch mixed = new RocksDbBatch(1);
    RocksDbBatch expected = new RocksDbBatch(1);
    for (Write write : writes) {
      add(mixed, write);
      mixed.forgetDeadlines(write.version);
      expected.forgetDeadlines(write.version);
    }

    keepLastWritesInKeyOrder();
    writes.forEach(write -> add(expected, write));
    assertHasRecordsOf(expected, mixed.seal(1));
  }

  /** The keys differ only beyond the bytes that are sorted. */
  @Test
  void theStoreEndsUpWithTheLastWriteOfEachKey(@TempDir Path folder) {
    Random random = new Random(2);
    Map<String, Long> versions = new HashMap<>();
    try (StoreResources resources = StoreResources.open(StoreTesting.SMALL);
        RocksDbStore store =
            RocksDbStore.open(folder.resolve("store"), StoreTesting.SMALL, resources);
        StoreBatch batch = store.newBatch()) {
      for (long version = 1; version <= 10_000; version++) {
        String key = random.nextInt(50) + "/the/same/" + "x".repeat(random.nextInt(3));
        boolean deletes = random.nextInt(4) == 0;
        if (deletes) {
          StoreTesting.delete(batch, bytes(key));
        } else {
          StoreTesting.put(batch, bytes(key), bytes("v"), version, 1, random.nextInt(2) * version);
        }
        versions.put(key, deletes ? 0 : version);
        if (version % 500 == 0) {
          store.apply(batch, version);
          batch.clear();
          List<String> expected =
              versions.keySet().stream()
                  .filter(each -> versions.getOrDefault(each, 0L) > 0)
                  .sorted()
                  .toList();
          assertThat(StoreTesting.scan(store, ScanRange.all())).hasSameSizeAs(expected);
          for (String each : expected) {
            assertThat(Objects.requireNonNull(store.get(bytes(each))).version())
                .isEqualTo(versions.get(each));
          }
        }
      }
    }
  }

  private void keepLastWritesInKeyOrder() {
    Map<byte[], Write> last = new TreeMap<>(Arrays::compareUnsigned);
    writes.forEach(write -> last.put(write.key, write));
    writes.clear();
    writes.addAll(last.values());
  }

  @Test
  void aBatchWithARangeDeleteStaysAsItIs() {
    for (String end : List.of("a", "c")) { // the first range is empty
      RocksDbBatch batch = batch();
      StoreTesting.deleteRange(batch, bytes("a"), bytes(end));
      assertHasRecordsOf(batch, batch.seal(1));
    }
  }

  private RocksDbBatch batch() {
    RocksDbBatch batch = new RocksDbBatch(1);
    writes.forEach(write -> add(batch, write));
    return batch;
  }

  private static void add(RocksDbBatch batch, Write write) {
    if (write.version % 5 == 0) {
      StoreTesting.delete(batch, write.key);
    } else {
      StoreTesting.put(batch, write.key, new byte[write.version % 200], write.version);
    }
  }

  private static void assertHasRecordsOf(RocksDbBatch batch, byte[] sealed) {
    int start = RocksDbBatch.HEADER_BYTES;
    int end = (int) batch.sizeBytes();
    assertThat(Arrays.mismatch(sealed, start, end, batch.buffer(), start, end)).isEqualTo(-1);
  }
}
