package io.cairn.replication.simulator;

import static io.cairn.replication.simulator.PlantedBug.PLAIN;
import static io.cairn.replication.simulator.world.Trait.DELAYS;
import static io.cairn.replication.simulator.world.Trait.DEPOSED_LEADERS;
import static io.cairn.replication.simulator.world.Trait.FAILING_DISKS;
import static io.cairn.replication.simulator.world.Trait.FEW_CLIENTS;
import static io.cairn.replication.simulator.world.Trait.TRANSACTIONS;

import io.cairn.replication.core.replica.Effect;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.core.replica.ReplicaOptions;
import io.cairn.replication.core.replica.ReplicaStatus.Role;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.replication.simulator.world.Machine;
import java.util.function.Consumer;

/** Bugs in the answers of a replica, and in its refusals when it is full. */
final class AnswerBug {
  /** The answer to a write gets lost. The client asks again and never notices. */
  static final PlantedBug EVERY_TENTH_WRITE_NOT_ANSWERED =
      new PlantedBug(
          "60 s after the last fault: a write was never answered",
          PLAIN,
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {
                private int completed;

                @Override
                void onEffect(Effect effect, Consumer<Effect> effects) {

                  if (!(effect instanceof Effect.CompleteWrite) || ++completed % 10 != 0) {
                    effects.accept(effect);
                  }
                }
              }));

  /** The answer to a read gets lost. */
  static final PlantedBug EVERY_TENTH_READ_NOT_ANSWERED =
      new PlantedBug(
          "60 s after the last fault: a read was never answered",
          PLAIN,
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {
                private int completed;

                @Override
                void onEffect(Effect effect, Consumer<Effect> effects) {

                  if (!(effect instanceof Effect.CompleteRead) || ++completed % 10 != 0) {
                    effects.accept(effect);
                  }
                }
              }));

  /** A replica that halts forgets to answer its waiting requests. */
  static final PlantedBug NOBODY_ANSWERED_ON_HALT =
      new PlantedBug(
          "halted: a write was never answered",
          PLAIN.with(FAILING_DISKS),
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {

                @Override
                public void step(Input input, Consumer<Effect> effects) {

                  if (input instanceof Input.DiskFailed failed) {
                    real.step(input, effect -> {});
                    effects.accept(new Effect.Halt(failed.reason()));
                  } else {
                    real.step(input, effects);
                  }
                }
              }));

  /** A write gets two answers. The client drops the second. */
  static final PlantedBug WRITE_ANSWERED_TWICE =
      new PlantedBug(
          "a write was answered twice",
          PLAIN,
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {

                @Override
                void onEffect(Effect effect, Consumer<Effect> effects) {

                  effects.accept(effect);
                  if (effect instanceof Effect.CompleteWrite) {
                    effects.accept(effect);
                  }
                }
              }));

  /** A read gets two answers. */
  static final PlantedBug READ_ANSWERED_TWICE =
      new PlantedBug(
          "a read was answered twice",
          PLAIN,
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {

                @Override
                void onEffect(Effect effect, Consumer<Effect> effects) {

                  effects.accept(effect);
                  if (effect instanceof Effect.CompleteRead) {
                    effects.accept(effect);
                  }
                }
              }));

  /** A replica that stops answers "failed" for a write that it has appended. */
  static final PlantedBug REFUSED_WHAT_WAS_APPENDED =
      new PlantedBug(
          "a write was refused, but it is in the log",
          PLAIN.with(FAILING_DISKS),
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {

                @Override
                void onEffect(Effect effect, Consumer<Effect> effects) {

                  if (effect instanceof Effect.CompleteWrite complete
                      && complete.result() instanceof WriteResult.Unknown unknown
                      && unknown.reason() == WriteResult.UnknownReason.STOPPED) {
                    effects.accept(
                        new Effect.CompleteWrite(
                            complete.proposal(),
                            new WriteResult.Refused(WriteResult.Refusal.NOT_SERVING)));
                  } else {
                    effects.accept(effect);
                  }
                }
              }));

  /** A write is refused, and appended a moment later. */
  static final PlantedBug APPENDED_AFTER_A_REFUSAL =
      new PlantedBug(
          "the leader appended a write",
          PLAIN,
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {

                @Override
                public void step(Input input, Consumer<Effect> effects) {

                  if (input instanceof Input.Propose propose && status().role() == Role.LEADER) {
                    for (Proposal proposal : propose.proposals()) {
                      effects.accept(
                          new Effect.CompleteWrite(
                              proposal, new WriteResult.Refused(WriteResult.Refusal.OVERLOADED)));
                    }
                  }
                  super.step(input, effects);
                }
              }));

  /** The answer to a retry is not marked as a duplicate. */
  static final PlantedBug DUPLICATE_NOT_TOLD =
      new PlantedBug(
          "a write was confirmed as the first attempt",
          PLAIN,
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {

                @Override
                void onEffect(Effect effect, Consumer<Effect> effects) {

                  if (effect instanceof Effect.CompleteWrite complete
                      && complete.result() instanceof WriteResult.Confirmed done) {
                    effects.accept(
                        new Effect.CompleteWrite(
                            complete.proposal(), new WriteResult.Confirmed(done.offset(), false)));
                  } else {
                    effects.accept(effect);
                  }
                }
              }));

  /** A retry gets the answer of another write. */
  static final PlantedBug RETRY_ANSWERED_AS_ANOTHER_WRITE =
      new PlantedBug(
          "a write was confirmed at offset",
          PLAIN,
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {

                @Override
                void onEffect(Effect effect, Consumer<Effect> effects) {

                  if (effect instanceof Effect.CompleteWrite complete
                      && complete.result() instanceof WriteResult.Confirmed done
                      && done.duplicate()) {
                    effects.accept(
                        new Effect.CompleteWrite(
                            complete.proposal(),
                            new WriteResult.Confirmed(done.offset() - 1, true)));
                  } else {
                    effects.accept(effect);
                  }
                }
              }));

  /** The replica never becomes ready. */
  static final PlantedBug NEVER_LEADS =
      new PlantedBug(
          "60 s after the last fault: clients still wait for answers",
          PLAIN,
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {

                @Override
                public void step(Input input, Consumer<Effect> effects) {

                  if (!(input instanceof Input.MetadataChanged)) {
                    real.step(input, effects);
                  }
                }
              }));

  /** I8: the limit on bytes not yet applied to the store is too high. */
  static final PlantedBug BYTES_UNDER_WAY_NOT_BOUNDED =
      new PlantedBug(
          "I8: too many bytes wait for the store",
          PLAIN.with(DELAYS).without(FEW_CLIENTS),
          MutantMachine.parts(setup ->
              new Machine(
                  new Machine.Setup(
                      setup.self(),
                      setup.shard(),
                      new ReplicaOptions(
                          setup.options().maxRecordBytes(),
                          1 << 20,
                          setup.options().maxUnsyncedRecords(),
                          setup.options().maxWaitingReads(),
                          setup.options().maxPendingRanges(),
                          setup.options().retryWindowOperations(),
                          setup.options().retryWindowBytes(),
                          setup.options().replication()),
                      setup.start()))));

  /** I8: the limit on records not yet fsynced is too high. */
  static final PlantedBug RECORDS_UNDER_WAY_NOT_BOUNDED =
      new PlantedBug(
          "I8: too many records wait for the disk",
          PLAIN.with(DELAYS).without(FEW_CLIENTS),
          MutantMachine.parts(setup ->
              new Machine(
                  new Machine.Setup(
                      setup.self(),
                      setup.shard(),
                      new ReplicaOptions(
                          setup.options().maxRecordBytes(),
                          setup.options().maxUnappliedBytes(),
                          1000,
                          setup.options().maxWaitingReads(),
                          setup.options().maxPendingRanges(),
                          setup.options().retryWindowOperations(),
                          setup.options().retryWindowBytes(),
                          setup.options().replication()),
                      setup.start()))));

  /** I8: the limit for waiting reads is too high. */
  static final PlantedBug WAITING_READS_NOT_BOUNDED =
      new PlantedBug(
          "I8: too many reads wait",
          PLAIN.with(DELAYS).without(FEW_CLIENTS),
          MutantMachine.parts(setup ->
              new Machine(
                  new Machine.Setup(
                      setup.self(),
                      setup.shard(),
                      new ReplicaOptions(
                          setup.options().maxRecordBytes(),
                          setup.options().maxUnappliedBytes(),
                          setup.options().maxUnsyncedRecords(),
                          1000,
                          setup.options().maxPendingRanges(),
                          setup.options().retryWindowOperations(),
                          setup.options().retryWindowBytes(),
                          setup.options().replication()),
                      setup.start()))));

  /** I8: the limit for pending range deletes is too high. */
  static final PlantedBug PENDING_RANGES_NOT_BOUNDED =
      new PlantedBug(
          "I8: too many range deletes wait for the store",
          PLAIN.with(DEPOSED_LEADERS, TRANSACTIONS).without(FEW_CLIENTS),
          MutantMachine.parts(setup ->
              new Machine(
                  new Machine.Setup(
                      setup.self(),
                      setup.shard(),
                      new ReplicaOptions(
                          setup.options().maxRecordBytes(),
                          setup.options().maxUnappliedBytes(),
                          setup.options().maxUnsyncedRecords(),
                          setup.options().maxWaitingReads(),
                          1000,
                          setup.options().retryWindowOperations(),
                          setup.options().retryWindowBytes(),
                          setup.options().replication()),
                      setup.start()))));

  private AnswerBug() {}
}
