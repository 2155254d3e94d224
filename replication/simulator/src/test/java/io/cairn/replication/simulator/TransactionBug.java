package io.cairn.replication.simulator;

import static io.cairn.replication.simulator.PlantedBug.PLAIN;
import static io.cairn.replication.simulator.PlantedBug.RESHAPED;
import static io.cairn.replication.simulator.world.Trait.CALM;
import static io.cairn.replication.simulator.world.Trait.DELAYS;
import static io.cairn.replication.simulator.world.Trait.HOT_KEYS;
import static io.cairn.replication.simulator.world.Trait.TRANSACTIONS;

import io.cairn.replication.core.command.Command;
import io.cairn.replication.core.command.CommandPhase;
import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.position.Frontier;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.replica.KeyLookup;
import io.cairn.replication.core.replica.PendingTail;
import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.core.replica.WriteGuard;
import io.cairn.replication.simulator.check.Waiter;
import io.cairn.replication.simulator.node.Parts;
import io.cairn.replication.simulator.world.Keys;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Bugs in checking the conditions of transactions, and in writing them to the log. */
final class TransactionBug {
  /** The operations are accepted one by one, so that a record may end between them. */
  static final PlantedBug HALF_A_TRANSACTION_IN_A_RECORD =
      new PlantedBug(
          "T3: ",
          PLAIN.with(TRANSACTIONS),
          judging(guard -> newest -> parted(guard.judge().operationsOrNull(newest))));

  /** Only the first key is checked for changes made since the keys were looked up. */
  static final PlantedBug ONLY_ONE_KEY_IS_BROUGHT_UP_TO_DATE =
      new PlantedBug(
          "T1: a write of ",
          PLAIN.with(TRANSACTIONS),
          judging(guard -> {
            KeyLookup looked = copy(guard.look(), guard.look(), 0);
            return newest -> guard.judge().operationsOrNull(copy(newest, looked, 1));
          }));

  /** A scanned range is checked for changes up to the lookup, but not for later ones. */
  static final PlantedBug RANGE_IS_COMPARED_UP_TO_THE_LOOK =
      new PlantedBug(
          "T1: a write rests on a scan",
          PLAIN.with(TRANSACTIONS, HOT_KEYS, DELAYS),
          judging(guard -> {
            boolean changed = guard.look().isRangeChanged();
            return newest ->
                changed
                    ? null
                    : guard.judge().operationsOrNull(copy(newest, newest, newest.count()));
          }));

  /** An increment after a clear that begins with its key gets the write id too. */
  static final PlantedBug FIRST_WRITE_FOUND_BY_ITS_KEY =
      new PlantedBug(
          "a write is in the log twice",
          PLAIN.with(TRANSACTIONS),
          new Parts() {
            @Override
            public WriteGuard guard(
                WriteGuard guard, Command command, @Nullable CommandPhase stage) {

              return new WriteGuard(
                  guard.look(),
                  withIdByKey(guard.largest()),
                  guard.holdsLocks(),
                  newest -> {
                    List<byte[]> operations = guard.judge().operationsOrNull(newest);
                    return operations == null ? null : withIdByKey(operations);
                  });
            }
          });

  /**
   * The client keeps one offset for each shard. After a split, the first scan's keys get the offset
   * of the second.
   */
  static final PlantedBug ONE_SCAN_OFFSET_FOR_EACH_SHARD =
      new PlantedBug(
          "T1: a write rests on a scan",
          RESHAPED.with(TRANSACTIONS, CALM),
          new Parts() {
            @Override
            public Frontier scanned(Frontier earlier, Frontier next) {
              Bound bound = next.spans().get(0).bound();
              return next.with(
                  Frontier.of(
                      earlier.spans().stream()
                          .map(span ->
                              span.bound().shard() == bound.shard()
                                  ? span
                                  : new Frontier.Span(
                                      span.keys(),
                                      bound.shard() > span.bound().shard() ? bound : span.bound()))
                          .toList()));
            }
          });

  private static List<byte[]> withIdByKey(List<byte[]> operations) {
    List<byte[]> changed = new ArrayList<>(operations);
    for (int i = 1; i < changed.size(); i++) {
      byte[] first = changed.get(0);
      byte[] other = changed.get(i);
      if (Keys.COUNTERS.contains(Keys.text(Operation.key(other)))
          && Operation.key(other).equals(Operation.key(first))) {
        changed.set(
            i,
            Operation.put(
                Operation.key(other),
                Operation.value(other),
                Operation.clientId(first),
                Operation.sequence(first)));
      }
    }
    return changed;
  }

  /** Makes a judge with a bug. */
  private interface Maker {
    WriteGuard.Evaluator judge(WriteGuard guard);
  }

  private TransactionBug() {}

  private static Parts judging(Maker maker) {
    return MutantMachine.inputs(input -> MutantMachine.changed(input, each -> with(maker, each)));
  }

  private static Proposal with(Maker maker, Proposal proposal) {
    WriteGuard guard = proposal.guard();
    return guard == null || !((Waiter) proposal.context()).name().equals(Waiter.COMMAND)
        ? proposal
        : MutantMachine.withGuard(
            proposal,
            new WriteGuard(guard.look(), guard.largest(), guard.holdsLocks(), maker.judge(guard)));
  }

  /**
   * Returns a view that hands out copies of the operations, so that they lose the flags that join
   * them into one transaction.
   */
  private static @Nullable List<byte[]> parted(@Nullable List<byte[]> operations) {
    if (operations == null) {
      return null;
    }
    return new AbstractList<>() {
      @Override
      public byte[] get(int index) {
        return operations.get(index).clone();
      }

      @Override
      public int size() {
        return operations.size();
      }
    };
  }

  /**
   * Returns a {@link KeyLookup} without ranges. Its first {@code keysOfFirst} entries come from
   * {@code first}, the others from {@code rest}.
   */
  private static KeyLookup copy(KeyLookup first, KeyLookup rest, int keysOfFirst) {
    Key[] keys = new Key[first.count()];
    PendingTail.Entry[] found = new PendingTail.Entry[keys.length];
    for (int i = 0; i < keys.length; i++) {
      keys[i] = first.key(i);
      PendingTail.Entry entry = (i < keysOfFirst ? first : rest).found(i);
      found[i] = entry == null || entry.deleted() ? null : entry;
    }
    return new KeyLookup(first.epoch(), first.endOffset(), keys, found);
  }
}
