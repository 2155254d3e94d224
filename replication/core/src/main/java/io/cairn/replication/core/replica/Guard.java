package io.cairn.replication.core.replica;

import io.cairn.replication.core.record.Operation;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Makes a write depend on the newest state of some keys: on conditions, or on old values.
 *
 * @param look made right before the proposal
 * @param holdsLocks true if the write belongs to a transaction that has locked keys in other
 *     shards. It never waits for a locked key, or two of them could wait for each other.
 * @param largest the operations that the judge may return, or larger ones; empty if it never
 *     returns any. The first one has the write id. If there are several, they are a transaction.
 */
public record Guard(Look look, List<byte[]> largest, boolean holdsLocks, Judge judge) {

  public Guard(Look look, List<byte[]> largest, Judge judge) {
    this(look, largest, false, judge);
  }

  /** Decides on the write. */
  public interface Judge {
    /**
     * Returns the operations to write, or null to write nothing. The thread that steps the replica
     * calls it at most once for each proposal, before the proposal gets its result.
     *
     * @param newest the look, brought up to date
     */
    @Nullable List<byte[]> operationsOrNull(Look newest);
  }

  static int bytes(List<byte[]> operations) {
    int bytes = 0;
    for (byte[] operation : operations) {
      bytes += operation.length;
    }
    return bytes;
  }

  boolean writes() {
    return !largest.isEmpty();
  }

  /** Each key may be deleted first because it has expired. */
  long memoryBytes() {
    long bytes = 0;
    for (byte[] operation : largest) {
      bytes += Operation.memoryBytes(operation);
    }
    for (int i = 0; i < look.count(); i++) {
      bytes += Operation.expireBytes(look.key(i));
    }
    return bytes;
  }
}
