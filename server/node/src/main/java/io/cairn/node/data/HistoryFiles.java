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
 * Saves the <i>history</i> of each shard ({@link ReplicaHistory}): the offset at which each of its
 * epochs ended. Before a replica's files are deleted or replaced, the node compares their history
 * with that of the replica that takes over, to find out whether writes would be lost. A log forgets
 * its old epochs when it is trimmed. These files keep them, so that the comparison also works for a
 * replica that returns after a long absence. Thread-safe.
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

  /**
   * The histories that could not be written, for example because the disk is full, by file. They
   * are read in place of the file until a later save succeeds.
   */
  private final Map<Path, ReplicaHistory> unwritten = new ConcurrentHashMap<>();

  HistoryFiles(Path directory, ShardFolders shards) {
    this.shards = shards;
    merged = directory.resolve("merged-epochs");
  }

  /**
   * Returns the whole history of an open log: the saved epochs, continued by those that the log
   * still has.
   */
  public ReplicaHistory of(int shard, ReplicaLog log) {
    // The log is read before the file. In the other order, a concurrent trim could move an epoch
    // from the log into the file between the two reads, and neither read would find it.
    ReplicaHistory logged = ReplicaHistory.of(log);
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

  /** Saves a history. Returns false if it could not be written, and is kept in memory instead. */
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

  /**
   * Saves the history of a shard that was merged into its neighbour, and deletes the histories of
   * the merged shards that the metadata has forgotten.
   *
   * @param former lists the merged shards that the metadata still remembers
   */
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
