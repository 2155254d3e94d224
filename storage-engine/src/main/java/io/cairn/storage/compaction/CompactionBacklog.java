package io.cairn.storage.compaction;

import io.cairn.storage.KeyValueStore;
import io.cairn.storage.db.RocksHandles;
import org.rocksdb.LevelMetaData;
import org.rocksdb.RocksDBException;

/**
 * Measures {@link KeyValueStore#backlog}. Any thread may call it between {@link RocksHandles#enter}
 * and {@link RocksHandles#exit}.
 */
public final class CompactionBacklog {
  /** A store has few write buffers, so each one that waits for a flush counts as many files. */
  private static final int FILES_PER_WAITING_BUFFER = 24;

  /** Each GiB that RocksDB still has to compact, in any level, counts as one file of level 0. */
  private static final long PENDING_BYTES_PER_FILE = 1L << 30;

  private final RocksHandles handles;
  private final Level0Policy shape;
  private final long writeBufferBytes;

  // Guarded by this

  private long measuredVersion = -1;
  private long inLevel0;
  private long elsewhere;

  public CompactionBacklog(RocksHandles handles, Level0Policy shape, long writeBufferBytes) {
    this.handles = handles;
    this.shape = shape;
    this.writeBufferBytes = writeBufferBytes;
  }

  /** Lists the files only if a flush or a compaction has changed them. */
  public synchronized int files() throws RocksDBException {
    long version = handles.property("current-super-version-number");
    if (version != measuredVersion) {
      LevelMetaData newest = handles.db.getColumnFamilyMetaData(handles.data).levels().get(0);
      // RocksDB joins files within level 0 while it cannot move them down, so bytes count too.
      inLevel0 = Math.max(newest.files().size(), newest.size() / writeBufferBytes);
      long unflushed = (handles.property("num-immutable-mem-table") - 1) * FILES_PER_WAITING_BUFFER;
      long pending = handles.property("estimate-pending-compaction-bytes") / PENDING_BYTES_PER_FILE;
      elsewhere = Math.max(unflushed, pending);
      measuredVersion = version;
    }
    return (int) Math.max(inLevel0 - shape.gatheredFiles(), elsewhere);
  }
}
