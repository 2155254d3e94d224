package io.cairn.storage;

import io.cairn.files.DurableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.DBOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/** Reads the applied offset of a checkpoint, which proves that it can be opened. */
final class CheckpointReader {

  /**
   * Limits the open files. Without a limit RocksDB reads the index of every file, and calls to a
   * shard that is being divided would wait for that.
   */
  private static final int OPEN_FILES = 20;

  private CheckpointReader() {}

  static long appliedOffset(Path directory) throws RocksDBException, IOException {
    List<ColumnFamilyDescriptor> families =
        List.of(
            new ColumnFamilyDescriptor(RocksDB.DEFAULT_COLUMN_FAMILY),
            new ColumnFamilyDescriptor(StoreFormat.META_FAMILY.getBytes(StandardCharsets.UTF_8)));
    List<ColumnFamilyHandle> handles = new ArrayList<>();
    try (DBOptions options =
            new DBOptions().setMaxOpenFiles(OPEN_FILES).setSkipStatsUpdateOnDbOpen(true);
        RocksDB copy = RocksDB.openReadOnly(options, directory.toString(), families, handles)) {
      try {
        byte[] value = copy.get(handles.get(1), StoreFormat.APPLIED_KEY);
        return value == null ? 0 : (long) StoredValue.LONG.get(value, 0);
      } finally {
        handles.forEach(ColumnFamilyHandle::close);
      }
    } finally {
      families.forEach(family -> family.getOptions().close());
      deleteInfoLogs(directory);
    }
  }

  /**
   * Deletes RocksDB's info logs, which are not part of the copy. Even a read-only open writes such
   * a log.
   */
  private static void deleteInfoLogs(Path directory) throws IOException {
    try (DirectoryStream<Path> logs = Files.newDirectoryStream(directory, "LOG*")) {
      for (Path log : logs) {
        DurableFiles.delete(log);
      }
    }
  }
}
