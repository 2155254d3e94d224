package io.cairn.node.shard;

import io.cairn.node.data.NodeStartException;
import io.cairn.replication.core.host.ReplicaHistory;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.metadata.FormerShards;
import io.cairn.replication.core.placement.Placement;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.replica.CommitMark;
import io.cairn.replication.core.replica.Effect;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.RowCacheStatistics;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Everything that the shards do with the node's disk: opens each shard's log and store, installs
 * snapshots, deletes shards, and keeps small files about them. {@code DiskEngines} implements it,
 * and tests substitute implementations that fail. The methods use these terms:
 *
 * <ul>
 *   <li>A <i>commit mark</i> is the epoch and the offset up to which a log is known to be
 *       committed.
 *   <li>A <i>history</i> lists the end offset of each epoch of a log. Comparing two histories shows
 *       whether one replica has operations that the other lacks.
 *   <li>Files are <i>set aside</i> by moving them to a folder of their own instead of deleting
 *       them, so that an operator can salvage their keys.
 *   <li>Records are <i>cut off</i> when a follower truncates its log, because its leader lacks
 *       them.
 * </ul>
 */
public interface Engines extends AutoCloseable {

  /**
   * Checks that the shard's folder exists and belongs to this node. Called before anything in it is
   * opened.
   *
   * @throws io.cairn.node.data.NodeStartException if it is missing or empty, or belongs to another
   *     node
   */
  void checkFolder(int shard);

  /**
   * Checks that the log is not an old copy.
   *
   * @throws io.cairn.node.data.NodeStartException if the log ends below the offset of the last
   *     {@link #noteCommitted}
   */
  void checkLog(int shard, long logEndOffset);

  /**
   * Notes, outside the shard's folder, that everything below this offset is committed and in the
   * folder.
   */
  void noteCommitted(int shard, long endOffset) throws IOException;

  /**
   * Notes the commit mark after a batch that the store has applied; see {@link
   * CommitMarks#onApplied}.
   *
   * @param memoryBytes the heap size of the batch's records
   */
  void onApplied(int shard, CommitMark mark, long memoryBytes);

  /** Returns a recent mark of {@link #onApplied}, also of an earlier process. */
  CommitMark commitMark(int shard);

  /** Saves the {@link CommitMarks} of these shards. Called several times a second. */
  void saveMarks(Collection<Shard> shards);

  /** Returns the history of a shard's open log, with the epochs that {@link #saveHistory} saved. */
  ReplicaHistory history(int shard, ReplicaLog log);

  /** Saves the {@link #history} before the log is trimmed. Returns true if it is on disk. */
  boolean saveHistory(int shard, ReplicaLog log);

  /** Keeps the {@link #history} of a shard that was merged, before its log is deleted. */
  void saveMergedHistory(int shard, ReplicaLog log, FormerShards former);

  /** Returns what {@link #saveMergedHistory} has kept, or {@link ReplicaHistory#NONE}. */
  ReplicaHistory mergedHistory(int shard);

  /**
   * Sets aside the log and the store of a closed shard that is about to be replaced or deleted,
   * unless the successor has all their acknowledged writes. See {@link
   * io.cairn.node.data.DamagedReplica#maybeSetAside}.
   *
   * @param successor the operations that the shard's other replicas, or a copy from them, are known
   *     to have
   */
  void maybeSetAside(int shard, ReplicaHistory successor) throws IOException;

  /**
   * True if the successor has all acknowledged writes of the shard's files, so that {@link
   * #maybeSetAside} would not set them aside.
   */
  boolean isPartOf(int shard, ReplicaHistory successor);

  /**
   * Deletes the store of a closed shard. Its log stays, so that the shard cannot be mistaken for a
   * new, empty replica.
   */
  void deleteStore(int shard) throws IOException;

  /**
   * Replaces the shard's log and store by a snapshot, if one was received completely. Called before
   * either is opened.
   */
  void installSnapshot(int shard);

  /**
   * Makes a snapshot for a shard that this node does not have yet, from the store of another one.
   * {@link #installSnapshot} installs it.
   *
   * @param history of the other shard, with which the new one shares its earlier epochs
   * @param copy makes the copy of that store, in a directory that does not exist
   */
  void prepareSnapshot(int shard, ReplicaHistory history, Function<Path, Shard.Copy> copy)
      throws IOException;

  /**
   * Deletes log and store of a shard that is closed. After this the folder counts as new. Its files
   * may go later, with {@link #deleteMore}.
   */
  void delete(int shard) throws IOException;

  /** Returns the last {@link #noteDamage}, also of an earlier process. A snapshot clears it. */
  @Nullable String damageOrNull(int shard) throws IOException;

  /** Notes the damage of a shard in its folder, or with null that it has none. */
  void noteDamage(int shard, @Nullable String damage) throws IOException;

  /** Deletes a few files of deleted shards. Called regularly. Returns true if more are left. */
  boolean deleteMore();

  /**
   * Keeps records that are about to be cut off from a shard's log. Some of them may have been
   * confirmed.
   *
   * @return the location at which an operator finds them
   */
  String keepCutOff(int shard, List<LogRecord> records) throws IOException;

  /**
   * Records which of the operations saved by {@link #keepCutOff} the new leader wrote again, and
   * which were superseded.
   */
  void settleCutOff(int shard, Effect.OfferSettled settled) throws IOException;

  /**
   * Saves a report that writes which may have been acknowledged were cut off. It is kept until the
   * operator has reviewed it, or no write is missing any more.
   */
  void reportInDoubt(int shard, Effect.InDoubt doubt) throws IOException;

  /** Returns the size and the free space of the disk that has the logs and the stores. */
  Placement.Disk disk() throws IOException;

  /** See {@link io.cairn.node.data.DiskFullPolicy#isOutOfSpace}. */
  boolean isOutOfSpace(int shard, Throwable failed);

  /** See {@link io.cairn.node.data.DiskFullPolicy#lacksInodes}. */
  boolean lacksInodes(boolean isSuspected);

  /**
   * Drops the damaged part of a closed log, if the store has all its operations.
   *
   * @param refused the failure to open the shard; thrown, with its cure, if that is impossible
   * @return a sentence that says what was dropped
   */
  String repairLog(int shard, NodeStartException refused);

  KeyValueStore openStore(int shard);

  /** See {@link io.cairn.storage.engine.StoreResources#holdCompactions}. */
  void holdCompactions(boolean holds);

  /**
   * Opens a store again while its log stays open. See {@link
   * io.cairn.storage.engine.RocksDbStore#reopen}.
   *
   * @param logStartOffset a store that ends before it is refused, and its files stay as they are
   */
  KeyValueStore reopenStore(int shard, long logStartOffset, Consumer<KeyValueStore> replay);

  RowCacheStatistics rowCacheStatistics();

  ReplicaLog openLog(int shard);

  /**
   * Makes the newest records of several logs durable, as far as one fsync can do that for all.
   * Afterwards each log is still fsynced individually; for most of them nothing is left to do.
   *
   * @param logs the calling thread is the only one that appends to them
   */
  void fsync(List<ReplicaLog> logs);

  /** Releases the resources that the stores share. Called after all stores are closed. */
  @Override
  void close();
}
