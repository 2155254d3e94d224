package io.cairn.replication.simulator;

import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.OperationCursor;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.simulator.SimulatedStore.Versioned;
import io.cairn.replication.simulator.history.Action;
import io.cairn.replication.simulator.history.Answer;
import io.cairn.replication.simulator.history.Invocation;
import java.util.HashMap;
import java.util.Map;

/**
 * Checks that no key expires too early, and records each expiry in the history, as if a client had
 * deleted the key.
 */
final class ExpiryTruth {
  /** The client id under which expiries are recorded in the history. */
  private static final long NOBODY = -1;

  private record Place(long epoch, long offset) {}

  private record Life(long sentMicros, long ttlMicros) {}

  private final Simulation simulation;

  /** The send time and TTL of each expiring put, by its value. Each value is written only once. */
  private final Map<String, Life> lives = new HashMap<>();

  /** For each uncommitted expiry in a leader's log, the id of its operation in the history. */
  private final Map<Place, Integer> open = new HashMap<>();

  ExpiryTruth(Simulation simulation) {
    this.simulation = simulation;
  }

  void onSent(String value, int ttlMillis) {
    lives.put(value, new Life(simulation.nowMicros(), 1_000L * ttlMillis));
  }

  /** A leader has appended a record. */
  void onAppended(DiskTruth disk, LogRecord record) {
    OperationCursor cursor = new OperationCursor().wrap(record);
    while (cursor.next()) {
      if (cursor.isExpired()) {
        String key = SimulatedStore.text(cursor.array(), cursor.keyPosition(), cursor.keyLength());
        Versioned expired = disk.before(key, cursor.offset());
        if (expired == null || expired.expiryMillis() == 0) {
          throw new Failure("E1: " + key + " expired, but it had " + expired);
        }
        checkTime(key, expired);
        Invocation invocation =
            new Invocation(NOBODY, key, Action.cas(expired.value(), null), Consistency.STRONG);
        open.put(
            new Place(record.epoch(), cursor.offset()),
            simulation.history.invoke(simulation.nowMicros(), invocation));
      }
    }
  }

  /**
   * Fails if the key expired too early. Tolerates a thirtieth of the time since the run began,
   * because the clocks of the nodes drift apart by up to that much.
   */
  private void checkTime(String key, Versioned expired) {
    Life life = lives.get(expired.value());
    long now = simulation.nowMicros();
    if (life != null && now - life.sentMicros + now / 30 < life.ttlMicros) {
      throw new Failure(
          "a key expired too early: "
              + key
              + " after "
              + (now - life.sentMicros)
              + " us instead of "
              + life.ttlMicros);
    }
  }

  void onCommitted(LogRecord record) {
    OperationCursor cursor = new OperationCursor().wrap(record);
    while (cursor.next()) {
      Integer expiry =
          cursor.isExpired() ? open.remove(new Place(record.epoch(), cursor.offset())) : null;
      if (expiry != null) {
        simulation.counts.expiries++;
        simulation.history.complete(
            expiry, simulation.nowMicros(), Answer.done().from(0, record.epoch(), cursor.offset()));
      }
    }
  }
}
