package io.cairn.replication.core.replica;

import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.OperationCursor;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The writes that were truncated from this replica's log after a failover, and that it will offer
 * to the new leader to be written again. Only the newest write of each key is kept. They survive a
 * change of role, but not a restart. {@link InDoubtWrites} are offered first.
 *
 * <p>{@link Follower} adds the writes when it truncates (<i>cuts</i>) its log. They are then sent
 * in batches, one {@link PeerMessage.Offer} at a time, which is repeated until the leader answers.
 * The leader <i>places</i> a write, that is, appends it again, unless its key has a newer value.
 *
 * <p>They take at most {@link ReplicaOptions#maxUnappliedBytes}. Writes beyond that are not
 * offered.
 */
final class TruncatedWrites {

  /**
   * @param cutOffset the smallest offset at which the log was cut since it had the write
   */
  private record Cut(OfferedWrite write, long cutOffset) {}

  private final ReplicaOptions options;
  private final ShardClock clock;

  /** The newest truncated write of each key, until the leader has answered its offer. */
  private final TreeMap<Key, Cut> waitingByKey = new TreeMap<>();

  /**
   * The keys of the shard. Cut-off writes of other keys are saved to a file by the node, but are
   * not offered.
   */
  private KeySelection keys = KeySelection.ALL;

  /** The part of {@link #waitingByKey} that is offered now; empty for none. */
  private List<OfferedWrite> offered = List.of();

  /**
   * The truncated writes that may have been acknowledged, one element per truncation, oldest first.
   * While there are any, {@link #offered} is a part of the first.
   */
  private final Deque<InDoubtWrites> inDoubt = new ArrayDeque<>();

  /** The cut offset of all writes in {@link #offered}. */
  private long offeredCutOffset;

  /** The number of the newest offer. */
  private long number;

  private int ticksUntilResend;

  /** The average heap of a waiting write. */
  private long averageWriteBytes;

  /**
   * @param number the first offer gets this number plus one
   */
  TruncatedWrites(ReplicaOptions options, ShardClock clock, long number) {
    this.options = options;
    this.clock = clock;
    this.number = number;
  }

  /** Sets the shard's key range, and drops the writes outside of it. */
  void onKeys(KeySelection newKeys, Consumer<Effect> effects) {
    keys = newKeys;
    boolean hasShrunk = waitingByKey.keySet().removeIf(key -> !keys.contains(key));
    for (InDoubtWrites writes : inDoubt) {
      hasShrunk |= writes.retain(keys);
    }
    if (hasShrunk) {
      offered = List.of();
      reportSettled(effects);
    }
  }

  /**
   * Adds the writes of truncated records.
   *
   * @param endOffset where the log was cut
   * @param lost the records that were cut off, oldest first
   */
  void add(long endOffset, List<LogRecord> lost) {
    if (lost.isEmpty()) {
      return; // nothing was cut off, so the offer under way stays as it is
    }
    onCut(endOffset);
    OperationCursor cursor = new OperationCursor();
    for (LogRecord record : lost) {
      cursor.wrap(record);
      for (WriteOrigin earlierOrigin = null;
          cursor.next();
          earlierOrigin = WriteOrigin.ofNoteOrNull(cursor)) {
        // A write that was already written again is still offered by the replica that lost it
        // first.
        if (cursor.isOfferable() && earlierOrigin == null) {
          add(toOffer(record, cursor), endOffset);
        }
      }
    }
    forgetBeyondLimit();
  }

  /**
   * Takes the writes from this offset on, which are about to be cut off and may have been
   * acknowledged.
   *
   * @param uncommitted the end of the log, oldest first
   */
  void addDoubtful(long endOffset, List<LogRecord> uncommitted, Consumer<Effect> effects) {
    List<OfferedWrite> cut = new ArrayList<>();
    OperationCursor cursor = new OperationCursor();
    for (LogRecord record : uncommitted) {
      for (cursor.wrap(record); record.baseOffset() >= endOffset && cursor.next(); ) {
        cut.add(toOffer(record, cursor));
      }
    }
    if (cut.isEmpty()) {
      return;
    }
    onCut(endOffset);
    InDoubtWrites writes = new InDoubtWrites(cut, keys);
    if (writes.report().writes() > 0) {
      effects.accept(writes.report());
      if (!writes.isSettled()) {
        inDoubt.add(writes);
      }
    }
  }

  private void onCut(long endOffset) {
    waitingByKey.replaceAll((key, cut) -> new Cut(cut.write, Math.min(cut.cutOffset, endOffset)));
    inDoubt.forEach(writes -> writes.onCut(endOffset));
    offered = List.of(); // another offer replaces the one under way, with the new offset
    ticksUntilResend = 0;
  }

  /**
   * Replaces the expiry of a put by the time that the key has left, because the next leader's clock
   * may be ahead. This replica has not joined that leader yet, so it still has the old clock.
   */
  private OfferedWrite toOffer(LogRecord record, OperationCursor cursor) {
    byte[] operation = cursor.operation();
    if (Operation.isExpiring(operation)) {
      long left = Math.max(1, Operation.expiry(operation) - clock.atTick());
      Operation.setExpiry(operation, -left);
    }
    return new OfferedWrite(record.epoch(), cursor.offset(), operation);
  }

  /**
   * Adds a write, which replaces older writes of its keys. A range delete is not offered, because
   * by now it would delete different keys.
   */
  private void add(OfferedWrite write, long cutOffset) {
    Operation.removeChanged(waitingByKey, write.operation());
    if (!Operation.isRangeDelete(write.operation()) && keys.contains(write.key())) {
      waitingByKey.put(write.key(), new Cut(write, cutOffset));
    }
  }

  private void forgetBeyondLimit() {
    long bytes = waitingByKey.values().stream().mapToLong(cut -> cut.write.memoryBytes()).sum();
    while (bytes > options.maxUnappliedBytes()) {
      bytes -= waitingByKey.pollLastEntry().getValue().write.memoryBytes();
    }
    averageWriteBytes = bytes / Math.max(1, waitingByKey.size());
  }

  long heapBytes() {
    long bytes = waitingByKey.size() * averageWriteBytes;
    if (!inDoubt.isEmpty()) { // each step of the replica asks, so the usual case allocates nothing
      bytes += inDoubt.stream().mapToLong(InDoubtWrites::heapBytes).sum();
    }
    return bytes;
  }

  /**
   * Returns the cut-off writes to offer to the leader now, or null. Called once a tick, and after
   * the leader has answered an offer.
   */
  PeerMessage.@Nullable Offer nextOfferOrNull(long epoch) {
    if ((waitingByKey.isEmpty() && inDoubt.isEmpty()) || ticksUntilResend-- > 0) {
      return null;
    }
    if (offered.isEmpty()) {
      number++;
      InDoubtWrites first = inDoubt.peek();
      offeredCutOffset =
          first == null ? waitingByKey.firstEntry().getValue().cutOffset : first.cutOffset();
      offered = first == null ? nextBatch() : first.next(options.replication().readBytes());
    }
    ticksUntilResend = options.replication().silenceTicks();
    return new PeerMessage.Offer(epoch, number, offeredCutOffset, offered);
  }

  /**
   * Returns the next writes to offer. Their offsets must differ, because the answer identifies them
   * by offset. Writes of two epochs may have the same offset.
   */
  private List<OfferedWrite> nextBatch() {
    List<OfferedWrite> first = new ArrayList<>();
    Set<Long> offsets = new TreeSet<>();
    long bytes = 0;
    for (Cut cut : waitingByKey.values()) {
      OfferedWrite write = cut.write;
      if (cut.cutOffset != offeredCutOffset || !offsets.add(write.offset())) {
        continue;
      }
      bytes += write.memoryBytes();
      if (!first.isEmpty() && bytes > options.replication().readBytes()) {
        break;
      }
      first.add(write);
    }
    return first;
  }

  void onAnswer(PeerMessage.OfferAnswer answer, Consumer<Effect> effects) {
    if (answer.number() != number || offered.isEmpty()) {
      return; // that offer was answered already, or replaced by another one
    }
    Set<Long> placedOffsets = new TreeSet<>(answer.placedOffsets());
    List<OfferedWrite> placed = new ArrayList<>();
    List<OfferedWrite> superseded = new ArrayList<>();
    if (!inDoubt.isEmpty()) {
      effects.accept(inDoubt.element().onAnswer(offered, answer));
      reportSettled(effects);
    } else if (answer.outOfReach()) {
      List<OfferedWrite> outOfReach =
          waitingByKey.values().stream()
              .filter(cut -> cut.cutOffset <= offeredCutOffset)
              .map(Cut::write)
              .toList();
      outOfReach.forEach(write -> waitingByKey.remove(write.key()));
      effects.accept(new Effect.OfferSettled(placed, superseded, outOfReach));
    } else {
      for (OfferedWrite write : offered) {
        waitingByKey.remove(write.key());
        (placedOffsets.contains(write.offset()) ? placed : superseded).add(write);
      }
      effects.accept(new Effect.OfferSettled(placed, superseded, List.of()));
    }
    offered = List.of();
    ticksUntilResend = 0;
  }

  private void reportSettled(Consumer<Effect> effects) {
    inDoubt.stream().filter(InDoubtWrites::isSettled).map(InDoubtWrites::report).forEach(effects);
    inDoubt.removeIf(InDoubtWrites::isSettled);
  }
}
