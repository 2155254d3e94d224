package io.cairn.replication.simulator;

import io.cairn.replication.core.metadata.IsrMember;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.OperationCursor;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.replication.core.replica.ReplicaStatus.Role;
import io.cairn.replication.simulator.history.Answer;
import io.cairn.replication.simulator.history.ConvergenceChecker;
import io.cairn.replication.simulator.history.Invocation;
import io.cairn.replication.simulator.history.LinearizabilityChecker;
import io.cairn.replication.simulator.history.OperationRecord;
import io.cairn.replication.simulator.history.SerializabilityChecker;
import io.cairn.replication.simulator.history.SessionChecker;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Decides when a run may end, and checks the cluster then. */
final class FinalChecks {
  private static final int MAX_CONFIGURATIONS = 200_000;

  private final Simulation simulation;

  FinalChecks(Simulation simulation) {
    this.simulation = simulation;
  }

  /**
   * Returns why the run may not end yet, or null. At the end there is a leader, all replicas are in
   * sync and hold the same data, and nothing is under way.
   */
  @Nullable String whatIsMissingOrNull() {
    ShardMetadata shard = simulation.shardOrNull();
    if (shard == null || !shard.hasLeader()) {
      return "the shard has no leader";
    }
    SimulatedProcess leader = simulation.node(shard.leader()).processOrNull();
    if (leader == null
        || !leader.isReady()
        || leader.replica().machine().status().role() != Role.LEADER
        || leader.replica().machine().status().epoch() != shard.epoch()) {
      return "node " + shard.leader() + " should lead, but does not serve";
    }
    if (simulation.operatorFaults.hasSecondProcess()) {
      return "two processes run as one node";
    }
    if (leader.disk().store.entries().values().stream().anyMatch(v -> v.expiryMillis() != 0)) {
      return "some keys have not expired";
    }
    long end = leader.replica().machine().status().logEndOffset();
    for (int nodeId : shard.replicas()) {
      IsrMember member = shard.memberOrNull(nodeId);
      if (member == null || !simulation.node(nodeId).holds(member)) {
        return "node " + nodeId + " is not in sync";
      }
      SimulatedProcess process = simulation.node(nodeId).processOrNull();
      if (process == null || !process.isReady()) {
        return "node " + nodeId + " is not ready";
      }
      ReplicaStatus status = process.replica().machine().status();
      if (status.appliedOffset() != end || status.logEndOffset() != end) {
        return "node "
            + nodeId
            + " has a log up to "
            + status.logEndOffset()
            + " and a store up to "
            + status.appliedOffset()
            + ", but the leader's log ends at "
            + end;
      }
      String open = process.replica().checks().openOrNull();
      if (open != null) {
        return open + " by node " + nodeId;
      }
    }
    for (SimulatedFeed feed : simulation.feeds()) {
      String missing = feed.whatIsMissingOrNull(end);
      if (missing != null) {
        return missing;
      }
    }
    return null;
  }

  void check() {
    Map<Integer, Map<String, ConvergenceChecker.Entry>> states = new HashMap<>();
    ShardMetadata shard = simulation.shardOrNull();
    for (int nodeId : shard == null ? List.<Integer>of() : shard.replicas()) {
      NodeDisk disk = simulation.node(nodeId).disk();
      disk.truth.checkStore(disk.store);
      Map<String, ConvergenceChecker.Entry> state = new HashMap<>();
      disk.store
          .entries()
          .forEach((k, v) -> state.put(k, new ConvergenceChecker.Entry(v.value(), v.offset())));
      states.put(nodeId, state);
      SimulatedProcess process = simulation.node(nodeId).processOrNull();
      if (process != null && process.machineOrNull() != null) {
        process.replica().checks().onOver("at the end:");
      }
    }
    ConvergenceChecker.Result convergence = ConvergenceChecker.check(states);
    if (!convergence.isOk()) {
      throw new Failure(convergence.toString());
    }
    if (simulation.counts.forced == 0) {
      checkHistory();
      if (simulation.counts.lostDisks() == 0) {
        simulation
            .truth
            .cutOff()
            .requireNothingIsLost(simulation.history.operations(), simulation.truth.logs());
      }
    }
  }

  private void checkHistory() {
    List<OperationRecord> history = simulation.history.operations();
    List<SessionChecker.Violation> violations = SessionChecker.check(history);
    if (!violations.isEmpty()) {
      throw new Failure(violations.get(0).toString());
    }
    checkTransactions(history);
    boolean ledOnce = simulation.truth.leaderships() == 1;
    LinearizabilityChecker.Result result =
        new LinearizabilityChecker(MAX_CONFIGURATIONS).check(ledOnce ? asStrong(history) : history);
    if (result.verdict() == LinearizabilityChecker.Verdict.VIOLATION) {
      throw new Failure(result.explanation());
    }
    if (result.verdict() == LinearizabilityChecker.Verdict.UNDECIDED) {
      simulation.counts.undecided++;
    }
  }

  /**
   * Checks that all STRONG requests are serializable. A single read or write counts as a
   * transaction too.
   */
  private void checkTransactions(List<OperationRecord> history) {
    SerializabilityChecker.Changes changes = new SerializabilityChecker.Changes();
    OperationCursor cursor = new OperationCursor();
    for (LogRecord record : simulation.truth.committed().all()) {
      cursor.wrap(record);
      while (cursor.next()) {
        if (cursor.isJoined()) {
          changes.join(cursor.offset() + 1);
        }
        for (String key : SimulatedClient.KEYS) {
          if (CutOffTruth.changes(cursor, key)) {
            changes.add(key, cursor.offset(), cursor.kind() == Operation.Kind.PUT);
          }
        }
      }
    }
    Set<Integer> inTransactions = new HashSet<>();
    List<SerializabilityChecker.Transaction> transactions = new ArrayList<>();
    for (List<Integer> operations : simulation.transactions) {
      inTransactions.addAll(operations);
      addTransaction(operations.stream().map(history::get).toList(), transactions);
    }
    for (OperationRecord operation : history) {
      if (!inTransactions.contains(operation.id())) {
        addTransaction(List.of(operation), transactions);
      }
    }
    String violation = SerializabilityChecker.violationOrNull(changes, transactions);
    if (violation != null) {
      throw new Failure(violation);
    }
  }

  /**
   * Adds a STRONG request as a transaction, with those reads and writes whose offset the client has
   * learned. Adds nothing if there are none.
   */
  private static void addTransaction(
      List<OperationRecord> operations, List<SerializabilityChecker.Transaction> to) {
    long invokeTime = Long.MIN_VALUE;
    long returnTime = OperationRecord.OPEN;
    SortedMap<String, Long> reads = new TreeMap<>();
    long place = SerializabilityChecker.NOWHERE;
    int writes = 0;
    for (OperationRecord operation : operations) {
      Answer.Source source = operation.answer().source();
      if (operation.invocation().level() == Consistency.EVENTUAL) {
        return;
      }
      invokeTime = Math.max(invokeTime, operation.invokeTime());
      if (source != null) {
        returnTime = Math.min(returnTime, operation.returnTime());
        if (operation.isConfirmedWrite()) {
          place = writes++ == 0 ? source.offset() : place;
        } else {
          reads.put(operation.invocation().key(), source.offset());
        }
      }
    }
    if (writes > 0 || !reads.isEmpty()) {
      to.add(new SerializabilityChecker.Transaction(invokeTime, returnTime, reads, place, writes));
    }
  }

  /** Without a failover, later reads must see confirmed EVENTUAL writes as if they were STRONG. */
  private static List<OperationRecord> asStrong(List<OperationRecord> history) {
    List<OperationRecord> strong = new ArrayList<>();
    for (OperationRecord operation : history) {
      Invocation asked = operation.invocation();
      boolean read =
          asked.action().kind() == io.cairn.replication.simulator.history.Action.Kind.READ;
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
