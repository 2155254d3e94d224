package io.cairn.storage.table;

import io.cairn.files.DurableFiles;
import io.cairn.storage.StoreException;
import io.cairn.storage.StoreException.Category;
import io.cairn.storage.format.StoreFormat;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks a store's folder before RocksDB opens it, and refuses one that is damaged or that a newer
 * version wrote. RocksDB would misreport some of these cases, or delete the table files. Damaged
 * files that hold no data, such as CURRENT, are repaired.
 */
public final class StoreFolder {
  private static final Pattern WRITER =
      Pattern.compile("rocksdb_version=(\\d{1,9})\\.(\\d{1,9})\\.\\d+");

  private static final Logger LOG = LoggerFactory.getLogger(StoreFolder.class);

  private StoreFolder() {}

  public static void check(Path path) throws IOException, RocksDBException {
    maybeRenewCurrent(path);
    if (Files.notExists(path.resolve("CURRENT"))) {
      if (hasTables(path)) { // RocksDB would create a new store, and delete the table files
        throw new StoreException(
            Category.CORRUPTION, "store " + path + ": the file CURRENT is missing");
      }
      return;
    }
    checkCurrent(path);
    if (textOf(path.resolve("IDENTITY")).isEmpty()) {
      DurableFiles.delete(path.resolve("IDENTITY")); // RocksDB takes it from the manifest
    }
    checkWriter(path);
    checkFamilies(path);
  }

  public static List<Path> files(Path path, String glob) throws IOException {
    PathMatcher matcher = path.getFileSystem().getPathMatcher("glob:" + glob);
    return DurableFiles.list(path).stream()
        .filter(file -> matcher.matches(file.getFileName()))
        .toList();
  }

  public static boolean hasTables(Path path) throws IOException {
    return !files(path, "*.sst").isEmpty();
  }

  /** Returns no text if the file is missing or has a bad sector. */
  public static String textOf(Path file) throws IOException {
    try {
      return Files.notExists(file)
          ? ""
          : new String(DurableFiles.readSmall(file), StandardCharsets.ISO_8859_1);
    } catch (FileSystemException | ClosedChannelException notRead) {
      throw notRead;
    } catch (IOException unreadable) {
      return "";
    }
  }

  /** The file CURRENT only names the manifest, and there are two of those only for a moment. */
  static void maybeRenewCurrent(Path path) throws IOException {
    if (!namesManifest(path) && hasTables(path)) {
      List<Path> manifests = files(path, "MANIFEST-*[0-9]");
      if (manifests.size() == 1) {
        DurableFiles.write(path.resolve("CURRENT"), manifests.getFirst().getFileName() + "\n");
        LOG.warn("store {}: the file CURRENT was damaged or missing, and was made anew", path);
      }
    }
  }

  private static boolean namesManifest(Path path) throws IOException {
    String named = textOf(path.resolve("CURRENT"));
    return named.matches("MANIFEST-[0-9]+\n") && !Files.notExists(path.resolve(named.trim()));
  }

  /** Refuses a file CURRENT that names no manifest. RocksDB does not report that as damage. */
  public static void checkCurrent(Path path) throws IOException {
    if (!namesManifest(path)) {
      throw new StoreException(
          Category.CORRUPTION,
          "store " + path + ": the file CURRENT is damaged, or its manifest is missing");
    }
  }

  /**
   * Refuses a store that a newer RocksDB has written. An older one would report its files as
   * damaged, some of them only when they are read. OPTIONS files have no checksum, so their claim
   * counts only if the store is indeed unreadable.
   */
  private static void checkWriter(Path path) throws IOException {
    RocksDB.Version own = RocksDB.rocksdbVersion();
    for (Path file : files(path, "OPTIONS-*")) {
      Matcher writer = WRITER.matcher(textOf(file));
      if (writer.find() && isNewer(writer, own)) {
        if (!isReadable(path)) {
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
        DurableFiles.delete(file); // each opening writes a new one
      }
    }
  }

  private static boolean isNewer(Matcher writer, RocksDB.Version own) {
    int[] version = {Integer.parseInt(writer.group(1)), Integer.parseInt(writer.group(2))};
    return Arrays.compare(version, new int[] {own.getMajor(), own.getMinor()}) > 0;
  }

  private static boolean isReadable(Path path) {
    try {
      CheckpointReader.read(path.toAbsolutePath(), true);
      return true;
    } catch (RocksDBException unreadable) {
      return false;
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
