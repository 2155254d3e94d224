package io.cairn.replication.core.replica;

import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.OperationCursor;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.jspecify.annotations.Nullable;

/**
 * The position in the log at which a write was first appended. It determines which of two truncated
 * writes is newer, even after one of them was written again: a note before the write then records
 * its origin.
 */
record WriteOrigin(long epoch, long offset) {
  private static final int BYTES = 2 * Long.BYTES;

  /** Returns the origin of the next operation, or null if the cursor is not at such a note. */
  static @Nullable WriteOrigin ofNoteOrNull(OperationCursor cursor) {
    if (cursor.kind() != Operation.Kind.NO_OP || cursor.valueLength() != BYTES) {
      return null;
    }
    ByteBuffer value =
        ByteBuffer.wrap(cursor.array(), cursor.valuePosition(), BYTES)
            .order(ByteOrder.LITTLE_ENDIAN);
    return new WriteOrigin(value.getLong(), value.getLong());
  }

  byte[] toNote() {
    ByteBuffer value = ByteBuffer.allocate(BYTES).order(ByteOrder.LITTLE_ENDIAN);
    return Operation.note(value.putLong(epoch).putLong(offset).array());
  }

  boolean isBefore(OfferedWrite write) {
    return epoch < write.epoch() || (epoch == write.epoch() && offset < write.offset());
  }
}
