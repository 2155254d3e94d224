package io.cairn.replication.simulator;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.OperationCursor;
import io.cairn.replication.core.replica.PendingTail;
import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.simulator.SimulatedStore.Versioned;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Knows what the log and the store of one disk must contain, and checks them. It does not trust the
 * replica's own status. It tracks both the records that the replica has created and those that have
 * reached the log, which lags behind.
 */
final class DiskTruth {
  private final ClusterTruth cluster;

  /** The records that were passed to the log. At a restart, those lost in the crash are removed. */
  final Records told = new Records();

  /** The records that the replica has appended. Some may not have reached the log yet. */
  final Records made = new Records();

  /** Everything below was forced to this disk. */
  private long forcedEndOffset;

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
  private @Nullable DiskTruth successor;

  /** The state before the first record. */
  private NavigableMap<String, Versioned> atStart = new TreeMap<>();

  private final NavigableMap<String, Versioned> newest = new TreeMap<>();

  private final NavigableMap<String, Versioned> expectedInStore = new TreeMap<>();
  private int recordsInStore;

  DiskTruth(ClusterTruth cluster) {
    this.cluster = cluster;
  }

  /** Returns the expected state of a disk that is copied now and restored later. */
  DiskTruth oldCopy() {
    DiskTruth copy = new DiskTruth(cluster);
    copy.told.setTo(told);
    copy.atStart = new TreeMap<>(atStart);
    copy.forcedEndOffset = forcedEndOffset;
    copy.highestWatermark = highestWatermark;
    copy.old = true;
    return copy;
  }

  /** Records that the node's process now runs on this copy of the disk. */
  void replacedBy(DiskTruth copy) {
    successor = copy;
  }

  /** Marks the disk as possibly outdated, because the other replicas have continued without it. */
  void mayBeOld() {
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
  boolean isOld() {
    if (old) {
      Records committed = cluster.committed();
      Integer crc = committed.crcBeforeOrNull(committed.endOffset());
      old = !reported || crc == null || !holds(committed.endOffset(), crc);
    }
    return old;
  }

  // The log and the store

  /**
   * Fails if the log after a restart is not a prefix of the log before it, or lacks forced records.
   */
  void onOpened(ReplicaLog log) {
    long end = log.endOffset();
    Failure.require(
        end <= told.endOffset(),
        "the log has changed in a restart: it ends at {}, but was written only up to {}",
        end,
        told.endOffset());
    Failure.require(
        end >= forcedEndOffset,
        "I5: forced records are missing after a restart: the log ends at {}, but was forced up to {}",
        end,
        forcedEndOffset);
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
    forcedEndOffset = end;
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

  void onLogAppended(LogRecord record) {
    told.add(record);
  }

  void onLogCut(long endOffset) {
    told.cut(endOffset);
    forcedEndOffset = endOffset;
  }

  void onForced(long endOffset) {
    forcedEndOffset = endOffset;
    if (successor != null) {
      successor.mayBeOld(); // an old leader may still commit what this disk acknowledges
    }
  }

  /** The process has closed the log, which must have all records that it was given. */
  void onClosed(long endOffset) {
    forcedEndOffset = endOffset;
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
  void onForced(boolean leads) {
    givenUp = !leads && (givenUp || !cluster.agrees(this, highestWatermark));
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

  long forcedEndOffset() {
    return forcedEndOffset;
  }

  void onInstalled(Snapshot snapshot) {
    told.reset(snapshot.offset(), snapshot.previousCrc());
    Integer committedCrc = cluster.committed().crcBeforeOrNull(snapshot.offset());
    // The snapshot may be from before a leader was forced, or from a replica unaware of that
    // leader.
    givenUp =
        cluster.forcedEpoch() > 0
            && (committedCrc == null || committedCrc != snapshot.previousCrc());
    highestWatermark = snapshot.offset();
    made.setTo(told);
    forcedEndOffset = snapshot.offset();
    atStart = new TreeMap<>(snapshot.entries());
    refold();
    expectedInStore.clear();
    recordsInStore = 0;
    cluster.onInstalled(this);
  }

  /**
   * True if all records below this offset are forced to the disk, and the last of them has this
   * CRC.
   */
  boolean holds(long endOffset, int crc) {
    Integer here = told.crcBeforeOrNull(endOffset);
    return forcedEndOffset >= endOffset && here != null && here == crc;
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
  void onRead(String key, PendingTail.@Nullable Entry pending, @Nullable Versioned stored) {
    Versioned seen = pending == null ? stored : Versioned.ofOrNull(pending);
    Versioned expected = newest.get(key);
    if (!Objects.equals(seen, expected)) {
      throw new Failure(
          "a read of " + key + " saw " + seen + ", but the newest value in the log is " + expected);
    }
  }

  /**
   * Checks T1: the keys that a write depends on do not change between the evaluation of its
   * conditions and its offset in the log.
   *
   * @param offset of the write
   */
  void checkJudged(PendingWrite write, long offset) {
    for (String key : write.terms().keys()) {
      Versioned newest = before(key, offset);
      Versioned found = write.found().get(key);
      if (!Objects.equals(found, newest)) {
        throw new Failure(
            "T1: a write of " + key + " was judged on " + found + " instead of " + newest);
      }
    }
    KeySelection unchanged = write.terms().unchanged();
    for (long at = write.terms().scannedTo(); unchanged != null && at < offset; ) {
      LogRecord record = made.at(at);
      OperationCursor cursor = new OperationCursor().wrap(record);
      while (cursor.next() && cursor.offset() < offset) {
        if (cursor.offset() >= at && unchanged.isChangedBy(cursor)) {
          throw new Failure(
              "T1: a write rests on a scan, but the range has changed at " + cursor.offset());
        }
      }
      at = record.endOffset();
    }
  }

  /** Returns the value that a key had before the operation at this offset. */
  @Nullable Versioned before(String key, long offset) {
    for (int i = made.indexOf(offset); i >= 0; i--) {
      OperationCursor cursor = new OperationCursor().wrap(made.get(i));
      boolean changed = false;
      Versioned newest = null;
      while (cursor.next() && cursor.offset() < offset) {
        if (CutOffTruth.changes(cursor, key)) {
          changed = true;
          newest = versionedOrNull(cursor);
        }
      }
      if (changed) {
        return newest;
      }
    }
    return atStart.get(key);
  }

  private static @Nullable Versioned versionedOrNull(OperationCursor cursor) {
    return cursor.kind() == Operation.Kind.PUT
        ? new Versioned(
            SimulatedStore.text(cursor.array(), cursor.valuePosition(), cursor.valueLength()),
            cursor.offset(),
            cursor.expiryMillis())
        : null;
  }

  /** Fails if an earlier attempt of the write is in the log. */
  void checkIsNotThere(Proposal proposal) {
    if (proposal.operations().isEmpty()) {
      return;
    }
    Key operation = operation(proposal.operation());
    for (LogRecord record : made.all()) {
      OperationCursor cursor = new OperationCursor().wrap(record);
      while (cursor.next()) {
        if (cursor.kind() != Operation.Kind.NO_OP && operation(cursor).equals(operation)) {
          throw new Failure("a write was judged again, which is in the log at " + cursor.offset());
        }
      }
    }
  }

  /** Fails unless the proposed operation is at the offset. */
  void checkIsThere(Proposal proposal, long offset) {
    OperationCursor cursor = new OperationCursor().wrap(made.at(offset));
    while (cursor.next() && cursor.offset() < offset) {}
    Failure.require(
        operation(cursor).equals(operation(proposal.operation())),
        "a write was confirmed at offset {}, but the log has another write there",
        offset);
  }

  /** Flag (bit 4) of an encoded operation: the next operation belongs to the same transaction. */
  private static final int JOINED = 16;

  /**
   * Returns the operation without the fields that the leader sets: the expiry and {@link #JOINED}.
   */
  static Key operation(byte[] proposed) {
    if (!Operation.isExpiring(proposed) && !Operation.isJoined(proposed)) {
      return Key.of(proposed);
    }
    byte[] operation = proposed.clone();
    if (Operation.isExpiring(operation)) {
      Operation.setExpiry(operation, 0);
    }
    operation[1] &= ~JOINED;
    return Key.of(operation);
  }

  /** Returns the cursor's operation without the fields that the leader sets. */
  static Key operation(OperationCursor cursor) {
    if (cursor.expiryMillis() != 0 || cursor.isJoined()) {
      return operation(cursor.operation());
    }
    int head = 2 + (cursor.clientId() == 0 ? 0 : 16) + 8;
    int length = head + cursor.keyLength() + cursor.valueLength();
    return new Key(cursor.array(), cursor.keyPosition() - head, length);
  }

  /** Fails if the store is not the result of the committed log up to the applied offset. */
  void checkStore(SimulatedStore store) {
    if (givenUp) {
      return;
    }
    Records committed = cluster.committed();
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
