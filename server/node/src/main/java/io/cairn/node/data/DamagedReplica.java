package io.cairn.node.data;

import io.cairn.files.DurableFiles;
import io.cairn.replication.core.host.DamagedReplicaState;
import io.cairn.replication.core.host.ReplicaHistory;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.replica.CommitMark;
import io.cairn.replication.journal.LogSalvager;
import io.cairn.storage.StoreException;
import io.cairn.storage.engine.SalvageReader;
import io.cairn.storage.engine.StoreVerifier;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Preserves the log and the store of a closed, damaged replica before they are replaced or deleted.
 * They may be the last copy of acknowledged writes, if a leader was elected without those writes.
 * So they are moved to a folder of their own (<i>set aside</i>), unless the replica that takes over
 * (the <i>successor</i>) is known to have every acknowledged write (invariant I16).
 *
 * <p>This class reconstructs the replica's <i>history</i>, the end offset of each of its epochs,
 * from the files that can still be read. {@link DamagedReplicaState} compares it with the
 * successor's. Records that the successor lacks, but that were not acknowledged as far as is known,
 * are <i>leftovers</i>, as after any failover. They are no reason to keep the files, and the caller
 * saves them in the {@link CutOffFile}, the operator's list of truncated writes.
 *
 * <pre>
 *   shards/N.set-aside     while it is filled; after a crash the next attempt continues
 *   shards/N.set-aside-K   a data directory with only this replica, which a salvage can read
 * </pre>
 */
public final class DamagedReplica {
  private static final Logger LOG = LoggerFactory.getLogger(DamagedReplica.class);
  static final String SET_ASIDE = ".set-aside";

  /** The text that is recorded as the damage if a replica's files are intact, but have diverged. */
  public static final String DIVERGED =
      "it has writes that its leader lacks, because a leader was forced, or another node runs on an"
          + " old copy of its disk";

  /** The text that is recorded as the damage while a replica without a store waits for its copy. */
  public static final String STORE_DELETED =
      "it was out of sync, and its store was deleted to make room for a copy";

  private final DataDirectory directory;
  private final int shard;
  private final CommitMark applied;
  private final @Nullable Saved saved;
  private final Path log;
  private final Path store;

  /** The set-aside folder while it is being filled. */
  private final Path draft;

  /** The tail of the log that is already saved in the {@link CutOffFile}. */
  public record Saved(long firstOffset, long lastEpoch, long endOffset) {}

  /**
   * @param applied the replica's commit mark: the epoch and end offset of a record that is known to
   *     be committed. It is kept outside the log, so it names an epoch even if the log is lost.
   * @param saved the uncommitted records that the replica wrote to the {@link CutOffFile} when it
   *     stopped, or null
   */
  public DamagedReplica(
      DataDirectory directory, int shard, CommitMark applied, @Nullable Saved saved) {
    this.directory = directory;
    this.shard = shard;
    this.applied = applied;
    this.saved = saved;
    log = directory.shards().log(shard);
    store = log.resolveSibling("store");
    draft = directory.shards().folder(shard).resolveSibling(shard + SET_ASIDE);
  }

  /**
   * Moves log and store out of the shard's folder, unless the successor has all their acknowledged
   * writes.
   *
   * @return the leftovers, which the caller must save before it deletes the log
   */
  public List<LogRecord> maybeSetAside(ReplicaHistory successor) throws IOException {
    if (Files.exists(draft)) {
      setAside();
    }
    List<LogRecord> leftovers =
        Files.exists(log) || Files.exists(store) ? leftoversOrNull(successor) : List.of();
    if (leftovers == null) {
      setAside();
      return List.of();
    }
    return leftovers;
  }

  /**
   * Returns the leftovers, or null if the files must be kept: the successor may lack acknowledged
   * writes, the histories have diverged, or the files cannot be examined.
   */
  public @Nullable List<LogRecord> leftoversOrNull(ReplicaHistory successor) {
    try {
      // The node's shared journal is left out, by naming a directory that does not exist. Its
      // records for this log were restored when the node started, and the other logs are writing to
      // it now.
      LogSalvager logged = LogSalvager.survey(log, log.resolveSibling(DataDirectory.JOURNAL));
      // After a divergence, epochs with the same number need not have the same records.
      return DIVERGED.equals(directory.shards().damageOrNull(shard))
          ? null
          : examine(logged, successor).leftoversOrNull(successor, logged::read);
    } catch (IOException | StoreException | ReplicaLog.LogFailedException unreadable) {
      LOG.warn("Shard {}: its damaged files cannot be examined: {}", shard, unreadable.toString());
      return null;
    }
  }

  /** Works out from all surviving files which records the replica had, and which were committed. */
  private DamagedReplicaState examine(LogSalvager logged, ReplicaHistory successor)
      throws IOException {
    long epoch = Math.max(logged.lastEpoch(), applied.epoch());
    Map<Long, Long> ends = new TreeMap<>(logged.epochEnds());
    // The commit mark may be from a log that a snapshot has replaced since. It counts only if it is
    // of the newest epoch, or if this log has the mark's epoch up to the mark's offset.
    boolean isMarked =
        applied.epoch() == epoch || applied.endOffset() <= ends.getOrDefault(applied.epoch(), 0L);
    long committed = Math.max(directory.shards().noted(shard), storedOffset(logged));
    committed = Math.max(committed, isMarked ? applied.endOffset() : 0);
    long end = logged.endOffset();
    // A tail that is already in the CutOffFile need not be examined, so the log counts as ending
    // before it. That does not hold if a later leader was forced or may have run on an old copy of
    // its disk (a "doubtful" epoch), because the tail may then have been acknowledged.
    if (saved != null
        && successor.doubtfulEpoch() <= epoch
        && saved.lastEpoch >= epoch
        && saved.endOffset >= end) {
      end = Math.min(end, saved.firstOffset);
    }
    end = Math.max(end, committed);
    ends.put(epoch, end);

    Map<Long, Integer> crcs = new TreeMap<>(directory.histories().saved(shard).startCrcs());
    LogRecord first = logged.epochStartOrNull();
    if (first != null) {
      crcs.put(first.epoch(), first.crc());
    }
    return new DamagedReplicaState(
        new ReplicaHistory(ends, crcs, 0), applied, committed, end, Files.exists(store));
  }

  /**
   * Returns the store's applied offset, below which everything is committed. If the store is
   * damaged, the offset is salvaged from its files, but only if the end of the log is unknown or 0.
   * Otherwise, or if the salvage finds nothing, returns 0.
   */
  private long storedOffset(LogSalvager remains) throws IOException {
    try {
      return StoreVerifier.appliedOffset(store);
    } catch (StoreException damaged) {
      if (remains.isEndKnown() && remains.endOffset() > 0) {
        return 0; // a store is never ahead of its log
      }
    }
    Path scratch = log.resolveSibling("scratch");
    DurableFiles.createDirectoryWithoutFsync(scratch);
    try (SalvageReader stored =
        SalvageReader.openOrNull(store, scratch, Long.MAX_VALUE, any -> {})) {
      return stored == null ? 0 : stored.appliedOffset();
    } finally {
      DurableFiles.delete(scratch);
    }
  }

  private void setAside() throws IOException {
    Path folder = draft.resolve("shards").resolve(Integer.toString(shard));
    DurableFiles.createDirectory(folder);
    IdentityFile.write(draft, directory.identity().toText());
    for (Path part : List.of(store, log)) {
      Path moved = folder.resolve(part.toFile().getName());
      if (Files.exists(part) && Files.notExists(moved)) {
        DurableFiles.move(part, moved);
        DurableFiles.fsyncDirectory(part.resolveSibling(""));
      }
    }
    int number = 1;
    while (Files.exists(finished(number))) {
      number++;
    }
    DurableFiles.move(draft, finished(number));
    directory.setAside().refresh();
    LOG.error("{}", QuarantinedFolders.problem(finished(number)));
  }

  private Path finished(int number) {
    return draft.resolveSibling(shard + SET_ASIDE + "-" + number);
  }
}
