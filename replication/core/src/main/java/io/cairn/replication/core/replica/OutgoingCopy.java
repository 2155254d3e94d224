package io.cairn.replication.core.replica;

import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.ShardKeys.MergePlan;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Before a merge, sends this shard's keys to the leader of the adjacent shard (the neighbour), one
 * slice at a time. The shard keeps serving requests meanwhile. The copy shows the state at one
 * offset, so a write makes it invalid.
 *
 * <p>{@link KeyHandoff} drives it. For each slice it reads keys from the store, sends them, and
 * waits until the neighbour has committed them. A read or a slice that gets no answer is repeated.
 */
final class OutgoingCopy {
  /** The receiving shard accepts one slice per tick, so a copy runs at 20 MiB a second at most. */
  private static final int SLICE_BYTES = 1 << 20;

  /** The copy is given up after this number of attempts for one slice. */
  private static final int MAX_ATTEMPTS = 20;

  private final ReplicaContext context;
  private final MergePlan plan;
  private final ProcessId to;

  /** The copy contains exactly the operations below this offset. */
  private final long endOffset;

  /** The keys that the receiving shard has yet to commit; null for none. */
  private KeySelection.@Nullable Range rest;

  /** The slice that was sent and is not acknowledged yet; null while the next one is read. */
  private PeerMessage.@Nullable Slice sent;

  /** False if the last slice is a NO_OP, which stands in for the keys of an empty shard. */
  private boolean hasKeys;

  /** The number of slices made so far, which is also the last slice's number. */
  private long slices;

  /** The reads and sends of the current slice. */
  private int attempts;

  private int ticksUntilAttempt;

  /**
   * @param to the leader of the receiving shard
   * @param keys the key range of this shard
   */
  OutgoingCopy(ReplicaContext context, MergePlan plan, ProcessId to, KeySelection.Range keys) {
    this.context = context;
    this.plan = plan;
    this.to = to;
    endOffset = context.status().logEndOffset();
    rest = keys;
  }

  MergePlan plan() {
    return plan;
  }

  /** True if the receiving shard has committed all keys, and no write has made the copy invalid. */
  boolean isComplete() {
    return rest == null && !hasFailed();
  }

  /** True if it will never be complete. */
  boolean hasFailed() {
    return context.status().logEndOffset() != endOffset || attempts > MAX_ATTEMPTS;
  }

  void onTick(Consumer<Effect> effects) {
    if (--ticksUntilAttempt <= 0 && context.status().appliedOffset() >= endOffset) {
      maybeAttempt(effects);
    }
  }

  private void maybeAttempt(Consumer<Effect> effects) {
    if (rest == null || hasFailed()) {
      return;
    }
    attempts++;
    ticksUntilAttempt = context.options().replication().resendTicks();
    int maxBytes =
        Math.min(SLICE_BYTES, context.options().maxRecordBytes() - LogRecord.HEADER_BYTES);
    effects.accept(
        sent == null
            ? new Effect.ReadKeys(plan, rest, maxBytes)
            : new Effect.SendToShard(plan.into(), to, sent));
  }

  void onKeysRead(Input.KeysRead keys, Consumer<Effect> effects) {
    if (sent != null || !keys.read().plan().equals(plan) || !keys.read().range().equals(rest)) {
      return; // the read was repeated, or is for an earlier plan
    }
    List<byte[]> operations = keys.operations();
    if (operations.isEmpty() && slices > 0) {
      rest = null;
      return;
    }
    // An empty shard sends a NO_OP instead. Its commit proves that the first record of the
    // neighbour's epoch is committed too, and that record drops any old copy of this key range.
    hasKeys = !operations.isEmpty();
    sent =
        new PeerMessage.Slice(
            plan.intoEpoch(),
            context.shard(),
            plan.epoch(),
            ++slices,
            hasKeys ? operations : List.of(Operation.noOp()));
    maybeAttempt(effects);
  }

  void onAck(PeerMessage.SliceAck ack, Consumer<Effect> effects) {
    boolean isOfPlan = ack.shard() == plan.into() && ack.shardEpoch() == plan.intoEpoch();
    if (sent == null || rest == null || !isOfPlan || ack.number() != sent.number() || hasFailed()) {
      return; // the answer was repeated, or comes too late
    }
    byte[] last = Operation.key(sent.operations().get(sent.operations().size() - 1)).toByteArray();
    Key next = Key.of(Arrays.copyOf(last, last.length + 1));
    rest = hasKeys ? KeySelection.of(rest).restFrom(next) : null;
    sent = null;
    attempts = 0;
    maybeAttempt(effects);
  }
}
