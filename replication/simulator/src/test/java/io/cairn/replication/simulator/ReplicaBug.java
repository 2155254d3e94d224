package io.cairn.replication.simulator;

import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.replication.core.metadata.ReadLease;
import io.cairn.replication.core.record.OperationCursor;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.core.replica.Effect;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.core.replica.ReplicaStatus.Role;
import io.cairn.replication.core.replica.WriteResult;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.LongUnaryOperator;

/** Bugs in the rules of a single replica. */
enum ReplicaBug implements PlantedBug {
  /** A new leader does not wait until the previous leader's lease has expired. */
  LEASE_IGNORED_BY_THE_NEXT_LEADER(
      1000,
      "a read missed what was committed",
      MutantMachine.parts(
          (self, options, start) ->
              new MutantMachine(self, options, start) {
                @Override
                public void step(Input input, Consumer<Effect> effects) {
                  boolean waits = status().role() == Role.OPENING_EPOCH;
                  super.step(
                      waits && input instanceof Input.Tick tick ? later(tick, 20_000) : input,
                      effects);
                }
              })),
  /** A leader relies on its read lease for longer than its followers have granted it. */
  LEASE_LASTS_TOO_LONG(
      1000,
      "a read missed what was committed",
      MutantMachine.parts(
          (self, options, start) ->
              new MutantMachine(self, options, start) {
                @Override
                public void step(Input input, Consumer<Effect> effects) {
                  boolean leads = status().role() == Role.LEADER;
                  super.step(
                      leads && input instanceof Input.MetadataChanged changed
                          ? withLongerLease(changed)
                          : input,
                      effects);
                }

                private Input withLongerLease(Input.MetadataChanged changed) {
                  ClusterMetadata agreed = changed.metadata();
                  ClusterMetadata other =
                      new ClusterMetadata(
                          agreed.version(),
                          agreed.level(),
                          agreed.settings().with(ClusterSetting.READ_LEASE, ReadLease.MAX_MILLIS),
                          agreed.nodes(),
                          agreed.shards(),
                          agreed.forgotten(),
                          agreed.former());
                  return new Input.MetadataChanged(other, changed.nowMillis(), changed.nowNanos());
                }
              })),
  /** Trap 1: the log reports records as durable that it has only appended. */
  ACKNOWLEDGED_BEFORE_THE_FORCE(
      60,
      "I4: the high watermark is ",
      MutantMachine.parts(
          (self, options, start) ->
              new MutantMachine(self, options, start) {

                @Override
                void onEffect(Effect effect, Consumer<Effect> effects) {

                  effects.accept(effect);
                  if (effect instanceof Effect.Append append) {
                    step(durable(append.record().endOffset()), effects);
                  }
                }
              })),
  /** A retry is answered at once, although the original write is not yet forced to disk. */
  RETRY_ANSWERED_BEFORE_THE_FORCE(
      50,
      "I1: a write was confirmed",
      MutantMachine.parts(
          (self, options, start) ->
              new MutantMachine(self, options, start) {

                private final Map<String, Long> offsets = new HashMap<>();

                @Override
                public void step(Input input, Consumer<Effect> effects) {
                  super.step(withoutRetries(input, effects), effects);
                }

                @Override
                void onEffect(Effect effect, Consumer<Effect> effects) {
                  effects.accept(effect);
                  if (effect instanceof Effect.Append append) {
                    OperationCursor cursor = new OperationCursor().wrap(append.record());
                    while (cursor.next()) {
                      offsets.put(cursor.clientId() + "/" + cursor.sequence(), cursor.offset());
                    }
                  }
                }

                private Input withoutRetries(Input input, Consumer<Effect> effects) {
                  if (!(input instanceof Input.Propose propose)) {
                    return input;
                  }
                  List<Proposal> others = new ArrayList<>();
                  for (Proposal proposal : propose.proposals()) {
                    Long first = offsets.get(proposal.clientId() + "/" + proposal.sequence());
                    if (first == null || proposal.firstAttempt()) {
                      others.add(proposal);
                    } else {
                      effects.accept(
                          new Effect.CompleteWrite(
                              proposal, new WriteResult.Confirmed(first, true)));
                    }
                  }
                  return new Input.Propose(others, propose.nowMillis(), propose.nowNanos());
                }
              })),
  /** A STRONG write is confirmed when only the leader has it on disk. */
  STRONG_BEFORE_COMMITTED(
      20,
      "a STRONG write was confirmed",
      MutantMachine.parts(
          (self, options, start) ->
              new MutantMachine(self, options, start) {

                private final IdentityHashMap<Proposal, Proposal> asked = new IdentityHashMap<>();

                @Override
                public void step(Input input, Consumer<Effect> effects) {
                  super.step(
                      input instanceof Input.Propose propose
                          ? new Input.Propose(
                              propose.proposals().stream().map(this::eventual).toList(),
                              propose.nowMillis(),
                              propose.nowNanos())
                          : input,
                      effects);
                }

                private Proposal eventual(Proposal of) {
                  Proposal eventual =
                      new Proposal(
                          of.operation(),
                          Consistency.EVENTUAL,
                          of.clientId(),
                          of.sequence(),
                          of.seenOffset(),
                          of.firstAttempt(),
                          of.context());
                  asked.put(eventual, of);
                  return eventual;
                }

                @Override
                void onEffect(Effect effect, Consumer<Effect> effects) {
                  effects.accept(
                      effect instanceof Effect.CompleteWrite done
                          ? new Effect.CompleteWrite(
                              Objects.requireNonNull(asked.remove(done.proposal())), done.result())
                          : effect);
                }
              })),
  /** Records leave the pending tail when they are handed to the store, before they are applied. */
  APPLIED_WHEN_HANDED_OVER(
      10,
      "a read looked into a store",
      MutantMachine.parts(
          (self, options, start) ->
              new MutantMachine(self, options, start) {

                @Override
                void onEffect(Effect effect, Consumer<Effect> effects) {

                  effects.accept(effect);
                  if (effect instanceof Effect.Apply apply) {
                    step(new Input.Applied(apply.record().endOffset()), effects);
                  }
                }
              })),
  /** I2: records go to the store as soon as they are appended. */
  APPLIED_BEFORE_COMMITTED(
      20,
      "I2: the store has the log up to",
      MutantMachine.parts(
          (self, options, start) ->
              new MutantMachine(self, options, start) {

                @Override
                void onEffect(Effect effect, Consumer<Effect> effects) {

                  if (!(effect instanceof Effect.Apply) || status().role() == Role.RECOVERING) {
                    effects.accept(effect);
                  }
                  if (effect instanceof Effect.Append append) {
                    effects.accept(new Effect.Apply(append.record()));
                  }
                }
              })),
  /** I4: after a restart the high watermark falls to the applied offset. */
  WATERMARK_FALLS_OVER_A_RESTART(
      60,
      "I4: the high watermark fell",
      MutantMachine.parts(
          (self, options, start) ->
              new MutantMachine(self, options, start) {

                @Override
                public long highWatermark() {
                  return status().role() == Role.RECOVERING
                      ? start.appliedOffset()
                      : real.highWatermark();
                }
              })),
  /** Trap 13: after a restart every write counts as new. */
  RETRY_WINDOW_FORGOTTEN_ON_RESTART(
      20,
      "a write is in the log twice",
      MutantMachine.parts(
          (self, options, start) ->
              new MutantMachine(self, options, start) {

                @Override
                public long recoverFromOffset() {
                  return start.appliedOffset();
                }

                @Override
                public void step(Input input, Consumer<Effect> effects) {
                  real.step(withSeenOffset(input, seen -> status().logEndOffset()), effects);
                }
              })),
  /**
   * Trap 13: {@code WriteId.seen_offset} is not checked, so the retry of a write that has left the
   * retry window counts as a new write.
   */
  SEEN_OFFSET_IGNORED(
      20,
      "a write is in the log twice",
      MutantMachine.parts(
          (self, options, start) ->
              new MutantMachine(self, options, start) {

                @Override
                public void step(Input input, Consumer<Effect> effects) {

                  real.step(withSeenOffset(input, seen -> status().logEndOffset()), effects);
                }
              })),
  /**
   * Clients get the log end offset, not the high watermark, for their {@code WriteId.seen_offset}.
   * After a crash the log ends earlier, and a write is accepted below that offset. When the retry
   * window has moved past the write, it still covers the seen offset, so a retry counts as new.
   */
  SEEN_OFFSET_IS_THE_LOG_END(
      2000,
      "a write is in the log twice",
      MutantMachine.parts(
          (self, options, start) ->
              new MutantMachine(self, options, start) {

                @Override
                public long seenOffset() {
                  return status().logEndOffset();
                }

                @Override
                public void step(Input input, Consumer<Effect> effects) {
                  real.step(
                      withSeenOffset(input, seen -> Math.min(seen, status().logEndOffset())),
                      effects);
                }
              })),
  /** I9: the log is trimmed up to the applied offset, not the flushed one. */
  TRIMMED_ABOVE_FLUSHED(
      20,
      "I9: the log begins at",
      MutantMachine.parts(
          (self, options, start) ->
              new MutantMachine(self, options, start) {

                @Override
                void onEffect(Effect effect, Consumer<Effect> effects) {

                  effects.accept(
                      effect instanceof Effect.TrimLog
                          ? new Effect.TrimLog(status().highWatermark())
                          : effect);
                }
              })),
  /** A record is appended twice. */
  APPENDED_TWICE(
      5,
      "a record was appended at offset",
      MutantMachine.parts(
          (self, options, start) ->
              new MutantMachine(self, options, start) {

                @Override
                void onEffect(Effect effect, Consumer<Effect> effects) {

                  effects.accept(effect);
                  if (effect instanceof Effect.Append) {
                    effects.accept(effect);
                  }
                }
              })),
  /** A replica continues after its disk has failed. */
  DISK_FAILURE_IGNORED(
      1_000,
      "I1: a write was confirmed",
      MutantMachine.parts(
          (self, options, start) ->
              new MutantMachine(self, options, start) {

                @Override
                public void step(Input input, Consumer<Effect> effects) {

                  real.step(
                      input instanceof Input.DiskFailed ? durable(status().logEndOffset()) : input,
                      effects);
                }
              }));

  private final int seeds;
  private final String expected;

  @SuppressWarnings("ImmutableEnumChecker") // it only makes things
  private final Parts parts;

  ReplicaBug(int seeds, String expected, Parts parts) {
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

  /** Returns the input with the {@code seenOffset} of each proposal changed by {@code other}. */
  private static Input withSeenOffset(Input input, LongUnaryOperator other) {
    if (!(input instanceof Input.Propose propose)) {
      return input;
    }
    return new Input.Propose(
        propose.proposals().stream()
            .map(
                p ->
                    new Proposal(
                        p.operation(),
                        p.consistency(),
                        p.clientId(),
                        p.sequence(),
                        other.applyAsLong(p.seenOffset()),
                        p.firstAttempt(),
                        p.guard(),
                        p.context()))
            .toList(),
        propose.nowMillis(),
        propose.nowNanos());
  }
}
