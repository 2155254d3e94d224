package io.cairn.node.flow;

import io.cairn.node.config.NodeConfig;
import io.cairn.replication.core.replica.NodeBudget;
import org.jspecify.annotations.Nullable;

/**
 * Divides the Java heap. Most of it forms one pool, the <i>account</i> ({@link HeapAccount}), which
 * all kinds of work share. Each kind has a guaranteed <i>reserve</i> and a <i>maximum</i>, and
 * between the two it gets what the others leave free. This record computes those two sizes, and the
 * sizes of the few caches and buffers that lie outside the account. All are in bytes.
 *
 * <p>Most sizes are fractions of the heap. A setting can lower a size, but not raise it above its
 * fraction.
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
   * Returns the size of the whole account: four fifths of the heap, less the parts that lie outside
   * the account. The last fifth stays free, for the garbage collector and for short-lived copies.
   */
  long accountBytes() {
    long besideBytes = NODE_BYTES + retryWindowHeapBytes() + recentBytes() + gapsBytes();
    return heapBytes / 5 * 4 - besideBytes - replicationBytes();
  }

  /** Returns the maximum of a kind of work. */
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

  /** Returns the reserve of a kind of work, which no other work may take. */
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

  /**
   * Returns the heap outside the account in which followers may hold their leaders' records, so
   * that replication continues while the node's other work fills the account.
   */
  public long replicationBytes() {
    return Math.min(replicas().pendingBytes(), heapBytes / 12);
  }

  /**
   * Returns the limits that all replicas of the node share. Two apply to <i>pending</i> writes,
   * which are accepted but not in a store yet: above the lower limit leaders refuse writes, and
   * above the higher one followers drop records. The other two apply to the <i>retry windows</i>,
   * in which shards remember write ids to recognise retries: the number of ids, and the bytes of
   * log that are kept to rebuild the windows after a restart.
   */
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

  /**
   * Returns the size of the cache of the logs' newest records, for followers and watches that are a
   * little behind.
   */
  public long recentBytes() {
    return Math.min(8 << 20, heapBytes / 64);
  }

  /**
   * Returns the heap in which the stores remember ranges of deleted keys (<i>gaps</i>), so that
   * cursors can skip their tombstones.
   */
  public long gapsBytes() {
    return heapBytes / 64;
  }

  /**
   * Returns the limit of the watch messages that clients have not read. They wait in network
   * buffers outside the heap, but by default the JVM limits those to the size of the heap.
   */
  public long unsentFeedBytes() {
    return Math.min(config.feed().maxUnsentBytes(), heapBytes / 4);
  }

  /**
   * Returns how many bytes of records the stores may apply before the node fsyncs its <i>commit
   * marks</i>, which record how far each log is committed. After a restart, the records beyond a
   * mark wait in the heap until a leader confirms them.
   */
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
