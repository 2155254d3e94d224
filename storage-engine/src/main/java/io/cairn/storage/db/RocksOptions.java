package io.cairn.storage.db;

import io.cairn.storage.KeyValueStore;
import io.cairn.storage.StoreOptions;
import java.lang.reflect.Constructor;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.Cache;
import org.rocksdb.ChecksumType;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.IndexType;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.WriteBufferManager;

/**
 * RocksDB's options for our stores. Reasons for the values:
 * docs/internals/decisions/0001-rocksdb-options.md.
 *
 * <p>Sets no event listener, on purpose. Without a write-ahead log, the listeners for background
 * errors throw on a failed flush, and the store then never recovers.
 */
public final class RocksOptions {
  /** RocksDB's default for the files that start a compaction of level 0. */
  public static final int FEW_FILES = 4;

  private static final long LOG_FILE_BYTES = 4 << 20;
  private static final int LOG_FILES = 3;
  private static final long MANIFEST_FILE_BYTES = 64 << 20;
  private static final long MANIFEST_PREALLOCATED_BYTES = 64 << 10;

  /** Flush after this many range deletes, because reads must walk over all unflushed ones. */
  private static final int MAX_RANGE_DELETES_IN_MEMORY = 100;

  /**
   * The step by which write buffers grow. With RocksDB's default of 1 MiB, the empty buffers of a
   * few hundred stores use up all the shared memory. Then each write is flushed to a file of its
   * own.
   */
  private static final int WRITE_BUFFER_STEP_BYTES = 64 << 10;

  /**
   * The format of table files. RocksDB's own default rises with its versions, and an older node of
   * the same cluster could then not open a snapshot.
   */
  private static final int TABLE_FORMAT = 7;

  /**
   * RocksDB refuses every write at so many files in level 0. Writers slow down long before ({@link
   * KeyValueStore#backlog}), so this is a last resort.
   */
  private static final int MAX_LEVEL_0_FILES = 200;

  /** The same for the bytes that compactions have left to do. */
  private static final long MAX_PENDING_BYTES = 256L << 30;

  /**
   * The system reads files in pages. A block that would lie across two of them is moved to the next
   * page, if that wastes at most one part in {@link #PADDING_PARTS} of a page.
   */
  private static final int PAGE_BYTES = 4 << 10;

  private static final int PADDING_PARTS = 16;

  /** Covers the checksum that follows a block, so that both fit into a page. */
  private static final int BLOCK_TRAILER_BYTES = 8;

  /** Only one entry in so many of an index has its whole key. */
  private static final int INDEX_RESTART_ENTRIES = 8;

  private RocksOptions() {}

  public static DBOptions db(StoreOptions options, WriteBufferManager writeBuffers) {
    return new DBOptions()
        .setCreateIfMissing(true)
        .setCreateMissingColumnFamilies(true)
        .setAtomicFlush(true)
        .setWriteBufferManager(writeBuffers)
        .setMaxOpenFiles(options.maxOpenFiles())
        .setTableCacheNumshardbits(1) // each part of that cache rounds its limit up
        .setMaxBackgroundJobs(options.backgroundJobs())
        .setMaxSubcompactions(Math.max(1, options.backgroundJobs() / 2))
        .setAvoidUnnecessaryBlockingIO(true)
        .setAvoidFlushDuringShutdown(true) // close() flushes first, to detect a failure
        .setBytesPerSync(1 << 20)
        .setMaxManifestFileSize(MANIFEST_FILE_BYTES)
        .setManifestPreallocationSize(MANIFEST_PREALLOCATED_BYTES)
        .setInfoLogLevel(InfoLogLevel.WARN_LEVEL) // at INFO, the file LOG has keys
        .setMaxLogFileSize(LOG_FILE_BYTES)
        .setKeepLogFileNum(LOG_FILES);
  }

  /** RocksDB can change these options of an open store, but its Java builder has no setter. */
  public static MutableColumnFamilyOptions indexes(boolean partitions, boolean pins) {
    String index = partitions ? "kTwoLevelIndexSearch" : "kBinarySearch";
    try {
      Constructor<MutableColumnFamilyOptions> ofText =
          MutableColumnFamilyOptions.class.getDeclaredConstructor(String[].class, String[].class);
      ofText.setAccessible(true);
      return ofText.newInstance(
          new String[] {"block_based_table_factory"},
          new String[] {
            "{index_type=%s;partition_filters=%s;metadata_cache_options={unpartitioned_pinning=%s}}"
                .formatted(index, partitions, pins ? "kAll" : "kFallback")
          });
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("this version of RocksDB is not supported", e);
    }
  }

  /**
   * @param partitions see {@code TableIndexes}
   */
  public static ColumnFamilyOptions family(StoreOptions options, Cache cache, boolean partitions) {
    BlockBasedTableConfig table =
        new BlockBasedTableConfig()
            .setBlockCache(cache)
            .setBlockSize(options.blockBytes() - BLOCK_TRAILER_BYTES)
            .setSuperBlockAlignmentSize(PAGE_BYTES)
            .setSuperBlockAlignmentSpaceOverheadRatio(PADDING_PARTS)
            .setIndexBlockRestartInterval(INDEX_RESTART_ENTRIES)
            .setEnableIndexCompression(false) // read hints search an index in place
            .setFormatVersion(TABLE_FORMAT)
            .setChecksumType(ChecksumType.kXXH3)
            .setCacheIndexAndFilterBlocks(true)
            .setCacheIndexAndFilterBlocksWithHighPriority(true)
            .setPinL0FilterAndIndexBlocksInCache(true);
    if (partitions) {
      table.setIndexType(IndexType.kTwoLevelIndexSearch).setPartitionFilters(true);
    }
    if (options.bloomBitsPerKey() == 0) {
      return family(options, table);
    }
    try (BloomFilter filter = new BloomFilter(options.bloomBitsPerKey())) {
      return family(options, table.setFilterPolicy(filter));
    }
  }

  private static ColumnFamilyOptions family(StoreOptions options, BlockBasedTableConfig table) {
    // This has no setter in Java. The same for blocks would hash every key of each block that a get
    // loads, to protect a copy that is no more at risk than a cached row.
    Properties protection = new Properties();
    protection.setProperty("memtable_protection_bytes_per_key", "8");
    ColumnFamilyOptions family = ColumnFamilyOptions.getColumnFamilyOptionsFromProps(protection);
    if (family == null) {
      throw new IllegalStateException("RocksDB does not know the options " + protection);
    }
    return family
        .setTableFormatConfig(table)
        .setWriteBufferSize(options.writeBufferBytes())
        .setArenaBlockSize(WRITE_BUFFER_STEP_BYTES)
        .setMaxWriteBufferNumber(options.writeBufferNumber())
        .setMemtableMaxRangeDeletions(MAX_RANGE_DELETES_IN_MEMORY)
        .setLevelCompactionDynamicLevelBytes(true)
        .setLevel0SlowdownWritesTrigger(MAX_LEVEL_0_FILES)
        .setLevel0StopWritesTrigger(MAX_LEVEL_0_FILES)
        .setSoftPendingCompactionBytesLimit(MAX_PENDING_BYTES)
        .setHardPendingCompactionBytesLimit(MAX_PENDING_BYTES)
        .setMaxBytesForLevelBase(FEW_FILES * options.writeBufferBytes())
        .setCompressionPerLevel(compression(options.compressionByLevel()));
  }

  private static List<CompressionType> compression(List<StoreOptions.Compression> byLevel) {
    List<CompressionType> types = new ArrayList<>();
    for (int level = 0; level < StoreOptions.MAX_LEVELS; level++) {
      types.add(
          switch (byLevel.get(Math.min(level, byLevel.size() - 1))) {
            case NONE -> CompressionType.NO_COMPRESSION;
            case LZ4 -> CompressionType.LZ4_COMPRESSION;
            case ZSTD -> CompressionType.ZSTD_COMPRESSION;
          });
    }
    return types;
  }
}
