package io.cairn.replication.simulator;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.command.WriteId;
import io.cairn.replication.core.command.Written;
import io.cairn.replication.core.commit.CommitNode;
import io.cairn.replication.core.commit.Coordinator;
import io.cairn.replication.core.commit.Coordinator.Vote;
import io.cairn.replication.core.commit.Outcome;
import io.cairn.replication.core.commit.Participant;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.core.replica.Guard;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.Look;
import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.core.replica.ReadBarrier;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.replication.core.transaction.OpenTransactions;
import io.cairn.replication.core.transaction.TransactionId;
import io.cairn.replication.core.transaction.TransactionPart;
import io.cairn.replication.simulator.SimulatedStore.Versioned;
import io.cairn.replication.simulator.TransactionRequest.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Takes part in transactions over several shards, for one replica of a process. */
final class TransactionHost implements CommitNode {
  private final SimulatedProcess process;
  private final RunningReplica replica;
  private final SeveralShards shards;
  private final int shard;
  private final Coordinator coordinator;
  private final Participant participant;

  TransactionHost(SimulatedProcess process, RunningReplica replica, SeveralShards shards) {
    this.process = process;
    this.replica = replica;
    this.shards = shards;
    shard = shards.numberOf(process.simulation);
    CommitNode node = process.parts().commitNode(this);
    coordinator = new Coordinator(shard, node);
    participant = new Participant(shard, node);
  }

  void onTick() {
    coordinator.onTick();
    participant.onTick();
  }

  Participant participant() {
    return participant;
  }

  // For coordinator and participant

  @Override
  public ReplicaStatus status() {
    return replica.machine().status();
  }

  @Override
  public OpenTransactions transactions() {
    return replica.machine().transactions();
  }

  /** Does the next step a little later, unless the replica is rebuilt meanwhile. */
  private void later(int maxMicros, Runnable step) {
    Chance chance = process.chance;
    process.schedule(
        process.stalls() ? chance.between(100, 300_000) : chance.between(1, maxMicros),
        () -> {
          if (process.replica() == replica && replica.isRecovered()) {
            step.run();
          }
        });
  }

  @Override
  public void propose(Guard guard, WriteId id, Consumer<WriteResult> answer) {
    propose(guard, id.clientId(), id.sequence(), 0, true, answer);
  }

  @Override
  public void recall(long offset, Consumer<Written> answer) {
    answer.accept(Written.UNKNOWN);
  }

  private void propose(
      Guard guard,
      long clientId,
      long sequence,
      long seenOffset,
      boolean firstAttempt,
      Consumer<WriteResult> answer) {
    OwnCall.Write write = new OwnCall.Write(result -> later(50, () -> answer.accept(result)));
    Proposal proposal = new Proposal(guard, clientId, sequence, seenOffset, firstAttempt, write);
    later(500, () -> replica.step(process.propose(List.of(proposal))));
  }

  @Override
  public void end(int other, TransactionId id, boolean commit, Consumer<Written> done) {
    shards.toLeader(
        other,
        host ->
            host.participant.end(
                id, commit, written -> shards.answer(process, () -> done.accept(written))));
  }

  @Override
  public void ask(TransactionId id, Consumer<Outcome> answer) {
    shards.toLeader(
        id.shard(),
        host -> {
          Outcome outcome = host.coordinator.outcome(id);
          shards.answer(process, () -> answer.accept(outcome));
        });
  }

  // Parts

  /** Looks up the keys, first in the pending tail and later in the store. */
  private void look(List<String> keys, Consumer<Look> then) {
    Look look = replica.machine().look(keys.stream().map(Request::key).toArray(Key[]::new));
    later(
        500,
        () -> {
          for (int i = 0; i < keys.size(); i++) {
            if (look.found(i) == null) {
              Versioned stored = process.disk().store.get(keys.get(i));
              look.inStore(i, stored == null ? null : stored.entry());
            }
          }
          then.accept(look);
        });
  }

  private static KeySelection.Range only(String key) {
    return new KeySelection.Range(Request.key(key), Request.key(key + '\0'));
  }

  private static SortedMap<String, Versioned> values(Look newest) {
    SortedMap<String, Versioned> values = new TreeMap<>();
    for (int i = 0; i < newest.count(); i++) {
      Versioned value = Versioned.ofOrNull(newest.found(i));
      if (value != null) {
        values.put(SimulatedStore.text(newest.key(i)), value);
      }
    }
    return values;
  }

  private boolean fits(List<byte[]> operations) {
    int bytes = operations.stream().mapToInt(operation -> operation.length).sum();
    return LogRecord.HEADER_BYTES + bytes <= process.options().maxRecordBytes();
  }

  /**
   * @param answer gets the vote and the values of the keys
   */
  private void prepare(
      TransactionId id,
      Request.Terms terms,
      BiConsumer<Vote, SortedMap<String, Versioned>> answer) {
    if (status().readRefusalOrNull(Consistency.STRONG) != null) {
      answer.accept(Vote.REFUSED, new TreeMap<>());
      return;
    }
    // Every third transaction declares its keys as ranges, as if it had scanned them.
    boolean scanned = id.number() % 3 == 0;
    TransactionPart part =
        new TransactionPart(
            scanned ? List.of() : terms.keys().stream().map(Request::key).toList(),
            KeySelection.of(
                scanned ? terms.keys().stream().map(TransactionHost::only).toList() : List.of()),
            terms.operations());
    List<byte[]> operations =
        List.of(OpenTransactions.prepare(id, process.parts().transactionPart(part)));
    if (!fits(operations)) {
      answer.accept(Vote.REFUSED, new TreeMap<>());
      return;
    }
    SortedMap<String, Versioned> found = new TreeMap<>();
    look(
        terms.keys(),
        look ->
            propose(
                new Guard(
                    look,
                    operations,
                    true,
                    newest -> {
                      found.putAll(values(newest));
                      return terms.holdFor(found) ? operations : null;
                    }),
                WriteId.NONE,
                result -> {
                  if (result instanceof WriteResult.LookAgain) {
                    prepare(id, terms, answer);
                  } else if (result instanceof WriteResult.NotMet notMet) {
                    whenCertain(
                        notMet,
                        certain -> answer.accept(certain ? Vote.NOT_MET : Vote.REFUSED, found));
                  } else {
                    boolean prepared = result instanceof WriteResult.Confirmed;
                    answer.accept(prepared ? Vote.PREPARED : Vote.REFUSED, found);
                  }
                }));
  }

  private void whenCertain(WriteResult.NotMet notMet, Consumer<Boolean> answer) {
    OwnCall.Read read = new OwnCall.Read(certain -> later(50, () -> answer.accept(certain)));
    replica.step(
        new Input.Read(List.of(ReadBarrier.committed(notMet.epoch(), notMet.offset(), read))));
  }

  // Whole transactions

  void begin(TransactionRequest request) {
    coordinator.begin(new Run(request));
  }

  private void answer(
      TransactionRequest request,
      Kind kind,
      WriteResult.@Nullable Refusal refusal,
      @Nullable SortedMap<String, Versioned> found) {
    TransactionRequest.Answer answer =
        new TransactionRequest.Answer(
            request.number(), kind, refusal, found, replica.machine().seenOffset());
    process.simulation.network.deliver(() -> request.client().onAnswer(answer));
  }

  private final class Run implements Coordinator.Transaction {
    private final TransactionRequest request;
    private final SortedMap<String, Versioned> found = new TreeMap<>();

    Run(TransactionRequest request) {
      this.request = request;
    }

    @Override
    public Map<Integer, Boolean> others() {
      Map<Integer, Boolean> others = new TreeMap<>();
      request.parts().forEach((each, part) -> others.put(each, !part.operations().isEmpty()));
      others.remove(shard);
      return others;
    }

    @Override
    public void prepare(int other, TransactionId id) {
      Request.Terms part = Invariant.checkPresent(request.parts().get(other), "a part");
      shards.toLeader(
          other,
          host ->
              host.prepare(
                  id,
                  part,
                  (vote, values) ->
                      shards.answer(
                          process,
                          () -> {
                            add(other, values);
                            coordinator.onVote(id, other, vote);
                          })));
    }

    private void add(int from, SortedMap<String, Versioned> values) {
      values.forEach((key, value) -> found.put(SeveralShards.place(from, key), value));
    }

    @Override
    public void onGivenUp() {
      answer(request, Kind.REFUSED, null, null);
    }

    @Override
    public void decide(TransactionId id, boolean met) {
      Request.Terms part = request.parts().get(shard);
      List<String> keys = part == null ? List.of() : part.keys();
      look(keys, look -> decide(id, met, part, look));
    }

    private void decide(TransactionId id, boolean met, Request.@Nullable Terms part, Look look) {
      List<byte[]> operations = new ArrayList<>();
      if (request.writes()) {
        List<Integer> writing =
            others().entrySet().stream()
                .filter(Map.Entry::getValue)
                .map(Map.Entry::getKey)
                .toList();
        operations.add(
            OpenTransactions.decide(id, writing, request.clientId(), request.sequence()));
      }
      if (part != null) {
        operations.addAll(part.operations().stream().map(byte[]::clone).toList());
      }
      if (look.epoch() != id.epoch() || !fits(operations)) {
        onResult(id, new WriteResult.Refused(WriteResult.Refusal.NOT_LEADER), false);
        return;
      }
      boolean[] held = new boolean[1];
      Guard guard =
          new Guard(
              look,
              operations,
              true,
              newest -> {
                SortedMap<String, Versioned> values = values(newest);
                add(shard, values);
                held[0] = met && (part == null || part.holdFor(values));
                return held[0] && !operations.isEmpty() ? operations : null;
              });
      propose(
          guard,
          request.writes() ? request.clientId() : Operation.NO_CLIENT,
          request.sequence(),
          request.seenOffset(),
          request.firstAttempt(),
          result -> {
            if (result instanceof WriteResult.LookAgain) {
              decide(id, met);
            } else {
              onResult(id, result, held[0]);
            }
          });
    }

    private void onResult(TransactionId id, WriteResult result, boolean held) {
      coordinator.onDecided(id, result);
      if (result instanceof WriteResult.Confirmed done) {
        answer(request, Kind.DONE, null, done.duplicate() ? null : found);
      } else if (result instanceof WriteResult.NotMet notMet) {
        whenCertain(
            notMet,
            certain ->
                answer(
                    request,
                    !certain ? Kind.REFUSED : held ? Kind.DONE : Kind.NOT_MET,
                    null,
                    found));
      } else if (result instanceof WriteResult.Refused refused) {
        answer(request, Kind.REFUSED, refused.reason(), null);
      } else {
        answer(request, Kind.UNKNOWN, null, null);
      }
    }
  }
}
