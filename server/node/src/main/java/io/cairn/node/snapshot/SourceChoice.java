package io.cairn.node.snapshot;

import io.cairn.replication.core.metadata.NodeMetadata;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Chooses the node that is asked for the copy of one shard's store. A copy may take several calls.
 * The <i>origin</i> is the node that has sent the files received so far. Each replica has table
 * files of its own, so only the origin can continue them, and a change to another node starts the
 * copy from the beginning.
 *
 * <p>If the origin fails, this node therefore waits for it as long as it would take to fetch those
 * files again: 100 s for 1,000 MiB at 10 MiB/s. The wait begins when another node offers its copy,
 * because until then the fault may be this node's own. Other nodes' copies are refused during the
 * wait.
 */
final class SourceChoice {
  /** The calls to the origin that may fail in a row before another node is tried. */
  private static final int ORIGIN_CALLS = 2;

  private final long bytesPerSecond;
  private int origin;

  /** The node that was chosen last. The sources are tried in turn, beginning after this one. */
  private int last = NodeMetadata.NONE;

  /** The calls to the origin that have failed since the last progress. */
  private int failedCalls;

  /**
   * The most bytes that this node has had of the origin's files. An interrupted call counts as
   * progress only if it ends with more.
   */
  private long mostBytes;

  /** True once the wait for the origin has begun, also after its end. Progress resets it. */
  private boolean hasWaitBegun;

  private long waitEndNanos;

  /**
   * @param origin of the files that are here, or {@link NodeMetadata#NONE}
   * @param bytesPerSecond the expected rate of a copy
   */
  SourceChoice(int origin, long bytesPerSecond) {
    this.origin = origin;
    this.bytesPerSecond = bytesPerSecond;
  }

  int origin() {
    return origin;
  }

  /**
   * Returns the node to call now, or {@link NodeMetadata#NONE}.
   *
   * @param sources the nodes that have the shard, the best first
   */
  int next(List<Integer> sources, long nowNanos) {
    if (sources.contains(origin) && (failedCalls < ORIGIN_CALLS || isWaiting(nowNanos))) {
      last = origin;
    } else if (sources.isEmpty() || isWaiting(nowNanos)) {
      return NodeMetadata.NONE;
    } else {
      last = sources.get((sources.indexOf(last) + 1) % sources.size());
    }
    return last;
  }

  private boolean isWaiting(long nowNanos) {
    return hasWaitBegun && waitEndNanos - nowNanos > 0;
  }

  /** Called when a node offers its copy. Returns true if that is to replace the received files. */
  boolean accepts(int source, long receivedBytes, long nowNanos) {
    if (source == origin) {
      return true;
    }
    if (origin != NodeMetadata.NONE && !hasWaitBegun) {
      hasWaitBegun = true;
      waitEndNanos = nowNanos + TimeUnit.SECONDS.toNanos(receivedBytes / bytesPerSecond);
    }
    if (isWaiting(nowNanos)) {
      return false;
    }
    origin = source;
    onProgress(0);
    return true;
  }

  void onInterrupted(int source, long receivedBytes) {
    if (source == origin && receivedBytes > mostBytes) {
      onProgress(receivedBytes);
    } else if (source == origin) {
      failedCalls++;
    }
  }

  private void onProgress(long receivedBytes) {
    mostBytes = receivedBytes;
    failedCalls = 0;
    hasWaitBegun = false;
  }

  void forgetOrigin() {
    origin = NodeMetadata.NONE;
    onProgress(0);
  }
}
