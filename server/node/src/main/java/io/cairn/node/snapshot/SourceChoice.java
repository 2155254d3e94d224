package io.cairn.node.snapshot;

import io.cairn.replication.core.metadata.NodeMetadata;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Chooses the node that is asked for the copy of one shard. Each replica has table files of its
 * own, so only the <i>origin</i> of the received files can continue them.
 *
 * <p>If the origin fails, it is therefore awaited for as long as it would take to fetch those files
 * again. The wait begins when another node answers: until then, the fault may be this node's own.
 */
final class SourceChoice {
  /** The calls to the origin that may fail in a row before another node is tried. */
  private static final int ORIGIN_CALLS = 2;

  private final long bytesPerSecond;
  private int origin;
  private int last = NodeMetadata.NONE;
  private int failedCalls;

  /** The most that has been here of the origin's files. A copy makes progress if it gets beyond. */
  private long mostBytes;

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
