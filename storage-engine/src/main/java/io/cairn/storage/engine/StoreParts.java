package io.cairn.storage.engine;

import io.cairn.files.DurableFiles;
import io.cairn.storage.StoreException;
import io.cairn.storage.StoreException.Category;
import io.cairn.storage.StoreOptions;
import io.cairn.storage.cache.StoreRows;
import io.cairn.storage.compaction.CompactionBacklog;
import io.cairn.storage.compaction.CompactionLimiter;
import io.cairn.storage.compaction.Level0Policy;
import io.cairn.storage.compaction.SpaceReclaimer;
import io.cairn.storage.db.Closer;
import io.cairn.storage.db.RocksHandles;
import io.cairn.storage.db.RocksOptions;
import io.cairn.storage.format.RocksDbBatch;
import io.cairn.storage.hint.ReadHints;
import io.cairn.storage.read.KeyReader;
import io.cairn.storage.read.OpenCursors;
import io.cairn.storage.read.ReadCost;
import io.cairn.storage.read.TombstoneGaps;
import io.cairn.storage.table.StoreFolder;
import io.cairn.storage.table.TableIndexes;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.DBOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/**
 * The components of an open {@code RocksDbStore}. Creates and connects them, passes each write
 * batch to those that must see it, and frees them in the order that RocksDB needs: cursors, column
 * families, database, options.
 */
final class StoreParts {
  /** Beside a batch of this size, one more call of RocksDB costs nothing. */
  private static final int LARGE_BATCH_BYTES = 128 << 10;

  final RocksHandles handles;
  final TableIndexes indexes;
  final StoreRows rows;
  final ReadHints hints;
  final KeyReader reader;
  final OpenCursors cursors;
  final Level0Policy shape;
  final CompactionLimiter limiter;
  final SpaceReclaimer reclaimer;
  final CompactionBacklog backlog;

  private final TombstoneGaps gaps;
  private final Closer closer;

  /**
   * @param compacts false if compactions wait for {@link RocksHandles#startCompactions}
   */
  static StoreParts open(
      Path path, StoreOptions options, StoreResources resources, int tableFiles, boolean compacts) {
    Closer closer = new Closer();
    try {
      DurableFiles.createDirectory(path);
      StoreFolder.check(path);
      return new StoreParts(path, options, resources, tableFiles, compacts, closer);
    } catch (RocksDBException e) {
      closer.close();
      throw StoreVerifier.openFailed(path, e);
    } catch (IOException e) {
      closer.close();
      throw new StoreException(
          Category.FAILED, "store " + path + ": its folder cannot be used: " + e, e);
    } catch (RuntimeException e) {
      closer.close();
      throw e;
    }
  }

  private StoreParts(
      Path path,
      StoreOptions options,
      StoreResources resources,
      int tableFiles,
      boolean compacts,
      Closer closer)
      throws RocksDBException {
    this.closer = closer;
    DBOptions dbOptions =
        closer.own(resources.use((_, buffers) -> RocksOptions.db(options, buffers)));
    long storeBytes = bytesIn(path);
    indexes = closer.own(new TableIndexes(options, resources.indexTotals, storeBytes));
    boolean partitions = indexes.isPartitioned();
    ColumnFamilyOptions metaOptions =
        closer.own(resources.use((cache, _) -> RocksOptions.family(options, cache, partitions)));
    metaOptions.setDisableAutoCompactions(!compacts);
    ColumnFamilyOptions dataOptions = closer.own(new ColumnFamilyOptions(metaOptions));
    ReadCost readCost = new ReadCost();
    shape = new Level0Policy(options, readCost, storeBytes);
    shape.begin(dataOptions);
    limiter = new CompactionLimiter(options, resources::holdsCompactions, storeBytes, dataOptions);

    handles = new RocksHandles(path, dbOptions, dataOptions, metaOptions, tableFiles, closer);
    rows = new StoreRows(resources.rows);
    hints =
        closer.own(
            new ReadHints(handles.db, handles.data, resources.hintMemory, handles::maxTableFiles));
    reader = new KeyReader(handles, rows, hints, readCost);
    gaps = new TombstoneGaps(handles, resources::gapsBytesOfAStore);
    cursors = new OpenCursors(handles, gaps, readCost);
    reclaimer = closer.own(new SpaceReclaimer(handles, limiter));
    backlog = new CompactionBacklog(handles, shape, options.writeBufferBytes());
    resources.openStores.incrementAndGet();
    closer.<AutoCloseable>own(resources.openStores::decrementAndGet);
  }

  private static long bytesIn(Path folder) {
    File[] files = folder.toFile().listFiles();
    return files == null ? 0 : Arrays.stream(files).mapToLong(File::length).sum();
  }

  /**
   * Writes a batch, and keeps the row cache and the tombstone gaps consistent with it. Call it
   * after {@link RocksHandles#enter}.
   */
  void write(RocksDbBatch batch, long appliedOffset) throws RocksDBException {
    try (WriteBatch nativeBatch = new WriteBatch(batch.seal(appliedOffset))) {
      boolean isWritten = false;
      try {
        rows.beforeWrite(batch);
        gaps.beforeWrite(batch);
        handles.write(nativeBatch, batch.sizeBytes());
        isWritten = true;
      } finally {
        gaps.afterWrite();
        rows.afterWrite(batch, isWritten);
      }
    }
    if (batch.sizeBytes() >= LARGE_BATCH_BYTES) {
      checkWriteMemory();
    }
    if (!batch.deletedRanges().isEmpty()) {
      batch.deletedRanges().forEach(reclaimer::onDeleted);
    }
  }

  /**
   * When the shared write memory is used up, RocksDB flushes the next store that is written,
   * however little that holds. After a large batch, an empty write makes it this store.
   */
  private void checkWriteMemory() {
    try {
      handles.refuseAfterBackgroundError();
    } catch (RocksDBException stopped) {
      // The batch is applied, and the next one meets the same error.
    }
  }

  /**
   * @param last runs when all calls have ended, before the database is closed
   */
  void close(Runnable last) {
    if (handles.tryEnter()) {
      reclaimer.cancel();
      handles.exit();
    }
    if (handles.closeAndWait()) {
      try (closer) {
        cursors.freeAll();
        last.run();
      }
    }
  }
}
