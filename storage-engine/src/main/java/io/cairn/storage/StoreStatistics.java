package io.cairn.storage;

/**
 * Size and state of a store.
 *
 * @param diskBytes size of its files
 * @param memoryBytes size of its write buffers
 * @param estimatedKeys RocksDB's rough count, which includes overwritten and deleted keys until a
 *     compaction. {@link KeyValueStore#estimateKeys} is closer.
 * @param runningCompactions compactions in progress
 * @param writesStopped true if the store refuses writes until a flush or compaction catches up
 * @param backgroundErrors failed flushes and compactions since the store was opened
 */
public record StoreStatistics(
    long diskBytes,
    long memoryBytes,
    long estimatedKeys,
    long runningCompactions,
    boolean writesStopped,
    long backgroundErrors) {

  /** Statistics without a count of keys. */
  public StoreStatistics(
      long diskBytes,
      long memoryBytes,
      long runningCompactions,
      boolean writesStopped,
      long backgroundErrors) {
    this(diskBytes, memoryBytes, 0, runningCompactions, writesStopped, backgroundErrors);
  }
}
