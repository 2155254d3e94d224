package io.cairn.storage;

import java.util.concurrent.atomic.LongAdder;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.RocksDBException;

/**
 * The options of a store that follow its size and its load.
 *
 * <p>A compaction of level 0 rewrites the whole level below it, however little it brings. A large
 * store therefore lets more files gather there, which halves the work of its compactions. Reads
 * must look into each of these files, so the store does that only while it is mostly written.
 *
 * <p>Any thread, between {@link RocksHandles#enter} and {@link RocksHandles#exit}.
 */
final class TreeShape {
  /** RocksDB's default for the files that start a compaction of level 0, and our step. */
  static final int FEW_FILES = 4;

  private static final int MOST_FILES = 16;

  /** Level 0 holds at most one part in this many of the live data. */
  private static final int LEVEL_0_PARTS = 6;

  /** Level 0 and the output of its compaction take this many times its size. */
  private static final int ROOM_PARTS = 3;

  /** The additional files cost a get about as much as they save on this many written bytes. */
  private static final int BYTES_PER_GET = 512;

  /** The same for a scan, which filters do not spare a read of each file. */
  private static final int BYTES_PER_SCAN = 32 << 10;

  private final long cacheBytes;
  private final long writeBufferBytes;

  /** The reads since the last {@link #adapt}, in the written bytes that outweigh them. */
  private final LongAdder readBytes = new LongAdder();

  /** The files that level 0 may hold at the store's size. */
  private volatile int depth;

  // Guarded by this
  private int trigger;
  private boolean isPartitioned;
  private long writtenBeforeBytes;

  /**
   * @param storeBytes size of the store's files so far
   */
  TreeShape(StoreOptions options, long storeBytes) {
    cacheBytes = options.blockCacheBytes();
    writeBufferBytes = options.writeBufferBytes();
    isPartitioned = RocksOptions.partitions(cacheBytes, storeBytes);
    trigger = filesIn(storeBytes / LEVEL_0_PARTS); // no compaction competes with the replay
    depth = trigger;
  }

  private int filesIn(long bytes) {
    long files = bytes / writeBufferBytes / FEW_FILES * FEW_FILES;
    return (int) Math.max(FEW_FILES, Math.min(MOST_FILES, files));
  }

  /** Sets the options with which the store opens. */
  synchronized void begin(ColumnFamilyOptions family) {
    family
        .setLevel0FileNumCompactionTrigger(trigger)
        .setMaxBytesForLevelBase(depth * writeBufferBytes);
  }

  void onGet() {
    readBytes.add(BYTES_PER_GET);
  }

  void onScan() {
    readBytes.add(BYTES_PER_SCAN);
  }

  /** Returns the files in level 0 that may be there by choice, and are no backlog. */
  int gatheredFiles() {
    return depth - FEW_FILES;
  }

  /**
   * Adapts the options to the store's size, and to its load since the last call.
   *
   * @param roomBytes the disk space that a compaction may take
   */
  synchronized void adapt(RocksHandles handles, long roomBytes) throws RocksDBException {
    long storeBytes = handles.db.getLongProperty(handles.data, "rocksdb.live-sst-files-size");
    if (!isPartitioned && RocksOptions.partitions(cacheBytes, storeBytes)) {
      handles.db.setOptions(handles.data, RocksOptions.partitioning());
      isPartitioned = true;
    }
    long writtenBytes = handles.writtenBytes() - writtenBeforeBytes;
    writtenBeforeBytes += writtenBytes;
    long liveBytes = handles.db.getLongProperty(handles.data, "rocksdb.estimate-live-data-size");
    int newDepth = filesIn(Math.min(liveBytes / LEVEL_0_PARTS, roomBytes / ROOM_PARTS));
    int newTrigger = writtenBytes > readBytes.sumThenReset() ? newDepth : FEW_FILES;
    if (newDepth != depth || newTrigger != trigger) {
      handles.db.setOptions(
          handles.data,
          MutableColumnFamilyOptions.builder()
              .setLevel0FileNumCompactionTrigger(newTrigger)
              .setMaxBytesForLevelBase(newDepth * writeBufferBytes)
              .build());
      depth = newDepth;
      trigger = newTrigger;
    }
  }
}
