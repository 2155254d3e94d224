package io.cairn.replication.core.replica;

import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.record.Operation;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Receives the keys of an adjacent shard that is being merged into this one, and writes them to
 * this leader's log, one slice at a time. They lie outside of the shard's range, so nobody sees
 * them. The next epoch keeps them if the merge was agreed, and drops them if not.
 */
final class IncomingCopy {

  private record Arrival(ProcessId from, PeerMessage.Slice slice) {}

  /** A slice in the log, and its answer. */
  private record Open(long endOffset, Effect.SendToShard answer) {}

  private final ReplicaContext context;
  private final LeaderWrites writes;

  /**
   * For each sending shard, the number of its newest slice of keys in this log. Each shard sends
   * one copy in an epoch.
   */
  private final Map<Integer, Long> newest = new TreeMap<>();

  /** The received slice of keys that waits for a tick to be written. */
  private @Nullable Arrival arrival;

  private @Nullable Open open;

  IncomingCopy(ReplicaContext context, LeaderWrites writes) {
    this.context = context;
    this.writes = writes;
  }

  /**
   * Keeps the slice for the next tick. If it displaces a waiting slice, the sender repeats that
   * slice.
   */
  void onSlice(ProcessId from, PeerMessage.Slice slice) {
    arrival = new Arrival(from, slice);
  }

  /**
   * Writes the received keys. It waits for a tick, because their times to live need the current
   * time.
   */
  void onTick(Consumer<Effect> effects) {
    if (arrival != null && open == null) {
      maybeWrite(arrival.from, arrival.slice, effects);
    }
  }

  private void maybeWrite(ProcessId from, PeerMessage.Slice slice, Consumer<Effect> effects) {
    long bytes = slice.operations().stream().mapToLong(Operation::memoryBytes).sum();
    if (!writes.canTakeOffered(bytes, context.log().space())) {
      return;
    }
    arrival = null;
    long endOffset = 0;
    if (slice.number() > newest.getOrDefault(slice.shard(), 0L)) { // else only its answer was lost
      newest.put(slice.shard(), slice.number());
      for (byte[] operation : slice.operations()) {
        endOffset = writes.acceptOffered(operation) + 1;
      }
      writes.maybeAppend(effects);
    }
    PeerMessage ack =
        new PeerMessage.SliceAck(
            slice.shardEpoch(), context.shard(), slice.epoch(), slice.number());
    open = new Open(endOffset, new Effect.SendToShard(slice.shard(), from, ack));
    maybeAnswer(effects);
  }

  /** Answers once the slice is committed. */
  void maybeAnswer(Consumer<Effect> effects) {
    if (open != null && context.status().highWatermark() >= open.endOffset) {
      effects.accept(open.answer);
      open = null;
    }
  }
}
