package io.cairn.storage.compaction;

import static io.cairn.storage.format.StoreFormat.END;
import static io.cairn.storage.format.StoreFormat.FIRST;

import io.cairn.storage.db.RocksHandles;
import io.cairn.storage.table.RangeSize;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.PerfContext;
import org.rocksdb.ReadOptions;
import org.rocksdb.ReadTier;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.TableProperties;

/**
 * Estimates how many keys a store has, for {@code KeyValueStore.estimateKeys}. RocksDB knows only
 * the number of <i>entries</i> in memtables and files, which include old values and tombstones.
 *
 * <p>This class reads short runs of keys as samples, and finds their <i>live share</i>: the live
 * keys divided by all entries that the iterator has passed. For example, a million entries with a
 * mean live share of 0.4 give 400,000 keys. The memtables and the files are sampled separately, and
 * the results are added. A small store is counted exactly.
 *
 * <p>Reading a key also reads its value, so the limits here bound bytes as well as keys.
 */
public final class KeyCountEstimator {
  /** A store within these three limits, two for files and one for memory, is counted exactly. */
  private static final long COUNTED_ENTRIES = 100_000;

  private static final long COUNTED_BYTES = 32 << 20;
  private static final long COUNTED_MEMORY_KEYS = 8192;

  /** RocksDB counts up to this many entries in memory exactly. */
  private static final int MEMORY_SAMPLE_ENTRIES = 32;

  /**
   * The most times that {@link #memoryShares} halves a range. The old values of one key cannot be
   * divided, so a range around a key with many of them never gets small enough.
   */
  private static final int MAX_HALVINGS = 256;

  private static final int ATTEMPTS = 3;

  /** The number of samples in the files, and also in memory. */
  private static final int SAMPLES = 32;

  private static final int SAMPLE_KEYS = 128;
  private static final int SAMPLE_BYTES = 64 << 10;

  /** A sample ends when it has skipped this many old values and deletions in a row. */
  private static final int MAX_SKIPPED = 4096;

  /**
   * If more than this many blocks lie between a sample's place and the next live key, the place
   * counts as deleted. RocksDB measures ranges in whole blocks, so a smaller distance proves
   * nothing.
   */
  private static final int GAP_BLOCKS = 4;

  private static final int BLOCK_BYTES = 16 << 10;

  private final RocksHandles handles;
  private final Level0Policy level0;
  private final RangeSize sizes;

  /** Use it only between {@link RocksHandles#enter} and {@link RocksHandles#exit}. */
  public KeyCountEstimator(RocksHandles handles, Level0Policy level0) {
    this.handles = handles;
    this.level0 = level0;
    sizes = RangeSize.inFiles(handles);
  }

  /** Tries again if the files have changed, because the samples then miss entries. */
  public long estimate() throws RocksDBException {
    for (int attempt = 1; ; attempt++) {
      List<LiveFileMetaData> files = handles.dataFiles();
      long keys = estimate(files);
      if (attempt == ATTEMPTS || names(handles.dataFiles()).equals(names(files))) {
        return keys;
      }
    }
  }

  private static List<String> names(List<LiveFileMetaData> files) {
    return files.stream().map(LiveFileMetaData::fileName).toList();
  }

  /** Counts or samples the keys in memory, and then adds those that are only in these files. */
  private long estimate(List<LiveFileMetaData> files) throws RocksDBException {
    // After a start, the list of files has the number of entries only for a few of them.
    Map<String, TableProperties> tables = new HashMap<>();
    handles
        .db
        .getPropertiesOfAllTables(handles.data)
        .forEach((path, table) -> tables.put(name(path), table));
    long entries = tables.values().stream().mapToLong(TableProperties::getNumEntries).sum();
    long bytes =
        tables.values().stream()
            .mapToLong(one -> one.getRawKeySize() + one.getRawValueSize())
            .sum();
    long inMemory = walk(ReadTier.MEMTABLE_TIER, FIRST, END, COUNTED_MEMORY_KEYS).keys;
    if (inMemory == COUNTED_MEMORY_KEYS) {
      double share = memoryShares(FIRST, END, 0, SAMPLES, MAX_HALVINGS) / SAMPLES;
      inMemory = Math.max(inMemory, Math.round(share * handles.inMemtables("entries")));
    } else if (entries > 0 && entries <= COUNTED_ENTRIES && bytes <= COUNTED_BYTES) {
      long keys = walk(ReadTier.READ_ALL_TIER, FIRST, END, Long.MAX_VALUE).keys;
      noteLiveShare(files, Math.min(1, (double) keys / entries));
      return keys;
    }
    // The samples are spread evenly over the entries of all files, as if the files lay end to end.
    // One is taken every step entries, and next is its position within the current file.
    double step = (double) entries / SAMPLES;
    double next = step / 2;
    double shares = 0;
    int samples = 0;
    for (LiveFileMetaData file : files) {
      TableProperties table = tables.get(name(file.fileName()));
      long own = table == null ? 0 : table.getNumEntries();
      for (; table != null && next < own; next += step) {
        byte[] place = sizes.place(file.smallestKey(), file.largestKey(), next / own, BLOCK_BYTES);
        shares += liveShare(place, (table.getRawKeySize() + table.getRawValueSize()) / own);
        samples++;
      }
      next -= own;
    }
    double liveShare = shares / Math.max(1, samples);
    noteLiveShare(files, liveShare);
    return Math.round(entries * liveShare) + inMemory;
  }

  /** Tells the {@link Level0Policy} how many bytes of the files are overwritten or deleted data. */
  private void noteLiveShare(List<LiveFileMetaData> files, double share) {
    long bytes = files.stream().mapToLong(LiveFileMetaData::size).sum();
    level0.onSampled(handles, (1 - share) * bytes);
  }

  /**
   * Returns the sum of the live shares of the samples that fall into a key range of the memtables.
   *
   * <p>The samples must be spread evenly over the entries, but RocksDB cannot seek to the n-th
   * entry. So the range is halved recursively, and its samples are divided between the halves in
   * proportion to their entries. For example, if a range has the samples 0 to 32 and three quarters
   * of its entries are in its lower half, that half gets the samples 0 to 24. A range that is small
   * enough is read, and its live share counts once for each of its samples.
   *
   * @param first the number of the range's first sample, which may be fractional
   * @param end the number at which its samples end
   * @param halvings how many more times the range may be halved
   */
  private double memoryShares(byte[] from, byte[] to, double first, double end, int halvings)
      throws RocksDBException {
    long samples = Math.round(end) - Math.round(first);
    if (samples == 0) {
      return 0;
    }
    byte[] middle = halvings == 0 ? null : RangeSize.betweenOrNull(from, to);
    if (middle != null) {
      long before = sizes.entriesInMemory(from, middle);
      long all = before + sizes.entriesInMemory(middle, to);
      if (all > MEMORY_SAMPLE_ENTRIES) {
        double border = first + (end - first) * before / all;
        return memoryShares(from, middle, first, border, halvings - 1)
            + memoryShares(middle, to, border, end, halvings - 1);
      }
    }
    Walk walk = walk(ReadTier.MEMTABLE_TIER, from, to, samples * SAMPLE_KEYS);
    if (walk.keys > 0 && walk.entries <= walk.keys && !walk.followsDeletions) {
      return (double) samples; // it has met no old value, whatever RocksDB estimates
    }
    // An iterator jumps over most old values of a key without counting them. So RocksDB's estimate
    // for the range is preferred, unless the walk has stopped before the end of the range.
    long entries =
        walk.keys < samples * SAMPLE_KEYS ? sizes.entriesInMemory(from, to) : walk.entries;
    return samples * Math.min(1, (double) walk.keys / Math.max(1, entries));
  }

  private static String name(String path) {
    return String.valueOf(Path.of(path).getFileName());
  }

  /**
   * Takes one sample of the files: reads a run of keys from a place on, and returns its live share.
   * The keys and entries of the run that are in memory are subtracted, because they are counted
   * separately.
   *
   * @param place the key at which the sample begins, which need not exist
   * @param entryBytes the mean size of an entry in the sampled file
   */
  private double liveShare(byte[] place, long entryBytes) throws RocksDBException {
    long most = Math.max(2, Math.min(SAMPLE_KEYS, SAMPLE_BYTES / Math.max(1, entryBytes)));
    Walk all;
    byte[] end;
    try (ReadOptions options =
            new ReadOptions().setFillCache(false).setMaxSkippableInternalKeys(MAX_SKIPPED);
        RocksIterator iterator = handles.db.newIterator(handles.data, options)) {
      iterator.seek(place);
      // RocksDB jumps over a deleted range without counting its entries.
      if (!iterator.isValid()
          || sizes.bytes(place, iterator.key()) > GAP_BLOCKS * Math.max(BLOCK_BYTES, entryBytes)) {
        return 0;
      }
      place = iterator.key();
      all = walk(iterator, most);
      end = iterator.isValid() ? iterator.key() : END;
    }
    Walk memory = walk(ReadTier.MEMTABLE_TIER, place, end, most);
    long keys = Math.max(0, all.keys - memory.keys);
    return (double) keys / Math.max(Math.max(1, keys), all.entries - memory.entries);
  }

  /**
   * The live keys that an iterator has passed, and all entries that it has passed.
   *
   * @param followsDeletions true if its range has deleted keys before the first live one
   */
  private record Walk(long keys, long entries, boolean followsDeletions) {}

  private Walk walk(ReadTier tier, byte[] from, byte[] to, long mostKeys) throws RocksDBException {
    try (Slice end = new Slice(to);
        ReadOptions options =
            new ReadOptions().setFillCache(false).setReadTier(tier).setIterateUpperBound(end);
        RocksIterator iterator = handles.db.newIterator(handles.data, options)) {
      PerfContext counters = handles.db.getPerfContext();
      counters.reset();
      iterator.seek(from);
      boolean followsDeletions = counters.getInternalDeleteSkippedCount() > 0;
      Walk walk = walk(iterator, mostKeys);
      iterator.status();
      return new Walk(walk.keys, walk.entries, followsDeletions);
    }
  }

  private Walk walk(RocksIterator iterator, long mostKeys) {
    PerfContext counters = handles.db.getPerfContext();
    counters.reset();
    long keys = 0;
    for (; keys < mostKeys && iterator.isValid(); keys++) {
      iterator.next();
    }
    return new Walk(
        keys,
        counters.getInternalKeySkippedCount() + counters.getInternalDeleteSkippedCount(),
        false);
  }
}
