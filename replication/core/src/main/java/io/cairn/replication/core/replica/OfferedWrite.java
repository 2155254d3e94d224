package io.cairn.replication.core.replica;

import io.cairn.replication.core.record.CorruptRecordException;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.OperationCursor;
import java.util.ArrayList;
import java.util.List;

/**
 * A write that a failover has truncated (<i>cut off</i>) from a replica's log. The replica
 * <i>offers</i> it to the new leader, which writes it again unless its key has a newer value.
 * Usually it is an EVENTUAL write, which the old leader may have acknowledged before any follower
 * had it.
 *
 * @param epoch the epoch of its record
 * @param offset its offset in the log from which it was cut off
 * @param operation encoded by {@link Operation}
 */
public record OfferedWrite(long epoch, long offset, byte[] operation) {

  /**
   * Reads a record that {@link #toRecord} made.
   *
   * @throws CorruptRecordException if it is any other record
   */
  public static OfferedWrite of(LogRecord record) {
    OperationCursor cursor = new OperationCursor().wrap(record);
    cursor.next();
    boolean isWrite = cursor.kind() == Operation.Kind.PUT || cursor.kind() == Operation.Kind.DELETE;
    if (!isWrite || record.count() != (cursor.isJoined() ? 2 : 1)) {
      throw new CorruptRecordException("not a write that may be offered: " + record);
    }
    return new OfferedWrite(record.epoch(), cursor.offset(), cursor.operation());
  }

  /**
   * Wraps this write in a record of its own, so that it has a checksum when it is sent or stored. A
   * record must not end in the middle of a transaction. So if the write {@link #isJoined} to a next
   * one, a no-op is added in place of that next write.
   */
  public LogRecord toRecord() {
    List<byte[]> operations =
        isJoined() ? List.of(operation, Operation.noOp()) : List.of(operation);
    return LogRecord.of(LogRecord.Type.DATA, epoch, offset, 0, 0, operations);
  }

  public Key key() {
    return Operation.key(operation);
  }

  /** True if the next write of the offer belongs to the same transaction. */
  boolean isJoined() {
    return Operation.isJoined(operation);
  }

  /**
   * True unless the write is EVENTUAL, which its operation records with the flag <i>offerable</i>.
   * Only a STRONG write may have depended on the value of its key.
   */
  boolean isStrong() {
    return !Operation.isOfferable(operation);
  }

  /** Groups writes into their transactions. */
  static List<List<OfferedWrite>> transactions(List<OfferedWrite> writes) {
    List<List<OfferedWrite>> transactions = new ArrayList<>();
    for (int first = 0, i = 0; i < writes.size(); i++) {
      if (!writes.get(i).isJoined()) {
        transactions.add(writes.subList(first, i + 1));
        first = i + 1;
      }
    }
    return transactions;
  }

  /** True if the transaction is valid only as a whole, because it has read its keys. */
  static boolean isIndivisible(List<OfferedWrite> transaction) {
    return Operation.Reads.of(transaction.getFirst().operation) != Operation.Reads.SAME_KEY;
  }

  long memoryBytes() {
    return Operation.memoryBytes(operation);
  }

  @Override
  public String toString() {
    return key() + " of offset " + offset + " of epoch " + epoch;
  }
}
