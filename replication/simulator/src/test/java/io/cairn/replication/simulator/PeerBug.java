package io.cairn.replication.simulator;

import static io.cairn.replication.simulator.PlantedBug.DEPOSED;
import static io.cairn.replication.simulator.PlantedBug.PLAIN;
import static io.cairn.replication.simulator.world.Trait.CALM;
import static io.cairn.replication.simulator.world.Trait.CONDITIONS;
import static io.cairn.replication.simulator.world.Trait.DELAYS;
import static io.cairn.replication.simulator.world.Trait.DEPOSED_LEADERS;
import static io.cairn.replication.simulator.world.Trait.FEW_CLIENTS;
import static io.cairn.replication.simulator.world.Trait.LONG_READ_LEASE;
import static io.cairn.replication.simulator.world.Trait.OLD_COPIES;
import static io.cairn.replication.simulator.world.Trait.OPERATOR_FAULTS;
import static io.cairn.replication.simulator.world.Trait.READ_LEASE;
import static io.cairn.replication.simulator.world.Trait.REPLICAS_COME_BACK;
import static io.cairn.replication.simulator.world.Trait.RESTLESS_OPERATOR;
import static io.cairn.replication.simulator.world.Trait.TRANSACTIONS;

import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.OperationCursor;
import io.cairn.replication.core.replica.Effect;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.OfferedWrite;
import io.cairn.replication.core.replica.PeerMessage;
import io.cairn.replication.core.replica.PendingTail;
import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.core.replica.ReplicaStatus.Role;
import io.cairn.replication.core.replica.WriteResult;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Bugs in the messages between replicas. */
final class PeerBug {
  /** Trap 1: a follower acknowledges records that it has appended and not fsynced. */
  static final PlantedBug FOLLOWER_ACKNOWLEDGES_BEFORE_THE_FSYNC =
      new PlantedBug(
          "I1: a follower acknowledged the log",
          PLAIN,
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {
                @Override
                void onEffect(Effect effect, Consumer<Effect> effects) {
                  if (effect instanceof Effect.Send send
                      && send.message() instanceof PeerMessage.Ack ack) {
                    long end = status().logEndOffset();
                    effects.accept(
                        new Effect.Send(
                            send.to(),
                            new PeerMessage.Ack(
                                ack.epoch(), end, end, ack.round(), 0, ack.reopened())));
                  } else {
                    effects.accept(effect);
                  }
                }
              }));

  /** Trap 3: a follower truncates its log at its high watermark and does not compare epochs. */
  static final PlantedBug CUT_TO_THE_WATERMARK =
      new PlantedBug(
          "I5: ",
          PLAIN,
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {
                @Override
                public void step(Input input, Consumer<Effect> effects) {
                  if (message(input) instanceof PeerMessage.JoinAnswer answer
                      && !answer.snapshotNeeded()) {
                    long end = Math.min(status().highWatermark(), status().logEndOffset());
                    super.step(
                        instead(
                            input,
                            new PeerMessage.JoinAnswer(
                                answer.epoch(), answer.number(), end, false)),
                        effects);
                  } else {
                    super.step(input, effects);
                  }
                }
              }));

  /**
   * Trap 4, reversed: a follower never truncates its log, and appends after records that the leader
   * lacks.
   */
  static final PlantedBug CUT_NOTHING =
      new PlantedBug(
          "I6",
          PLAIN,
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {
                @Override
                public void step(Input input, Consumer<Effect> effects) {
                  if (message(input) instanceof PeerMessage.JoinAnswer answer
                      && !answer.snapshotNeeded()) {
                    super.step(
                        instead(
                            input,
                            new PeerMessage.JoinAnswer(
                                answer.epoch(), answer.number(), status().logEndOffset(), false)),
                        effects);
                  } else {
                    super.step(input, effects);
                  }
                }
              }));

  /** Trap 8: a follower acknowledges to the leader of an older epoch. */
  static final PlantedBug NO_FENCE =
      new PlantedBug(
          "a read missed what was committed",
          DEPOSED.without(READ_LEASE, LONG_READ_LEASE),
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {
                @Override
                public void step(Input input, Consumer<Effect> effects) {
                  if (input instanceof Input.Received received
                      && received.message() instanceof PeerMessage.Append append
                      && append.epoch() < status().epoch()) {
                    effects.accept(
                        new Effect.Send(
                            received.from(),
                            new PeerMessage.Ack(append.epoch(), 0, 0, append.round(), 0, 0)));
                  } else {
                    super.step(input, effects);
                  }
                }
              }));

  /** A follower accepts the answer to an older Join. */
  static final PlantedBug OLD_JOIN_ANSWER_TAKEN =
      new PlantedBug(
          "I5: ",
          PLAIN
              .with(DELAYS, CALM)
              .without(
                  FEW_CLIENTS,
                  LONG_READ_LEASE,
                  OLD_COPIES,
                  OPERATOR_FAULTS,
                  REPLICAS_COME_BACK,
                  RESTLESS_OPERATOR),
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {
                private long newest;

                @Override
                void onEffect(Effect effect, Consumer<Effect> effects) {
                  if (effect instanceof Effect.Send send
                      && send.message() instanceof PeerMessage.Join join) {
                    newest = join.number();
                  }
                  effects.accept(effect);
                }

                @Override
                public void step(Input input, Consumer<Effect> effects) {
                  if (message(input) instanceof PeerMessage.JoinAnswer answer) {
                    super.step(
                        instead(
                            input,
                            new PeerMessage.JoinAnswer(
                                answer.epoch(),
                                newest,
                                answer.commonEndOffset(),
                                answer.snapshotNeeded())),
                        effects);
                  } else {
                    super.step(input, effects);
                  }
                }
              }));

  /** A leader sends records that were read from its log before it was truncated. */
  static final PlantedBug READ_FROM_BEFORE_A_CUT_SENT =
      new PlantedBug(
          "I6",
          PLAIN
              .with(DELAYS, RESTLESS_OPERATOR, CALM)
              .without(
                  FEW_CLIENTS, LONG_READ_LEASE, OLD_COPIES, OPERATOR_FAULTS, REPLICAS_COME_BACK),
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {
                @Override
                public void step(Input input, Consumer<Effect> effects) {
                  super.step(input, effects);
                  if (input instanceof Input.LogRead read
                      && leads()
                      && !read.to().equals(setup.self())) {
                    effects.accept(
                        new Effect.Send(
                            read.to(),
                            new PeerMessage.Append(
                                status().epoch(), read.records(), 0, 0, 0, 0, 0)));
                  }
                }
              }));

  /** Trap 14: a leader that steps down answers "failed" for writes that it has appended. */
  static final PlantedBug REFUSED_WHEN_STEPPING_DOWN =
      new PlantedBug(
          "a write was refused, but it is in the log",
          PLAIN,
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {
                @Override
                void onEffect(Effect effect, Consumer<Effect> effects) {
                  if (effect instanceof Effect.CompleteWrite complete
                      && complete.result() instanceof WriteResult.Unknown unknown
                      && unknown.reason() == WriteResult.UnknownReason.LEADERSHIP_LOST) {
                    effects.accept(
                        new Effect.CompleteWrite(
                            complete.proposal(),
                            new WriteResult.Refused(WriteResult.Refusal.NOT_LEADER)));
                  } else {
                    effects.accept(effect);
                  }
                }
              }));

  /** The retry window still recognises writes that were truncated from the log. */
  static final PlantedBug RETRY_WINDOW_NOT_CUT =
      new PlantedBug(
          "a write was confirmed at offset",
          PLAIN.with(DEPOSED_LEADERS).without(FEW_CLIENTS, TRANSACTIONS, CONDITIONS),
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {
                private final Map<String, Long> offsets = new HashMap<>();

                @Override
                void onEffect(Effect effect, Consumer<Effect> effects) {
                  effects.accept(effect);
                  if (effect instanceof Effect.Append append) {
                    OperationCursor cursor = new OperationCursor().wrap(append.record());
                    while (cursor.next()) {
                      if (cursor.clientId() != Operation.NO_CLIENT) {
                        offsets.put(cursor.clientId() + "/" + cursor.sequence(), cursor.offset());
                      }
                    }
                  }
                }

                @Override
                public void step(Input input, Consumer<Effect> effects) {
                  if (input instanceof Input.Propose propose && status().role() == Role.LEADER) {
                    List<Proposal> rest = new ArrayList<>();
                    for (Proposal proposal : propose.proposals()) {
                      Long offset = offsets.get(proposal.clientId() + "/" + proposal.sequence());
                      if (offset != null && offset < status().appliedOffset()) {
                        effects.accept(
                            new Effect.CompleteWrite(
                                proposal, new WriteResult.Confirmed(offset, true)));
                      } else {
                        rest.add(proposal);
                      }
                    }
                    super.step(
                        new Input.Propose(rest, propose.nowMillis(), propose.nowNanos()), effects);
                  } else {
                    super.step(input, effects);
                  }
                }
              }));

  /** A follower takes the leader's high watermark, even beyond its own durable end. */
  static final PlantedBug WATERMARK_BEYOND_THE_OWN_DISK =
      new PlantedBug(
          "I4: the high watermark is ",
          PLAIN,
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {
                private long leaders;

                @Override
                public void step(Input input, Consumer<Effect> effects) {
                  if (message(input) instanceof PeerMessage.Append append
                      && append.epoch() == status().epoch()) {
                    leaders = Math.max(leaders, append.highWatermark());
                  }
                  super.step(input, effects);
                }

                @Override
                public long highWatermark() {
                  return Math.max(real.highWatermark(), Math.min(leaders, status().logEndOffset()));
                }
              }));

  /** Readers still see what was cut off. */
  static final PlantedBug PENDING_TAIL_NOT_CUT =
      new PlantedBug(
          "a read of ",
          PLAIN,
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {
                private final Map<Key, PendingTail.Entry> cutOff = new HashMap<>();

                @Override
                void onEffect(Effect effect, Consumer<Effect> effects) {
                  effects.accept(effect);
                  if (effect instanceof Effect.CutLog cut) {
                    for (LogRecord record : cut.lost()) {
                      OperationCursor cursor = new OperationCursor().wrap(record);
                      while (cursor.next()) {
                        if (cursor.kind() == Operation.Kind.PUT) {
                          Key key =
                              new Key(cursor.array(), cursor.keyPosition(), cursor.keyLength());
                          Key value =
                              new Key(cursor.array(), cursor.valuePosition(), cursor.valueLength());
                          cutOff.put(
                              key, new PendingTail.Entry(cursor.offset(), false, 0, 0, value));
                        }
                      }
                    }
                  }
                }

                @Override
                public PendingTail.@Nullable Entry newestPendingOrNull(Key key) {
                  PendingTail.Entry lost = cutOff.get(key);
                  PendingTail.Entry newest = real.newestPendingOrNull(key);
                  boolean newer =
                      newest == null || (lost != null && newest.offset() < lost.offset());
                  return newer && lost != null ? lost : newest;
                }
              }));

  /**
   * A leader appends the truncated writes that a follower offers it, without checking whether their
   * keys have newer changes.
   */
  static final PlantedBug OFFER_WINS =
      new PlantedBug(
          "an offer won against something newer",
          PLAIN,
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {
                @Override
                public void step(Input input, Consumer<Effect> effects) {
                  if (message(input) instanceof PeerMessage.Offer offer) {
                    long end = status().logEndOffset();
                    super.step(
                        instead(
                            input,
                            new PeerMessage.Offer(
                                offer.epoch(), offer.number(), end, offer.writes())),
                        effects);
                  } else {
                    super.step(input, effects);
                  }
                }
              }));

  /**
   * A follower offers its truncated writes. The leader reports them as committed, but drops them.
   */
  static final PlantedBug OFFER_FORGOTTEN =
      new PlantedBug(
          "an offered write was reported as placed, but is not committed",
          PLAIN,
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {
                @Override
                public void step(Input input, Consumer<Effect> effects) {
                  if (message(input) instanceof PeerMessage.Offer offer
                      && status().role() == Role.LEADER
                      && offer.epoch() == status().epoch()) {
                    List<Long> all = offer.writes().stream().map(OfferedWrite::offset).toList();
                    effects.accept(
                        new Effect.Send(
                            ((Input.Received) input).from(),
                            new PeerMessage.OfferAnswer(
                                offer.epoch(), offer.number(), false, all)));
                  } else {
                    super.step(input, effects);
                  }
                }
              }));

  /**
   * A replica truncates or deletes its log without saving the writes in it that may have been
   * confirmed.
   */
  static final PlantedBug LOST_WITHOUT_A_TRACE =
      new PlantedBug(
          "a confirmed EVENTUAL write is lost without a trace",
          PLAIN.with(DEPOSED_LEADERS).without(OLD_COPIES, OPERATOR_FAULTS),
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {
                @Override
                void onEffect(Effect effect, Consumer<Effect> effects) {
                  effects.accept(
                      effect instanceof Effect.Rebuild rebuild
                          ? new Effect.Rebuild(rebuild.reason(), List.of())
                          : effect instanceof Effect.CutLog cut
                              ? new Effect.CutLog(cut.endOffset(), List.of())
                              : effect);
                }
              }));

  /**
   * A follower is in sync once it has everything below the leader's high watermark. But a new
   * leader may know an older watermark than the leader before it.
   */
  static final PlantedBug IN_SYNC_AT_THE_WATERMARK =
      new PlantedBug(
          "I4: node ",
          PLAIN,
          MutantMachine.parts(setup ->
              new ProposingMachine(setup) {
                @Override
                void onAck(ProcessId from, PeerMessage.Ack ack, Consumer<Effect> effects) {
                  if (ack.durableEndOffset() >= status().highWatermark()
                      && !status().isr().contains(from.nodeId())) {
                    proposeAlso(from, effects);
                  }
                }
              }));

  private PeerBug() {}

  private static @Nullable PeerMessage message(Input input) {
    return input instanceof Input.Received received ? received.message() : null;
  }

  private static Input instead(Input input, PeerMessage other) {
    return new Input.Received(((Input.Received) input).from(), other);
  }
}
