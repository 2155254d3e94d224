package io.cairn.storage.format;

import static io.cairn.storage.StoreTesting.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.storage.StoreTesting;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class BatchSorterTest {
  private record Write(byte[] key, int version) {}

  private final List<Write> writes = new ArrayList<>();

  /** Many keys repeat, and some are prefixes of others. */
  BatchSorterTest() {
    Random random = new Random(1);
    for (int i = 0; i < 2 * BatchSorter.MIN_WRITES; i++) {
      byte[] key = Arrays.copyOf(bytes("a/long/prefix/"), 14 + random.nextInt(7));
      for (int at = 14; at < key.length; at++) {
        key[at] = (byte) (1 + 127 * random.nextInt(3));
      }
      writes.add(new Write(key, i));
    }
  }

  @Test
  void aLargeBatchIsSortedAndWritesOfOneKeyKeepTheirOrder() {
    byte[] sealed = batch().seal(1);
    writes.sort(Comparator.comparing(Write::key, Arrays::compareUnsigned));
    assertHasRecordsOf(batch(), sealed);
  }

  @Test
  void aBatchWithOtherRecordsStaysAsItIs() {
    for (String end : List.of("a", "c")) { // the first range is empty
      RocksDbBatch batch = batch();
      StoreTesting.deleteRange(batch, bytes("a"), bytes(end));
      assertHasRecordsOf(batch, batch.seal(1));
    }
    RocksDbBatch batch = batch();
    batch.clock(1, 1);
    assertHasRecordsOf(batch, batch.seal(1));
  }

  private RocksDbBatch batch() {
    RocksDbBatch batch = new RocksDbBatch(1);
    for (Write write : writes) {
      if (write.version % 5 == 0) {
        StoreTesting.delete(batch, write.key);
      } else {
        StoreTesting.put(batch, write.key, new byte[write.version % 200], write.version);
      }
    }
    return batch;
  }

  private static void assertHasRecordsOf(RocksDbBatch batch, byte[] sealed) {
    int start = RocksDbBatch.HEADER_BYTES;
    int end = (int) batch.sizeBytes();
    assertThat(Arrays.mismatch(sealed, start, end, batch.buffer(), start, end)).isEqualTo(-1);
  }
}
