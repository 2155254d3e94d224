package io.cairn.replication.simulator;

import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.replica.Effect;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.PeerMessage;
import io.cairn.replication.core.replica.PendingTail;
import io.cairn.replication.core.replica.ReadBarrier;
import io.cairn.replication.core.replica.ReplicaStatus.Role;
import io.cairn.replication.core.replica.SessionRead;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Bugs in the wait of STRONG reads. */
enum ReadBug implements PlantedBug {
  /** Trap 9: a leader answers reads without asking whether it still leads. */
  READ_WITHOUT_A_ROUND(
      300,
      "a read missed what was committed",
      (self, options, start) ->
          new MutantMachine(self, options, start) {
            @Override
            public void step(Input input, Consumer<Effect> effects) {
              for (Input one : oneByOne(input)) {
                if (one instanceof Input.Read read
                    && read.barriers().get(0).kind() == ReadBarrier.Kind.COMMITTED
                    && status().role() == Role.LEADER
                    && read.barriers().get(0).offset() < status().highWatermark()) {
                  effects.accept(new Effect.CompleteRead(read.barriers().get(0)));
                } else {
                  super.step(one, effects);
                }
              }
            }
          }),
  /**
   * A leader answers reads once a majority has confirmed that it leads. That is not enough: another
   * replica may already lead. About one seed in 5,000 finds the bug.
   */
  READ_CONFIRMED_BY_A_MAJORITY(
      1_000,
      "a read missed what was committed",
      (self, options, start) ->
          new MutantMachine(self, options, start) {
            private final Map<Integer, ProcessId> joined = new TreeMap<>();
            private final Map<Integer, Long> rounds = new TreeMap<>();

            @Override
            public void step(Input input, Consumer<Effect> effects) {
              super.step(input, effects);
              if (input instanceof Input.Received received
                  && received.message().epoch() == status().epoch()) {
                if (received.message() instanceof PeerMessage.Join) {
                  joined.put(received.from().nodeId(), received.from());
                } else if (received.message() instanceof PeerMessage.Ack ack) {
                  rounds.put(received.from().nodeId(), ack.round());
                  fillUp(ack.round(), effects);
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
          }),
  /** A slow read is answered although what it saw is from an older epoch. */
  BARRIER_WITHOUT_AN_EPOCH(
      500,
      "a read saw what is not committed",
      (self, options, start) ->
          new MutantMachine(self, options, start) {
            private @Nullable ReadBarrier held;

            @Override
            public void step(Input input, Consumer<Effect> effects) {
              for (Input one : oneByOne(input)) {
                if (held == null
                    && one instanceof Input.Read read
                    && read.barriers().get(0).kind() == ReadBarrier.Kind.COMMITTED
                    && read.barriers().get(0).offset() >= status().highWatermark()) {
                  held = read.barriers().get(0);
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
                                late.offset(),
                                null,
                                late.context()))),
                    effects);
              }
            }
          }),
  /** Trap 10: a read that must wait for the high watermark does not. */
  READ_BEFORE_COMMITTED(
      20,
      "a read saw what is not committed",
      (self, options, start) ->
          new MutantMachine(self, options, start) {
            @Override
            public void step(Input input, Consumer<Effect> effects) {
              answerAtOnce(ReadBarrier.Kind.COMMITTED, real, input, effects);
            }
          }),
  /**
   * {@code ReadRule} does not check the lease. A leader answers at once although another one may
   * lead.
   */
  RULE_WITHOUT_A_LEASE(
      300,
      "a read missed what was committed",
      (self, options, start) ->
          new MutantMachine(self, options, start) {
            @Override
            public boolean mayAnswer(ReadBarrier barrier, boolean ledAlone, LongSupplier clock) {
              return super.mayAnswer(barrier, true, clock);
            }
          }),
  /** {@code ReadRule} does not check the high watermark. A read returns what may still be lost. */
  RULE_WITHOUT_THE_HIGH_WATERMARK(
      100,
      "a read saw what is not committed",
      (self, options, start) ->
          new MutantMachine(self, options, start) {
            @Override
            public boolean mayAnswer(ReadBarrier barrier, boolean ledAlone, LongSupplier clock) {
              return super.mayAnswer(
                  ReadBarrier.committed(
                      barrier.epoch(), ReadBarrier.NOTHING_PENDING, barrier.context()),
                  ledAlone,
                  clock);
            }
          }),
  /** A read that must wait for the store does not. */
  READ_BEFORE_APPLIED(
      10,
      "a read looked into a store",
      (self, options, start) ->
          new MutantMachine(self, options, start) {
            @Override
            public void step(Input input, Consumer<Effect> effects) {
              answerAtOnce(ReadBarrier.Kind.APPLIED, real, input, effects);
            }
          }),
  /** A read looks only into the store. */
  PENDING_TAIL_NOT_READ(
      5,
      "a read of ",
      (self, options, start) ->
          new MutantMachine(self, options, start) {
            @Override
            public PendingTail.@Nullable Entry newestPendingOrNull(Key key) {
              return null;
            }
          }),
  /** A session read is answered by a replica that lacks what its client has seen. */
  SESSION_READ_BY_A_REPLICA_THAT_IS_BEHIND(
      500,
      "a session went back in time",
      (self, options, start) ->
          new MutantMachine(self, options, start) {
            @Override
            public SessionRead sessionReadOrNull(Request.Seen seen, LongSupplier clock) {
              return new SessionRead(status().highWatermark(), true);
            }
          }),
  /** A session read is answered with what is in the log, committed or not. */
  SESSION_READ_BEFORE_COMMITTED(
      2_000,
      "a read saw what is not committed",
      (self, options, start) ->
          new MutantMachine(self, options, start) {
            @Override
            public @Nullable SessionRead sessionReadOrNull(Request.Seen seen, LongSupplier clock) {
              return super.sessionReadOrNull(seen, clock) == null
                  ? null
                  : new SessionRead(Long.MAX_VALUE, true);
            }
          }),
  /**
   * A replica considers its data up to date as of its leader's last message, although the leader
   * may be deposed.
   */
  FRESH_WITHOUT_A_ROUND(
      500,
      "a read saw what was too old",
      (self, options, start) ->
          new MutantMachine(self, options, start) {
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
                            tickNanos)),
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

  ReadBug(int seeds, String expected, MutantMachine.Maker maker) {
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

  private static void answerAtOnce(
      ReadBarrier.Kind kind, Machine real, Input input, Consumer<Effect> effects) {
    for (Input one : MutantMachine.oneByOne(input)) {
      if (one instanceof Input.Read read && read.barriers().get(0).kind() == kind) {
        effects.accept(new Effect.CompleteRead(read.barriers().get(0)));
      } else {
        real.step(one, effects);
      }
    }
  }
}
