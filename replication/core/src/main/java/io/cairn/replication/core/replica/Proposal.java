package io.cairn.replication.core.replica;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.record.Operation;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A write for the leader.
 *
 * @param operation encoded by {@link Operation}, with the same client id and sequence as here. With
 *     a guard it is the first of {@link WriteGuard#largest}.
 * @param consistency decides when the write is confirmed
 * @param clientId {@link Operation#NO_CLIENT} if a retry of the write cannot be recognised
 * @param sequence the number of the write among those of its client
 * @param seenOffset a high watermark of this shard that the client had seen before it first sent
 *     the write. So earlier attempts are at or after it in the log. A log end offset would not do,
 *     because it can decrease in a crash. Not used without a client id.
 * @param firstAttempt true if the client has never sent this write before
 * @param guard null if the write does not depend on the state of any key. Else the write is STRONG,
 *     because a decision that is based on uncommitted data is worth nothing.
 * @param context identifies the request for the caller; the replica never looks at it
 */
public record Proposal(
    byte[] operation,
    Consistency consistency,
    long clientId,
    long sequence,
    long seenOffset,
    boolean firstAttempt,
    @Nullable WriteGuard guard,
    Object context)
    implements ReplicaEvent {
  private static final byte[] NOTHING = Operation.noOp();

  public Proposal {
    Invariant.check(
        guard == null || consistency == Consistency.STRONG, "a write with a condition is STRONG");
  }

  /** A write that does not depend on the state of any key. */
  public Proposal(
      byte[] operation,
      Consistency consistency,
      long clientId,
      long sequence,
      long seenOffset,
      boolean firstAttempt,
      Object context) {
    this(operation, consistency, clientId, sequence, seenOffset, firstAttempt, null, context);
  }

  /** A write that depends on the state of some keys. */
  public Proposal(
      WriteGuard guard,
      long clientId,
      long sequence,
      long seenOffset,
      boolean firstAttempt,
      Object context) {
    this(
        guard.writes() ? guard.largest().get(0) : NOTHING,
        Consistency.STRONG,
        clientId,
        sequence,
        seenOffset,
        firstAttempt,
        guard,
        context);
  }

  /**
   * Returns the operations of the write. With a guard, returns their upper bound, {@link
   * WriteGuard#largest}.
   */
  public List<byte[]> operations() {
    return guard == null ? List.of(operation) : guard.largest();
  }

  /** True if the write contains something other than deletes. */
  boolean needsSpace() {
    return guard == null
        ? !Operation.isDelete(operation)
        : !guard.largest().stream().allMatch(Operation::isDelete);
  }

  long memoryBytes() {
    return guard == null ? Operation.memoryBytes(operation) : guard.memoryBytes();
  }

  public int rangeDeletes() {
    return guard == null
        ? Operation.isRangeDelete(operation) ? 1 : 0
        : (int) guard.largest().stream().filter(Operation::isRangeDelete).count();
  }

  public int recordBytes() {
    return guard == null ? operation.length : WriteGuard.bytes(guard.largest());
  }
}
