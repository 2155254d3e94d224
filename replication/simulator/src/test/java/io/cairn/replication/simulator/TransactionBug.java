package io.cairn.replication.simulator;

import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.replica.Effect;
import io.cairn.replication.core.replica.Guard;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.Look;
import io.cairn.replication.core.replica.PendingTail;
import io.cairn.replication.core.replica.Proposal;
import java.util.AbstractList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Bugs in checking the conditions of transactions, and in writing them to the log. */
enum TransactionBug implements PlantedBug {
  /** The operations are accepted one by one, so that a record may end between them. */
  HALF_A_TRANSACTION_IN_A_RECORD(
      1_000,
      "T3: the record has only a part",
      guard -> newest -> parted(guard.judge().operationsOrNull(newest))),
  /** Only the first key is checked for changes made since the keys were looked up. */
  ONLY_ONE_KEY_IS_BROUGHT_UP_TO_DATE(
      500,
      "T1: a write of ",
      guard -> {
        Look looked = copy(guard.look(), guard.look(), 0);
        return newest -> guard.judge().operationsOrNull(copy(newest, looked, 1));
      }),
  /** A scanned range is checked for changes up to the lookup, but not for later ones. */
  RANGE_IS_COMPARED_UP_TO_THE_LOOK(
      2_000,
      "T1: a write rests on a scan",
      guard -> {
        boolean changed = guard.look().isRangeChanged();
        return newest ->
            changed ? null : guard.judge().operationsOrNull(copy(newest, newest, newest.count()));
      });

  /** Makes a judge with a bug. */
  private interface Maker {
    Guard.Judge judge(Guard guard);
  }

  private final int seeds;
  private final String expected;

  @SuppressWarnings("ImmutableEnumChecker") // it only makes things
  private final Parts parts;

  TransactionBug(int seeds, String expected, Maker maker) {
    this.seeds = seeds;
    this.expected = expected;
    parts =
        MutantMachine.parts(
            (self, options, start) ->
                new MutantMachine(self, options, start) {
                  @Override
                  public void step(Input input, Consumer<Effect> effects) {
                    super.step(ConditionBug.changed(input, each -> with(maker, each)), effects);
                  }
                });
  }

  private static Proposal with(Maker maker, Proposal proposal) {
    Guard guard = proposal.guard();
    if (guard == null
        || !(proposal.context() instanceof PendingWrite write)
        || !write.terms().isTransaction()) {
      return proposal;
    }
    return new Proposal(
        new Guard(guard.look(), guard.largest(), maker.judge(guard)),
        proposal.clientId(),
        proposal.sequence(),
        proposal.seenOffset(),
        proposal.firstAttempt(),
        proposal.context());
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
   * Returns a {@link Look} without ranges. Its first {@code keysOfFirst} entries come from {@code
   * first}, the others from {@code rest}.
   */
  private static Look copy(Look first, Look rest, int keysOfFirst) {
    Key[] keys = new Key[first.count()];
    PendingTail.Entry[] found = new PendingTail.Entry[keys.length];
    for (int i = 0; i < keys.length; i++) {
      keys[i] = first.key(i);
      PendingTail.Entry entry = (i < keysOfFirst ? first : rest).found(i);
      found[i] = entry == null || entry.deleted() ? null : entry;
    }
    return new Look(first.epoch(), first.endOffset(), keys, found);
  }

  @Override
  public int seeds() {
    return seeds;
  }

  @Override
  public String expected() {
    return expected;
  }

  @Override
  public Parts parts() {
    return parts;
  }
}
