package io.cairn.replication.simulator;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.replica.Effect;
import io.cairn.replication.core.replica.Guard;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.Look;
import io.cairn.replication.core.replica.PeerMessage;
import io.cairn.replication.core.replica.Proposal;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/** Bugs in the expiry of keys. */
enum ExpiryBug implements PlantedBug {
  /** The key is deleted without checking whether it has a newer value. */
  NEWER_VALUE_EXPIRED(
      500,
      "E1: ",
      (self, options, start) ->
          new MutantMachine(self, options, start) {
            @Override
            public void step(Input input, Consumer<Effect> effects) {
              super.step(
                  ofTheSweep(
                      input, each -> Operation.isDelete(each.operation()) ? blind(each) : each),
                  effects);
            }

            private Proposal blind(Proposal each) {
              return new Proposal(
                  each.operation(), each.consistency(), 0, 0, 0, true, each.context());
            }
          }),
  /**
   * The expiry sweep logs a future time as the time up to which it has deleted all expired keys.
   */
  MARK_AHEAD_OF_THE_SWEEP(
      100,
      "E2: ",
      (self, options, start) ->
          new MutantMachine(self, options, start) {
            @Override
            public void step(Input input, Consumer<Effect> effects) {
              super.step(
                  ofTheSweep(
                      input, each -> Operation.isDelete(each.operation()) ? each : later(each)),
                  effects);
            }

            private Proposal later(Proposal each) {
              byte[] mark = Operation.clock(Operation.expiry(each.operation()) + 1_000);
              Look look = Invariant.checkPresent(each.guard(), "a guard").look();
              Guard guard = new Guard(look, List.of(mark), newest -> List.of(mark));
              return new Proposal(guard, 0, 0, 0, true, each.context());
            }
          }),
  /** A new leader begins with a clock that is ahead of the previous leader's. */
  CLOCK_RUNS_AHEAD_AFTER_A_FAILOVER(
      100,
      "a key expired too early",
      (self, options, start) ->
          new MutantMachine(self, options, start) {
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
                            append.clockMillis() + 5_000,
                            append.freshNanos())),
                    effects);
              } else {
                super.step(input, effects);
              }
            }
          });

  private final int seeds;
  private final String expected;

  @SuppressWarnings("ImmutableEnumChecker") // it only makes things
  private final Parts parts;

  ExpiryBug(int seeds, String expected, MutantMachine.Maker maker) {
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

  /** Changes the proposals that the expiry sweep makes. */
  private static Input ofTheSweep(Input input, UnaryOperator<Proposal> change) {
    return input instanceof Input.Propose propose
            && propose.proposals().stream()
                .allMatch(each -> each.context() instanceof OwnCall.Write)
        ? new Input.Propose(
            propose.proposals().stream().map(change).toList(),
            propose.nowMillis(),
            propose.nowNanos())
        : input;
  }
}
