package io.cairn.replication.core.replica;

import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.Operation;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Makes a write depend on the newest state of some keys: on conditions, or on old values.
 *
 * @param look the state of the keys, read just before the proposal
 * @param holdsLocks true if the write belongs to a transaction that has locked keys in other
 *     shards. Such a write never waits for a locked key, because two transactions could deadlock.
 * @param largest the largest operations that the {@link Evaluator} may return; empty if it never
 *     returns any. The first one has the write id. If there are several, they are a transaction.
 */
public record WriteGuard(
    KeyLookup look, List<byte[]> largest, boolean holdsLocks, Evaluator judge) {

  public WriteGuard(KeyLookup look, List<byte[]> largest, Evaluator judge) {
    this(look, largest, false, judge);
  }

  /** Decides on the write. */
  public interface Evaluator {
    /**
     * Returns the operations to write, or null to write nothing. The thread that runs the replica's
     * state machine calls it at most once for each proposal, before the proposal gets its result.
     *
     * @param newest the newest state of the keys
     */
    @Nullable List<byte[]> operationsOrNull(KeyLookup newest);

    /**
     * False if the operations would now be larger than proposed, so the write must repeat its
     * lookup.
     */
    default boolean hasRoomFor(KeyLookup newest) {
      return true;
    }
  }

  public static int bytes(List<byte[]> operations) {
    int bytes = 0;
    for (byte[] operation : operations) {
      bytes += operation.length;
    }
    return bytes;
  }

  /** Returns the keys on which these operations of the {@link Evaluator} depend. */
  Operation.Reads reads(List<byte[]> operations) {
    if (look.rangesOrNull() != null) {
      return Operation.Reads.OTHER_KEYS;
    }
    if (look.count() == 0
        || (look.count() == 1
            && operations.size() == 1
            && look.key(0).equals(Operation.key(operations.getFirst())))) {
      return Operation.Reads.SAME_KEY;
    }
    Set<Key> written = new TreeSet<>();
    operations.forEach(operation -> written.add(Operation.key(operation)));
    for (int i = 0; i < look.count(); i++) {
      if (!written.contains(look.key(i))) {
        return Operation.Reads.OTHER_KEYS;
      }
    }
    return Operation.Reads.WRITTEN_KEYS;
  }

  boolean writes() {
    return !largest.isEmpty();
  }

  /**
   * Returns the most memory that the write may need. This includes a delete for each key, in case
   * the key has expired.
   */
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
