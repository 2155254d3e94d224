package io.cairn.replication.simulator.check;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.metadata.IsrChange.AlterIsr;
import io.cairn.replication.core.metadata.IsrMember;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.ShardKeys;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.OperationCursor;
import io.cairn.replication.simulator.world.Event;
import io.cairn.replication.simulator.world.Failure;
import io.cairn.replication.simulator.world.Keys;
import io.cairn.replication.simulator.world.Trait;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Checks one shard. There is one committed log, and each epoch has one leader. Every replica that
 * may lead next has all that is committed on its disk.
 */
public final class ShardTruth {
  private record Place(long epoch, long offset) {}

  /** Ten ticks: multiplied by the ticks of a failure timeout, ten failure timeouts. */
  private static final long PATIENCE_MICROS = 10 * 50_000;

  private final ClusterTruth cluster;
  private final int number;
  private final Records committed = new Records();
  private final Map<Place, Integer> everAppended = new HashMap<>();
  private final Map<Long, ProcessId> leaders = new HashMap<>();

  /** The keys that the shard keeps in its store, by the end of the record that says so. */
  private final NavigableMap<Long, KeySelection.Range> kept =
      new TreeMap<>(Map.of(0L, Keys.range("", "")));

  /** Proposed ISR changes that were sent and can still be accepted. */
  private final List<AlterIsr> proposals = new ArrayList<>();

  /** The log position at which the shard was last split; null if it never was. */
  private ShardKeys.@Nullable Origin lastSplit;

  final GivenUpWrites givenUp = new GivenUpWrites();

  /** The newest epoch whose leader ran on an old copy, and is judged like a forced one. */
  private long oldCopyEpoch;

  private final Inheritance inheritance = new Inheritance();

  private boolean isrChecked = true;
  private long leaderlessSinceMicros = Long.MAX_VALUE;

  /** The folder of the replica that was forced to lead, until it has begun to. */
  private @Nullable FolderTruth forced;

  ShardTruth(ClusterTruth cluster, int number) {
    this.cluster = cluster;
    this.number = number;
  }

  public Records committed() {
    return committed;
  }

  /** True if a store with this applied offset has not dropped the key, and does not wait for it. */
  boolean keeps(Key key, long appliedOffset) {
    return Invariant.checkPresent(kept.floorEntry(appliedOffset), "a range")
        .getValue()
        .contains(key);
  }

  // Metadata

  private @Nullable ShardMetadata agreedOrNull() {
    return cluster.metadata().shards().get(number);
  }

  void onMetadata() {
    proposals.removeIf(proposal -> !mayBeAccepted(proposal));
    onDiskChange();
    ShardMetadata shard = agreedOrNull();
    if (shard != null) {
      inheritance.retain(shard, false);
    }
    long now = cluster.world.nowMicros();
    if (shard == null || !shard.hasLeader()) {
      leaderlessSinceMicros = Math.min(leaderlessSinceMicros, now);
      return;
    }
    if (now - leaderlessSinceMicros
        >= PATIENCE_MICROS * cluster.world.shape.timeouts().failureTicks()) {
      endIfAnOldCopyLeads(shard);
    }
    leaderlessSinceMicros = Long.MAX_VALUE;
  }

  /**
   * After ten failure timeouts the controller elects any in-sync replica that runs. Nothing tells
   * an old copy from a restarted replica then. Runs with forced leaders judge it as one of those,
   * and the others cannot.
   */
  private void endIfAnOldCopyLeads(ShardMetadata shard) {
    IsrMember leader = shard.memberOrNull(shard.leader());
    FolderTruth disk = leader == null ? null : cluster.folderOrNull(leader.storeId(), number);
    Integer crc = committed.crcBeforeOrNull(committed.endOffset());
    if (disk != null && crc != null && disk.isOld() && !disk.holds(committed.endOffset(), crc)) {
      if (!cluster.world.shape.has(Trait.FORCED_LEADERS)) {
        throw new Undecidable();
      }
      if (shard.forcedEpoch() < shard.epoch()) {
        cluster.world.count(Event.FORCED_LEADERS);
        oldCopyEpoch = shard.epoch();
        onForced(disk);
      }
    }
  }

  /**
   * Returns the new shard of a split. Fails unless the split is exactly at the end of the committed
   * log, because both parts begin with that log.
   */
  ShardTruth split(int newNumber, ShardKeys.Origin origin) {
    Integer crc = committed.crcBeforeOrNull(origin.endOffset());
    Failure.require(
        committed.endOffset() == origin.endOffset() && crc != null && crc == origin.crc(),
        "the shard was split at offset {}, but its log is committed up to {}",
        origin.endOffset(),
        committed.endOffset());
    lastSplit = origin;
    ShardTruth part = new ShardTruth(cluster, newNumber);
    part.committed.setTo(committed);
    part.kept.putAll(kept);
    return part;
  }

  /** Notes what a disk has of this shard in its parent. Call it for the parent first. */
  void inherit(UUID storeId) {
    ShardMetadata shard = agreedOrNull();
    ShardKeys.Origin origin = shard == null ? null : shard.keys().origin();
    if (shard == null || origin == null) {
      return;
    }
    for (int nodeId : shard.replicas()) {
      IsrMember disk = new IsrMember(nodeId, storeId);
      inheritance.forget(disk);
      if (cluster.folderOrNull(storeId, number) == null) {
        FolderTruth parent = cluster.folderOrNull(storeId, origin.shard());
        inheritance.note(
            disk, parent, cluster.shard(origin.shard()).inheritance, committed, origin);
      }
    }
  }

  public void onProposal(AlterIsr proposal) {
    if (mayBeAccepted(proposal)) {
      proposals.add(proposal);
      onDiskChange();
    }
  }

  private boolean mayBeAccepted(AlterIsr proposal) {
    ShardMetadata shard = agreedOrNull();
    return shard != null
        && shard.epoch() == proposal.epoch()
        && shard.leader() == proposal.leader()
        && shard.version() == proposal.expectedVersion();
  }

  /** Returns the agreed ISR, and every proposed one that may still be agreed. */
  public List<List<IsrMember>> possibleIsrs() {
    ShardMetadata shard = agreedOrNull();
    List<List<IsrMember>> possible = new ArrayList<>();
    if (shard != null) {
      possible.add(shard.isr());
      for (AlterIsr proposal : proposals) {
        possible.add(proposal.isr().stream().map(ProcessId::member).toList());
      }
    }
    return possible;
  }

  /**
   * Called when an operator has forced this replica to lead. From now on the committed log is the
   * one on its disk. Committed records that it lacks are given up.
   *
   * @throws Undecidable if the leader's snapshot brings back records that were given up
   */
  public void onForced(FolderTruth leader) {
    forced = leader;
    while (committed.size() > 0
        && !leader.holds(committed.endOffset(), committed.get(committed.size() - 1).crc())) {
      givenUp.add(committed.get(committed.size() - 1));
      committed.removeLast();
    }
    if (committed.endOffset() < leader.told.startOffset()) {
      throw new Undecidable();
    }
    // The leader's log may bring back records that were given up when an earlier leader was forced.
    while (committed.endOffset() < leader.highestWatermark()
        && committed.endOffset() < leader.fsyncedEndOffset()) {
      committed.add(leader.told.at(committed.endOffset()));
    }
    kept.tailMap(committed.endOffset(), false).clear();
    committed.all().forEach(this::noteKept);
    inheritance.retain(Invariant.checkPresent(agreedOrNull(), "a shard"), true);
    cluster.rewriteLedger();
    for (FolderTruth disk : cluster.foldersOf(number)) {
      disk.onForced(disk == leader);
    }
    onDiskChange();
  }

  /**
   * A snapshot has replaced a log. If its replica was forced to lead meanwhile, it leads with the
   * snapshot.
   */
  void onInstalled(FolderTruth disk) {
    if (disk == forced) {
      onForced(disk);
    }
  }

  /** Returns the epoch of the last committed record; 0 if there is none. */
  long committedEpoch() {
    return committed.size() == 0 ? 0 : committed.get(committed.size() - 1).epoch();
  }

  long forcedEpoch() {
    ShardMetadata shard = agreedOrNull();
    return shard == null ? 0 : Math.max(shard.forcedEpoch(), oldCopyEpoch);
  }

  /** Leaves the writes that were given up so far out of {@link #dueToReturn}. */
  public void forgetDue() {
    givenUp.forgetNewest();
  }

  /** See {@link GivenUpWrites#plainValues}. */
  public Map<String, Optional<String>> dueToReturn() {
    return givenUp.plainValues(committed);
  }

  /** True if the disk's log equals the committed log up to this offset. */
  boolean agrees(FolderTruth disk, long endOffset) {
    Integer here = disk.made.crcBeforeOrNull(endOffset);
    return here != null && here.equals(committed.crcBeforeOrNull(endOffset));
  }

  /** True if the record has an EVENTUAL write, and is not in the committed log. */
  boolean lacksEventualWrite(LogRecord record) {
    Integer crc = committed.crcBeforeOrNull(record.endOffset());
    OperationCursor cursor = new OperationCursor().wrap(record);
    while ((crc == null || crc != record.crc()) && cursor.next()) {
      if (cursor.isOfferable()) {
        return true;
      }
    }
    return false;
  }

  // What replicas do

  /** Checks I3. */
  void onLeads(ProcessId leader, long epoch) {
    forced = epoch >= forcedEpoch() ? null : forced;
    ProcessId first = leaders.putIfAbsent(epoch, leader);
    cluster.world.countIf(first == null, Event.LEADERSHIPS);
    if (first != null && !first.equals(leader)) {
      throw new Failure("I3: epoch " + epoch + " has two leaders, " + first + " and " + leader);
    }
  }

  /**
   * Checks I6: all records with one epoch and offset are the same. Because of the chain of CRCs, so
   * are all records before them.
   */
  void onAppend(LogRecord record) {
    cluster.cutOff.onAppend(record);
    Integer first =
        everAppended.putIfAbsent(new Place(record.epoch(), record.baseOffset()), record.crc());
    Failure.require(
        first == null || first == record.crc(),
        "I6: two different records have epoch {} and offset {}",
        record.epoch(),
        record.baseOffset());
  }

  void onDiskChange() {
    isrChecked = false;
    cluster.onChange();
  }

  /**
   * Checks I5: no replica that may lead cuts off committed records. A replica that is out of sync
   * may cut them off, if it follows a leader that was deposed.
   */
  void onCut(FolderTruth disk, long endOffset) {
    if (endOffset < committed.endOffset()
        && endOffset < disk.made.endOffset()
        && !disk.isOld()
        && mayLead(disk)) {
      LogRecord lost = disk.made.at(endOffset);
      LogRecord kept = committed.at(endOffset);
      Failure.require(
          lost.crc() != kept.crc(),
          "I5: a replica that may lead cuts off the committed record at offset {}",
          endOffset);
    }
  }

  private boolean mayLead(FolderTruth disk) {
    return possibleIsrs().stream()
        .flatMap(List::stream)
        .anyMatch(member -> cluster.folderOrNull(member.storeId(), number) == disk);
  }

  /**
   * A replica has raised its high watermark.
   *
   * @param mayCommit true if it leads. Only a leader decides what is committed.
   */
  void onHighWatermark(
      FolderTruth disk, long oldHighWatermark, long highWatermark, boolean mayCommit) {
    Failure.require(
        mayCommit || highWatermark <= committed.endOffset(),
        "I4: a follower has the high watermark {}, but leaders have committed only up to {}",
        highWatermark,
        committed.endOffset());
    while (committed.endOffset() < highWatermark) {
      commit(disk.made.at(committed.endOffset()));
    }
    Failure.require(
        committed.endOffset() >= highWatermark,
        "the high watermark {} is within a record",
        highWatermark);
    Failure.require(
        agrees(disk, highWatermark),
        "two logs differ in what is committed, between offsets {} and {}",
        oldHighWatermark,
        highWatermark);
  }

  private void noteKept(LogRecord record) {
    KeySelection.Range range = KeySelection.keptOrNull(record);
    if (range != null) {
      kept.put(record.endOffset(), range);
    }
  }

  private void commit(LogRecord record) {
    // A forced leader may have missed a split, and commits what its log has from before.
    boolean isBeforeForce = record.epoch() < forcedEpoch();
    Failure.require(
        isBeforeForce || lastSplit == null || record.epoch() > lastSplit.epoch(),
        "a write was committed at offset {} in epoch {}, after the shard was split",
        record.baseOffset(),
        record.epoch());
    committed.add(record);
    onDiskChange();
    noteKept(record);
    if (isBeforeForce) {
      cluster.ledger.apply(
          record, cluster.metadata().keysOf(Invariant.checkPresent(agreedOrNull(), "a shard")));
    } else {
      cluster.ledger.requireOwner(cluster.metadata(), number, record);
      cluster.ledger.apply(record, KeySelection.ALL);
    }
    cluster.expiries.onCommitted(number, record);
  }

  /** Checks I4: every replica that may lead next has all that is committed on its disk. */
  void checkAlways() {
    if (isrChecked) {
      return;
    }
    isrChecked = true;
    long end = committed.endOffset();
    Integer crc = committed.crcBeforeOrNull(end);
    for (List<IsrMember> isr : possibleIsrs()) {
      for (IsrMember member : isr) {
        FolderTruth disk = cluster.folderOrNull(member.storeId(), number);
        if (disk != null && crc != null && !disk.holds(end, crc) && !disk.isOld()) {
          throw new Failure(
              "I4: node "
                  + member.nodeId()
                  + " may lead next, but lacks committed records: its log is fsynced up to "
                  + disk.fsyncedEndOffset()
                  + ", and everything below "
                  + end
                  + " is committed");
        }
        if (disk != null) {
          inheritance.check(member, disk);
        }
      }
    }
  }
}
