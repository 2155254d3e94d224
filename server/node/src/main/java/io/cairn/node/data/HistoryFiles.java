package io.cairn.node.data;

import io.cairn.files.CheckedText;
import io.cairn.files.DurableFiles;
import io.cairn.replication.core.host.ReplicaHistory;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.metadata.FormerShards;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the {@link ReplicaHistory} of each shard beyond its log, so that a replica that returns
 * after any absence can be compared with it. Thread-safe.
 *
 * <pre>
 *   shards/N/epochs   written before the log is trimmed, and when a snapshot replaces the log
 *   merged-epochs/N   the history of a shard that was merged, while the metadata remembers it
 * </pre>
 *
 * No failure here stops a shard. Without its file, a history reaches back only as far as the log.
 */
public final class HistoryFiles {
  private static final Logger LOG = LoggerFactory.getLogger(HistoryFiles.class);

  private final ShardFolders shards;
  private final Path merged;

  /** The histories that could not be written, for example because the disk is full. */
  private final Map<Path, ReplicaHistory> unwritten = new ConcurrentHashMap<>();

  HistoryFiles(Path directory, ShardFolders shards) {
    this.shards = shards;
    merged = directory.resolve("merged-epochs");
  }

  /** Returns the history of an open log, with the epochs that were trimmed from it. */
  public ReplicaHistory of(int shard, ReplicaLog log) {
    ReplicaHistory logged =
        ReplicaHistory.of(log); // first, because a trim may move epochs into the file
    return saved(shard).continuedBy(logged);
  }

  ReplicaHistory saved(int shard) {
    return read(file(shard));
  }

  /** Returns {@link ReplicaHistory#NONE} unless this node held the shard when it was merged. */
  public ReplicaHistory ofMerged(int shard) {
    return read(merged.resolve(Integer.toString(shard)));
  }

  private ReplicaHistory read(Path file) {
    try {
      ReplicaHistory pending = unwritten.get(file);
      return pending != null ? pending : ReplicaHistory.parse(CheckedText.read(file));
    } catch (NoSuchFileException none) {
      return ReplicaHistory.NONE;
    } catch (IOException | IllegalArgumentException | IndexOutOfBoundsException unreadable) {
      LOG.warn("{} cannot be read, and is made anew: {}", file, unreadable.toString());
      return ReplicaHistory.NONE;
    }
  }

  /** Returns true if the history is on disk. */
  public boolean save(int shard, ReplicaHistory history) {
    try {
      CheckedText.write(file(shard), history.toText());
      unwritten.remove(file(shard));
      return true;
    } catch (IOException failed) {
      LOG.debug("The epochs of shard {} are saved later: {}", shard, failed.toString());
      unwritten.put(file(shard), history);
      return false;
    }
  }

  /** Forgets the unwritten history of a log that is replaced or deleted. */
  public void forget(int shard) {
    unwritten.remove(file(shard));
  }

  /** Saves the history of a shard that was merged, and deletes those that nobody can ask for. */
  public synchronized void saveMerged(int shard, ReplicaHistory history, FormerShards former) {
    try {
      DurableFiles.createDirectory(merged);
      CheckedText.write(merged.resolve(Integer.toString(shard)), history.toText());
      for (Path file : DurableFiles.list(merged)) {
        String name = file.toFile().getName();
        if (former.merged().stream().noneMatch(one -> name.equals(Integer.toString(one.shard())))) {
          DurableFiles.delete(file);
        }
      }
    } catch (IOException failed) {
      LOG.debug("The epochs of shard {} cannot be saved: {}", shard, failed.toString());
    }
  }

  private Path file(int shard) {
    return shards.folder(shard).resolve("epochs");
  }
}
