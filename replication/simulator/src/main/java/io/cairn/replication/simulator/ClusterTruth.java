package io.cairn.replication.simulator;

import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.IsrChange.AlterIsr;
import io.cairn.replication.core.metadata.IsrMember;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.ShardKeys;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.OperationCursor;
import io.cairn.replication.core.replica.Proposal;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks the cluster as a whole. There is one committed log, and each epoch has one leader. Every
 * replica that may lead next has all that is committed on its disk.
 */
final class ClusterTruth {

  /** The id of a write. */
  private record Id(long client, long sequence) {}

  private record Place(long epoch, long offset) {}

  private final Map<UUID, DiskTruth> disks = new HashMap<>();
  private final Records committed = new Records();
  private final CutOffTruth cutOff = new CutOffTruth(committed);
  private CommittedState state = new CommittedState();
  private final Map<Id, Long> committedWrites = new HashMap<>();

  /** Writes whose client was told that the condition was not met. */
  private final Set<Id> notMet = new HashSet<>();

  private final Map<Place, Integer> everAppended = new HashMap<>();
  private final Map<Long, ProcessId> leaders = new HashMap<>();

  private final LongSupplier nowMicros;
  private final Consumer<LogRecord> onCommitted;
  private ClusterMetadata metadata = ClusterMetadata.empty();

  /** Proposed ISR changes that were sent and can still be accepted. */
  private final List<AlterIsr> proposals = new ArrayList<>();

  /** The log position at which the shard was last split; null if it never was. */
  private ShardKeys.@Nullable Origin divided;

  private boolean isrChecked = true;

  /** The disk of the replica that was forced to lead, until it has begun to. */
  private @Nullable DiskTruth forced;

  /**
   * @param onCommitted gets each record when it is committed
   */
  ClusterTruth(LongSupplier nowMicros, Consumer<LogRecord> onCommitted) {
    this.nowMicros = nowMicros;
    this.onCommitted = onCommitted;
  }

  Records committed() {
    return committed;
  }

  CommittedState state() {
    return state;
  }

  CutOffTruth cutOff() {
    return cutOff;
  }

  /** Returns, for each disk, the records that were passed to its log. */
  List<Records> logs() {
    return disks.values().stream().map(disk -> disk.told).toList();
  }

  int leaderships() {
    return leaders.size();
  }

  DiskTruth newDisk(UUID storeId) {
    DiskTruth disk = new DiskTruth(this);
    disks.put(storeId, disk);
    return disk;
  }

  /** The disk is lost for good. */
  void onWiped(UUID storeId) {
    disks.remove(storeId);
  }

  /** Records that the disk with this store id was replaced by an old copy of it. */
  void onRestored(UUID storeId, DiskTruth copy) {
    copy.mayBeOld();
    disks.put(storeId, copy);
    isrChecked = false;
  }

  // Metadata

  void onMetadata(ClusterMetadata newer) {
    for (ShardMetadata part : newer.dividedFrom(Simulation.SHARD)) {
      if (!metadata.shards().containsKey(part.shard())) {
        onDivided(part.keys().originOrThrow());
      }
    }

    metadata = newer;
    proposals.removeIf(proposal -> !mayBeAccepted(proposal));
    isrChecked = false;
  }

  /**
   * Fails unless the shard was divided exactly at the end of the committed log, because both parts
   * begin with that log.
   */
  private void onDivided(ShardKeys.Origin origin) {
    Integer crc = committed.crcBeforeOrNull(origin.endOffset());
    Failure.require(
        committed.endOffset() == origin.endOffset() && crc != null && crc == origin.crc(),
        "the shard was divided at offset {}, but its log is committed up to {}",
        origin.endOffset(),
        committed.endOffset());
    divided = origin;
  }

  void onProposal(AlterIsr proposal) {
    if (mayBeAccepted(proposal)) {
      proposals.add(proposal);
      isrChecked = false;
    }
  }

  private boolean mayBeAccepted(AlterIsr proposal) {
    ShardMetadata shard = metadata.shards().get(Simulation.SHARD);
    return shard != null
        && shard.epoch() == proposal.epoch()
        && shard.leader() == proposal.leader()
        && shard.version() == proposal.expectedVersion();
  }

  /** Returns the agreed ISR, and every proposed one that may still be agreed. */
  List<List<IsrMember>> possibleIsrs() {
    ShardMetadata shard = metadata.shards().get(Simulation.SHARD);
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
  void onForced(DiskTruth leader) {
    forced = leader;
    while (committed.size() > 0
        && !leader.holds(committed.endOffset(), committed.get(committed.size() - 1).crc())) {
      committed.removeLast();
    }
    if (committed.endOffset() < leader.told.startOffset()) {
      throw new Undecidable();
    }
    // The leader's log may bring back records that were given up when an earlier leader was forced.
    while (committed.endOffset() < leader.highestWatermark()
        && committed.endOffset() < leader.forcedEndOffset()) {
      committed.add(leader.told.at(committed.endOffset()));
    }
    committedWrites.clear();
    notMet.clear();
    state = new CommittedState();
    for (LogRecord record : committed.all()) {
      fold(record);
    }
    for (DiskTruth disk : disks.values()) {
      disk.onForced(disk == leader);
    }
    isrChecked = false;
  }

  /**
   * A snapshot has replaced a log. If its replica was forced to lead meanwhile, it leads with the
   * snapshot.
   */
  void onInstalled(DiskTruth disk) {
    if (disk == forced) {
      onForced(disk);
    }
  }

  long forcedEpoch() {
    ShardMetadata shard = metadata.shards().get(Simulation.SHARD);
    return shard == null ? 0 : shard.forcedEpoch();
  }

  /** True if the disk's log equals the committed log up to this offset. */
  boolean agrees(DiskTruth disk, long endOffset) {
    Integer here = disk.made.crcBeforeOrNull(endOffset);
    return here != null && here.equals(committed.crcBeforeOrNull(endOffset));
  }

  // What replicas do

  /** Checks I3. */
  void onLeads(ProcessId leader, long epoch) {
    forced = epoch >= forcedEpoch() ? null : forced;
    ProcessId first = leaders.putIfAbsent(epoch, leader);
    if (first != null && !first.equals(leader)) {
      throw new Failure("I3: epoch " + epoch + " has two leaders, " + first + " and " + leader);
    }
  }

  /**
   * Checks I6: all records with one epoch and offset are the same. Because of the chain of CRCs, so
   * are all records before them.
   */
  void onAppend(LogRecord record) {
    cutOff.onAppend(record);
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
  }

  /**
   * Checks I5: no replica that may lead cuts off committed records. A replica that is out of sync
   * may cut them off, if it follows a leader that was deposed.
   */
  void onCut(DiskTruth disk, long endOffset) {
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

  private boolean mayLead(DiskTruth disk) {
    return possibleIsrs().stream()
        .flatMap(List::stream)
        .anyMatch(member -> disks.get(member.storeId()) == disk);
  }

  /**
   * A replica has raised its high watermark.
   *
   * @param mayCommit true if it leads. Only a leader decides what is committed.
   */
  void onHighWatermark(
      DiskTruth disk, long oldHighWatermark, long highWatermark, boolean mayCommit) {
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

  private void commit(LogRecord record) {

    Failure.require(
        divided == null || record.epoch() > divided.epoch(),
        "a write was committed at offset {} in epoch {}, after the shard was divided",
        record.baseOffset(),
        record.epoch());
    committed.add(record);
    isrChecked = false;
    fold(record);
    onCommitted.accept(record);
  }

  private void fold(LogRecord record) {
    state.apply(record, nowMicros.getAsLong());
    OperationCursor cursor = new OperationCursor().wrap(record);
    while (cursor.next()) {
      if (cursor.clientId() != Operation.NO_CLIENT) {
        Id id = new Id(cursor.clientId(), cursor.sequence());
        Long before = committedWrites.put(id, cursor.offset());
        if (before != null) {
          throw new Failure(
              "a write is in the log twice: at offsets " + before + " and " + cursor.offset());
        }
        Failure.require(
            cursor.kind() == Operation.Kind.NO_OP || !notMet.contains(id),
            "a write happened after its client heard that it does not",
            cursor.offset());
      }
    }
  }

  /** A client has heard that the condition of its write was not met. */
  void onNotMet(Proposal write) {
    if (write.clientId() != Operation.NO_CLIENT) {
      Id id = new Id(write.clientId(), write.sequence());
      notMet.add(id);
    }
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
        DiskTruth disk = disks.get(member.storeId());
        if (disk != null && crc != null && !disk.holds(end, crc) && !disk.isOld()) {
          throw new Failure(
              "I4: node "
                  + member.nodeId()
                  + " may lead next, but lacks committed records: its log is forced up to "
                  + disk.forcedEndOffset()
                  + ", and everything below "
                  + end
                  + " is committed");
        }
      }
    }
  }
}
