package io.cairn.node.shard;

import io.cairn.node.flow.Limit;
import io.cairn.node.flow.WorkQueue;
import io.cairn.replication.core.replica.Consistency;
import org.jspecify.annotations.Nullable;

/**
 * The {@link WorkQueue} of the writes that a shard has not answered yet. A write cannot be dropped
 * once it has an offset, so it is judged when it arrives. Used by the thread that runs the replica.
 */
final class WriteQueue {
  /** Stands for the work of a write that does not depend on its size. */
  private static final int WRITE_BYTES = 512;

  // Separate, because only STRONG writes wait for the followers.
  private final WorkQueue strong = new WorkQueue(Limit.WRITE_QUEUE);
  private final WorkQueue eventual = new WorkQueue(Limit.WRITE_QUEUE);

  /** Admits a write. Returns null, or the limit by which it is refused. */
  @Nullable Limit enterOrRefuse(
      PendingWrite write, Consistency level, int recordBytes, long nowNanos) {
    WorkQueue queue = level == Consistency.STRONG ? strong : eventual;
    int bytes = WRITE_BYTES + recordBytes;
    Limit refusal = queue.refusalOrNull(bytes, write.deadlineNanos(), nowNanos);
    if (refusal != null) {
      return refusal;
    }
    write.queue = queue;
    write.queuedBytes = bytes;
    write.ticket = queue.enter(bytes);
    return null;
  }

  void leave(PendingWrite write, long nowNanos) {
    WorkQueue queue = write.queue;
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
