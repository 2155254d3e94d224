package io.cairn.replication.simulator.elastic;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.Placement;
import io.cairn.replication.core.metadata.ShardKeys;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.OperationCursor;
import io.cairn.replication.simulator.Failure;
import io.cairn.replication.simulator.SimulatedStore;
import io.cairn.replication.simulator.SimulatedStore.Versioned;
import io.cairn.replication.simulator.history.Answer;
import io.cairn.replication.simulator.history.History;
import io.cairn.replication.simulator.history.Invocation;
import io.cairn.replication.simulator.history.LinearizabilityChecker;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Checks a simulation run against the committed state of each key, which it tracks across shards.
 */
final class Ledger {
  private record WriteId(long client, long sequence) {}

  private final ElasticSimulation simulation;
  private final History history = new History();

  /** The end of the committed log, by shard. */
  private final Map<Integer, Long> endOffsets = new HashMap<>();

  private final Set<WriteId> writes = new HashSet<>();
  private final Map<String, String> values = new TreeMap<>();

  /** The offset of the last change, by key. */
  private final Map<String, Long> changed = new HashMap<>();

  // Keyed by value, because each value is written only once
  private final Map<String, Long> versions = new HashMap<>();
  private final Map<String, Long> livesUntilMicros = new HashMap<>();

  Ledger(ElasticSimulation simulation) {
    this.simulation = simulation;
  }

  int invoke(Invocation invocation, int ttlMillis) {
    if (ttlMillis > 0) {
      livesUntilMicros.put(
          invocation.action().value(), simulation.nowMicros() + 1_000L * ttlMillis);
    }
    return history.invoke(simulation.nowMicros(), invocation);
  }

  void complete(int entry, Answer answer) {
    history.complete(entry, simulation.nowMicros(), answer);
  }

  /** Called when a replica learns that a record is committed. */
  void onCommitted(int shard, LogRecord record) {
    if (record.endOffset() <= endOffsets.getOrDefault(shard, 0L)) {
      return;
    }
    endOffsets.put(shard, record.endOffset());
    OperationCursor cursor = new OperationCursor().wrap(record);
    while (cursor.next()) {
      String key = SimulatedStore.text(cursor.array(), cursor.keyPosition(), cursor.keyLength());
      String value =
          SimulatedStore.text(cursor.array(), cursor.valuePosition(), cursor.valueLength());
      simulation.log(
          () ->
              "shard "
                  + shard
                  + " commits "
                  + cursor.offset()
                  + ": "
                  + cursor.kind()
                  + " "
                  + key
                  + " "
                  + value);
      if (cursor.kind() == Operation.Kind.PUT || cursor.kind() == Operation.Kind.DELETE) {
        onChange(shard, key, value, cursor);
      } else if (cursor.kind() == Operation.Kind.IMPORT) {
        simulation.count(ElasticSimulation.Event.KEY_COPIED);
      }
    }
  }

  private void onChange(int shard, String key, String value, OperationCursor change) {
    int owner = Controller.ownerOf(simulation.controller.metadata(), Client.key(key)).shard();
    Failure.require(owner == shard, "I11: shard {} has changed a key of shard {}", shard, owner);
    Failure.require(
        change.clientId() == Operation.NO_CLIENT
            || writes.add(new WriteId(change.clientId(), change.sequence())),
        "a write was applied twice: number {} of client {}",
        change.sequence(),
        change.clientId());
    Long before = changed.put(key, change.offset());
    Failure.require(
        before == null || before < change.offset(),
        "the version of a key fell to {}",
        change.offset());
    if (change.isExpired()) {
      simulation.count(ElasticSimulation.Event.EXPIRY);
      long early =
          livesUntilMicros.getOrDefault(values.get(key), Long.MAX_VALUE) - simulation.nowMicros();
      Failure.require(
          early < 5_000,
          "a key expired too early, by {} us",
          early); // clocks round to milliseconds
    }
    if (change.kind() == Operation.Kind.PUT) {
      values.put(key, value);
      versions.put(value, change.offset());
    } else {
      values.remove(key);
    }
  }

  /**
   * True if this shard was divided, the key now belongs to the new shard, and the new shard has
   * committed a record.
   */
  boolean isTakenOver(Key key, int shard) {
    ShardMetadata owner = Controller.ownerOf(simulation.controller.metadata(), key);
    ShardKeys.Origin origin = owner.keys().origin();
    return origin != null
        && origin.shard() == shard
        && endOffsets.getOrDefault(owner.shard(), 0L) > origin.endOffset();
  }

  void onRead(Invocation read, @Nullable Versioned found) {
    simulation.count(ElasticSimulation.Event.READ);
    if (found != null) {
      checkVersion(found);
    } else if (read.key().endsWith(Client.CONSTANT)) {
      throw new Failure("a read missed a key that was always there: " + read.key());
    }
  }

  private void checkVersion(Versioned found) {
    long written = versions.getOrDefault(found.value(), -1L);
    Failure.require(
        found.offset() == written,
        "a value has version {}, but was written with {}",
        found.offset(),
        written);
  }

  /** Returns why the cluster has not settled yet, such as a lagging replica; null if it has. */
  @Nullable String whatIsMissingOrNull() {
    ClusterMetadata metadata = simulation.controller.metadata();
    for (ShardMetadata shard : metadata.shards().values()) {
      if (!shard.hasLeader()
          || shard.pending() != null
          || shard.keys().splitAt() != null
          || shard.keys().mergePlan() != null
          || shard.isr().size() < Placement.DEFAULT_FACTOR) {
        return "shard " + shard.shard() + " still changes, or lacks a replica in sync";
      }
      for (int nodeId : shard.replicas()) {
        HostedReplica replica = simulation.host(nodeId).replicaOrNull(shard.shard());
        if (replica == null
            || replica.status().logEpoch() != shard.epoch()
            || replica.store.appliedOffset() != replica.status().logEndOffset()
            || replica.store.appliedOffset() != endOffsets.getOrDefault(shard.shard(), 0L)) {
          return "node " + nodeId + " is behind in shard " + shard.shard();
        }
      }
    }
    for (Host host : simulation.hosts) {
      for (int number : host.shards()) {
        ShardMetadata shard = metadata.shards().get(number);
        if (shard == null || !shard.involves(host.id)) {
          return "node " + host.id + " has not deleted shard " + number;
        }
      }
    }
    if (values.keySet().stream().anyMatch(key -> key.endsWith(Client.EXPIRING))) {
      return "some keys have not expired";
    }
    return simulation.controller.isAtRest() ? null : "placement has not come to an end";
  }

  /** Checks the history, and that each replica has the keys of its range and no others. */
  void check() {
    ClusterMetadata metadata = simulation.controller.metadata();
    for (ShardMetadata shard : metadata.shards().values()) {
      KeySelection keys = metadata.keysOf(shard);
      Map<String, String> expected = new TreeMap<>(values);
      expected.keySet().removeIf(key -> !keys.contains(Client.key(key)));
      for (int nodeId : shard.replicas()) {
        HostedReplica replica =
            Invariant.checkPresent(
                simulation.host(nodeId).replicaOrNull(shard.shard()), "a replica");
        Map<String, String> found = new TreeMap<>();
        replica.store.entries().forEach((key, entry) -> found.put(key, entry.value()));
        if (!found.equals(expected)) {
          throw new Failure("a replica holds " + found + " instead of " + expected);
        }
        replica.store.entries().values().forEach(this::checkVersion);
      }
    }
    LinearizabilityChecker.Result result = new LinearizabilityChecker().check(history.operations());
    if (!result.isOk()) {
      throw new Failure(result.explanation());
    }
  }
}
