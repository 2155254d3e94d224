package io.cairn.replication.simulator;

import static io.cairn.replication.simulator.PlantedBug.DEPOSED;
import static io.cairn.replication.simulator.PlantedBug.PLAIN;
import static io.cairn.replication.simulator.world.Trait.BOUNDED_STALENESS;
import static io.cairn.replication.simulator.world.Trait.CONDITIONS;
import static io.cairn.replication.simulator.world.Trait.DEPOSED_LEADERS;
import static io.cairn.replication.simulator.world.Trait.FIVE_REPLICAS;
import static io.cairn.replication.simulator.world.Trait.HOT_KEYS;
import static io.cairn.replication.simulator.world.Trait.LONG_READ_LEASE;
import static io.cairn.replication.simulator.world.Trait.OLD_COPIES;
import static io.cairn.replication.simulator.world.Trait.OPERATOR_FAULTS;
import static io.cairn.replication.simulator.world.Trait.READ_LEASE;
import static io.cairn.replication.simulator.world.Trait.REPLICAS_COME_BACK;
import static io.cairn.replication.simulator.world.Trait.RESTLESS_OPERATOR;
import static io.cairn.replication.simulator.world.Trait.SESSIONS;
import static io.cairn.replication.simulator.world.Trait.SPARE_NODES;
import static io.cairn.replication.simulator.world.Trait.TRANSACTIONS;

import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.replica.Effect;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.PeerMessage;
import io.cairn.replication.core.replica.PendingTail;
import io.cairn.replication.core.replica.ReadBarrier;
import io.cairn.replication.core.replica.ReplicaOptions;
import io.cairn.replication.core.replica.ReplicaStatus.Role;
import io.cairn.replication.core.replica.SessionRead;
import io.cairn.replication.simulator.world.Machine;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Bugs in the wait of STRONG reads. */
final class ReadBug {
  /** Trap 9: a leader answers reads without asking whether it still leads. */
  static final PlantedBug READ_WITHOUT_A_ROUND =
      new PlantedBug(
          "a read missed what was committed",
          DEPOSED,
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {
                @Override
                public void step(Input input, Consumer<Effect> effects) {
                  for (Input one : oneByOne(input)) {
                    if (one instanceof Input.Read read
                        && read.barriers().getFirst().kind() == ReadBarrier.Kind.COMMITTED
                        && status().role() == Role.LEADER
                        && read.barriers().getFirst().offset() < status().highWatermark()) {
                      effects.accept(new Effect.CompleteRead(read.barriers().getFirst()));
                    } else {
                      super.step(one, effects);
                    }
                  }
                }
              }));

  /**
   * A leader answers reads once a majority has confirmed that it leads. That is not enough: another
   * replica may already lead.
   */
  static final PlantedBug READ_CONFIRMED_BY_A_MAJORITY =
      new PlantedBug(
          "a read missed what was committed",
          DEPOSED.without(READ_LEASE, LONG_READ_LEASE, FIVE_REPLICAS),
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {
                private final Map<Integer, ProcessId> joined = new TreeMap<>();
                private final Map<Integer, Long> rounds = new TreeMap<>();

                @Override
                public void step(Input input, Consumer<Effect> effects) {
                  super.step(input, effects);
                  if (input instanceof Input.Received received
                      && received.message().epoch() == status().epoch()) {
                    switch (received.message()) {
                      case PeerMessage.Join _ ->
                          joined.put(received.from().nodeId(), received.from());
                      case PeerMessage.Ack ack -> {
                        rounds.put(received.from().nodeId(), ack.round());
                        fillUp(ack.round(), effects);
                      }
                      default -> {}
                    }
                  }
                }

                private void fillUp(long round, Consumer<Effect> effects) {
                  long agreeing = 1 + rounds.values().stream().filter(r -> r >= round).count();
                  if (status().role() == Role.LEADER && agreeing * 2 > status().isr().size()) {
                    for (ProcessId other : List.copyOf(joined.values())) {
                      super.step(
                          new Input.Received(
                              other, new PeerMessage.Ack(status().epoch(), 0, 0, round, 0, 0)),
                          effects);
                    }
                  }
                }
              }));

  /** A read is confirmed by the answers to a round that had begun before the read came. */
  static final PlantedBug READ_WITH_TOO_EARLY_A_ROUND =
      new PlantedBug(
          "a read missed what was committed",
          DEPOSED.without(READ_LEASE, LONG_READ_LEASE),
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {
                @Override
                public boolean hasLedAfter(long round) {
                  return super.hasLedAfter(round - 1);
                }
              }));

  /** A slow read is answered although what it saw is from an older epoch. */
  static final PlantedBug BARRIER_WITHOUT_AN_EPOCH =
      new PlantedBug(
          "a read saw what is not committed",
          PLAIN
              .with(HOT_KEYS, RESTLESS_OPERATOR, DEPOSED_LEADERS)
              .without(
                  SPARE_NODES,
                  REPLICAS_COME_BACK,
                  TRANSACTIONS,
                  CONDITIONS,
                  OLD_COPIES,
                  OPERATOR_FAULTS),
          MutantMachine.parts(setup ->
              new MutantMachine(withOneReadLess(setup)) {
                private @Nullable ReadBarrier held;

                @Override
                public void step(Input input, Consumer<Effect> effects) {
                  for (Input one : oneByOne(input)) {
                    if (held == null
                        && one instanceof Input.Read read
                        && read.barriers().getFirst().kind() == ReadBarrier.Kind.COMMITTED
                        && read.barriers().getFirst().offset() >= status().highWatermark()) {
                      held = read.barriers().getFirst();
                    } else {
                      super.step(one, effects);
                    }
                  }
                  ReadBarrier late = held;
                  if (late != null
                      && status().role() == Role.LEADER
                      && status().epoch() > late.epoch()
                      && late.offset() < status().logEndOffset()) {
                    held = null;
                    super.step(
                        new Input.Read(
                            List.of(
                                new ReadBarrier(
                                    late.kind(),
                                    status().epoch(),
                                    ReadBarrier.NOW,
                                    late.offset(),
                                    null,
                                    late.context()))),
                        effects);
                  }
                }
              }));

  /** Trap 10: a read that must wait for the high watermark does not. */
  static final PlantedBug READ_BEFORE_COMMITTED =
      new PlantedBug(
          "a read saw what is not committed",
          PLAIN,
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {
                @Override
                public void step(Input input, Consumer<Effect> effects) {
                  answerAtOnce(ReadBarrier.Kind.COMMITTED, real, input, effects);
                }
              }));

  /**
   * {@code ReadRule} does not check the lease. A leader answers at once although another one may
   * lead.
   */
  static final PlantedBug RULE_WITHOUT_A_LEASE =
      new PlantedBug(
          "a read missed what was committed",
          DEPOSED,
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {
                @Override
                public boolean mayAnswer(
                    ReadBarrier barrier, boolean ledAlone, LongSupplier clock) {
                  return super.mayAnswer(barrier, true, clock);
                }
              }));

  /** {@code ReadRule} does not check the high watermark. A read returns what may still be lost. */
  static final PlantedBug RULE_WITHOUT_THE_HIGH_WATERMARK =
      new PlantedBug(
          "a read saw what is not committed",
          PLAIN,
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {
                @Override
                public boolean mayAnswer(
                    ReadBarrier barrier, boolean ledAlone, LongSupplier clock) {
                  return super.mayAnswer(
                      ReadBarrier.committed(
                          barrier.epoch(), ReadBarrier.NOTHING_PENDING, barrier.context()),
                      ledAlone,
                      clock);
                }
              }));

  /** A read that must wait for the store does not. */
  static final PlantedBug READ_BEFORE_APPLIED =
      new PlantedBug(
          "a read looked into a store",
          PLAIN,
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {
                @Override
                public void step(Input input, Consumer<Effect> effects) {
                  answerAtOnce(ReadBarrier.Kind.APPLIED, real, input, effects);
                }
              }));

  /** A read looks only into the store. */
  static final PlantedBug PENDING_TAIL_NOT_READ =
      new PlantedBug(
          "a read of ",
          PLAIN,
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {
                @Override
                public PendingTail.@Nullable Entry newestPendingOrNull(Key key) {
                  return null;
                }
              }));

  /** A session read is answered by a replica that lacks what its client has seen. */
  static final PlantedBug SESSION_READ_BY_A_REPLICA_THAT_IS_BEHIND =
      new PlantedBug(
          "a session went back in time",
          PLAIN.with(SESSIONS, HOT_KEYS),
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {
                @Override
                public SessionRead sessionReadOrNull(
                    List<Bound> seen, long maxStalenessNanos, LongSupplier clock) {
                  return new SessionRead(status().highWatermark(), true);
                }
              }));

  /** A session read is answered with what is in the log, committed or not. */
  static final PlantedBug SESSION_READ_BEFORE_COMMITTED =
      new PlantedBug(
          "a read saw what is not committed",
          PLAIN.with(SESSIONS, HOT_KEYS),
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {
                @Override
                public @Nullable SessionRead sessionReadOrNull(
                    List<Bound> seen, long maxStalenessNanos, LongSupplier clock) {
                  return super.sessionReadOrNull(seen, maxStalenessNanos, clock) == null
                      ? null
                      : new SessionRead(Long.MAX_VALUE, true);
                }
              }));

  /**
   * A replica considers its data up to date as of its leader's last message, although the leader
   * may be deposed.
   */
  static final PlantedBug FRESH_WITHOUT_A_ROUND =
      new PlantedBug(
          "a read saw what was too old",
          DEPOSED.with(SESSIONS, BOUNDED_STALENESS),
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {
                private long tickNanos;

                @Override
                public void step(Input input, Consumer<Effect> effects) {
                  if (input instanceof Input.Tick tick) {
                    tickNanos = tick.nowNanos();
                  }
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
                                append.clockMillis(),
                                tickNanos,
                                0)),
                        effects);
                  } else {
                    super.step(input, effects);
                  }
                }
              }));

  private ReadBug() {}

  private static void answerAtOnce(
      ReadBarrier.Kind kind, Machine real, Input input, Consumer<Effect> effects) {
    for (Input one : MutantMachine.oneByOne(input)) {
      if (one instanceof Input.Read read && read.barriers().getFirst().kind() == kind) {
        effects.accept(new Effect.CompleteRead(read.barriers().getFirst()));
      } else {
        real.step(one, effects);
      }
    }
  }

  /** Leaves room within the limit for a read that the bug holds back. */
  private static Machine.Setup withOneReadLess(Machine.Setup setup) {
    ReplicaOptions all = setup.options();
    ReplicaOptions fewer =
        new ReplicaOptions(
            all.maxRecordBytes(),
            all.maxUnappliedBytes(),
            all.maxUnsyncedRecords(),
            Math.max(1, all.maxWaitingReads() - 1),
            all.maxPendingRanges(),
            all.retryWindowOperations(),
            all.retryWindowBytes(),
            all.replication());
    return new Machine.Setup(setup.self(), setup.shard(), fewer, setup.start());
  }
}
