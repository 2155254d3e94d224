package io.cairn.replication.core.feed;

import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.log.ReplicaLog.EpochStart;
import io.cairn.replication.core.record.KeySelection;
import java.util.List;

/**
 * A replica's log and store, as change feeds read them. If a snapshot replaces the replica, a new
 * source replaces this object. Thread-safe.
 */
public interface FeedSource {

  /** Returns the end offset of the committed records in the log. */
  long highWatermark();

  /** See {@link ReplicaLog#epochHistory}. */
  List<EpochStart> epochHistory();

  /** Returns the first offset that the log still has. */
  default long startOffset() {
    List<EpochStart> history = epochHistory();
    return history.isEmpty() ? 0 : history.getFirst().startOffset();
  }

  /** See {@link ReplicaLog#read}. */
  ReplicaLog.Reader read(long fromOffset);

  /** Opens a snapshot of the store, limited to a key range. The range must not be empty. */
  Copy copy(KeySelection.Range range);

  /** Entries of a snapshot of the store, in key order. Not thread-safe. */
  interface Copy extends AutoCloseable {

    /** Returns the end offset of the operations that the snapshot contains. */
    long appliedOffset();

    /** Steps to the next entry; false at the end. */
    boolean next();

    /** Returns the current entry's key. The array is never modified. */
    byte[] key();

    @Override
    void close();
  }
}
