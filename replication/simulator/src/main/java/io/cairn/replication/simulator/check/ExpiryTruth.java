package io.cairn.replication.simulator.check;

import io.cairn.replication.core.cluster.ClusterClock;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.OperationCursor;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.simulator.history.Action;
import io.cairn.replication.simulator.history.Answer;
import io.cairn.replication.simulator.history.History;
import io.cairn.replication.simulator.history.Invocation;
import io.cairn.replication.simulator.world.Event;
import io.cairn.replication.simulator.world.Failure;
import io.cairn.replication.simulator.world.Keys;
import io.cairn.replication.simulator.world.SimulatedStore.Versioned;
import io.cairn.replication.simulator.world.Trait;
import io.cairn.replication.simulator.world.World;
import java.util.HashMap;
import java.util.Map;

/**
 * Checks that no key expires too early, and records each expiry in the history, as if a client had
 * deleted the key.
 */
public final class ExpiryTruth {
  /** The client id under which expiries are recorded in the history. */
  private static final long NOBODY = -1;

  /** The times at which a shard stopped and started again may each be off by the tolerance. */
  private static final long AGREEING_MICROS = 2 * 1_000 * ClusterClock.TOLERANCE_MILLIS;

  private record Place(int shard, long epoch, long offset) {}

  private record Life(long sentMicros, long ttlMicros) {}

  private final World world;
  private final History history;

  /** The send time and TTL of each expiring put, by its value. Each value is written only once. */
  private final Map<String, Life> lives = new HashMap<>();

  /** For each uncommitted expiry in a leader's log, the id of its operation in the history. */
  private final Map<Place, Integer> open = new HashMap<>();

  /** The earliest and the latest that a wall clock has been set, relative to real time. */
  private long lowestWallMicros;

  private long highestWallMicros;

  ExpiryTruth(World world, History history) {
    this.world = world;
    this.history = history;
  }

  public void onWallClockSet(long aheadMillis) {
    lowestWallMicros = Math.min(lowestWallMicros, 1_000 * aheadMillis);
    highestWallMicros = Math.max(highestWallMicros, 1_000 * aheadMillis);
  }

  /**
   * A replica leads that has heard of no leader's clock since its process opened it. Only then may
   * wrong wall clocks shorten lives. A single one is outvoted, except for a difference so small
   * that the clocks count as agreeing.
   */
  void onLeadsByWallClock() {
    long spread = highestWallMicros - lowestWallMicros;
    long wrong =
        world.shape.has(Trait.ONE_WRONG_CLOCK) ? Math.min(spread, AGREEING_MICROS) : spread;
    long error = wrong + world.nowMicros() / 30;
    lives.replaceAll((value, life) -> new Life(life.sentMicros, life.ttlMicros - error));
  }

  /** True if the key with this value cannot have expired by now. */
  public boolean isCertainlyAlive(String value) {
    Life life = lives.get(value);
    long now = world.nowMicros();
    // The clocks of the nodes drift apart by up to a thirtieth of the time since the run began.
    return life != null && now - life.sentMicros + now / 30 < life.ttlMicros;
  }

  public void onSent(String value, int ttlMillis) {
    lives.put(value, new Life(world.nowMicros(), 1_000L * ttlMillis));
  }

  /** A leader has appended a record. */
  void onAppended(int shard, FolderTruth disk, LogRecord record) {
    OperationCursor cursor = new OperationCursor().wrap(record);
    while (cursor.next()) {
      if (cursor.isExpired()) {
        String key = Keys.keyOf(cursor);
        Versioned expired = disk.before(key, cursor.offset());
        if (expired == null || expired.expiryMillis() == 0) {
          throw new Failure("E1: " + key + " expired, but it had " + expired);
        }
        if (isCertainlyAlive(expired.value())) {
          throw new Failure(
              "a key expired too early: " + key + " had " + lives.get(expired.value()));
        }
        Invocation invocation =
            new Invocation(NOBODY, key, Action.cas(expired.value(), null), Consistency.STRONG);
        if (Keys.REGISTERS.contains(key)) {
          open.put(
              new Place(shard, record.epoch(), cursor.offset()),
              history.invoke(world.nowMicros(), invocation));
        }
      }
    }
  }

  void onCommitted(int shard, LogRecord record) {
    OperationCursor cursor = new OperationCursor().wrap(record);
    while (cursor.next()) {
      Integer expiry =
          cursor.isExpired()
              ? open.remove(new Place(shard, record.epoch(), cursor.offset()))
              : null;
      if (expiry != null) {
        world.count(Event.EXPIRIES);
        history.complete(
            expiry, world.nowMicros(), Answer.done().from(0, record.epoch(), cursor.offset()));
      }
    }
  }
}
