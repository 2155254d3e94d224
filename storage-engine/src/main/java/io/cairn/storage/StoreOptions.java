package io.cairn.storage;

import java.util.List;

/**
 * Options for the files and memory of stores, checked on creation. Reasons for the defaults:
 * docs/internals/decisions/0001-rocksdb-options.md.
 *
 * @param blockCacheBytes node-wide: memory for blocks read from files, shared by all stores
 * @param writeBuffersBytes node-wide: memory for data that is not yet in files; above it, stores
 *     flush early
 * @param writeBufferBytes per store: memory filled between two flushes. A restart after a crash
 *     replays this much from the log.
 * @param writeBufferNumber per store: write buffers being filled or flushed at once; if all are
 *     full, the store is BUSY
 * @param blockBytes size of a data block in a file, before compression
 * @param compressionByLevel compression by level, newest first; the last entry also applies to all
 *     further levels
 * @param bloomBitsPerKey memory for filters that save reads of absent keys; 0 for no filter
 * @param maxOpenFiles per store: files kept open; -1 for all of them
 * @param backgroundJobs per store: flushes and compactions at once; all stores share the threads
 */
public record StoreOptions(
    long blockCacheBytes,
    long writeBuffersBytes,
    long writeBufferBytes,
    int writeBufferNumber,
    int blockBytes,
    List<Compression> compressionByLevel,
    int bloomBitsPerKey,
    int maxOpenFiles,
    int backgroundJobs) {

  /** Compression of the blocks of a level. */
  public enum Compression {
    NONE,
    /** Fast to read and write. */
    LZ4,
    /** Smaller, and several times slower to read. */
    ZSTD
  }

  private static final long KIB = 1024;
  private static final long MIB = 1024 * KIB;
  private static final long GIB = 1024 * MIB;

  public static final int MAX_LEVELS = 7;

  public StoreOptions {
    compressionByLevel = List.copyOf(compressionByLevel);
    check("blockCacheBytes", blockCacheBytes, MIB, 1024 * GIB);
    check("writeBuffersBytes", writeBuffersBytes, MIB, 1024 * GIB);
    check("writeBufferBytes", writeBufferBytes, 64 * KIB, GIB);
    check("writeBufferNumber", writeBufferNumber, 2, 64);
    check("blockBytes", blockBytes, KIB, 4 * MIB);
    check("levels in compressionByLevel", compressionByLevel.size(), 1, MAX_LEVELS);
    check("bloomBitsPerKey", bloomBitsPerKey, 0, 64);
    check("backgroundJobs", backgroundJobs, 1, 256);
    if (maxOpenFiles != -1) {
      check("maxOpenFiles", maxOpenFiles, 16, Integer.MAX_VALUE);
    }
    if (writeBuffersBytes < writeBufferBytes) {
      throw new IllegalArgumentException(
          "writeBuffersBytes is "
              + writeBuffersBytes
              + ", less than writeBufferBytes with "
              + writeBufferBytes
              + "; a store would flush before its buffer is full");
    }
  }

  public static StoreOptions defaults() {
    int processors = Runtime.getRuntime().availableProcessors();
    return new StoreOptions(
        256 * MIB,
        256 * MIB,
        32 * MIB,
        6,
        (int) (4 * KIB),
        List.of(Compression.LZ4),
        10,
        2000,
        Math.clamp(processors, 3, 8)); // 3 are one flush and two compactions
  }

  public StoreOptions withWriteBufferBytes(long bytes) {
    return new StoreOptions(
        blockCacheBytes,
        writeBuffersBytes,
        bytes,
        writeBufferNumber,
        blockBytes,
        compressionByLevel,
        bloomBitsPerKey,
        maxOpenFiles,
        backgroundJobs);
  }

  private static void check(String name, long value, long least, long most) {
    if (value < least || value > most) {
      throw new IllegalArgumentException(
          name + " is " + value + ", it must be between " + least + " and " + most);
    }
  }
}
