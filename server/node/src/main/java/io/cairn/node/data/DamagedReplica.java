package io.cairn.node.data;

import io.cairn.files.DurableFiles;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.replica.CommitMark;
import io.cairn.replication.journal.LogRemains;
import io.cairn.storage.StoreCopies;
import io.cairn.storage.StoreException;
import io.cairn.storage.StoreRemains;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The log and the store of a damaged replica that is closed, and about to be replaced or deleted.
 * They may be the last copy of confirmed writes, because a leader was elected without them. So they
 * are set aside unless their successor has all that they are known to have held (I16).
 *
 * <pre>
 *   shards/N.set-aside     while it is filled; after a crash the next attempt continues
 *   shards/N.set-aside-K   a data directory with only this replica, which a salvage can read
 * </pre>
 */
public final class DamagedReplica {
  private static final Logger LOG = LoggerFactory.getLogger(DamagedReplica.class);
  static final String SET_ASIDE = ".set-aside";

  /** Stands for the damage of a replica whose files are sound, but have diverged from the shard. */
  public static final String DIVERGED =
      "it has writes that its leader lacks, because another node runs on an old copy of its disk";

  /** Stands for the damage of a sound replica that cannot run, until its copy has arrived. */
  public static final String STORE_DELETED =
      "it was out of sync, and its store was deleted to make room for a copy";

  private final DataDirectory directory;
  private final int shard;
  private final CommitMark applied;
  private final CommitMark led;
  private final Path log;
  private final Path store;
  private final Path draft;

  /**
   * @param applied a committed record of the replica. It names an epoch even if the log is lost.
   * @param led the last epoch that this process led, with its last high watermark; or {@link
   *     CommitMark#NONE}. Only a leader knows that the records after it were never committed.
   */
  public DamagedReplica(DataDirectory directory, int shard, CommitMark applied, CommitMark led) {
    this.directory = directory;
    this.shard = shard;
    this.applied = applied;
    this.led = led;
    log = directory.shards().log(shard);
    store = log.resolveSibling("store");
    draft = directory.shards().folder(shard).resolveSibling(shard + SET_ASIDE);
  }

  /** Moves log and store out of the shard's folder, unless the successor makes them needless. */
  public void maybeSetAside(History successor) throws IOException {
    if (Files.exists(draft)) {
      setAside();
    }
    boolean wasCompared =
        STORE_DELETED.equals(directory.shards().damageOrNull(shard))
            && Files.notExists(store.resolve("CURRENT")); // else it may have run since
    if ((Files.exists(log) || Files.exists(store)) && !wasCompared && !isPartOf(successor)) {
      setAside();
    }
  }

  /** True if the successor provably has all that log and store may have held. */
  public boolean isPartOf(History successor) {
    try {
      // The start has restored what the journal had for this log, and other logs write it now.
      LogRemains remains = LogRemains.survey(log, log.resolveSibling(DataDirectory.JOURNAL));
      long epoch = Math.max(remains.lastEpoch(), applied.epoch());
      long end = led.epoch() == epoch && epoch > 0 ? led.endOffset() : remains.endOffset();
      end = Math.max(end, applied.epoch() == epoch ? applied.endOffset() : 0);
      end = Math.max(end, directory.shards().noted(shard));
      end = Math.max(end, storedOffset(remains));

      Map<Long, Long> ends = new TreeMap<>(remains.epochEnds());
      ends.put(epoch, end);
      LogRecord first = remains.epochStartOrNull();
      Map<Long, Integer> crcs = first == null ? Map.of() : Map.of(first.epoch(), first.crc());
      // After a divergence, epochs with the same number need not have the same records.
      boolean hasDiverged = DIVERGED.equals(directory.shards().damageOrNull(shard));
      long common = hasDiverged ? 0 : new History(ends, crcs).commonEndOffset(successor);
      return common >= end || hasOnlyEpochStarts(remains, common, end);
    } catch (IOException | StoreException | ReplicaLog.LogFailedException unreadable) {
      LOG.warn("Shard {}: its damaged files cannot be examined: {}", shard, unreadable.toString());
      return false;
    }
  }

  private long storedOffset(LogRemains remains) throws IOException {
    try {
      return StoreCopies.appliedOffset(store);
    } catch (StoreException damaged) {
      if (remains.isEndKnown() && remains.endOffset() > 0) {
        return 0; // a store is never ahead of its log
      }
    }
    Path scratch = log.resolveSibling("scratch");
    DurableFiles.createUnforcedDirectory(scratch);
    try (StoreRemains stored = StoreRemains.openOrNull(store, scratch, Long.MAX_VALUE, any -> {})) {
      return stored == null ? 0 : stored.appliedOffset();
    } finally {
      DurableFiles.delete(scratch);
    }
  }

  /** True if these offsets have no write, as when a leader stopped right after its election. */
  private static boolean hasOnlyEpochStarts(LogRemains remains, long from, long to)
      throws IOException {
    AtomicLong others = new AtomicLong(to - from);
    remains.read(
        from,
        to,
        record ->
            others.addAndGet(record.type() == LogRecord.Type.EPOCH_START ? -record.count() : 0));
    return others.get() == 0;
  }

  private void setAside() throws IOException {
    Path folder = draft.resolve("shards").resolve(Integer.toString(shard));
    DurableFiles.createDirectory(folder);
    IdentityFile.write(draft, directory.identity().toText());
    for (Path part : List.of(store, log)) {
      Path moved = folder.resolve(part.toFile().getName());
      if (Files.exists(part) && Files.notExists(moved)) {
        DurableFiles.move(part, moved);
        DurableFiles.forceDirectory(part.resolveSibling(""));
      }
    }
    int number = 1;
    while (Files.exists(finished(number))) {
      number++;
    }
    DurableFiles.move(draft, finished(number));
    directory.setAside().look();
    LOG.error("{}", SetAsideFolders.problem(finished(number)));
  }

  private Path finished(int number) {
    return draft.resolveSibling(shard + SET_ASIDE + "-" + number);
  }
}
