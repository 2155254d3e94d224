package io.cairn.backup.stopped;

import io.cairn.files.DurableFiles;
import io.cairn.node.shard.StoreWriter;
import io.cairn.replication.core.log.ReplicaLog.LogFailedException;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.journal.LogInspector;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.StoreException;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;

/**
 * The log and the store of one shard on a {@link StoppedNode}, as the source of a migration. Unlike
 * a salvage, a migration fails if data that it needs is damaged.
 *
 * @param lastEpoch the epoch of the log's last record
 * @param logEndOffset above every version that the replica has
 */
public record StoppedReplica(
    int nodeId, int shard, Path folder, Path journal, long lastEpoch, long logEndOffset) {

  /**
   * Orders the replicas of one shard. Every leader had all that was committed before its epoch. So
   * the last one has all committed writes, if an in-sync replica is among them.
   */
  public static final Comparator<StoppedReplica> OLDEST_FIRST =
      Comparator.comparingLong(StoppedReplica::lastEpoch)
          .thenComparingLong(StoppedReplica::logEndOffset);

  /** With less, a store may be unable to write its buffers. */
  private static final long MIN_FREE_BYTES = 256 << 20;

  static StoppedReplica read(int nodeId, int shard, Path folder, Path journal) throws IOException {
    EndCheck check = new EndCheck();
    LogInspector.Summary log = inspect(folder, journal, check);
    if (check.isDamaged) {
      throw new IOException("The end of the log in " + folder + " is damaged");
    }
    return new StoppedReplica(nodeId, shard, folder, journal, log.lastEpoch(), log.endOffset());
  }

  /** Finds damage that hides where the log ends. Other damage matters only to a replay. */
  private static final class EndCheck implements LogInspector.Visitor {
    private boolean isSealed = true;
    private boolean isDamaged;

    @Override
    public void onSegment(LogInspector.SegmentFound segment) {
      isSealed = segment.sealed();
    }

    @Override
    public void onProblem(LogInspector.Problem problem) {
      isDamaged |= problem.corruption() && !isSealed;
    }
  }

  private static LogInspector.Summary inspect(
      Path folder, Path journal, LogInspector.Visitor visitor) throws IOException {
    try {
      return LogInspector.inspect(folder.resolve("log"), journal, visitor);
    } catch (LogFailedException failed) {
      throw new IOException("A log cannot be read: " + failed.getMessage(), failed);
    }
  }

  /** The size of the store's files. */
  public long storeBytes() throws IOException {
    long bytes = 0;
    for (Path file : storeFiles()) {
      bytes += Files.size(file);
    }
    return bytes;
  }

  /**
   * Copies the store, and replays the whole log over the copy. That includes writes that were not
   * committed yet, whose clients got no answer.
   *
   * @param directory for the copy; must not exist
   * @param open opens a store. The caller closes the returned one.
   */
  public KeyValueStore openCopy(Path directory, Function<Path, KeyValueStore> open)
      throws IOException {
    DurableFiles.createDirectory(directory);
    for (Path file : storeFiles()) {
      copy(file, directory.resolve(file.toFile().getName()));
    }
    KeyValueStore store = open.apply(directory);
    try {
      replay(store, directory);
      return store;
    } catch (IOException | RuntimeException failed) {
      store.close();
      throw failed;
    }
  }

  private List<Path> storeFiles() throws IOException {
    List<Path> files = new ArrayList<>();
    try (DirectoryStream<Path> found = Files.newDirectoryStream(folder.resolve("store"))) {
      found.forEach(files::add);
    } catch (NoSuchFileException missing) {
      throw new IOException("There is no store in " + folder);
    }
    return files;
  }

  /** Table files never change, so the copy shares them where the file system allows it. */
  private static void copy(Path file, Path copy) throws IOException {
    if (file.toString().endsWith(".sst")) {
      try {
        DurableFiles.link(copy, file);
        return;
      } catch (FileSystemException | UnsupportedOperationException noLinks) {
        // copied below
      }
    }
    DurableFiles.copy(file, copy);
    copy.toFile().setWritable(true); // the original may be read-only
  }

  private void replay(KeyValueStore store, Path directory) throws IOException {
    try (StoreWriter writer = new StoreWriter(shard, store)) {
      inspect(
          folder,
          journal,
          new LogInspector.Visitor() {
            @Override
            public void onRecord(LogInspector.RecordFound found) {
              LogRecord record = found.record();
              if (record.baseOffset() <= writer.endOffset()) { // a gap is reported below
                writer.add(record);
              }
              if (writer.isFull()) {
                apply(writer, directory);
              }
            }
          });
      apply(writer, directory);
    }
    if (store.appliedOffset() != logEndOffset) {
      throw new IOException(
          "Data is damaged or missing in "
              + folder
              + ": its log ends at offset "
              + logEndOffset
              + ", and store and log lead to offset "
              + store.appliedOffset());
    }
  }

  /** Waits while the store is busy, but not for free space. */
  private static void apply(StoreWriter writer, Path directory) {
    if (!writer.apply(() -> directory.toFile().getUsableSpace() < MIN_FREE_BYTES)) {
      throw new StoreException(
          StoreException.Category.NO_SPACE, "the disk of " + directory + " is full");
    }
  }
}
