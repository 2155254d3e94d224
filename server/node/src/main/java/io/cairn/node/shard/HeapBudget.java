package io.cairn.node.shard;

import io.cairn.node.config.NodeConfig;
import io.cairn.replication.core.replica.NodeBudget;
import org.jspecify.annotations.Nullable;

/**
 * Divides the Java heap among the work of all shards. A setting can lower a part, but not raise it.
 * The table is in docs/reference/limits.md.
 */
public record HeapBudget(long heapBytes, NodeConfig config) {
  /** The heap of a shard without pending writes: its queues, its metrics, and two open segments. */
  private static final long SHARD_BYTES = 128 << 10;

  public static HeapBudget ofThisProcess(NodeConfig config) {
    return new HeapBudget(Runtime.getRuntime().maxMemory(), config);
  }

  /** The limit of requests and answers. The largest request and a scan always fit. */
  public long inFlightBytes() {
    NodeConfig.Limits limits = config.limits();
    long least = 3L * Math.max(limits.maxMessageBytes(), limits.scanChunkBytes());
    return Math.min(limits.maxInFlightBytes(), Math.max(least, heapBytes / 8));
  }

  NodeBudget.Limits replicas() {
    long pending = Math.min(config.limits().maxUnappliedBytes(), heapBytes / 6);
    return new NodeBudget.Limits(
        pending,
        Math.min(3 * pending, heapBytes / 3),
        heapBytes / 16 / NodeBudget.WINDOW_ENTRY_BYTES,
        Math.max(config.log().retryWindowBytes(), config.log().retentionBytes()));
  }

  /** The messages that watches have not read. Java limits network buffers to the heap's size. */
  public long unsentFeedBytes() {
    return Math.min(config.feed().maxUnsentBytes(), heapBytes / 4);
  }

  /** The keys and positions of all open change feeds. */
  public long openFeedBytes() {
    return heapBytes / 3;
  }

  /** The log readers that change feeds keep between two messages. */
  public long feedReaderBytes() {
    return heapBytes / 16;
  }

  /** The newest records of all logs, for followers and change feeds that are a little behind. */
  public long recentBytes() {
    return Math.min(8 << 20, heapBytes / 64);
  }

  /** Returns a sentence for the operator if the heap is too small for so many shards, or null. */
  public @Nullable String problemOrNull(int shards) {
    long most = heapBytes / 3 / SHARD_BYTES;
    return shards <= most
        ? null
        : "This node has "
            + shards
            + " shards, and its heap is enough for "
            + most
            + ". Raise CAIRN_HEAP, or add nodes.";
  }

  /** The records that are applied between two writes of the {@link CommitMarks}. */
  public long unmarkedBytes() {
    return Math.min(16 << 20, heapBytes / 64);
  }

  /** The messages that wait for one peer. Most of them share their bytes with pending writes. */
  public long outboxBytes() {
    return heapBytes / 6;
  }

  /** The ranges of deleted keys that the stores remember. */
  public long gapsBytes() {
    return heapBytes / 64;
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
