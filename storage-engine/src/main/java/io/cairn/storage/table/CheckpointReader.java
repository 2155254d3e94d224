package io.cairn.storage.table;

import io.cairn.files.DurableFiles;
import io.cairn.storage.format.StoreFormat;
import io.cairn.storage.format.StoredValue;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.DBOptions;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.Logger;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Status;

/** Reads the applied offset from a store's files, which proves that they can be opened. */
public final class CheckpointReader {

  /**
   * Limits the open files. Without a limit RocksDB reads the index of every file, and calls to a
   * shard that is being divided would wait for that.
   */
  private static final int OPEN_FILES = 20;

  private static final String CUT_SHORT = "its MANIFEST is damaged or cut short";

  private CheckpointReader() {}

  public static long appliedOffset(Path directory) throws RocksDBException, IOException {
    try {
      return read(directory, false);
    } finally {
      // Even a read-only open writes an info log, which is not part of the copy.
      for (Path log : StoreFolder.files(directory, "LOG*")) {
        DurableFiles.delete(log);
      }
    }
  }

  /**
   * Returns the applied offset of a store that is not open, and changes no file.
   *
   * @param readsAll true to decode every record as well
   */
  public static long read(Path directory, boolean readsAll) throws RocksDBException {
    return read(directory, readsAll, RocksDB::openReadOnly);
  }

  /**
   * Returns the applied offset in the files of an open store, which must delete none meanwhile.
   *
   * <p>RocksDB leaves a read-only open of such a store undefined, and some versions then delete its
   * newest tables. A secondary instance is made for this. With a logger it needs no folder of its
   * own, so unlike a checkpoint it works on a full disk, and a crash leaves nothing behind.
   */
  static long readLive(Path directory) throws RocksDBException {
    try (Logger silent =
        new Logger(InfoLogLevel.HEADER_LEVEL) {
          @Override
          protected void log(InfoLogLevel level, String message) {}
        }) {
      return read(
          directory,
          false,
          (options, path, families, handles) ->
              RocksDB.openAsSecondary(options.setLogger(silent), path, path, families, handles));
    }
  }

  private interface Opener {
    RocksDB open(
        DBOptions options,
        String path,
        List<ColumnFamilyDescriptor> families,
        List<ColumnFamilyHandle> handles)
        throws RocksDBException;
  }

  private static long read(Path directory, boolean readsAll, Opener opener)
      throws RocksDBException {
    List<ColumnFamilyDescriptor> families =
        List.of(
            new ColumnFamilyDescriptor(RocksDB.DEFAULT_COLUMN_FAMILY),
            new ColumnFamilyDescriptor(StoreFormat.META_FAMILY.getBytes(StandardCharsets.UTF_8)));
    List<ColumnFamilyHandle> handles = new ArrayList<>();
    try (DBOptions options =
            new DBOptions().setMaxOpenFiles(OPEN_FILES).setSkipStatsUpdateOnDbOpen(true);
        RocksDB copy = opener.open(options, directory.toString(), families, handles)) {
      try {
        for (LiveFileMetaData table : copy.getLiveFilesMetaData()) {
          if (Files.notExists(Path.of(directory + table.fileName()))) {
            throw damage("the file " + directory + table.fileName() + " is missing");
          }
        }
        if (copy.getLatestSequenceNumber() != 0
            && copy.get(handles.get(1), StoreFormat.FORMAT_KEY) == null) {
          throw damage(CUT_SHORT);
        }
        for (int i = 0; readsAll && i < handles.size(); i++) {
          try (RocksIterator all = copy.newIterator(handles.get(i))) {
            for (all.seekToFirst(); all.isValid(); all.next()) {}
            all.status();
          }
        }
        byte[] value = copy.get(handles.get(1), StoreFormat.APPLIED_KEY);
        return value == null ? 0 : (long) StoredValue.LONG.get(value, 0);
      } finally {
        handles.forEach(ColumnFamilyHandle::close);
      }
    } catch (RocksDBException e) {
      throw String.valueOf(e.getMessage()).contains("Column family not found")
          ? damage(CUT_SHORT)
          : e;
    } finally {
      families.forEach(family -> family.getOptions().close());
    }
  }

  private static RocksDBException damage(String finding) {
    return new RocksDBException(
        finding, new Status(Status.Code.Corruption, Status.SubCode.None, finding));
  }
}
