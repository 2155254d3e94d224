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
  private final TreeMap<Key, Cut> waiting = new TreeMap<>();

  /**
   * The keys of the shard. Cut-off writes of other keys are saved to a file by the node, but are
   * not offered.
   */
  private KeySelection keys = KeySelection.ALL;

  /** The part of {@link #waiting} that is offered now; empty for none. */
  private List<OfferedWrite> offered = List.of();

  /** The oldest first. While there are any, {@link #offered} is a part of the first. */
  private final Deque<InDoubtWrites> doubtful = new ArrayDeque<>();

  /** The cut offset of all writes in {@link #offered}. */
  private long offeredCutOffset;

  private long number;
  private int ticksUntilSent;

  /** The average heap of a waiting write. */
  private long writeBytes;

  /**
   * @param number the first offer gets this number plus one
   */
  TruncatedWrites(ReplicaOptions options, ShardClock clock, long number) {
    this.options = options;
    this.clock = clock;
    this.number = number;
  }

  /** The shard has these keys now. */
  void onKeys(KeySelection newKeys, Consumer<Effect> effects) {
    keys = newKeys;
    boolean hasShrunk = waiting.keySet().removeIf(key -> !keys.contains(key));
    for (InDoubtWrites writes : doubtful) {
      hasShrunk |= writes.retain(keys);
    }
    if (hasShrunk) {
      offered = List.of();
      reportSettled(effects);
    }
  }

  /**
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
      for (WriteOrigin noted = null; cursor.next(); noted = WriteOrigin.ofNoteOrNull(cursor)) {
        // A write that was already written again is still offered by the replica that lost it
        // first.
        if (cursor.isOfferable() && noted == null) {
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
        doubtful.add(writes);
      }
    }
  }

  private void onCut(long endOffset) {
    waiting.replaceAll((key, cut) -> new Cut(cut.write, Math.min(cut.cutOffset, endOffset)));
    doubtful.forEach(writes -> writes.onCut(endOffset));
    offered = List.of(); // another offer replaces the one under way, with the new offset
    ticksUntilSent = 0;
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
    Operation.removeChanged(waiting, write.operation());
    if (!Operation.isRangeDelete(write.operation()) && keys.contains(write.key())) {
      waiting.put(write.key(), new Cut(write, cutOffset));
    }
  }

  private void forgetBeyondLimit() {
    long bytes = waiting.values().stream().mapToLong(cut -> cut.write.memoryBytes()).sum();
    while (bytes > options.maxUnappliedBytes()) {
      bytes -= waiting.pollLastEntry().getValue().write.memoryBytes();
    }
    writeBytes = bytes / Math.max(1, waiting.size());
  }

  long heapBytes() {
    long bytes = waiting.size() * writeBytes;
    if (!doubtful.isEmpty()) { // each step of the replica asks, so the usual case allocates nothing
      bytes += doubtful.stream().mapToLong(InDoubtWrites::heapBytes).sum();
    }
    return bytes;
  }

  /**
   * Returns the cut-off writes to offer to the leader now, or null. Called once a tick, and after
   * the leader has answered an offer.
   */
  PeerMessage.@Nullable Offer nextOfferOrNull(long epoch) {
    if ((waiting.isEmpty() && doubtful.isEmpty()) || ticksUntilSent-- > 0) {
      return null;
    }
    if (offered.isEmpty()) {
      number++;
      InDoubtWrites first = doubtful.peek();
      offeredCutOffset =
          first == null ? waiting.firstEntry().getValue().cutOffset : first.cutOffset();
      offered = first == null ? first() : first.next(options.replication().readBytes());
    }
    ticksUntilSent = options.replication().silenceTicks();
    return new PeerMessage.Offer(epoch, number, offeredCutOffset, offered);
  }

  /**
   * Returns the next writes to offer. Their offsets must differ, because the answer identifies them
   * by offset. Writes of two epochs may have the same offset.
   */
  private List<OfferedWrite> first() {
    List<OfferedWrite> first = new ArrayList<>();
    Set<Long> offsets = new TreeSet<>();
    long bytes = 0;
    for (Cut cut : waiting.values()) {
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
    if (!doubtful.isEmpty()) {
      effects.accept(doubtful.element().onAnswer(offered, answer));
      reportSettled(effects);
    } else if (answer.outOfReach()) {
      List<OfferedWrite> outOfReach =
          waiting.values().stream()
              .filter(cut -> cut.cutOffset <= offeredCutOffset)
              .map(Cut::write)
              .toList();
      outOfReach.forEach(write -> waiting.remove(write.key()));
      effects.accept(new Effect.OfferSettled(placed, superseded, outOfReach));
    } else {
      for (OfferedWrite write : offered) {
        waiting.remove(write.key());
        (placedOffsets.contains(write.offset()) ? placed : superseded).add(write);
      }
      effects.accept(new Effect.OfferSettled(placed, superseded, List.of()));
    }
    offered = List.of();
    ticksUntilSent = 0;
  }

  private void reportSettled(Consumer<Effect> effects) {
    doubtful.stream().filter(InDoubtWrites::isSettled).map(InDoubtWrites::report).forEach(effects);
    doubtful.removeIf(InDoubtWrites::isSettled);
  }
}
