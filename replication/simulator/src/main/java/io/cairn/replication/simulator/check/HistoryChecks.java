package io.cairn.replication.simulator.check;

import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.OperationCursor;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.simulator.history.Action;
import io.cairn.replication.simulator.history.Answer;
import io.cairn.replication.simulator.history.Invocation;
import io.cairn.replication.simulator.history.LinearizabilityChecker;
import io.cairn.replication.simulator.history.OperationRecord;
import io.cairn.replication.simulator.history.SerializabilityChecker;
import io.cairn.replication.simulator.history.SessionChecker;
import io.cairn.replication.simulator.history.SeveralLogsChecker;
import io.cairn.replication.simulator.world.Event;
import io.cairn.replication.simulator.world.Failure;
import io.cairn.replication.simulator.world.Keys;
import io.cairn.replication.simulator.world.SimulatedStore.Versioned;
import io.cairn.replication.simulator.world.World;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Checks, at the end of a run, what the clients have seen. */
public final class HistoryChecks {
  private static final int MAX_CONFIGURATIONS = 200_000;

  private final ClusterTruth truth;
  private final World world;
  private final List<OperationRecord> history;

  public HistoryChecks(ClusterTruth truth) {
    this.truth = truth;
    world = truth.world;
    history = truth.history.operations();
  }

  public void check() {
    truth.ledger.requireWholeTransactions();
    List<SessionChecker.Violation> violations = SessionChecker.check(history);
    if (!violations.isEmpty()) {
      throw new Failure(violations.getFirst().toString());
    }
    String violation =
        truth.metadata().nextNumber() == 1 ? inOneLogOrNull() : inSeveralLogsOrNull();
    if (violation != null) {
      throw new Failure(violation);
    }
    boolean ledOnce = world.counts().getOrDefault(Event.LEADERSHIPS, 0) == world.shape.shards();
    LinearizabilityChecker.Result result =
        new LinearizabilityChecker(MAX_CONFIGURATIONS).check(ledOnce ? asStrong(history) : history);
    if (result.verdict() == LinearizabilityChecker.Verdict.VIOLATION) {
      throw new Failure(result.explanation());
    }
    world.countIf(result.verdict() == LinearizabilityChecker.Verdict.UNDECIDED, Event.UNDECIDED);
  }

  /**
   * Returns the operations of each STRONG request. A single read or write counts as a transaction
   * too.
   */
  private List<List<OperationRecord>> transactions() {
    Set<Integer> joined = new HashSet<>();
    List<List<OperationRecord>> all = new ArrayList<>();
    for (List<Integer> operations : truth.transactions) {
      joined.addAll(operations);
      all.add(operations.stream().map(history::get).toList());
    }
    history.stream()
        .filter(each -> !joined.contains(each.id()))
        .forEach(each -> all.add(List.of(each)));
    all.removeIf(
        each -> each.isEmpty() || each.get(0).invocation().level() == Consistency.EVENTUAL);
    return all;
  }

  /** Returns a request with those reads and writes whose offset the client has learned. */
  private static SerializabilityChecker.Transaction known(List<OperationRecord> operations) {
    long invokeTime = Long.MIN_VALUE;
    long returnTime = OperationRecord.OPEN;
    SortedMap<String, Long> reads = new TreeMap<>();
    LongSummaryStatistics written = new LongSummaryStatistics();
    for (OperationRecord operation : operations) {
      Answer.Source source = operation.answer().source();
      invokeTime = Math.max(invokeTime, operation.invokeTime());
      if (source != null) {
        returnTime = Math.min(returnTime, operation.returnTime());
        if (operation.isConfirmedWrite()) {
          written.accept(source.offset());
        } else {
          reads.put(operation.invocation().key(), source.offset());
        }
      }
    }
    return written.getCount() == 0
        ? new SerializabilityChecker.Transaction(
            invokeTime, returnTime, reads, SerializabilityChecker.NOWHERE, 0)
        : new SerializabilityChecker.Transaction(
            invokeTime,
            returnTime,
            reads,
            written.getMin(),
            (int) (written.getMax() - written.getMin() + 1));
  }

  private @Nullable String inOneLogOrNull() {
    SerializabilityChecker.Changes changes = new SerializabilityChecker.Changes();
    for (LogRecord record : truth.shard(0).committed().all()) {
      OperationCursor cursor = new OperationCursor().wrap(record);
      while (cursor.next()) {
        if (cursor.isJoined()) {
          changes.join(cursor.offset() + 1);
        }
      }
    }
    for (String key : Keys.REGISTERS) {
      truth
          .ledger
          .of(key)
          .forEach((offset, change) -> changes.add(key, offset, change.value() != null));
    }
    return SerializabilityChecker.violationOrNull(
        changes,
        transactions().stream()
            .map(HistoryChecks::known)
            .filter(each -> each.writes() > 0 || !each.reads().isEmpty())
            .toList());
  }

  private @Nullable String inSeveralLogsOrNull() {
    List<SeveralLogsChecker.Transaction> transactions = new ArrayList<>();
    Map<String, Integer> writersOfValues = new HashMap<>();
    for (List<OperationRecord> operations : transactions()) {
      operations.stream()
          .map(each -> each.action().valueAfter())
          .filter(Objects::nonNull)
          .forEach(value -> writersOfValues.put(value, transactions.size()));
      SerializabilityChecker.Transaction known = known(operations);
      transactions.add(
          new SeveralLogsChecker.Transaction(
              known.invokeTime(), known.returnTime(), known.reads()));
    }
    Map<Integer, Integer> writersOfGroups = new HashMap<>();
    for (String key : Keys.REGISTERS) {
      for (Ledger.Change change : truth.ledger.of(key).values()) {
        Versioned put = change.value();
        if (put != null && writersOfValues.containsKey(put.value())) {
          writersOfGroups.put(change.group(), writersOfValues.get(put.value()));
        }
      }
    }
    Map<String, List<SeveralLogsChecker.Change>> changes = new TreeMap<>();
    for (String key : Keys.REGISTERS) {
      changes.put(
          key,
          truth.ledger.of(key).values().stream()
              .map(change ->
                  new SeveralLogsChecker.Change(
                      change.offset(),
                      change.value() != null,
                      writersOfGroups.getOrDefault(
                          change.group(), transactions.size() + change.group())))
              .toList());
    }
    return SeveralLogsChecker.violationOrNull(
        changes, transactions, transactions.size() + truth.ledger.groups());
  }

  /** Without a failover, later reads must see confirmed EVENTUAL writes as if they were STRONG. */
  private static List<OperationRecord> asStrong(List<OperationRecord> history) {
    List<OperationRecord> strong = new ArrayList<>();
    for (OperationRecord operation : history) {
      Invocation asked = operation.invocation();
      boolean read = asked.action().kind() == Action.Kind.READ;
      Invocation level =
          read
              ? asked
              : new Invocation(asked.client(), asked.key(), asked.action(), Consistency.STRONG);
      strong.add(
          new OperationRecord(
              operation.id(),
              level,
              operation.invokeTime(),
              operation.returnTime(),
              operation.answer()));
    }
    return strong;
  }
}
