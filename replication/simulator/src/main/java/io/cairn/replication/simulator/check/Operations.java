package io.cairn.replication.simulator.check;

import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.OperationCursor;
import io.cairn.replication.simulator.world.Keys;
import io.cairn.replication.simulator.world.SimulatedStore.Versioned;
import org.jspecify.annotations.Nullable;

/** Reads logged operations for the checks. */
final class Operations {
  /** Flag (bit 4) of an encoded operation: the next operation belongs to the same transaction. */
  private static final int JOINED = 16;

  private Operations() {}

  /**
   * Returns the operation without the fields that the leader sets: the expiry, {@link #JOINED} and
   * {@link Operation.Reads}.
   */
  static Key bare(byte[] proposed) {
    if (!Operation.isExpiring(proposed)
        && !Operation.isJoined(proposed)
        && Operation.Reads.of(proposed) == Operation.Reads.SAME_KEY) {
      return Key.of(proposed);
    }
    byte[] operation = proposed.clone();
    if (Operation.isExpiring(operation)) {
      Operation.setExpiry(operation, 0);
    }
    operation[1] &= ~JOINED;
    Operation.Reads.SAME_KEY.mark(operation);
    return Key.of(operation);
  }

  /** Returns the cursor's operation without the fields that the leader sets. */
  static Key bare(OperationCursor cursor) {
    return bare(cursor.operation());
  }

  /** True if a merge brings the key here, or a split takes it away. */
  static boolean isMovedBy(OperationCursor cursor, String key) {
    return cursor.kind() == Operation.Kind.IMPORT
        ? Keys.keyOf(cursor).equals(key)
        : cursor.kind() == Operation.Kind.KEEP_RANGE && !Keys.isInRangeOf(cursor, key);
  }

  static @Nullable Versioned versionedOrNull(OperationCursor cursor) {
    return switch (cursor.kind()) {
      case PUT -> new Versioned(Keys.valueOf(cursor), cursor.offset(), cursor.expiryMillis());
      case IMPORT ->
          new Versioned(Keys.valueOf(cursor), cursor.importedVersion(), cursor.expiryMillis());
      default -> null;
    };
  }
}
