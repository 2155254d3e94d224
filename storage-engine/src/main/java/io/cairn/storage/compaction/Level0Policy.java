package io.cairn.storage.compaction;

import static io.cairn.storage.db.RocksOptions.FEW_FILES;

import io.cairn.storage.KeyValueStore;
import io.cairn.storage.StoreOptions;
import io.cairn.storage.db.RocksHandles;
import io.cairn.storage.read.ReadCost;
import io.cairn.storage.table.Levels;
import java.util.List;
import java.util.stream.IntStream;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileMetaData;

/**
 * Decides how many files may accumulate in level 0.
 *
 * <p>A compaction of level 0 rewrites the whole level below it, however little it brings. A large
 * store therefore lets more files gather there, and still more while space is plentiful. Reads must
 * look into each of these files. So they are compacted early once they have cost the reads as much
 * as that compaction will.
 *
 * <p>Any thread may use it, between {@link RocksHandles#enter} and {@link RocksHandles#exit}.
 */
public final class Level0Policy {

  /**
   * The most that level 0 holds.
   *
   * @param parts at most one part in this many of the live data
   */
  private record Bound(int files, int parts) {}

  private static final Bound USUAL = new Bound(16, 6);

  /** Writes a third less than the usual bound, and takes up to 2.2 times the live data, not 1.5. */
  private static final Bound DEEP = new Bound(40, 3);

  /** Level 0 and the output of its compaction take this many times its size. */
  private static final int ROOM_PARTS = 3;

  private final long writeBufferBytes;
  private final ReadCost readCost;

  /** The most files that level 0 may hold at the store's size. */
  private volatile int depth;

  /**
   * The overwritten and deleted bytes per byte above the last level, as of the last sample of the
   * keys. It starts at its maximum, so that no shard is split too early because of such bytes.
   */
  private volatile double hiddenShare = 1;

  // Guarded by this
  private int trigger; // the files that start a compaction: depth, or fewer to compact early
  private String oldestFile = "";

  /**
   * The cost of level 0 to all reads since the {@link #oldestFile} was written, in bytes that a
   * compaction could rewrite for the same cost.
   */
  private long slowedBytes;

  /**
   * @param storeBytes size of the store's files so far
   */
  public Level0Policy(StoreOptions options, ReadCost readCost, long storeBytes) {
    this.readCost = readCost;
    writeBufferBytes = options.writeBufferBytes();
    trigger = filesIn(storeBytes, Long.MAX_VALUE, DEEP); // so that a restart begins no compaction
    depth = trigger;
  }

  private int filesIn(long liveBytes, long roomBytes, Bound bound) {
    long bytes = Math.min(liveBytes / bound.parts, roomBytes / ROOM_PARTS);
    long files = bytes / writeBufferBytes / FEW_FILES * FEW_FILES;
    return (int) Math.max(FEW_FILES, Math.min(bound.files, files));
  }

  /** Sets the options with which the store opens. */
  public synchronized void begin(ColumnFamilyOptions family) {
    family
        .setLevel0FileNumCompactionTrigger(trigger)
        .setMaxBytesForLevelBase(depth * writeBufferBytes);
  }

  /** Returns the files in level 0 that may be there by choice, and are no backlog. */
  int gatheredFiles() {
    return depth - FEW_FILES;
  }

  /**
   * @param hiddenBytes the size of the overwritten and deleted values in all files
   */
  void onSampled(RocksHandles handles, double hiddenBytes) {
    hiddenShare = Math.min(1, hiddenBytes / Math.max(1, newerBytes(handles)));
  }

  /** See {@link KeyValueStore#gatheredBytes}. */
  public long gatheredBytes(RocksHandles handles) {
    return depth == FEW_FILES ? 0 : Math.round(hiddenShare * newerBytes(handles));
  }

  private static long newerBytes(RocksHandles handles) {
    Levels tables = new Levels(handles);
    return IntStream.range(0, Levels.LAST_LEVEL).mapToLong(at -> Levels.bytes(tables.in(at))).sum();
  }

  /**
   * Adapts the options to the store's size, and to its reads since the last call.
   *
   * @param roomBytes the disk space that a compaction may take
   * @param hasSpare true if disk and cache have space for many more files
   */
  public synchronized void adapt(RocksHandles handles, long roomBytes, boolean hasSpare)
      throws RocksDBException {
    long liveBytes = handles.property("estimate-live-data-size");
    int newDepth = filesIn(liveBytes, roomBytes, hasSpare ? DEEP : USUAL);
    long bytesPerFile = readCost.takeBytesPerFile();
    int newTrigger =
        newDepth == FEW_FILES || isWorthCompacting(new Levels(handles), bytesPerFile)
            ? FEW_FILES
            : newDepth;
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

  private boolean isWorthCompacting(Levels tables, long bytesPerFile) {
    List<SstFileMetaData> files = tables.in(0);
    String oldest = files.isEmpty() ? "" : files.get(files.size() - 1).fileName();
    slowedBytes = (oldest.equals(oldestFile) ? slowedBytes : 0) + files.size() * bytesPerFile;
    oldestFile = oldest;
    return slowedBytes > Levels.bytes(tables.input(files, 0, tables.nextLevel(0)));
  }
}
