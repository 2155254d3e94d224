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
 * Finds and compacts table files whose values were replaced by much smaller ones, or deleted.
 * RocksDB schedules compactions by the bytes that are written. If values of 1 MiB are overwritten
 * with values of 10 bytes, hardly any are, so RocksDB would keep the old file for ever.
 *
 * <p>None of RocksDB's counters shows this garbage either. So this class samples the entries of
 * each file in proportion to their size, and compares each with the present value of its key. A
 * <i>search</i> visits every file once, one file in each {@link #step}.
 *
 * <p>One thread at a time may use it, between {@link RocksHandles#enter} and {@link
 * RocksHandles#exit}.
 */
final class ShrunkValues {
  private static final long MIN_FILE_BYTES = 1 << 20;
  private static final int SAMPLES = 16;

  /** A file is rewritten if that frees this share of it. */
  private static final double MIN_SHARE = 0.3;

  /**
   * A file is skipped if all files together have more than this many times its size in its key
   * range, because the compaction would have to rewrite all that.
   */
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
    // The file of the deepest level comes first. It covers few keys, so its compaction is small,
    // and that compaction also rewrites the newer data of these keys in the levels above.
    LiveFileMetaData file =
        files.values().stream().max(Comparator.comparingInt(LiveFileMetaData::level)).orElse(null);
    KeyValueStore.GarbageState left = KeyValueStore.GarbageState.MORE_TO_SEARCH;
    if (file != null) {
      unsampled.remove(file.fileName());
      // The other files in this key range matter twice: the compaction rewrites them too, and their
      // sizes also count when the places of the samples are computed.
      long rangeBytes = RangeSize.inFiles(handles).bytes(file.smallestKey(), file.largestKey());
      if (file.size() >= rangeBytes / MAX_REWRITTEN && garbageShare(file) >= MIN_SHARE) {
        reclaimer.compact(file, roomBytes);
        left = KeyValueStore.GarbageState.MORE_GARBAGE;
      }
    }
    return unsampled.isEmpty() ? KeyValueStore.GarbageState.DONE : left;
  }

  /**
   * Estimates the share of a file that a compaction would free. Takes samples at places that divide
   * the data of the file's key range evenly, and averages by how much each sampled entry has
   * shrunk. A deleted key has shrunk entirely.
   */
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
          // RocksDB measures sizes in whole blocks, so the place is a key just behind a block. A
          // large value is the last entry of its block, so the seek goes backwards to find it.
          byte[] place =
              sizes.place(file.smallestKey(), file.largestKey(), (sample + 0.5) / SAMPLES, 0);
          entries.seekForPrev(place);
          if (entries.isValid()) {
            byte[] key = entries.key();
            int before = key.length + entries.value(ByteBuffer.wrap(firstByte));
            if (!sampled.add(ByteBuffer.wrap(key)) && before < file.size() / SAMPLES) {
              // An entry this small was hit again only because other files have much data right
              // after its key. That data says nothing about this file.
              continue;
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
