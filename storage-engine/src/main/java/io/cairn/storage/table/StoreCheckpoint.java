package io.cairn.storage.table;

import io.cairn.files.DurableFiles;
import io.cairn.storage.StoreException;
import io.cairn.storage.StoreException.Category;
import io.cairn.storage.db.RocksHandles;
import io.cairn.storage.db.StoreErrors;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.rocksdb.Checkpoint;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * Makes a consistent copy of a store's files. It shares them by hard links where it can. Use it
 * between {@link RocksHandles#enter} and {@link RocksHandles#exit}.
 */
public final class StoreCheckpoint {
  private static final String CURRENT = "CURRENT";

  private StoreCheckpoint() {}

  public static void make(RocksHandles handles, Path store, Path target)
      throws RocksDBException, IOException {
    handles.refuseAfterBackgroundError(); // a checkpoint begins with a flush
    try (Checkpoint checkpoint = Checkpoint.create(handles.db)) {
      try {
        checkpoint.createCheckpoint(target.toString());
      } catch (RocksDBException failed) {
        if (!String.valueOf(failed.getMessage()).contains(store + "/OPTIONS-")) {
          throw failed;
        }
        handles.renewOptionsFile();
        checkpoint.createCheckpoint(target.toString());
      }
    } catch (RocksDBException failed) {
      // RocksDB copies by itself only between file systems, not where links are forbidden.
      if (StoreErrors.category(failed) != Category.FAILED
          || Files.exists(target)
          || canLink(store.resolve(CURRENT), target)) {
        throw failed;
      }
      copy(handles, store, target);
    }
  }

  private static boolean canLink(Path existing, Path link) throws IOException {
    try {
      DurableFiles.link(link, existing);
    } catch (IOException | UnsupportedOperationException refused) {
      return false;
    }
    DurableFiles.delete(link);
    return true;
  }

  /** The copy is a store only when it has the file CURRENT, so that comes last. */
  static void copy(RocksHandles handles, Path store, Path target)
      throws RocksDBException, IOException {
    handles.db.disableFileDeletions();
    try {
      RocksDB.LiveFiles live = handles.db.getLiveFiles(true);
      if (live == null) {
        throw new IOException("its files cannot be listed");
      }
      long bytes = 0;
      for (String file : live.files) {
        bytes += Files.size(Path.of(store + file));
      }
      if (Files.getFileStore(store).getUsableSpace() < bytes) {
        throw new StoreException(
            Category.NO_SPACE,
            "store " + store + ": without hard links its copy needs " + (bytes >> 20) + " MiB");
      }
      DurableFiles.createNewDirectory(target);
      String manifest = "";
      for (String file : live.files) {
        String name = file.substring(1); // after the slash
        if (name.startsWith("MANIFEST-")) {
          manifest = name;
          // The manifest grows meanwhile, and then names files that are not in the list.
          copy(store.resolve(name), target.resolve(name), live.manifestFileSize);
        } else if (!name.equals(CURRENT)) {
          copy(store.resolve(name), target.resolve(name), Long.MAX_VALUE);
        }
      }
      DurableFiles.write(target.resolve(CURRENT), manifest + "\n");
      DurableFiles.fsyncDirectory(target.resolve(".."));
    } finally {
      handles.db.enableFileDeletions();
    }
  }

  private static void copy(Path from, Path file, long mostBytes) throws IOException {
    DurableFiles.copy(from, file);
    try (FileChannel channel = DurableFiles.open(file, StandardOpenOption.WRITE)) {
      channel.truncate(mostBytes).force(true);
    }
  }
}
