package io.cairn.node.flow;

import io.cairn.node.config.NodeConfig;
import io.cairn.replication.core.replica.NodeBudget;
import org.jspecify.annotations.Nullable;

/**
 * Divides the Java heap: computes the maximum and the guaranteed reserve of each kind of work in
 * the {@link HeapAccount}, and the sizes of the few caches outside that account. Most sizes are
 * fractions of the heap. A setting can lower a size, but not raise it.
 */
public record HeapBudget(long heapBytes, NodeConfig config) {
  /** The heap of a shard without pending writes: its queues, its metrics, and two open segments. */
  static final long SHARD_BYTES = 128 << 10;

  /** The heap of a node without shards: its libraries, and the cluster's metadata. */
  static final long NODE_BYTES = 12 << 20;

  public static HeapBudget ofThisProcess(NodeConfig config) {
    return new HeapBudget(Runtime.getRuntime().maxMemory(), config);
  }

  /**
   * Returns the size of the whole account. A fifth of the heap stays free, for the garbage
   * collector and for short-lived copies.
   */
  long accountBytes() {
    long besideBytes = NODE_BYTES + retryWindowHeapBytes() + recentBytes() + gapsBytes();
    return heapBytes / 5 * 4 - besideBytes - replicationBytes();
  }

  long mostBytes(HeapAccount.Use use) {
    return switch (use) {
      case REQUESTS ->
          Math.min(config.limits().maxInFlightBytes(), Math.max(3 * largestCall(), heapBytes / 8));
      case WRITES -> replicas().followerBytes();
      case SHARDS, WATCHES, PEER_BACKLOG -> heapBytes / 3;
      case FORWARDED_EVENTS -> heapBytes / 6;
      case LOG_READERS, BATCH_BUFFERS -> heapBytes / 16;
    };
  }

  long reservedBytes(HeapAccount.Use use) {
    return switch (use) {
      case REQUESTS -> Math.max(heapBytes / 16, leastRequestBytes());
      case WRITES -> Math.min(replicas().pendingBytes(), heapBytes / 12);
      case WATCHES, FORWARDED_EVENTS -> heapBytes / 128;
      case SHARDS, PEER_BACKLOG, LOG_READERS, BATCH_BUFFERS -> 0;
    };
  }

  /** The most that the requests in flight may take. */
  public long requestBytes() {
    return mostBytes(HeapAccount.Use.REQUESTS);
  }

  /** Returns enough for the largest request and a scan, so that these always fit. */
  private long leastRequestBytes() {
    return 3L * config.limits().maxMessageBytes() / 2 + 2L * config.limits().scanChunkBytes();
  }

  private long largestCall() {
    return Math.max(config.limits().maxMessageBytes(), config.limits().scanChunkBytes());
  }

  /** The reserve beside the account, which only the records of other leaders may fill. */
  public long replicationBytes() {
    return Math.min(replicas().pendingBytes(), heapBytes / 12);
  }

  /** Returns the limits that the replicas share, for pending writes and for their retry windows. */
  public NodeBudget.Limits replicas() {
    long pending = Math.min(config.limits().maxUnappliedBytes(), heapBytes / 6);
    return new NodeBudget.Limits(
        pending,
        Math.min(3 * pending, heapBytes / 3),
        retryWindowHeapBytes() / NodeBudget.WINDOW_ENTRY_BYTES,
        Math.max(config.log().retryWindowBytes(), config.log().retentionBytes()));
  }

  private long retryWindowHeapBytes() {
    return heapBytes / 16;
  }

  /** The newest records of all logs, for followers and change feeds that are a little behind. */
  public long recentBytes() {
    return Math.min(8 << 20, heapBytes / 64);
  }

  /** The ranges of deleted keys that the stores remember. */
  public long gapsBytes() {
    return heapBytes / 64;
  }

  /** The messages that watches have not read. Java limits network buffers to the heap's size. */
  public long unsentFeedBytes() {
    return Math.min(config.feed().maxUnsentBytes(), heapBytes / 4);
  }

  /** The records that are applied between two writes of the commit marks. */
  public long unmarkedBytes() {
    return Math.min(16 << 20, heapBytes / 64);
  }

  /** Returns a sentence for the operator if the heap is too small for this many shards, or null. */
  public @Nullable String problemOrNull(int shards) {
    long most = mostBytes(HeapAccount.Use.SHARDS) / SHARD_BYTES;
    return shards <= most
        ? null
        : "This node has "
            + shards
            + " shards, and its heap is enough for "
            + most
            + ". Raise CAIRN_HEAP, or add nodes.";
  }
}
