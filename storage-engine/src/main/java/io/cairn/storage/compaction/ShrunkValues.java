package io.cairn.storage.compaction;

import io.cairn.storage.KeyValueStore;
import io.cairn.storage.db.RocksHandles;
import io.cairn.storage.table.RangeSize;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;
import org.rocksdb.SstFileReaderIterator;

/**
 * Finds table files whose values were replaced by much smaller ones, or deleted. RocksDB compacts
 * by the bytes that arrive, so it would keep such a file for ever. No counter shows them either, so
 * entries are sampled in proportion to their size, and compared with their key's present value.
 *
 * <p>One thread at a time may use it, between {@link RocksHandles#enter} and {@link
 * RocksHandles#exit}.
 */
final class ShrunkValues {
  private static final long MIN_FILE_BYTES = 1 << 20;
  private static final int SAMPLES = 16;

  /** A file is rewritten if that frees this share of it. */
  private static final double MIN_SHARE = 0.3;

  /** A compaction may take this many times the file's size. */
  private static final int MAX_REWRITTEN = 4;

  private final RocksHandles handles;
  private final SpaceReclaimer reclaimer;

  /** The files that the search under way has yet to sample. */
  private final Set<String> unsampled = new HashSet<>();

  ShrunkValues(RocksHandles handles, SpaceReclaimer reclaimer) {
    this.handles = handles;
    this.reclaimer = reclaimer;
  }

  /** Samples the next file, and rewrites it if that is worthwhile. */
  KeyValueStore.GarbageState step(long roomBytes) throws RocksDBException {
    Map<String, LiveFileMetaData> files = new HashMap<>();
    handles.dataFiles().stream()
        .filter(file -> file.size() >= MIN_FILE_BYTES)
        .forEach(file -> files.put(file.fileName(), file));
    if (unsampled.isEmpty()) {
      unsampled.addAll(files.keySet());
    }
    files.keySet().retainAll(unsampled);
    unsampled.retainAll(files.keySet());
    // The deepest first: its few keys make a small compaction, and it takes the upper files along.
    LiveFileMetaData file =
        files.values().stream().max(Comparator.comparingInt(LiveFileMetaData::level)).orElse(null);
    KeyValueStore.GarbageState left = KeyValueStore.GarbageState.MORE_TO_SEARCH;
    if (file != null) {
      unsampled.remove(file.fileName());
      // The compaction rewrites all files of these keys, and they also decide where samples fall.
      long rangeBytes = RangeSize.inFiles(handles).bytes(file.smallestKey(), file.largestKey());
      if (file.size() >= rangeBytes / MAX_REWRITTEN && garbageShare(file) >= MIN_SHARE) {
        reclaimer.compact(file, roomBytes);
        left = KeyValueStore.GarbageState.MORE_GARBAGE;
      }
    }
    return unsampled.isEmpty() ? KeyValueStore.GarbageState.DONE : left;
  }

  private double garbageShare(LiveFileMetaData file) {
    RangeSize sizes = RangeSize.inFiles(handles);
    byte[] firstByte = new byte[1];
    try (Options options =
            new Options().setTableFormatConfig(new BlockBasedTableConfig().setNoBlockCache(true));
        SstFileReader reader = new SstFileReader(options);
        ReadOptions uncached = new ReadOptions().setFillCache(false)) {
      reader.open(Path.of(file.path(), file.fileName()).toString());
      double shares = 0;
      Set<ByteBuffer> sampled = new HashSet<>();
      try (SstFileReaderIterator entries = reader.newIterator(uncached)) {
        for (int sample = 0; sample < SAMPLES; sample++) {
          // A large value ends its block, and the place lies just behind a block.
          byte[] place =
              sizes.place(file.smallestKey(), file.largestKey(), (sample + 0.5) / SAMPLES, 0);
          entries.seekForPrev(place);
          if (entries.isValid()) {
            byte[] key = entries.key();
            int before = key.length + entries.value(ByteBuffer.wrap(firstByte));
            if (!sampled.add(ByteBuffer.wrap(key)) && before < file.size() / SAMPLES) {
              continue; // the data of other files lies behind this small entry
            }
            int now = handles.db.get(uncached, key, firstByte);
            shares +=
                now == RocksDB.NOT_FOUND
                    ? 1
                    : Math.max(0, 1 - (double) (key.length + now) / before);
          }
        }
      }
      return shares / SAMPLES;
    } catch (RocksDBException unread) {
      return 0; // a compaction has replaced the file; finding damage is the scrub's job
    }
  }
}
