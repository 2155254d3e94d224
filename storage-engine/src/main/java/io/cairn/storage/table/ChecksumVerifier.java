package io.cairn.storage.table;

import io.cairn.storage.StoreException;
import io.cairn.storage.db.RocksHandles;
import io.cairn.storage.db.StoreErrors;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.LRUCache;
import org.rocksdb.Options;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;

/**
 * Reads a store's files again, bypassing every cache, and verifies the checksum of every block.
 * Enters the {@link RocksHandles} for one file at a time, so that closing the store need not wait
 * for all files.
 */
public record ChecksumVerifier(RocksHandles handles, Path directory) {
  private static final long CACHE_BYTES = 64 << 10;

  /** Returns the size of the file, or 0 if a compaction has replaced it. */
  public long verify(String name) {
    Path file = directory.resolve(name);
    handles.enter();
    try {
      read(file);
      return file.toFile().length();
    } catch (RocksDBException e) {
      if (!liveFiles().contains(name)) {
        return 0;
      }
      throw Files.notExists(file)
          ? missing(file)
          : handles.errors.noted(new StoreErrors("file " + file).of("verify", e));
    } finally {
      handles.exit();
    }
  }

  /** Checks that the files would open at this offset or a later one. */
  public void verifyManifest(long flushedOffset) {
    handles.enter();
    try {
      handles.db.disableFileDeletions();
      try {
        StoreFolder.maybeRenewCurrent(directory);
        StoreFolder.checkCurrent(directory);
        long found = CheckpointReader.readLive(directory);
        if (found < flushedOffset) {
          throw handles.errors.corruption(
              "its MANIFEST ends at offset " + found + ", not " + flushedOffset);
        }
      } finally {
        handles.db.enableFileDeletions();
      }
    } catch (RocksDBException e) { // RocksDB also reports damage if it has run out of descriptors.
      throw String.valueOf(e.getMessage()).contains("While open")
          ? new StoreException(
              StoreException.Category.FAILED, "store " + directory + ": " + e.getMessage(), e)
          : handles.errors.of("verify", e);
    } catch (StoreException e) {
      throw handles.errors.noted(e);
    } catch (IOException e) {
      throw new StoreException(StoreException.Category.FAILED, "store " + directory + ": " + e, e);
    } finally {
      handles.exit();
    }
  }

  /**
   * RocksDB's own check skips the partitions of a filter. A reader that has a filter policy and a
   * cache loads them all when it opens the table, and so verifies them. Any Bloom policy will do.
   */
  public static void read(Path table) throws RocksDBException {
    try (BloomFilter filter = new BloomFilter();
        LRUCache cache = new LRUCache(CACHE_BYTES, 0);
        Options options =
            new Options()
                .setTableFormatConfig(
                    new BlockBasedTableConfig().setFilterPolicy(filter).setBlockCache(cache));
        SstFileReader reader = new SstFileReader(options)) {
      reader.open(table.toString());
      reader.verifyChecksum();
    }
  }

  /** Throws if a file is gone. RocksDB reports that like any other error of the system. */
  public void checkPresent() {
    for (String name : liveFiles()) {
      if (Files.notExists(directory.resolve(name)) && liveFiles().contains(name)) {
        throw missing(directory.resolve(name));
      }
    }
  }

  private StoreException missing(Path file) {
    return handles.errors.corruption("file " + file + " is missing");
  }

  public List<String> liveFiles() {
    return handles.call("listing its files", handles.db::getLiveFilesMetaData).stream()
        .map(file -> String.valueOf(Path.of(file.fileName()).getFileName()))
        .sorted()
        .toList();
  }
}
