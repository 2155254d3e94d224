package io.cairn.storage.compaction;

import io.cairn.storage.db.RocksHandles;
import io.cairn.storage.db.StoreErrors;
import io.cairn.storage.format.StoreFormat;
import io.cairn.storage.table.Levels;
import java.util.List;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.Snapshot;
import org.rocksdb.SstFileMetaData;

/**
 * Deletes the files of the last level whose whole range of keys is deleted. Unlike a compaction
 * this needs no space, even if the other half of a split still has hard links to all files.
 *
 * <p>Use it between {@link RocksHandles#enter} and {@link RocksHandles#exit}, and only while no
 * compaction can start, so that no newer write gets below level 0.
 */
final class DeadFiles {
  /** A range tombstone is skipped in one step. Single deletions are left to the compaction. */
  private static final int MAX_SKIPPED = 1024;

  private DeadFiles() {}

  /** Returns true if a file was deleted. */
  static boolean drop(RocksHandles handles) throws RocksDBException {
    Snapshot now = handles.db.getSnapshot();
    try {
      handles.flush(); // the deletions that this snapshot sees must outlive a crash
      // An older snapshot may see the files, and a compaction under way may replace them.
      Levels tables = new Levels(handles);
      if (handles.db.getLongProperty("rocksdb.oldest-snapshot-sequence") < now.getSequenceNumber()
          || tables.isBeingCompacted()) {
        return false;
      }
      for (SstFileMetaData file : tables.in(Levels.LAST_LEVEL)) {
        if (!tables.enclosesHighFile(file) && isEmpty(handles, now, file)) {
          List<byte[]> range = List.of(file.smallestKey(), file.largestKey());
          handles.db.deleteFilesInRanges(handles.data, range, true);
        }
      }
      return new Levels(handles).in(Levels.LAST_LEVEL).size() < tables.in(Levels.LAST_LEVEL).size();
    } finally {
      handles.db.releaseSnapshot(now);
      now.close();
    }
  }

  private static boolean isEmpty(RocksHandles handles, Snapshot snapshot, SstFileMetaData file)
      throws RocksDBException {
    try (Slice end = new Slice(StoreFormat.after(file.largestKey()));
        ReadOptions options =
            new ReadOptions()
                .setSnapshot(snapshot)
                .setFillCache(false)
                .setMaxSkippableInternalKeys(MAX_SKIPPED)
                .setIterateUpperBound(end);
        RocksIterator keys = handles.db.newIterator(handles.data, options)) {
      keys.seek(file.smallestKey());
      keys.status();
      return !keys.isValid();
    } catch (RocksDBException failed) {
      if (StoreErrors.isIncomplete(failed)) {
        return false;
      }
      throw failed;
    }
  }
}
