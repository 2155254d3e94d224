package io.cairn.replication.simulator;

import static io.cairn.replication.simulator.PlantedBug.DEPOSED;
import static io.cairn.replication.simulator.PlantedBug.PLAIN;
import static io.cairn.replication.simulator.world.Trait.CRASHES;
import static io.cairn.replication.simulator.world.Trait.FAILING_DISKS;
import static io.cairn.replication.simulator.world.Trait.LONG_READ_LEASE;
import static io.cairn.replication.simulator.world.Trait.ONE_REPLICA;
import static io.cairn.replication.simulator.world.Trait.ONE_SHARD;
import static io.cairn.replication.simulator.world.Trait.READ_LEASE;
import static io.cairn.replication.simulator.world.Trait.SPARE_NODES;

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
import io.cairn.replication.simulator.world.Bias;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongUnaryOperator;

/** Bugs in the rules of a single replica. */
final class ReplicaBug {
  /** A new leader does not wait until the previous leader's lease has expired. */
  static final PlantedBug LEASE_IGNORED_BY_THE_NEXT_LEADER =
      new PlantedBug(
          "a read missed what was committed",
          DEPOSED.with(LONG_READ_LEASE),
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {
                @Override
                public void step(Input input, Consumer<Effect> effects) {
                  boolean waits = status().role() == Role.OPENING_EPOCH;
                  super.step(
                      waits && input instanceof Input.Tick tick ? later(tick, 20_000) : input,
                      effects);
                }
              }));

  /** A leader relies on its read lease for longer than its followers have granted it. */
  static final PlantedBug LEASE_LASTS_TOO_LONG =
      new PlantedBug(
          "a read missed what was committed",
          DEPOSED.with(READ_LEASE),
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {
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
                  return new Input.MetadataChanged(
                      other, changed.nowMillis(), changed.nowMillis(), changed.nowNanos());
                }
              }));

  /** Trap 1: the log reports records as durable that it has only appended. */
  static final PlantedBug ACKNOWLEDGED_BEFORE_THE_FSYNC =
      new PlantedBug(
          "I4: the high watermark is ",
          Bias.NONE.with(ONE_SHARD, ONE_REPLICA).without(SPARE_NODES),
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {

                @Override
                void onEffect(Effect effect, Consumer<Effect> effects) {

                  effects.accept(effect);
                  if (effect instanceof Effect.Append append) {
                    step(durable(append.record().endOffset()), effects);
                  }
                }
              }));

  /** A retry is answered at once, although the original write is not yet fsynced. */
  static final PlantedBug RETRY_ANSWERED_BEFORE_THE_FSYNC =
      new PlantedBug(
          "I1: a write was confirmed",
          PLAIN,
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {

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
              }));

  /** A STRONG write is confirmed when only the leader has it on disk. */
  static final PlantedBug STRONG_BEFORE_COMMITTED =
      new PlantedBug(
          "a STRONG write was confirmed",
          PLAIN,
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {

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
                  if (of.guard() != null) {
                    return of;
                  }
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
                              asked.getOrDefault(done.proposal(), done.proposal()), done.result())
                          : effect);
                }
              }));

  /** Records leave the pending tail when they are handed to the store, before they are applied. */
  static final PlantedBug APPLIED_WHEN_HANDED_OVER =
      new PlantedBug(
          "a read looked into a store",
          PLAIN,
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {

                @Override
                void onEffect(Effect effect, Consumer<Effect> effects) {

                  effects.accept(effect);
                  if (effect instanceof Effect.Apply apply) {
                    step(new Input.Applied(apply.record().endOffset()), effects);
                  }
                }
              }));

  /** I2: records go to the store as soon as they are appended. */
  static final PlantedBug APPLIED_BEFORE_COMMITTED =
      new PlantedBug(
          "I2: the store has the log up to",
          PLAIN,
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {

                @Override
                void onEffect(Effect effect, Consumer<Effect> effects) {

                  if (!(effect instanceof Effect.Apply) || status().role() == Role.RECOVERING) {
                    effects.accept(effect);
                  }
                  if (effect instanceof Effect.Append append) {
                    effects.accept(new Effect.Apply(append.record()));
                  }
                }
              }));

  /** I4: after a restart the high watermark falls to the applied offset. */
  static final PlantedBug WATERMARK_FALLS_OVER_A_RESTART =
      new PlantedBug(
          "I4: the high watermark fell",
          Bias.NONE.with(ONE_SHARD, ONE_REPLICA, CRASHES),
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {

                @Override
                public long highWatermark() {
                  return status().role() == Role.RECOVERING
                      ? setup.start().appliedOffset()
                      : real.highWatermark();
                }
              }));

  /** Trap 13: after a restart every write counts as new. */
  static final PlantedBug RETRY_WINDOW_FORGOTTEN_ON_RESTART =
      new PlantedBug(
          "a write is in the log twice",
          PLAIN,
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {

                @Override
                public long recoverFromOffset() {
                  return setup.start().appliedOffset();
                }

                @Override
                public void step(Input input, Consumer<Effect> effects) {
                  real.step(withSeenOffset(input, seen -> status().logEndOffset()), effects);
                }
              }));

  /**
   * Trap 13: {@code WriteId.seen_offset} is not checked, so the retry of a write that has left the
   * retry window counts as a new write.
   */
  static final PlantedBug SEEN_OFFSET_IGNORED =
      new PlantedBug(
          "a write is in the log twice",
          PLAIN,
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {

                @Override
                public void step(Input input, Consumer<Effect> effects) {

                  real.step(withSeenOffset(input, seen -> status().logEndOffset()), effects);
                }
              }));

  /**
   * Clients get the log end offset, not the high watermark, for their {@code WriteId.seen_offset}.
   * After a crash the log ends earlier, and a write is accepted below that offset. When the retry
   * window has moved past the write, it still covers the seen offset, so a retry counts as new.
   */
  static final PlantedBug SEEN_OFFSET_IS_THE_LOG_END =
      new PlantedBug(
          "a write lies before its seen offset",
          PLAIN,
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {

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
              }));

  /** I9: the log is trimmed up to the applied offset, not the flushed one. */
  static final PlantedBug TRIMMED_ABOVE_FLUSHED =
      new PlantedBug(
          "I9: the log begins at",
          PLAIN,
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {

                @Override
                void onEffect(Effect effect, Consumer<Effect> effects) {

                  effects.accept(
                      effect instanceof Effect.TrimLog
                          ? new Effect.TrimLog(status().highWatermark())
                          : effect);
                }
              }));

  /** A record is appended twice. */
  static final PlantedBug APPENDED_TWICE =
      new PlantedBug(
          "a record was appended at offset",
          PLAIN,
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {

                @Override
                void onEffect(Effect effect, Consumer<Effect> effects) {

                  effects.accept(effect);
                  if (effect instanceof Effect.Append) {
                    effects.accept(effect);
                  }
                }
              }));

  /** A replica continues after its disk has failed. */
  static final PlantedBug DISK_FAILURE_IGNORED =
      new PlantedBug(
          "I4: the high watermark is ",
          Bias.NONE.with(ONE_SHARD, ONE_REPLICA, FAILING_DISKS),
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {

                @Override
                public void step(Input input, Consumer<Effect> effects) {

                  real.step(
                      input instanceof Input.DiskFailed ? durable(status().logEndOffset()) : input,
                      effects);
                }
              }));

  private ReplicaBug() {}

  /** Returns the input with the {@code seenOffset} of each proposal changed by {@code other}. */
  static Input withSeenOffset(Input input, LongUnaryOperator other) {
    if (!(input instanceof Input.Propose propose)) {
      return input;
    }
    return new Input.Propose(
        propose.proposals().stream()
            .map(p ->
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
