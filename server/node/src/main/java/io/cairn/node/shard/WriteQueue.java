package io.cairn.node.shard;

import io.cairn.api.StandingQueue;
import io.cairn.node.metrics.Limit;
import io.cairn.replication.core.replica.Consistency;
import org.jspecify.annotations.Nullable;

/**
 * Applies the rule of {@link StandingQueue} to the writes that a shard has not answered yet. A
 * write cannot be dropped once it has an offset, so it is judged when it arrives. Used by the
 * thread that runs the replica.
 */
final class WriteQueue {
  /** Stands for the work of a write that does not depend on its size. */
  private static final int WRITE_BYTES = 512;

  // Separate, because only STRONG writes wait for the followers.
  private final StandingQueue strong = new StandingQueue();
  private final StandingQueue eventual = new StandingQueue();

  /** Admits a write. Returns null, or the limit by which it is refused. */
  @Nullable Limit enterOrRefuse(
      PendingWrite write, Consistency level, int recordBytes, long nowNanos) {
    StandingQueue queue = level == Consistency.STRONG ? strong : eventual;
    int bytes = WRITE_BYTES + recordBytes;
    if (write.deadlineNanos() != Long.MAX_VALUE) {
      long leftNanos = write.deadlineNanos() - nowNanos;
      if (leftNanos <= 0) {
        return Limit.DEADLINE;
      }
      if (queue.refuses(bytes, leftNanos, nowNanos)) {
        return Limit.WRITE_QUEUE;
      }
    }
    write.queue = queue;
    write.queuedBytes = bytes;
    write.ticket = queue.enter(bytes);
    return null;
  }

  void leave(PendingWrite write, long nowNanos) {
    StandingQueue queue = write.queue;
    if (queue == null) {
      return;
    }
    write.queue = null;
    if (write.isConfirmed()) {
      queue.onServed(write.queuedBytes, write.ticket, nowNanos - write.beganNanos(), nowNanos);
    } else {
      queue.onDropped(write.queuedBytes);
    }
  }
}
