package io.cairn.replication.simulator;

import static io.cairn.replication.simulator.PlantedBug.PLAIN;
import static io.cairn.replication.simulator.world.Trait.CALM;
import static io.cairn.replication.simulator.world.Trait.DELAYS;
import static io.cairn.replication.simulator.world.Trait.EXPIRY;
import static io.cairn.replication.simulator.world.Trait.HOT_KEYS;
import static io.cairn.replication.simulator.world.Trait.RESTLESS_OPERATOR;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.replica.Effect;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.KeyLookup;
import io.cairn.replication.core.replica.PeerMessage;
import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.core.replica.WriteGuard;
import io.cairn.replication.simulator.check.Waiter;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/** Bugs in the expiry of keys. */
final class ExpiryBug {
  /** The key is deleted without checking whether it has a newer value. */
  static final PlantedBug NEWER_VALUE_EXPIRED =
      new PlantedBug(
          "E1: ",
          PLAIN.with(EXPIRY, HOT_KEYS, DELAYS, CALM),
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {
                @Override
                public void step(Input input, Consumer<Effect> effects) {
                  super.step(
                      ofTheSweep(
                          input,
                          each ->
                              Operation.isDelete(each.operation()) && isOvertaken(each)
                                  ? blind(each)
                                  : each),
                      effects);
                }

                private boolean isOvertaken(Proposal each) {
                  return Invariant.checkPresent(each.guard(), "a guard").look().endOffset()
                      < status().logEndOffset();
                }

                private Proposal blind(Proposal each) {
                  return new Proposal(
                      each.operation(), each.consistency(), 0, 0, 0, true, each.context());
                }
              }));

  /**
   * The expiry sweep logs a future time as the time up to which it has deleted all expired keys.
   */
  static final PlantedBug MARK_AHEAD_OF_THE_SWEEP =
      new PlantedBug(
          "E2: ",
          PLAIN.with(EXPIRY),
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {
                @Override
                public void step(Input input, Consumer<Effect> effects) {
                  super.step(
                      ofTheSweep(
                          input, each -> Operation.isDelete(each.operation()) ? each : later(each)),
                      effects);
                }

                private Proposal later(Proposal each) {
                  byte[] mark = Operation.clock(Operation.expiry(each.operation()) + 1_000);
                  KeyLookup lookup = Invariant.checkPresent(each.guard(), "a guard").look();
                  return MutantMachine.withGuard(
                      each, new WriteGuard(lookup, List.of(mark), newest -> List.of(mark)));
                }
              }));

  /** A new leader begins with a clock that is ahead of the previous leader's. */
  static final PlantedBug CLOCK_RUNS_AHEAD_AFTER_A_FAILOVER =
      new PlantedBug(
          "a key expired too early",
          PLAIN.with(EXPIRY, RESTLESS_OPERATOR),
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {
                @Override
                public void step(Input input, Consumer<Effect> effects) {
                  if (input instanceof Input.Received received
                      && received.message() instanceof PeerMessage.Append append) {
                    super.step(
                        new Input.Received(
                            received.from(),
                            new PeerMessage.Append(
                                append.epoch(),
                                append.records(),
                                append.highWatermark(),
                                append.round(),
                                append.clockMillis() == 0 ? 0 : append.clockMillis() + 5_000,
                                append.freshNanos(),
                                0)),
                        effects);
                  } else {
                    super.step(input, effects);
                  }
                }
              }));

  private ExpiryBug() {}

  /** Changes the proposals that the expiry sweep makes. */
  private static Input ofTheSweep(Input input, UnaryOperator<Proposal> change) {
    return MutantMachine.changed(
        input,
        each -> ((Waiter) each.context()).name().equals(Waiter.EXPIRY) ? change.apply(each) : each);
  }
}
