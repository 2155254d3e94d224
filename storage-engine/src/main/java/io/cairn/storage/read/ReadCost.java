package io.cairn.storage.read;

import java.util.concurrent.atomic.LongAdder;

/**
 * Counts what each file in level 0 costs a store's reads, in the bytes that a compaction processes
 * in the same time. Thread-safe.
 */
public final class ReadCost {
  /** Asking the filter of one file takes about as long as compacting this many bytes. */
  private static final int BYTES_PER_GET = 64;

  /** The same for a scan, which reads a block of each file. */
  private static final int BYTES_PER_SCAN = 4 << 10;

  private final LongAdder bytes = new LongAdder();

  void onGet() {
    bytes.add(BYTES_PER_GET);
  }

  void onScan() {
    bytes.add(BYTES_PER_SCAN);
  }

  /** Returns the cost of the reads since the last call. */
  public long takeBytesPerFile() {
    return bytes.sumThenReset();
  }
}
