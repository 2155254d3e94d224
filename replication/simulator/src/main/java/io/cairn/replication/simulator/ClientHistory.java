package io.cairn.replication.simulator;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.replication.simulator.SimulatedStore.Versioned;
import io.cairn.replication.simulator.history.Action;
import io.cairn.replication.simulator.history.Answer;
import io.cairn.replication.simulator.history.Invocation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Records the requests of a client and their answers. A scan is recorded as a read of each key, and
 * a write with a condition as a CAS.
 */
final class ClientHistory {

  private record Open(int operation, String key, Action action) {}

  private final Simulation simulation;
  private final long client;
  private final List<Open> open = new ArrayList<>();

  /** The entries that the client found when it scanned for its transaction. */
  private Map<String, Versioned> scanned = Map.of();

  /** The newest value of each key that the client knows. */
  private final Map<String, String> lastSeen = new HashMap<>();

  ClientHistory(Simulation simulation, long client) {
    this.simulation = simulation;
    this.client = client;
  }

  /**
   * @param key null for all keys
   */
  void beginRead(@Nullable String key, Consistency level) {
    open.clear();
    if (key == null) {
      for (String each : SimulatedClient.KEYS) {
        begin(each, Action.read(), level);
      }
      simulation.transactions.add(open.stream().map(Open::operation).toList());
    } else {
      begin(key, Action.read(), level);
    }
  }

  void beginWrite(String key, Action action, Consistency level) {
    open.clear();
    begin(key, action, level);
  }

  private void begin(String key, Action action, Consistency level) {
    Invocation invocation = new Invocation(client, key, action, level);
    int operation = simulation.history.invoke(simulation.nowMicros(), invocation);
    open.add(new Open(operation, key, action));
  }

  /** Returns the value that the client last saw or wrote; null if the key was absent. */
  @Nullable String lastSeenOrNull(String key) {
    return lastSeen.get(key);
  }

  private void see(String key, @Nullable String value) {
    if (value == null) {
      lastSeen.remove(key);
    } else {
      lastSeen.put(key, value);
    }
  }

  /**
   * Records a transaction as a read of each key that it depends on, and its writes.
   *
   * @param scan what the client saw in the range that must not have changed
   */
  void beginTransaction(Request.Terms terms, Map<String, Versioned> scan) {
    open.clear();
    for (String key : terms.keys()) {
      begin(key, Action.read(), Consistency.STRONG);
    }
    if (terms.unchanged() != null) {
      for (String key : SimulatedClient.KEYS) {
        if (terms.unchanged().contains(Request.key(key)) && !terms.keys().contains(key)) {
          begin(key, Action.read(), Consistency.STRONG);
        }
      }
    }
    scanned = scan;
    for (byte[] operation : terms.operations()) {
      String key = SimulatedStore.text(Operation.key(operation));
      String value = SimulatedStore.text(Operation.value(operation));
      Action action =
          Operation.isRangeDelete(operation)
              ? Action.clear(value.isEmpty() ? null : value)
              : Operation.isDelete(operation) ? Action.delete() : Action.write(value);
      begin(key, action, Consistency.STRONG);
    }
    simulation.transactions.add(open.stream().map(Open::operation).toList());
  }

  void onAnswer(Request asked, Request.Answer answer) {
    Proposal proposal = asked.proposal();
    if (proposal == null) {
      Map<String, Versioned> values = answer.values();
      for (Open read : open) {
        complete(read, answer, values == null ? null : values.get(read.key));
      }
    } else if (asked.terms() != null && asked.terms().isTransaction()) {
      onTransaction(asked, asked.terms(), answer);
    } else if (answer.result() instanceof WriteResult.Confirmed done) {
      simulation.counts.confirmedWrites++;
      simulation.counts.conditionsMet += asked.terms() == null ? 0 : 1;
      open.forEach(write -> see(write.key, write.action.valueAfter()));
      complete(Answer.done().from(answer.disk(), answer.epoch(), done.offset()));
    } else if (answer.result() instanceof WriteResult.NotMet) {
      simulation.counts.conditionsNotMet++;
      Map<String, Versioned> values = answer.values();
      for (Open write : open) {
        Versioned found = values == null ? null : values.get(write.key);
        see(write.key, found == null ? null : found.value());
      }
      simulation.truth.onNotMet(proposal);
      complete(Answer.cas(false));
    } else {
      giveUp(true);
    }
  }

  private void complete(Open read, Request.Answer answer, @Nullable Versioned seen) {
    see(read.key, seen == null ? null : seen.value());
    Answer found =
        Answer.value(seen == null ? null : seen.value())
            .from(answer.disk(), answer.epoch(), seen == null ? -1 : seen.offset());
    simulation.history.complete(read.operation, simulation.nowMicros(), found);
  }

  private void onTransaction(Request asked, Request.Terms terms, Request.Answer answer) {
    Map<String, Versioned> values = answer.values();
    if (answer.result() instanceof WriteResult.Confirmed done) {
      simulation.counts.confirmedWrites++;
      simulation.counts.transactionsDone++;
      long offset = done.offset();
      for (Open each : open) {
        if (each.action.kind() != Action.Kind.READ) {
          see(each.key, each.action.valueAfter());
          Answer written = Answer.done().from(answer.disk(), answer.epoch(), offset++);
          simulation.history.complete(each.operation, simulation.nowMicros(), written);
        } else if (values == null) { // an earlier attempt ran the transaction
          simulation.history.complete(each.operation, simulation.nowMicros(), Answer.unknown());
        } else {
          complete(
              each, answer, (terms.keys().contains(each.key) ? values : scanned).get(each.key));
        }
      }
    } else if (answer.result() instanceof WriteResult.NotMet) {
      boolean done = terms.operations().isEmpty() && values != null && terms.holdFor(values);
      simulation.counts.transactionsDone += done ? 1 : 0;
      simulation.counts.transactionsNotDone += done ? 0 : 1;
      simulation.truth.onNotMet(Invariant.checkPresent(asked.proposal(), "a transaction"));
      for (Open each : open) {
        if (each.action.kind() == Action.Kind.READ
            && values != null
            && terms.keys().contains(each.key)) {
          complete(each, answer, values.get(each.key));
        } else { // an earlier attempt may have been seen by a reader and then cut off
          simulation.history.complete(each.operation, simulation.nowMicros(), Answer.unknown());
        }
      }
    } else {
      giveUp(true);
      return;
    }
    open.clear();
  }

  /**
   * Records that the client stopped retrying. The outcome is unknown if {@code maybeApplied}, and
   * failed otherwise.
   */
  void giveUp(boolean maybeApplied) {
    complete(maybeApplied ? Answer.unknown() : Answer.failed());
  }

  private void complete(Answer answer) {
    for (Open operation : open) {
      simulation.history.complete(operation.operation, simulation.nowMicros(), answer);
    }
    open.clear();
  }
}
