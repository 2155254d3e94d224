package io.cairn.node.shard;

import io.cairn.node.config.NodeConfig;

/**
 * Divides the Java heap among the work of all shards. A setting can lower a part, but not raise it.
 * The table is in docs/reference/limits.md.
 */
public record HeapBudget(long heapBytes, NodeConfig config) {
  public static HeapBudget ofThisProcess(NodeConfig config) {
    return new HeapBudget(Runtime.getRuntime().maxMemory(), config);
  }

  /** The limit of requests and answers. The largest request and a scan always fit. */
  public long inFlightBytes() {
    NodeConfig.Limits limits = config.limits();
    long least = 3L * Math.max(limits.maxMessageBytes(), limits.scanChunkBytes());
    return Math.min(limits.maxInFlightBytes(), Math.max(least, heapBytes / 8));
  }

  /** The records that are applied between two writes of the {@link CommitMarks}. */
  public long unmarkedBytes() {
    return Math.min(16 << 20, heapBytes / 64);
  }

  /** The buffers that stores keep between two batches. */
  long batchBytes() {
    return heapBytes / 16;
  }

  /** The threads that may replay or apply records at once. Each needs several copies of one. */
  int storeWriters() {
    long largest = Math.max(StoreWriter.BATCH_BYTES, config.log().maxRecordBytes());
    return (int) Math.max(2, heapBytes / (16 * largest));
  }
}
