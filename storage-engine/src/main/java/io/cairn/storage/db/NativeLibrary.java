package io.cairn.storage.db;

import io.cairn.files.DurableFiles;
import io.cairn.storage.StoreException;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.rocksdb.NativeLibraryLoader;
import org.rocksdb.RocksDB;

/**
 * Loads RocksDB's native library from java.library.path if it is there, as in the distribution.
 * Otherwise extracts it from its jar into the temporary folder.
 *
 * <p>RocksDB's own loader leaves 17 MB in the temporary folder when the process is killed. This
 * class deletes the file right after loading it, if the system allows that.
 */
public final class NativeLibrary {
  private static final String PREFIX = "cairn-rocksdb";

  /** A younger copy may be about to be loaded by another process. */
  private static final long LEFT_AFTER_MILLIS = 600_000;

  private static boolean loaded;

  private NativeLibrary() {}

  public static synchronized void load() {
    if (loaded) {
      return;
    }
    Path directory = newDirectoryOrNull();
    if (directory != null && DurableFiles.hasWindowsRules()) {
      deleteLeftCopies(directory.resolveSibling(""));
    }
    try {
      NativeLibraryLoader.getInstance()
          .loadLibrary(directory == null ? null : directory.toString());
      RocksDB.loadLibrary();
      loaded = true;
    } catch (IOException | RuntimeException | UnsatisfiedLinkError e) {
      throw new StoreException(
          StoreException.Category.FAILED,
          "RocksDB's native library cannot be loaded ("
              + e.getMessage()
              + "); "
              + cure(String.valueOf(e.getMessage())),
          e);
    } finally {
      delete(directory);
    }
  }

  /** Returns the advice for an error of the system's loader. */
  static String cure(String error) {
    if (error.contains("libstdc++") || error.contains("libgcc_s")) {
      return "install the C++ runtime: `apk add libstdc++` on Alpine, libstdc++6 on Debian";
    }
    if (error.contains("Can't find dependent libraries")) {
      return "install the Microsoft Visual C++ Redistributable for x64";
    }
    if (error.contains("Illegal native access")) {
      return "start java with --enable-native-access=ALL-UNNAMED";
    }
    return "put it on java.library.path, or set java.io.tmpdir to a folder in which files may be"
        + " created and executed";
  }

  /** Returns null if there is no usable temporary folder. Only the library in the jar needs one. */
  private static @Nullable Path newDirectoryOrNull() {
    try {
      return Files.createTempDirectory(PREFIX);
    } catch (IOException e) {
      return null;
    }
  }

  /** Windows keeps a library's file until its process has ended, so a later process deletes it. */
  static void deleteLeftCopies(Path temporary) {
    try (DirectoryStream<Path> copies = Files.newDirectoryStream(temporary, PREFIX + "[0-9]*")) {
      for (Path copy : copies) {
        if (System.currentTimeMillis() - copy.toFile().lastModified() > LEFT_AFTER_MILLIS
            && copy.resolve("librocksdbjni-win64.dll").toFile().delete()) {
          Files.delete(copy);
        }
      }
    } catch (IOException | DirectoryIteratorException left) {
      // The next process tries again.
    }
  }

  /** Deletes the file of a loaded library, if the system allows it, and otherwise at exit. */
  private static void delete(@Nullable Path directory) {
    if (directory == null) {
      return;
    }
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
      for (Path file : files) {
        Files.delete(file);
      }
      Files.delete(directory);
    } catch (IOException e) {
      // RocksDB's loader has already marked the file for deletion at exit.
      directory.toFile().deleteOnExit();
    }
  }
}
