package io.cairn.storage.table;

import io.cairn.storage.StoreOptions;
import io.cairn.storage.db.RocksHandles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import org.rocksdb.LevelMetaData;
import org.rocksdb.SstFileMetaData;

/** The table files of a store's data at one moment, and which of them a compaction would take. */
public final class Levels {
  public static final int LAST_LEVEL = StoreOptions.MAX_LEVELS - 1;

  private static final Comparator<byte[]> KEYS = Arrays::compareUnsigned;

  private final List<LevelMetaData> levels;

  /** Call it between {@link RocksHandles#enter} and {@link RocksHandles#exit}. */
  public Levels(RocksHandles handles) {
    levels = handles.db.getColumnFamilyMetaData(handles.data).levels();
  }

  /** Returns level 0 with its newest file first, and any other level in the order of its keys. */
  public List<SstFileMetaData> in(int level) {
    return levels.get(level).files();
  }

  /** Returns the files of a level that may have keys from {@code first} to {@code last}. */
  public List<SstFileMetaData> between(int level, byte[] first, byte[] last) {
    return in(level).stream()
        .filter(file -> KEYS.compare(file.smallestKey(), last) <= 0)
        .filter(file -> KEYS.compare(first, file.largestKey()) <= 0)
        .toList();
  }

  /** Returns the input of a compaction that takes files from their level to a deeper one. */
  public List<SstFileMetaData> input(List<SstFileMetaData> files, int level, int outputLevel) {
    List<SstFileMetaData> input = new ArrayList<>(files);
    for (int below = level + 1; below <= outputLevel && !files.isEmpty(); below++) {
      byte[] first = input.stream().map(SstFileMetaData::smallestKey).min(KEYS).orElseThrow();
      byte[] last = input.stream().map(SstFileMetaData::largestKey).max(KEYS).orElseThrow();
      input.addAll(between(below, first, last));
    }
    return input;
  }

  /**
   * Returns the largest input of the compactions that RocksDB may start: all of level 0, or one
   * file of another level, with the files below. The compactions under way have their space.
   */
  public long largestInputBytes() {
    long largest = idleBytes(input(in(0), 0, nextLevel(0)));
    for (int level = 1; level < LAST_LEVEL; level++) {
      for (SstFileMetaData file : in(level)) {
        largest = Math.max(largest, idleBytes(input(List.of(file), level, nextLevel(level))));
      }
    }
    return largest;
  }

  /** Returns the next deeper level that has files, or the last. */
  public int nextLevel(int level) {
    int next = level + 1;
    while (next < LAST_LEVEL && in(next).isEmpty()) {
      next++;
    }
    return next;
  }

  public boolean isBeingCompacted() {
    return levels.stream()
        .flatMap(level -> level.files().stream())
        .anyMatch(SstFileMetaData::beingCompacted);
  }

  /**
   * True if this file of the last level covers the key range of a file in a higher level, and a
   * level between the two has files. RocksDB would delete both together, although the higher file
   * may hide values in the levels between.
   */
  public boolean enclosesHighFile(SstFileMetaData last) {
    return IntStream.range(1, LAST_LEVEL)
        .filter(level -> nextLevel(level) < LAST_LEVEL)
        .mapToObj(this::in)
        .flatMap(List::stream)
        .anyMatch(file ->
            KEYS.compare(last.smallestKey(), file.smallestKey()) <= 0
                && KEYS.compare(file.largestKey(), last.largestKey()) <= 0);
  }

  /** Returns the size of the files of a level that have further hard links. */
  public long sharedBytes(int level) {
    return bytes(in(level).stream().filter(Levels::isShared).toList());
  }

  private static boolean isShared(SstFileMetaData file) {
    try {
      return (Integer) Files.getAttribute(Path.of(file.path(), file.fileName()), "unix:nlink") > 1;
    } catch (IOException | UnsupportedOperationException unknown) {
      return false;
    }
  }

  private static long idleBytes(List<SstFileMetaData> files) {
    return bytes(files.stream().filter(file -> !file.beingCompacted()).toList());
  }

  public static long bytes(List<SstFileMetaData> files) {
    return files.stream().mapToLong(SstFileMetaData::size).sum();
  }
}
