package io.cairn.replication.simulator;

import static io.cairn.replication.simulator.PlantedBug.SHARDED;
import static io.cairn.replication.simulator.world.Trait.BACKUPS;
import static io.cairn.replication.simulator.world.Trait.CALM;
import static io.cairn.replication.simulator.world.Trait.TRANSACTIONS;

import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.position.Frontier.Span;
import io.cairn.replication.core.record.KeySelection.Range;
import io.cairn.replication.core.replica.Effect;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.ReadBarrier;
import io.cairn.replication.core.replica.WriteResult.Refusal;
import io.cairn.replication.simulator.world.Machine.Setup;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Bugs in a leader's part of a cut. */
final class CutBug {
  /** The leader accepts writes again as soon as it has named its bound. */
  static final PlantedBug RESUMES_TOO_EARLY =
      new PlantedBug(
          "a cut is not one moment",
          SHARDED.with(BACKUPS, CALM).without(TRANSACTIONS),
          MutantMachine.parts(setup ->
              new Trusting(setup) {
                @Override
                void pause(ReadBarrier pause, Consumer<Effect> effects) {
                  super.pause(pause, effects);
                  release(pause, effects);
                }
              }));

  /** The leader confirms its bound although writes have come since its pause ran out. */
  static final PlantedBug PAUSE_HAS_RUN_OUT =
      new PlantedBug(
          "a cut is not one moment",
          SHARDED.with(BACKUPS, CALM).without(TRANSACTIONS),
          MutantMachine.parts(Trusting::new));

  /** The leader names its bound while a part of a transaction is prepared. */
  static final PlantedBug ANSWERS_WITH_A_PART_PREPARED =
      new PlantedBug(
          "a cut has a part of a transaction",
          SHARDED.with(BACKUPS, CALM, TRANSACTIONS),
          MutantMachine.parts(setup ->
              new Trusting(setup) {
                @Override
                void pause(ReadBarrier pause, Consumer<Effect> effects) {
                  Range known = keys;
                  if (known == null || replica.transactions().prepared().isEmpty()) {
                    super.pause(pause, effects);
                    return;
                  }
                  super.pause(ReadBarrier.pause(pause.offset(), UNHEARD), effects);
                  Bound end = new Bound(setup.shard(), status().epoch(), status().logEndOffset());
                  onEffect(new Effect.Paused(pause, new Span(known, end)), effects);
                }
              }));

  /** The leader confirms its bound at once, although its log may yet be cut off. */
  static final PlantedBug NO_BARRIER =
      new PlantedBug(
          "a cut has a write that was not committed when it ended",
          SHARDED.with(BACKUPS),
          MutantMachine.parts(setup ->
              new Trusting(setup) {
                @Override
                void confirm(ReadBarrier proof, Consumer<Effect> effects) {
                  effects.accept(new Effect.CompleteRead(proof));
                }
              }));

  /** A leader that confirms each bound that it has named, whatever its log has got since. */
  private static class Trusting extends MutantMachine {
    /** The context of a barrier that the bug has made up. */
    static final Object UNHEARD = new Object();

    private final Map<Long, Bound> named = new HashMap<>();
    @Nullable Range keys;

    Trusting(Setup setup) {
      super(setup);
    }

    @Override
    public void step(Input input, Consumer<Effect> effects) {
      if (!(input instanceof Input.Read read)) {
        super.step(input, effects);
        return;
      }
      for (ReadBarrier barrier : read.barriers()) {
        switch (barrier.kind()) {
          case PAUSE -> pause(barrier, effects);
          case RESUME -> resume(barrier, effects);
          case COMMITTED, APPLIED -> pass(barrier, effects);
        }
      }
    }

    void pause(ReadBarrier pause, Consumer<Effect> effects) {
      pass(pause, effects);
    }

    private void resume(ReadBarrier resume, Consumer<Effect> effects) {
      release(resume, effects);
      Bound bound = named.remove(resume.offset());
      if (bound == null) {
        effects.accept(new Effect.FailRead(resume, Refusal.NOT_SERVING));
      } else {
        confirm(
            ReadBarrier.committed(bound.epoch(), bound.offset() - 1, resume.context()), effects);
      }
    }

    void confirm(ReadBarrier proof, Consumer<Effect> effects) {
      pass(proof, effects);
    }

    final void release(ReadBarrier ofCut, Consumer<Effect> effects) {
      pass(ReadBarrier.resume(ofCut.offset(), UNHEARD), effects);
    }

    private void pass(ReadBarrier barrier, Consumer<Effect> effects) {
      super.step(new Input.Read(List.of(barrier)), effects);
    }

    @Override
    void onEffect(Effect effect, Consumer<Effect> effects) {
      ReadBarrier answered = null;
      switch (effect) {
        case Effect.Paused paused -> {
          answered = paused.barrier();
          keys = paused.bound().keys();
          named.putIfAbsent(answered.offset(), paused.bound().bound());
        }
        case Effect.CompleteRead complete -> answered = complete.barrier();
        case Effect.FailRead fail -> answered = fail.barrier();
        default -> {}
      }
      if (answered == null || answered.context() != UNHEARD) {
        effects.accept(effect);
      }
    }
  }

  private CutBug() {}
}
