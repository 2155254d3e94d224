package io.cairn.storage;

import io.cairn.storage.StoreException.Category;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/** Refuses a folder that this process cannot open as a store, before RocksDB touches it. */
final class StoreFolder {
  private static final Pattern WRITER = Pattern.compile("rocksdb_version=(\\d+)\\.(\\d+)\\.\\d+");

  private StoreFolder() {}

  static void check(Path path) throws IOException, RocksDBException {
    if (Files.notExists(path.resolve("CURRENT"))) {
      checkHasNoTables(path);
      return;
    }
    checkCurrent(path);
    checkWriter(path);
    checkFamilies(path);
  }

  /** Refuses a file CURRENT that names no manifest. RocksDB does not report that as damage. */
  static void checkCurrent(Path path) throws IOException {
    String named = Files.readString(path.resolve("CURRENT"), StandardCharsets.ISO_8859_1).trim();
    if (!named.matches("MANIFEST-[0-9]+") || Files.notExists(path.resolve(named))) {
      throw new StoreException(
          Category.CORRUPTION,
          "store " + path + ": the file CURRENT is damaged, or its manifest is missing");
    }
  }

  /**
   * Refuses a folder that has table files but no file CURRENT. RocksDB would create a new store and
   * delete the table files.
   */
  private static void checkHasNoTables(Path path) throws IOException {
    try (DirectoryStream<Path> tables = Files.newDirectoryStream(path, "*.sst")) {
      if (tables.iterator().hasNext()) {
        throw new StoreException(
            Category.CORRUPTION, "store " + path + ": the file CURRENT is missing");
      }
    }
  }

  /**
   * Refuses a store that a newer RocksDB has written. An older one would report its files as
   * damaged, some of them only when they are read.
   */
  private static void checkWriter(Path path) throws IOException {
    RocksDB.Version own = RocksDB.rocksdbVersion();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(path, "OPTIONS-*")) {
      for (Path file : files) {
        Matcher writer = WRITER.matcher(Files.readString(file, StandardCharsets.ISO_8859_1));
        if (writer.find()
            && Arrays.compare(
                    new int[] {own.getMajor(), own.getMinor()},
                    new int[] {
                      Integer.parseInt(writer.group(1)), Integer.parseInt(writer.group(2))
                    })
                < 0) {
          throw new StoreException(
              Category.FAILED,
              "store "
                  + path
                  + ": rocksdbjni "
                  + own
                  + " is too old for this store; use "
                  + writer.group().replaceFirst(".*=", "")
                  + " or a newer one");
        }
      }
    }
  }

  private static void checkFamilies(Path path) throws RocksDBException {
    List<String> found = new ArrayList<>();
    try (Options options = new Options()) {
      for (byte[] name : RocksDB.listColumnFamilies(options, path.toString())) {
        found.add(new String(name, StandardCharsets.UTF_8));
      }
    }
    List<String> known =
        List.of(
            new String(RocksDB.DEFAULT_COLUMN_FAMILY, StandardCharsets.UTF_8),
            StoreFormat.META_FAMILY);
    // A missing column family is accepted: the creation of the store was interrupted.
    if (!known.containsAll(found)) {
      throw new StoreException(
          Category.FAILED,
          "store "
              + path
              + ": it holds the column families "
              + found
              + ", this version knows "
              + known
              + "; it was written by a newer version or by another program");
    }
  }
}
