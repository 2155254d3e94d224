package io.cairn.storage.engine;

import io.cairn.files.DurableFiles;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.StoreException;
import io.cairn.storage.StoreException.Category;
import io.cairn.storage.db.StoreErrors;
import io.cairn.storage.table.CheckpointReader;
import io.cairn.storage.table.ChecksumVerifier;
import io.cairn.storage.table.StoreFolder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.rocksdb.RocksDBException;

/** Verifies a copy of a store ({@link KeyValueStore#checkpoint}) that is not open. */
public final class StoreVerifier {
  private StoreVerifier() {}

  /**
   * Verifies every block of every file, and that no file is missing.
   *
   * @return the applied offset of the copy
   * @throws StoreException with {@link Category#CORRUPTION} if the copy is damaged
   */
  public static long verify(Path directory) throws IOException {
    StoreFolder.checkCurrent(directory);
    DurableFiles.list(directory).forEach(StoreVerifier::verifyFile);
    return verifyOpens(directory);
  }

  /** Like {@link #verify}, for a copy whose files have each passed {@link #verifyFile}. */
  public static long verifyOpens(Path directory) throws IOException {
    StoreFolder.checkCurrent(directory);
    try {
      return CheckpointReader.read(directory.toAbsolutePath(), false);
    } catch (RocksDBException e) {
      throw new StoreErrors("copy " + directory).of("open", e);
    }
  }

  /**
   * Returns the applied offset at which a closed store would open; 0 if there is none. It changes
   * no data, whereas opening deletes the tables that a damaged manifest no longer names.
   *
   * @throws StoreException if it cannot be opened
   */
  public static long appliedOffset(Path directory) throws IOException {
    if (Files.notExists(directory) || !StoreFolder.hasTables(directory)) {
      return 0;
    }
    try {
      StoreFolder.check(directory);
      return CheckpointReader.read(directory.toAbsolutePath(), false);
    } catch (RocksDBException e) {
      throw openFailed(directory, e);
    }
  }

  /** Explains why RocksDB has not opened a store. */
  static StoreException openFailed(Path path, RocksDBException e) {
    String message = String.valueOf(e.getMessage());
    if (message.contains("lock file") || message.contains("lock hold by")) {
      return new StoreException(
          Category.FAILED, "store " + path + ": it is open already, here or in another process", e);
    }
    StoreException failed = new StoreErrors("store " + path).of("open", e);
    return failed.category() == Category.CORRUPTION && !confirmsDamage(path)
        ? StoreErrors.exception(Category.FAILED, String.valueOf(failed.getMessage()), e)
        : failed;
  }

  /**
   * Double-checks a store that RocksDB has refused as damaged. RocksDB reports the same if it may
   * not read a file, or has run out of descriptors.
   */
  private static boolean confirmsDamage(Path directory) {
    try {
      for (Path file : StoreFolder.files(directory, "{*.sst,MANIFEST-*}")) {
        Files.newInputStream(file).close();
      }
      verify(directory);
      return false;
    } catch (IOException unreadable) {
      return false;
    } catch (StoreException failed) {
      return failed.category() == Category.CORRUPTION;
    }
  }

  /**
   * Verifies every block of a table file. Does nothing for other files: opening the copy checks
   * them.
   *
   * @throws StoreException with {@link Category#CORRUPTION} if the file is damaged
   */
  public static void verifyFile(Path file) {
    if (file.toString().endsWith(".sst")) {
      try {
        ChecksumVerifier.read(file);
      } catch (RocksDBException e) {
        throw new StoreErrors("file " + file.getFileName()).of("verify", e);
      }
    }
  }
}
