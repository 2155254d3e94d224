package io.cairn.replication.simulator;

import static io.cairn.replication.simulator.PlantedBug.DEPOSED;
import static io.cairn.replication.simulator.PlantedBug.PLAIN;
import static io.cairn.replication.simulator.world.Trait.CALM;
import static io.cairn.replication.simulator.world.Trait.CONDITIONS;
import static io.cairn.replication.simulator.world.Trait.DELAYS;
import static io.cairn.replication.simulator.world.Trait.FEW_CLIENTS;
import static io.cairn.replication.simulator.world.Trait.HASTY_CLIENTS;
import static io.cairn.replication.simulator.world.Trait.HOT_KEYS;
import static io.cairn.replication.simulator.world.Trait.LONG_READ_LEASE;
import static io.cairn.replication.simulator.world.Trait.READ_LEASE;

import io.cairn.replication.core.command.Command;
import io.cairn.replication.core.command.CommandPhase;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.replica.Effect;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.KeyLookup;
import io.cairn.replication.core.replica.PendingTail;
import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.core.replica.ReadBarrier;
import io.cairn.replication.core.replica.ReplicaStatus.Role;
import io.cairn.replication.core.replica.WriteGuard;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.replication.simulator.node.Parts;
import io.cairn.replication.simulator.node.PendingRead;
import io.cairn.replication.simulator.world.Machine;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Bugs in checking the conditions of conditional writes. */
final class ConditionBug {
  /**
   * A condition is checked against the lookup, which is not brought up to date with the pending
   * tail.
   */
  static final PlantedBug JUDGED_ON_THE_STORE_ALONE =
      new PlantedBug(
          "T1: a write of ",
          PLAIN.with(CONDITIONS, HOT_KEYS),
          MutantMachine.inputs(input -> judgedOn(input, KeyLookup::found)));

  /** The condition check ignores accepted writes that are not in a record yet. */
  static final PlantedBug JUDGED_WITHOUT_GATHERED_OPERATIONS =
      new PlantedBug(
          "T1: a write of ",
          PLAIN.with(CONDITIONS, HOT_KEYS, DELAYS, CALM).without(FEW_CLIENTS),
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {
                @Override
                public void step(Input input, Consumer<Effect> effects) {
                  super.step(judgedOn(input, (lookup, i) -> newestInLog(real, lookup, i)), effects);
                }
              }));

  /**
   * A write that changed the key after the lookup is missed, because it has already left the
   * pending tail.
   */
  static final PlantedBug RECORDS_THAT_LEFT_THE_TAIL_NOT_NOTICED =
      new PlantedBug(
          "T1: a write of ",
          PLAIN.with(CONDITIONS, HOT_KEYS, DELAYS, CALM).without(FEW_CLIENTS),
          new Parts() {
            @Override
            public WriteGuard guard(
                WriteGuard guard, Command command, @Nullable CommandPhase stage) {
              if (!command.scanned().isEmpty()) {
                return guard;
              }
              KeyLookup lookup = guard.look();
              KeyLookup timeless = copy(lookup, Long.MAX_VALUE, KeyLookup::found);
              return new WriteGuard(timeless, guard.largest(), guard.holdsLocks(), guard.judge());
            }
          });

  /** "Not met" is answered although the value that failed the condition may still be lost. */
  static final PlantedBug NOT_MET_BEFORE_COMMITTED =
      new PlantedBug(
          "a read saw what is not committed",
          PLAIN.with(CONDITIONS, HOT_KEYS),
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {
                @Override
                void onEffect(Effect effect, Consumer<Effect> effects) {
                  effects.accept(
                      effect instanceof Effect.CompleteWrite complete
                              && complete.result() instanceof WriteResult.NotMet notMet
                          ? new Effect.CompleteWrite(
                              complete.proposal(),
                              new WriteResult.NotMet(notMet.epoch(), ReadBarrier.NOTHING_PENDING))
                          : effect);
                }
              }));

  /** "Not met" is answered without asking whether the replica still leads. */
  static final PlantedBug NOT_MET_BY_A_DEPOSED_LEADER =
      new PlantedBug(
          "a read missed what was committed",
          DEPOSED.with(CONDITIONS).without(READ_LEASE, LONG_READ_LEASE),
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {

                @Override
                public void step(Input input, Consumer<Effect> effects) {
                  for (Input one : oneByOne(input)) {
                    if (one instanceof Input.Read read
                        && ((PendingRead) read.barriers().getFirst().context()).isVerdict()
                        && mayAnswer(read.barriers().getFirst(), true, () -> 0)) {
                      effects.accept(new Effect.CompleteRead(read.barriers().getFirst()));
                    } else {
                      super.step(one, effects);
                    }
                  }
                }
              }));

  /**
   * A retry whose condition is not met does not block the first attempt, which arrives late and
   * finds the condition met.
   */
  static final PlantedBug NOT_MET_IS_NOT_FINAL =
      new PlantedBug(
          "a write happened after its client heard that it does not",
          PLAIN.with(CONDITIONS, HOT_KEYS, HASTY_CLIENTS, DELAYS),
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {
                @Override
                public void step(Input input, Consumer<Effect> effects) {
                  super.step(
                      changed(input, each -> each.guard() == null ? each : firstAttempt(each)),
                      effects);
                }

                private Proposal firstAttempt(Proposal each) {
                  return new Proposal(
                      each.operation(),
                      each.consistency(),
                      each.clientId(),
                      each.sequence(),
                      each.seenOffset(),
                      true,
                      each.guard(),
                      each.context());
                }
              }));

  /** A retry's condition is checked again, although the first attempt has changed the key. */
  static final PlantedBug JUDGED_BEFORE_THE_RETRY_WINDOW =
      new PlantedBug(
          "a write was judged again",
          PLAIN.with(CONDITIONS, HOT_KEYS),
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {
                @Override
                public void step(Input input, Consumer<Effect> effects) {
                  if (!(input instanceof Input.Propose propose) || status().role() != Role.LEADER) {
                    super.step(input, effects);
                    return;
                  }
                  List<Proposal> others = new ArrayList<>();
                  for (Proposal proposal : propose.proposals()) {
                    if (proposal.guard() == null || isMet(proposal.guard())) {
                      others.add(proposal);
                    } else {
                      effects.accept(
                          new Effect.CompleteWrite(
                              proposal,
                              new WriteResult.NotMet(
                                  status().epoch(), ReadBarrier.NOTHING_PENDING)));
                    }
                  }
                  super.step(
                      new Input.Propose(others, propose.nowMillis(), propose.nowNanos()), effects);
                }

                private boolean isMet(WriteGuard guard) {
                  KeyLookup newest =
                      copy(guard.look(), (lookup, i) -> newestInLog(real, lookup, i));
                  return guard.judge().operationsOrNull(newest) != null;
                }
              }));

  private ConditionBug() {}

  /** Finds the key's entry against which a write's condition is checked. */
  private interface State {
    PendingTail.@Nullable Entry find(KeyLookup lookup, int index);
  }

  private static KeyLookup copy(KeyLookup lookup, State state) {
    return copy(lookup, lookup.endOffset(), (same, i) -> existing(state.find(lookup, i)));
  }

  private static KeyLookup copy(KeyLookup lookup, long endOffset, State state) {
    Key[] keys = new Key[lookup.count()];
    PendingTail.Entry[] found = new PendingTail.Entry[lookup.count()];
    for (int i = 0; i < keys.length; i++) {
      keys[i] = lookup.key(i);
      found[i] = state.find(lookup, i);
    }
    return new KeyLookup(lookup.epoch(), endOffset, keys, found);
  }

  /** Returns the same writes, but with their conditions checked against {@code state}. */
  private static Input judgedOn(Input input, State state) {
    return MutantMachine.changed(input, each -> judgedOn(each, state));
  }

  private static Proposal judgedOn(Proposal proposal, State state) {
    WriteGuard guard = proposal.guard();
    if (guard == null) {
      return proposal;
    }
    KeyLookup judged = copy(guard.look(), state);
    WriteGuard other =
        new WriteGuard(
            guard.look(), guard.largest(), newest -> guard.judge().operationsOrNull(judged));
    return new Proposal(
        proposal.operation(),
        proposal.consistency(),
        proposal.clientId(),
        proposal.sequence(),
        proposal.seenOffset(),
        proposal.firstAttempt(),
        other,
        proposal.context());
  }

  /** Returns the key's newest entry, ignoring the operations that are not in a record yet. */
  private static PendingTail.@Nullable Entry newestInLog(
      Machine machine, KeyLookup lookup, int index) {
    PendingTail.Entry pending = machine.newestPendingOrNull(lookup.key(index));
    return existing(pending == null ? lookup.found(index) : pending);
  }

  private static PendingTail.@Nullable Entry existing(PendingTail.@Nullable Entry entry) {
    return entry == null || entry.deleted() ? null : entry;
  }
}
