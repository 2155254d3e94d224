package io.cairn.replication.simulator;

import io.cairn.replication.core.replica.Effect;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.core.replica.ReplicaOptions;
import io.cairn.replication.core.replica.ReplicaStatus.Role;
import io.cairn.replication.core.replica.WriteResult;
import java.util.function.Consumer;

/** Bugs in the answers of a replica, and in its refusals when it is full. */
enum AnswerBug implements PlantedBug {
  /** The answer to a write gets lost. The client asks again and never notices. */
  EVERY_TENTH_WRITE_NOT_ANSWERED(
      40,
      "60 s after the last fault: a write was never answered",
      MutantMachine.parts(
          (self, options, start) ->
              new MutantMachine(self, options, start) {
                private int completed;

                @Override
                void onEffect(Effect effect, Consumer<Effect> effects) {

                  if (!(effect instanceof Effect.CompleteWrite) || ++completed % 10 != 0) {
                    effects.accept(effect);
                  }
                }
              })),
  /** The answer to a read gets lost. */
  EVERY_TENTH_READ_NOT_ANSWERED(
      20,
      "60 s after the last fault: a read was never answered",
      MutantMachine.parts(
          (self, options, start) ->
              new MutantMachine(self, options, start) {
                private int completed;

                @Override
                void onEffect(Effect effect, Consumer<Effect> effects) {

                  if (!(effect instanceof Effect.CompleteRead) || ++completed % 10 != 0) {
                    effects.accept(effect);
                  }
                }
              })),
  /** A replica that halts forgets to answer its waiting requests. */
  NOBODY_ANSWERED_ON_HALT(
      50,
      "halted: a write was never answered",
      MutantMachine.parts(
          (self, options, start) ->
              new MutantMachine(self, options, start) {

                @Override
                public void step(Input input, Consumer<Effect> effects) {

                  if (input instanceof Input.DiskFailed failed) {
                    real.step(input, effect -> {});
                    effects.accept(new Effect.Halt(failed.reason()));
                  } else {
                    real.step(input, effects);
                  }
                }
              })),
  /** A write gets two answers. The client drops the second. */
  WRITE_ANSWERED_TWICE(
      5,
      "a write was answered twice",
      MutantMachine.parts(
          (self, options, start) ->
              new MutantMachine(self, options, start) {

                @Override
                void onEffect(Effect effect, Consumer<Effect> effects) {

                  effects.accept(effect);
                  if (effect instanceof Effect.CompleteWrite) {
                    effects.accept(effect);
                  }
                }
              })),
  /** A read gets two answers. */
  READ_ANSWERED_TWICE(
      5,
      "a read was answered twice",
      MutantMachine.parts(
          (self, options, start) ->
              new MutantMachine(self, options, start) {

                @Override
                void onEffect(Effect effect, Consumer<Effect> effects) {

                  effects.accept(effect);
                  if (effect instanceof Effect.CompleteRead) {
                    effects.accept(effect);
                  }
                }
              })),
  /** A replica that stops answers "failed" for a write that it has appended. */
  REFUSED_WHAT_WAS_APPENDED(
      50,
      "a write was refused, but it is in the log",
      MutantMachine.parts(
          (self, options, start) ->
              new MutantMachine(self, options, start) {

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
              })),
  /** A write is refused, and appended a moment later. */
  APPENDED_AFTER_A_REFUSAL(
      5,
      "the leader appended a write",
      MutantMachine.parts(
          (self, options, start) ->
              new MutantMachine(self, options, start) {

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
              })),
  /** The answer to a retry is not marked as a duplicate. */
  DUPLICATE_NOT_TOLD(
      10,
      "a write was confirmed as the first attempt",
      MutantMachine.parts(
          (self, options, start) ->
              new MutantMachine(self, options, start) {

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
              })),
  /** A retry gets the answer of another write. */
  RETRY_ANSWERED_AS_ANOTHER_WRITE(
      20,
      "a write was confirmed at offset",
      MutantMachine.parts(
          (self, options, start) ->
              new MutantMachine(self, options, start) {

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
              })),
  /** The replica never becomes ready. */
  NEVER_LEADS(
      3,
      "60 s after the last fault: clients still wait for answers",
      MutantMachine.parts(
          (self, options, start) ->
              new MutantMachine(self, options, start) {

                @Override
                public void step(Input input, Consumer<Effect> effects) {

                  if (!(input instanceof Input.MetadataChanged)) {
                    real.step(input, effects);
                  }
                }
              })),
  /** I8: the limit on bytes not yet applied to the store is too high. */
  BYTES_UNDER_WAY_NOT_BOUNDED(
      20,
      "I8: too many bytes wait for the store",
      MutantMachine.parts(
          (self, options, start) ->
              new MutantMachine(
                  self,
                  new ReplicaOptions(
                      options.maxRecordBytes(),
                      1 << 20,
                      options.maxUnsyncedRecords(),
                      options.maxWaitingReads(),
                      options.maxPendingRanges(),
                      options.retryWindowOperations(),
                      options.retryWindowBytes(),
                      options.replication()),
                  start))),
  /** I8: the limit on records not yet forced to disk is too high. */
  RECORDS_UNDER_WAY_NOT_BOUNDED(
      20,
      "I8: too many records wait for the disk",
      MutantMachine.parts(
          (self, options, start) ->
              new MutantMachine(
                  self,
                  new ReplicaOptions(
                      options.maxRecordBytes(),
                      options.maxUnappliedBytes(),
                      1000,
                      options.maxWaitingReads(),
                      options.maxPendingRanges(),
                      options.retryWindowOperations(),
                      options.retryWindowBytes(),
                      options.replication()),
                  start))),
  /** I8: the limit for waiting reads is too high. */
  WAITING_READS_NOT_BOUNDED(
      20,
      "I8: too many reads wait",
      MutantMachine.parts(
          (self, options, start) ->
              new MutantMachine(
                  self,
                  new ReplicaOptions(
                      options.maxRecordBytes(),
                      options.maxUnappliedBytes(),
                      options.maxUnsyncedRecords(),
                      1000,
                      options.maxPendingRanges(),
                      options.retryWindowOperations(),
                      options.retryWindowBytes(),
                      options.replication()),
                  start))),
  /** I8: the limit for pending range deletes is too high. */
  PENDING_RANGES_NOT_BOUNDED(
      300,
      "I8: too many range deletes wait for the store",
      MutantMachine.parts(
          (self, options, start) ->
              new MutantMachine(
                  self,
                  new ReplicaOptions(
                      options.maxRecordBytes(),
                      options.maxUnappliedBytes(),
                      options.maxUnsyncedRecords(),
                      options.maxWaitingReads(),
                      1000,
                      options.retryWindowOperations(),
                      options.retryWindowBytes(),
                      options.replication()),
                  start)));

  private final int seeds;
  private final String expected;

  @SuppressWarnings("ImmutableEnumChecker") // it only makes things
  private final Parts parts;

  AnswerBug(int seeds, String expected, Parts parts) {
    this.seeds = seeds;
    this.expected = expected;
    this.parts = parts;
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
