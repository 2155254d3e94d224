package io.cairn.replication.simulator.check;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.OperationCursor;
import io.cairn.replication.core.replica.PendingTail;
import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.simulator.world.Failure;
import io.cairn.replication.simulator.world.Keys;
import io.cairn.replication.simulator.world.SimulatedStore;
import io.cairn.replication.simulator.world.SimulatedStore.Versioned;
import io.cairn.replication.simulator.world.Snapshot;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Knows what the log and the store of one replica must contain, and checks them. It does not trust
 * the replica's own status. It tracks both the records that the replica has created and those that
 * have reached the log, which lags behind.
 */
public final class FolderTruth {
  final ShardTruth shard;

  /** The records that were passed to the log. At a restart, those lost in the crash are removed. */
  final Records told = new Records();

  /** The records that the replica has appended. Some may not have reached the log yet. */
  final Records made = new Records();

  /** Everything below was fsynced to this disk. */
  private long fsyncedEndOffset;

  /** The largest high watermark that any process on this disk has had. */
  private long highestWatermark;

  /** True if the disk may hold committed records that were discarded by a forced leader change. */
  private boolean givenUp;

  /** True if the disk is an old copy that may lack committed records. */
  private boolean old;

  /**
   * False for an old copy until a process on it has reported its log. Until then a leader may
   * commit records based on acknowledgements from the disk that the copy replaced.
   */
  private boolean reported;

  /** The copy that has taken the place of this disk, while a process may still run on this one. */
  private @Nullable FolderTruth successor;

  /** The state before the first record. */
  private NavigableMap<String, Versioned> atStart = new TreeMap<>();

  private final NavigableMap<String, Versioned> newest = new TreeMap<>();

  private final NavigableMap<String, Versioned> expectedInStore = new TreeMap<>();
  private int recordsInStore;

  public FolderTruth(ShardTruth shard) {
    this.shard = shard;
  }

  /** Returns the expected state of a disk that is copied now and restored later. */
  public FolderTruth oldCopy() {
    FolderTruth copy = new FolderTruth(shard);
    copy.told.setTo(told);
    copy.atStart = new TreeMap<>(atStart);
    copy.fsyncedEndOffset = fsyncedEndOffset;
    copy.highestWatermark = highestWatermark;
    copy.old = true;
    return copy;
  }

  /** Records that the node's process now runs on this copy of the disk. */
  public void replacedBy(FolderTruth copy) {
    successor = copy;
  }

  /** Marks the disk as possibly outdated, because the other replicas have continued without it. */
  public void mayBeOld() {
    old = true;
    reported = false;
  }

  /** A process on this disk has sent an acknowledgement or has become the leader. */
  void onReported() {
    reported = true;
  }

  /**
   * True as long as the disk is an old copy that lacks committed records, or has not reported its
   * log yet.
   */
  public boolean isOld() {
    if (old) {
      Records committed = shard.committed();
      Integer crc = committed.crcBeforeOrNull(committed.endOffset());
      old = !reported || crc == null || !holds(committed.endOffset(), crc);
    }
    return old;
  }

  // The log and the store

  /**
   * Fails if the log after a restart is not a prefix of the log before it, or lacks fsynced
   * records.
   */
  public void onOpened(ReplicaLog log) {
    long end = log.endOffset();
    Failure.require(
        end <= told.endOffset(),
        "the log has changed in a restart: it ends at {}, but was written only up to {}",
        end,
        told.endOffset());
    Failure.require(
        end >= fsyncedEndOffset,
        "I5: fsynced records are missing after a restart: the log ends at {}, but was fsynced up to {}",
        end,
        fsyncedEndOffset);
    while (told.endOffset() > end) {
      told.removeLast();
    }
    Failure.require(
        told.endOffset() == end,
        "the log has changed in a restart: it ends at {}, within a record",
        end);
    try (ReplicaLog.Reader reader = log.read(log.startOffset())) {
      long next = log.startOffset();
      for (LogRecord read = reader.nextOrNull(); read != null; read = reader.nextOrNull()) {
        LogRecord written = told.at(next);
        Failure.require(
            written.crc() == read.crc(),
            "the log has changed in a restart: the record at offset {} is another one",
            next);
        next = read.endOffset();
      }
      Failure.require(
          next == end,
          "the log has changed in a restart: its records end at {}, but it reports {} as its end",
          next,
          end);
    }
    fsyncedEndOffset = end;
    made.setTo(told);
    refold();
    expectedInStore.clear();
    recordsInStore = 0;
  }

  private void refold() {
    newest.clear();
    newest.putAll(atStart);
    for (LogRecord record : made.all()) {
      SimulatedStore.applyTo(newest, record);
    }
  }

  public void onLogAppended(LogRecord record) {
    told.add(record);
    shard.onDiskChange();
  }

  public void onLogCut(long endOffset) {
    told.cut(endOffset);
    shard.onDiskChange();
    fsyncedEndOffset = endOffset;
  }

  public void onFsynced(long endOffset) {
    fsyncedEndOffset = endOffset;
    if (successor != null) {
      successor.mayBeOld(); // an old leader may still commit what this disk acknowledges
    }
  }

  /** The process has closed the log, which must have all records that it was given. */
  public void onClosed(long endOffset) {
    fsyncedEndOffset = endOffset;
    Failure.require(
        told.endOffset() == endOffset,
        "the log was closed with records up to {}, but it had been given records up to {}",
        endOffset,
        told.endOffset());
  }

  /**
   * Called when an operator has forced a replica to lead. Committed records that this replica lacks
   * are discarded.
   */
  public void onForced(boolean leads) {
    givenUp = !leads && (givenUp || !shard.agrees(this, highestWatermark));
    expectedInStore.clear();
    recordsInStore = 0;
  }

  /**
   * @param agrees true if all records that the disk's replica considers committed are in the
   *     committed log
   */
  void onAgrees(boolean agrees) {
    givenUp = !agrees;
  }

  boolean isGivenUp() {
    return givenUp;
  }

  void onHighWatermark(long highWatermark) {
    highestWatermark = Math.max(highestWatermark, highWatermark);
  }

  long highestWatermark() {
    return highestWatermark;
  }

  long fsyncedEndOffset() {
    return fsyncedEndOffset;
  }

  public void onInstalled(Snapshot snapshot) {
    told.reset(snapshot.offset(), snapshot.previousCrc());
    Integer committedCrc = shard.committed().crcBeforeOrNull(snapshot.offset());
    // The snapshot may be from before a leader was forced, or from a replica unaware of that
    // leader.
    givenUp =
        shard.forcedEpoch() > 0 && (committedCrc == null || committedCrc != snapshot.previousCrc());
    highestWatermark = snapshot.offset();
    made.setTo(told);
    fsyncedEndOffset = snapshot.offset();
    atStart = new TreeMap<>(snapshot.entries());
    shard.onDiskChange();
    refold();
    expectedInStore.clear();
    recordsInStore = 0;
    shard.onInstalled(this);
  }

  /** True if all records below this offset are fsynced, and the last of them has this CRC. */
  boolean holds(long endOffset, int crc) {
    Integer here = told.crcBeforeOrNull(endOffset);
    return fsyncedEndOffset >= endOffset && here != null && here == crc;
  }

  // The replica

  void onAppend(LogRecord record) {
    made.add(record);
    SimulatedStore.applyTo(newest, record);
  }

  void onCut(long endOffset) {
    made.cut(endOffset);
    refold();
  }

  /** Fails if pending tail and store together do not show the newest state of the log. */
  public void onRead(String key, PendingTail.@Nullable Entry pending, SimulatedStore store) {
    Versioned stored = store.get(key);
    Versioned seen = pending == null ? stored : Versioned.ofOrNull(pending);
    Versioned expected = newest.get(key);
    if (pending == null) {
      requireKept(key, store);
    }
    if (!Objects.equals(seen, expected)) {
      throw new Failure(
          "a read of " + key + " saw " + seen + ", but the newest value in the log is " + expected);
    }
  }

  /** Fails if the store has dropped the key in a split, or has yet to get it in a merge. */
  public void requireKept(String key, SimulatedStore store) {
    if (!givenUp && !shard.keeps(Keys.key(key), store.appliedOffset())) {
      throw new Failure("a read missed a key that the store does not keep: " + key);
    }
  }

  /**
   * Checks T1: the keys that a write depends on do not change between the evaluation of its
   * conditions and its offset in the log. Nor do the keys that its client has scanned.
   */
  void checkJudged(WatchedGuard evaluation, long offset) {
    // A deposed leader may not have what its client scanned. Its record will be cut off.
    boolean isDeposed = made.at(offset).epoch() < shard.committedEpoch();
    evaluation
        .found()
        .forEach((key, found) -> {
          Versioned newest = before(key, offset);
          if (!Objects.equals(found, newest)) {
            throw new Failure(
                "T1: a write of " + key + " was judged on " + found + " instead of " + newest);
          }
        });
    evaluation
        .scanned()
        .forEach((key, scanned) -> {
          Versioned newest = before(key, offset);
          if (!isDeposed && !Versioned.isSame(scanned, newest)) {
            throw new Failure(
                "T1: a write rests on a scan that saw "
                    + key
                    + "="
                    + scanned
                    + " instead of "
                    + newest);
          }
        });
  }

  /** Returns the value that a key had before the operation at this offset. */
  @Nullable Versioned before(String key, long offset) {
    for (int i = made.indexOf(offset); i >= 0; i--) {
      OperationCursor cursor = new OperationCursor().wrap(made.get(i));
      boolean changed = false;
      Versioned newest = null;
      while (cursor.next() && cursor.offset() < offset) {
        if (Keys.isChangedBy(cursor, key) || Operations.isMovedBy(cursor, key)) {
          changed = true;
          newest = Operations.versionedOrNull(cursor);
        }
      }
      if (changed) {
        return newest;
      }
    }
    return atStart.get(key);
  }

  /** Fails if an earlier attempt of the write is in the log. */
  void checkIsNotThere(Proposal proposal) {
    for (LogRecord record : made.all()) {
      OperationCursor cursor = new OperationCursor().wrap(record);
      while (cursor.next()) {
        if (cursor.kind() != Operation.Kind.NO_OP && hasIdOf(cursor, proposal)) {
          throw new Failure("a write was judged again, which is in the log at " + cursor.offset());
        }
      }
    }
  }

  private static boolean hasIdOf(OperationCursor cursor, Proposal proposal) {
    return cursor.clientId() == proposal.clientId() && cursor.sequence() == proposal.sequence();
  }

  /**
   * Fails unless the proposed write is at the offset. The attempts of a transaction may differ in
   * all but their id.
   */
  void checkIsThere(Proposal proposal, long offset) {
    // A new shard knows the write ids of the old one, but does not have its records.
    Records log = offset < made.startOffset() ? shard.committed() : made;
    OperationCursor cursor = new OperationCursor().wrap(log.at(offset));
    while (cursor.next() && cursor.offset() < offset) {}
    Failure.require(
        proposal.guard() == null
            ? Operations.bare(cursor).equals(Operations.bare(proposal.operation()))
            : Operation.clientId(proposal.operation()) == Operation.NO_CLIENT
                || hasIdOf(cursor, proposal),
        "a write was confirmed at offset {}, but the log has another write there",
        offset);
  }

  /** Fails if the store is not the result of the committed log up to the applied offset. */
  public void checkStore(SimulatedStore store) {
    if (givenUp) {
      return;
    }
    Records committed = shard.committed();
    while (recordsInStore < committed.size()
        && committed.get(recordsInStore).endOffset() <= store.appliedOffset()) {
      SimulatedStore.applyTo(expectedInStore, committed.get(recordsInStore++));
    }
    Map<String, Versioned> entries = Invariant.checkPresent(store.entries(), "a store");
    if (!expectedInStore.equals(entries)) {
      throw new Failure(
          "the store holds "
              + entries
              + ", but the committed log up to its applied offset "
              + store.appliedOffset()
              + " makes "
              + expectedInStore);
    }
  }
}
