package io.cairn.replication.core.replica;

import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.Operation;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Writes that were truncated from a log although they may have been acknowledged. That happens when
 * a later leader was forced by an operator, or may have run on an old copy of its disk.
 *
 * <p>Nobody can tell whether the writes were committed. If they were not, their clients were told
 * that the outcome is unknown. So a transaction is <i>offered</i> to the new leader, to be written
 * again ({@link IncomingOffer}), only if it would also be correct for a delayed request of that
 * client to be applied now: it has read no keys but those that it writes, and the leader can check
 * that these are unchanged. All other writes stay missing, and so do those that build on them.
 *
 * <p>Every write is offered, not only the newest of each key, because the leader needs all write
 * ids to recognise retries.
 *
 * <p>Each offered write ends in one of three ways. The leader has <i>placed</i> it, that is,
 * written it again. Or it is <i>overwritten</i>, because its key has a newer value. Or it stays
 * <i>missing</i>. The operator gets a {@link #report} with these counts. A single write counts as a
 * transaction of one operation.
 */
final class InDoubtWrites {
  /** The transactions that are still to be offered, oldest first. */
  private final Deque<List<OfferedWrite>> waiting = new ArrayDeque<>();

  /**
   * The keys that the leader has placed in answer to earlier offers. Suppose that two writes of a
   * key are from different epochs, and go in different offers. The leader places the first, and
   * then declines the second, because it takes the first for a newer write. The second write is
   * then missing, and must not count as overwritten.
   */
  private final Set<Key> placedKeys = new TreeSet<>();

  private final long firstEpoch;
  private final long firstOffset;

  /** The offset from which the leader must search its log for newer writes of the same keys. */
  private long cutOffset;

  private long heapBytes;

  // The counts for the operator's report; see Effect.InDoubt
  private int writes;
  private int placed;
  private int overwritten;

  /**
   * @param cut all operations from the cut on, oldest first; at least one
   * @param keys the keys of the shard
   */
  InDoubtWrites(List<OfferedWrite> cut, KeySelection keys) {
    firstEpoch = cut.getFirst().epoch();
    firstOffset = cut.getFirst().offset();
    cutOffset = firstOffset;
    waiting.addAll(OfferedWrite.transactions(cut));
    List<byte[]> clears =
        cut.stream().map(OfferedWrite::operation).filter(Operation::isRangeDelete).toList();
    for (OfferedWrite write : cut) {
      byte[] operation = write.operation();
      boolean changesKeys =
          Operation.changesOneKey(operation) || Operation.isRangeDelete(operation);
      writes += changesKeys && !Operation.isOfExpiry(operation) ? 1 : 0;
    }
    giveUp(
        write ->
            !isRepeatable(write.operation())
                || !keys.contains(write.key())
                || clears.stream()
                    .anyMatch(clear -> Operation.deletesRangeWith(clear, write.key())),
        Set.of());
  }

  /**
   * True if the transaction can safely be written again. A range delete (a <i>clear</i>) cannot,
   * because it would now delete other keys, and neither can a step of a two-phase commit.
   */
  private static boolean isRepeatable(byte[] operation) {
    return Operation.changesOneKey(operation)
        && !Operation.isOfExpiry(operation)
        && Operation.Reads.of(operation) != Operation.Reads.OTHER_KEYS;
  }

  /**
   * Drops the waiting transactions that have a write for which {@code isUnfit} is true, and the
   * later ones that may have read their results.
   *
   * @param lostKeys the keys of earlier writes that stay missing
   * @return true if any transaction was dropped
   */
  private boolean giveUp(Predicate<OfferedWrite> isUnfit, Set<Key> lostKeys) {
    Set<Key> lost = new TreeSet<>(lostKeys);
    List<List<OfferedWrite>> before = List.copyOf(waiting);
    waiting.clear();
    heapBytes = 0;
    for (List<OfferedWrite> transaction : before) {
      if (transaction.stream().anyMatch(isUnfit.or(write -> mayHaveRead(write, lost)))) {
        transaction.stream()
            .filter(write -> Operation.changesOneKey(write.operation()))
            .forEach(write -> lost.add(write.key()));
      } else {
        waiting.add(List.copyOf(transaction));
        heapBytes += transaction.stream().mapToLong(OfferedWrite::memoryBytes).sum();
      }
    }
    return waiting.size() < before.size();
  }

  /**
   * True if the write may depend on the value of one of these keys. Only a STRONG write can have
   * had a condition on its key.
   */
  private static boolean mayHaveRead(OfferedWrite write, Set<Key> keys) {
    return write.isStrong() && keys.contains(write.key());
  }

  /**
   * Gives up the writes outside these keys, which are all that the shard has now. Returns true if
   * there were any.
   */
  boolean retain(KeySelection keys) {
    return giveUp(write -> !keys.contains(write.key()), Set.of());
  }

  /** The log was cut again, so the leader must look for newer writes from that offset on. */
  void onCut(long endOffset) {
    cutOffset = Math.min(cutOffset, endOffset);
  }

  long cutOffset() {
    return cutOffset;
  }

  long heapBytes() {
    return heapBytes;
  }

  /** Returns the oldest transactions, at least one. */
  List<OfferedWrite> next(long mostBytes) {
    List<OfferedWrite> next = new ArrayList<>();
    long bytes = 0;
    for (List<OfferedWrite> transaction : waiting) {
      bytes += transaction.stream().mapToLong(OfferedWrite::memoryBytes).sum();
      if (!next.isEmpty() && bytes > mostBytes) {
        break;
      }
      next.addAll(transaction);
    }
    return next;
  }

  /**
   * Removes the offered transactions, and sorts their writes by the leader's answer: written again,
   * overwritten, or missing.
   *
   * <p>A write that was not placed counts as overwritten only if nothing else can explain that. It
   * is missing if its transaction is valid only as a whole, if it may have read a missing write, or
   * if its key is among the {@link #placedKeys}. If the leader's log no longer reaches back to the
   * cut (<i>out of reach</i>), all waiting writes stay missing.
   *
   * @param offered the last result of {@link #next}
   */
  Effect.OfferSettled onAnswer(List<OfferedWrite> offered, PeerMessage.OfferAnswer answer) {
    if (answer.outOfReach()) {
      List<OfferedWrite> all = waiting.stream().flatMap(List::stream).toList();
      waiting.clear();
      return new Effect.OfferSettled(List.of(), List.of(), all);
    }
    Set<Long> placedOffsets = new TreeSet<>(answer.placedOffsets());
    List<OfferedWrite> rewritten = new ArrayList<>();
    List<OfferedWrite> superseded = new ArrayList<>();
    Set<Key> lostKeys = new TreeSet<>();
    for (List<OfferedWrite> transaction : OfferedWrite.transactions(offered)) {
      waiting.remove();
      for (OfferedWrite write : transaction) {
        if (placedOffsets.contains(write.offset())) {
          rewritten.add(write);
        } else if (OfferedWrite.isIndivisible(transaction)
            || mayHaveRead(write, lostKeys)
            || placedKeys.contains(write.key())) {
          lostKeys.add(write.key());
        } else {
          superseded.add(write);
        }
      }
    }
    rewritten.forEach(write -> placedKeys.add(write.key()));
    placed += rewritten.size();
    overwritten += superseded.size();
    giveUp(write -> false, lostKeys);
    return new Effect.OfferSettled(rewritten, superseded, List.of());
  }

  boolean isSettled() {
    return waiting.isEmpty();
  }

  Effect.InDoubt report() {
    return new Effect.InDoubt(firstEpoch, firstOffset, writes, placed, overwritten);
  }
}
