package io.cairn.replication.simulator;

import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.OperationCursor;
import io.cairn.replication.simulator.TransactionRequest.Kind;
import io.cairn.replication.simulator.history.SeveralLogsChecker;
import io.cairn.replication.simulator.history.SeveralLogsChecker.Change;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One run with transactions over several shards. Each shard is a simulated cluster of its own, with
 * its clients, its faults and all its checks. For transactions it does not matter which machines
 * hold the shards.
 */
public final class SeveralShards {

  /**
   * The transaction counts of a run.
   *
   * @param done transactions that were confirmed
   * @param overSeveral confirmed transactions that spanned more than one shard
   * @param notMet transactions with a condition that was not met
   * @param refused transactions that gave up, mostly because somebody else had locked a key
   * @param unknown transactions whose clients got no answer
   */
  public record Summary(int done, int overSeveral, int notMet, int refused, int unknown) {}

  private final Timeline timeline = new Timeline();
  private final List<Simulation> shards = new ArrayList<>();
  private final List<TransactionClient> clients = new ArrayList<>();
  final Chance chance;
  final List<TransactionClient.Done> transactions = new ArrayList<>();

  public SeveralShards(long seed, Parts parts, Transcript transcript) {
    chance = new Chance(seed);
    int count = chance.between(2, 3);
    for (long next = 1_000 * seed; shards.size() < count; next++) {
      if (!World.draw(new Chance(next)).givesUp()) {
        shards.add(new Simulation(next, parts, transcript, timeline, this));
      }
    }
    for (int i = chance.between(1, 6); i > 0; i--) {
      clients.add(new TransactionClient(this, 1_000 + i, chance.between(5, 40)));
    }
  }

  /** Returns a name for the key that is unique across all shards. */
  static String place(int shard, String key) {
    return shard + "/" + key;
  }

  int numberOf(Simulation shard) {
    int number = shards.indexOf(shard);
    return number < 0 ? shards.size() : number; // the shard is still being constructed
  }

  List<Simulation> shards() {
    return shards;
  }

  long nowMicros() {
    return timeline.nowMicros();
  }

  void schedule(long afterMicros, Runnable action) {
    timeline.schedule(afterMicros, action);
  }

  /**
   * Sends a message to the node that leads a shard, as far as the sender knows. It may get lost.
   */
  void toLeader(int shard, Consumer<TransactionHost> action) {
    Simulation cluster = shards.get(shard);
    ShardMetadata agreed = cluster.shardOrNull();
    boolean lost = agreed == null || !agreed.hasLeader() || chance.perMille(20);
    int node = agreed == null || lost ? chance.between(1, cluster.world.nodes()) : agreed.leader();
    cluster.network.deliver(
        () -> {
          SimulatedProcess process = cluster.operatorFaults.machine(node).processOrNull();
          if (process != null) {
            process.schedule(
                0,
                () -> {
                  TransactionHost host = process.transactionsOrNull();
                  if (host != null) {
                    action.accept(host);
                  }
                });
          }
        });
  }

  /** Sends an answer. It may get lost. */
  void answer(SimulatedProcess to, Runnable action) {
    to.simulation.network.deliver(() -> to.schedule(0, action));
  }

  /**
   * @throws AssertionError if a check fails
   */
  public Summary run() {
    shards.forEach(Simulation::begin);
    for (Simulation shard : shards) {
      while (!shard.operator().maybeCreateShard()) {
        handleOne();
      }
    }
    shards.forEach(Simulation::beginFaults);
    clients.forEach(TransactionClient::start);
    long end =
        nowMicros() + shards.stream().mapToLong(each -> each.world.faultsMicros()).min().orElse(0);
    while (nowMicros() < end) {
      handleOne();
    }
    shards.forEach(Simulation::endFaults);
    timeline.runToRest(this::handleOne, this::whatIsMissingOrNull);
    shards.forEach(shard -> new FinalChecks(shard).check());
    checkTransactions();
    return summary();
  }

  private void handleOne() {
    timeline.handleOne();
    shards.forEach(shard -> shard.truth.checkAlways());
  }

  private @Nullable String whatIsMissingOrNull() {
    if (!clients.stream().allMatch(TransactionClient::done)) {
      return "clients wait for their transactions";
    }
    for (Simulation shard : shards) {
      String missing = shard.whatIsMissingOrNull();
      if (missing != null) {
        return missing;
      }
      ShardMetadata agreed = shard.shardOrNull();
      if (agreed != null && !shard.node(agreed.leader()).disk().store.transactions().isEmpty()) {
        return "a transaction has not ended in shard " + numberOf(shard);
      }
    }
    return null;
  }

  private void checkTransactions() {
    Map<String, Integer> writers = new HashMap<>();
    Map<String, Integer> written = new HashMap<>();
    for (int i = 0; i < transactions.size(); i++) {
      for (String value : transactions.get(i).values()) {
        writers.put(value, i);
      }
    }
    Map<String, List<Change>> changes = new TreeMap<>();
    int others = transactions.size();
    for (int shard = 0; shard < shards.size(); shard++) {
      for (LogRecord record : shards.get(shard).truth.committed().all()) {
        OperationCursor cursor = new OperationCursor().wrap(record);
        while (cursor.next()) {
          String value =
              SimulatedStore.text(cursor.array(), cursor.valuePosition(), cursor.valueLength());
          boolean put = cursor.kind() == Operation.Kind.PUT;
          Integer transaction = put ? writers.get(value) : null;
          if (transaction != null) {
            written.merge(value, 1, Integer::sum);
          }
          int writer = transaction == null ? others : transaction;
          for (String key : SimulatedClient.KEYS) {
            if (CutOffTruth.changes(cursor, key)) {
              changes
                  .computeIfAbsent(place(shard, key), unused -> new ArrayList<>())
                  .add(new Change(cursor.offset(), put, writer));
            }
          }
          others += cursor.isJoined() ? 0 : 1;
        }
      }
    }
    transactions.forEach(transaction -> transaction.checkIsWhole(written));
    String violation =
        SeveralLogsChecker.violationOrNull(
            changes,
            transactions.stream().map(TransactionClient.Done::transaction).toList(),
            others);
    if (violation != null) {
      throw new Failure(violation);
    }
  }

  private Summary summary() {
    return new Summary(
        count(Kind.DONE),
        (int)
            transactions.stream()
                .filter(each -> each.kind() == Kind.DONE && each.shards() > 1)
                .count(),
        count(Kind.NOT_MET),
        count(Kind.REFUSED),
        count(Kind.UNKNOWN));
  }

  private int count(Kind kind) {
    return (int) transactions.stream().filter(each -> each.kind() == kind).count();
  }
}
