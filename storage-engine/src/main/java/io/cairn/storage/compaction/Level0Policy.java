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
 * Decides how many files may accumulate in level 0 of a store's LSM tree before they are compacted.
 *
 * <p>A compaction of level 0 rewrites the whole level below it, however little new data it brings.
 * A large store therefore waits for more files than RocksDB's default of four ({@code FEW_FILES}),
 * and for still more while space is plentiful. That number is the <i>depth</i>.
 *
 * <p>The price is that reads must look into each of these files. So this class adds up what the
 * files have cost the reads, and has level 0 compacted early once that exceeds the cost of the
 * compaction.
 *
 * <p>Any thread may use it, between {@link RocksHandles#enter} and {@link RocksHandles#exit}.
 */
public final class Level0Policy {

  /**
   * Two limits for the depth, of which the lower applies.
   *
   * @param files the most files in level 0
   * @param parts level 0 holds at most the store's live data divided by this number
   */
  private record Bound(int files, int parts) {}

  private static final Bound USUAL = new Bound(16, 6);

  /**
   * The bound while disk and cache have space to spare. The store then writes a third less than
   * with {@link #USUAL}, but its files take up to 2.2 times the size of the live data instead of
   * 1.5 times.
   */
  private static final Bound DEEP = new Bound(40, 3);

  /**
   * Level 0 and the output of its compaction together take this many times the size of level 0. So
   * level 0 may fill only that fraction of the disk space that is granted to compactions.
   */
  private static final int ROOM_PARTS = 3;

  private final long writeBufferBytes;
  private final ReadCost readCost;

  /** The most files that level 0 may hold at the store's size. */
  private volatile int depth;

  /**
   * The bytes of overwritten and deleted values in all files, divided by the size of the levels
   * above the last, and at most 1. It is measured whenever the keys are sampled, and lets {@link
   * #gatheredBytes} follow the size of those levels in between. It starts at its maximum, so that
   * no shard is split too early because such bytes were taken for live data.
   */
  private volatile double hiddenShare = 1;

  // Guarded by this
  private int trigger; // the files that start a compaction: depth, or fewer to compact early

  /** The oldest file of level 0 at the last check. If it changes, level 0 has been compacted. */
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

  /** Returns the depth for a store of this size: a multiple of {@code FEW_FILES}, and no less. */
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

  /**
   * Returns how many more files than usual level 0 may hold. They are there by choice, so they do
   * not count as a backlog of compactions.
   */
  int gatheredFiles() {
    return depth - FEW_FILES;
  }

  /**
   * @param hiddenBytes the size of the overwritten and deleted values in all files
   */
  void onSampled(RocksHandles handles, double hiddenBytes) {
    hiddenShare = Math.min(1, hiddenBytes / Math.max(1, newerBytes(handles)));
  }

  /**
   * Estimates the bytes of overwritten values that the store keeps because it compacts level 0 less
   * often than usual. See {@link KeyValueStore#gatheredBytes}.
   */
  public long gatheredBytes(RocksHandles handles) {
    return depth == FEW_FILES ? 0 : Math.round(hiddenShare * newerBytes(handles));
  }

  /** Returns the size of the files in all levels but the last. */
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

  /**
   * Adds the latest reads to {@link #slowedBytes}, and returns true if that exceeds the bytes which
   * a compaction of level 0 would read.
   *
   * @param bytesPerFile what each file of level 0 has cost the reads since the last call
   */
  private boolean isWorthCompacting(Levels tables, long bytesPerFile) {
    List<SstFileMetaData> files = tables.in(0);
    String oldest = files.isEmpty() ? "" : files.get(files.size() - 1).fileName();
    slowedBytes = (oldest.equals(oldestFile) ? slowedBytes : 0) + files.size() * bytesPerFile;
    oldestFile = oldest;
    return slowedBytes > Levels.bytes(tables.input(files, 0, tables.nextLevel(0)));
  }
}
