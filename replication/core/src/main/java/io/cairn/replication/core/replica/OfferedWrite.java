package io.cairn.replication.core.replica;

import io.cairn.replication.core.record.CorruptRecordException;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.OperationCursor;
import java.util.List;

/**
 * A write that was cut off from a replica's log and is offered to the leader.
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
    if (record.count() != 1 || !isWrite || !cursor.isOfferable()) {
      throw new CorruptRecordException("not a write that may be offered: " + record);
    }
    return new OfferedWrite(record.epoch(), cursor.offset(), cursor.operation());
  }

  /**
   * Wraps this write in a record of its own, so that it has a checksum when it is sent or stored.
   */
  public LogRecord toRecord() {
    return LogRecord.of(LogRecord.Type.DATA, epoch, offset, 0, 0, List.of(operation));
  }

  public Key key() {
    return Operation.key(operation);
  }

  long memoryBytes() {
    return Operation.memoryBytes(operation);
  }

  @Override
  public String toString() {
    return key() + " of offset " + offset + " of epoch " + epoch;
  }
}
