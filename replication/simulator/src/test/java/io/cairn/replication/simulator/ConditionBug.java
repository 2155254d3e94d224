package io.cairn.replication.simulator;

import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.replica.Effect;
import io.cairn.replication.core.replica.Guard;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.Look;
import io.cairn.replication.core.replica.PendingTail;
import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.core.replica.ReadBarrier;
import io.cairn.replication.core.replica.ReplicaStatus.Role;
import io.cairn.replication.core.replica.WriteResult;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Bugs in checking the conditions of conditional writes. */
enum ConditionBug implements PlantedBug {
  /** Neither the key lookup nor the replica consults the pending tail. */
  JUDGED_ON_THE_STORE_ALONE(
      20,
      "T1: a write of ",
      (self, options, start) ->
          new MutantMachine(self, options, start) {
            @Override
            public Look look(Key... keys) {
              return new Look(
                  status().epoch(),
                  status().logEndOffset(),
                  keys,
                  new PendingTail.Entry[keys.length]);
            }

            @Override
            public void step(Input input, Consumer<Effect> effects) {
              super.step(judgedOn(input, (look, i) -> look.found(i)), effects);
            }
          }),
  /** The condition check ignores accepted writes that are not in a record yet. */
  JUDGED_WITHOUT_GATHERED_OPERATIONS(
      500,
      "T1: a write of ",
      (self, options, start) ->
          new MutantMachine(self, options, start) {
            @Override
            public void step(Input input, Consumer<Effect> effects) {
              super.step(judgedOn(input, (look, i) -> newestInLog(real, look, i)), effects);
            }
          }),
  /**
   * A write that changed the key after the lookup is missed, because it has already left the
   * pending tail.
   */
  RECORDS_THAT_LEFT_THE_TAIL_NOT_NOTICED(
      1000,
      "T1: a write of ",
      (self, options, start) ->
          new MutantMachine(self, options, start) {
            @Override
            public Look look(Key... keys) {
              Look look = super.look(keys);
              PendingTail.Entry[] found = new PendingTail.Entry[keys.length];
              for (int i = 0; i < keys.length; i++) {
                found[i] = look.found(i);
              }
              return new Look(look.epoch(), Long.MAX_VALUE, keys, found);
            }
          }),
  /** "Not met" is answered although the value that failed the condition may still be lost. */
  NOT_MET_BEFORE_COMMITTED(
      100,
      "a read saw what is not committed",
      (self, options, start) ->
          new MutantMachine(self, options, start) {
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
          }),
  /** "Not met" is answered without asking whether the replica still leads. */
  NOT_MET_BY_A_DEPOSED_LEADER(
      5_000,
      "a read missed what was committed",
      (self, options, start) ->
          new MutantMachine(self, options, start) {
            @Override
            public boolean mayAnswer(ReadBarrier barrier, boolean ledAlone, LongSupplier clock) {
              boolean verdict = ((RequestHandler.PendingRead) barrier.context()).verdict() != null;
              return super.mayAnswer(barrier, ledAlone || verdict, clock);
            }
          }),
  /**
   * A retry whose condition is not met does not block the first attempt, which arrives late and
   * finds the condition met.
   */
  NOT_MET_IS_NOT_FINAL(
      1_000,
      "a write happened after its client heard that it does not",
      (self, options, start) ->
          new MutantMachine(self, options, start) {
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
          }),
  /** A retry's condition is checked again, although the first attempt has changed the key. */
  JUDGED_BEFORE_THE_RETRY_WINDOW(
      50,
      "a write was judged again",
      (self, options, start) ->
          new MutantMachine(self, options, start) {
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
                          new WriteResult.NotMet(status().epoch(), ReadBarrier.NOTHING_PENDING)));
                }
              }
              super.step(
                  new Input.Propose(others, propose.nowMillis(), propose.nowNanos()), effects);
            }

            private boolean isMet(Guard guard) {
              Look newest = copy(guard.look(), (look, i) -> newestInLog(real, look, i));
              return guard.judge().operationsOrNull(newest) != null;
            }
          });

  private final int seeds;
  private final String expected;

  @SuppressWarnings("ImmutableEnumChecker") // it only makes things
  private final Parts parts;

  ConditionBug(int seeds, String expected, MutantMachine.Maker maker) {
    this.seeds = seeds;
    this.expected = expected;
    parts = MutantMachine.parts(maker);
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

  /** Finds the key's entry against which a write's condition is checked. */
  private interface State {
    PendingTail.@Nullable Entry find(Look look, int index);
  }

  private static Look copy(Look look, State state) {
    Key[] keys = new Key[look.count()];
    PendingTail.Entry[] found = new PendingTail.Entry[look.count()];
    for (int i = 0; i < keys.length; i++) {
      keys[i] = look.key(i);
      found[i] = existing(state.find(look, i));
    }
    return new Look(look.epoch(), look.endOffset(), keys, found);
  }

  static Input changed(Input input, UnaryOperator<Proposal> change) {
    return input instanceof Input.Propose propose
        ? new Input.Propose(
            propose.proposals().stream().map(change).toList(),
            propose.nowMillis(),
            propose.nowNanos())
        : input;
  }

  /** Returns the same writes, but with their conditions checked against {@code state}. */
  private static Input judgedOn(Input input, State state) {
    return changed(input, each -> judgedOn(each, state));
  }

  private static Proposal judgedOn(Proposal proposal, State state) {
    Guard guard = proposal.guard();
    if (guard == null) {
      return proposal;
    }
    Look judged = copy(guard.look(), state);
    Guard other =
        new Guard(guard.look(), guard.largest(), newest -> guard.judge().operationsOrNull(judged));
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
  private static PendingTail.@Nullable Entry newestInLog(Machine machine, Look look, int index) {
    PendingTail.Entry pending = machine.newestPendingOrNull(look.key(index));
    return existing(pending == null ? look.found(index) : pending);
  }

  private static PendingTail.@Nullable Entry existing(PendingTail.@Nullable Entry entry) {
    return entry == null || entry.deleted() ? null : entry;
  }
}
