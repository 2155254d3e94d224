package io.cairn.replication.simulator;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.replication.core.feed.Lineage;
import io.cairn.replication.core.feed.Obstacle;
import io.cairn.replication.core.feed.ShardFeed;
import io.cairn.replication.core.log.EpochHistory;
import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.position.Place;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.simulator.SimulatedStore.Versioned;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A subscriber that uses a change feed to keep a copy of its keys. It switches to another node if
 * no message arrives for a while, and saves its position now and then. Sometimes it crashes and
 * resumes from the saved position.
 *
 * <p>After each message its copy must be the committed state at its position, and no change may
 * come twice.
 */
final class SimulatedFeed {
  private static final int SILENCE_MICROS = 600_000;

  /** The subscriber's data on disk, with which it continues after a crash. */
  private record Saved(
      Place place, long version, NavigableMap<String, Versioned> copy, long lastChange) {}

  /** The position of a subscriber that has nothing yet and must copy the store first. */
  private static final Place NOWHERE = at(0, 0, Key.EMPTY);

  static Place at(long epoch, long offset, @Nullable Key copyFrom) {
    return new Place(Place.UNNAMED, new Bound(Simulation.SHARD, epoch, offset), 0, copyFrom, false);
  }

  private final Simulation simulation;
  private final Chance chance;
  private final int number;
  private final KeySelection keys;
  private NavigableMap<String, Versioned> copy = FeedHost.noEntries();
  private Place place = NOWHERE;

  /**
   * The metadata version that came with the feed's position. A node needs at least this version to
   * know which keys the position covers.
   */
  private long version;

  private long lastChange = -1;
  private Saved saved = new Saved(NOWHERE, 0, FeedHost.noEntries(), -1);
  private long session;
  private @Nullable FeedHost host;
  private long heardMicros;

  /**
   * Cached state after the first {@link #applied} committed records, the last of which is {@link
   * #lastApplied}.
   */
  private final NavigableMap<String, Versioned> state = new TreeMap<>();

  private int applied;
  private @Nullable LogRecord lastApplied;

  SimulatedFeed(Simulation simulation, int number) {
    this.simulation = simulation;
    this.number = number;
    chance = simulation.feedChance;
    keys = keys(chance);
  }

  private static KeySelection keys(Chance chance) {
    String first = chance.pick(List.of(SimulatedClient.KEYS));
    return switch (chance.between(1, 4)) {
      case 1 -> KeySelection.of(List.of(range(first, first + "\0")));
      case 2 -> KeySelection.of(List.of(range(first, "")));
      default -> KeySelection.ALL;
    };
  }

  private static KeySelection.Range range(String start, String end) {
    return new KeySelection.Range(Key.of(start.getBytes(UTF_8)), Key.of(end.getBytes(UTF_8)));
  }

  void start() {
    simulation.schedule(chance.between(0, 1_000_000), this::connect);
    simulation.schedule(SILENCE_MICROS, this::watchForSilence);
  }

  private void watchForSilence() {
    simulation.schedule(SILENCE_MICROS / 2, this::watchForSilence);
    if (simulation.nowMicros() - heardMicros >= SILENCE_MICROS) {
      connect();
    }
  }

  /** Continues at any node that serves. */
  private void connect() {
    FeedHost old = host;
    long oldSession = session;
    if (old != null) {
      old.cancel(this, oldSession);
    }
    host = null;
    heardMicros = simulation.nowMicros();
    long mine = ++session;
    int nodeId = chance.between(1, simulation.world.nodes());
    simulation.schedule(
        chance.between(20, 20_000),
        () -> {
          SimulatedProcess process = simulation.node(nodeId).processOrNull();
          if (session == mine
              && process != null
              && process.isReady()
              && process.agent().known().version() >= version) {
            FeedHost found = process.replica().feeds();
            host = found;
            long now = found.source().highWatermark();
            Place from =
                place.equals(NOWHERE)
                    ? at(
                        EpochHistory.epochBefore(found.source().epochHistory(), now),
                        now,
                        Key.EMPTY)
                    : process.parts().feedStart(place, found.source());
            simulation.log(() -> this + " continues at n" + nodeId + " from " + from);
            KeySelection.Range here =
                new Lineage(process.agent().known())
                    .keysAt(Simulation.SHARD, from.bound().epoch(), from.isBehindSplit());
            found.subscribe(this, mine, new ShardFeed(keys, from.withKeys(here)));
          }
        });
  }

  void receive(FeedHost from, long ofSession, FeedHost.Message message) {
    if (ofSession != session) {
      return;
    }
    heardMicros = simulation.nowMicros();
    for (FeedHost.Item change : message.changes()) {
      if (change.offset() >= 0) {
        Failure.require(
            change.offset() > lastChange, "a feed got a change twice", change.offset(), lastChange);
        lastChange = change.offset();
      }
      change.applyTo(copy);
    }
    place = message.place();
    version = message.version();
    simulation.counts.feedMessages++;
    simulation.log(() -> this + " has " + copy + " at " + place);
    check();
    if (message.obstacle() != null) {
      onEnd(message.obstacle());
    } else if (chance.perMille(20) && !simulation.isLiveness()) {
      crash();
    } else {
      if (chance.perMille(200)) {
        saved = new Saved(place, version, new TreeMap<>(copy), lastChange);
      }
      simulation.schedule(
          chance.perMille(50) ? chance.between(1_000, 300_000) : chance.between(10, 500),
          () -> from.onTaken(this, ofSession));
    }
  }

  private void crash() {
    simulation.log(() -> this + " crashes");
    simulation.counts.feedRestarts++;
    place = saved.place;
    version = saved.version;
    copy = new TreeMap<>(saved.copy);
    lastChange = saved.lastChange;
    connect();
  }

  /**
   * Reconnects after a node has ended the feed. If the log was trimmed, another node may still have
   * the records, so the subscriber only sometimes starts over.
   */
  private void onEnd(Obstacle obstacle) {
    simulation.log(() -> this + " ends: " + obstacle);
    if (obstacle == Obstacle.SPLIT) {
      place = new Place(place.keys(), place.bound(), place.crc(), place.copyFrom(), true);
    } else if (obstacle == Obstacle.MERGED) {
      // The merged shard was empty. So the feed misses nothing, and continues after the merge.
      LogRecord first = simulation.truth.committed().at(place.bound().offset());
      place = at(first.epoch(), first.endOffset(), place.copyFrom());
    } else if (obstacle == Obstacle.DIVERGED) {
      Failure.require(
          simulation.counts.forced > 0, "a feed diverged without a reason", place.bound().offset());
      beginAgain();
    } else if (chance.perMille(300)) {
      simulation.counts.feedsTrimmed++;
      beginAgain();
    }
    connect();
  }

  private void beginAgain() {
    place = NOWHERE;
    version = 0;
    copy = FeedHost.noEntries();
    lastChange = -1;
    saved = new Saved(place, version, FeedHost.noEntries(), -1);
  }

  /** Fails if the copy is not the committed state at the feed's position. */
  private void check() {
    Records committed = simulation.truth.committed();
    boolean known = place.bound().offset() <= committed.endOffset();
    boolean agrees =
        known
            && (place.bound().offset() == 0
                || committed.at(place.bound().offset() - 1).epoch() == place.bound().epoch());
    if (!agrees) {
      // The changes that the subscriber has received were discarded by a forced leader change.
      Failure.require(
          simulation.counts.forced > 0,
          "a feed has what is not committed",
          place.bound().offset(),
          committed.endOffset());
      return;
    }
    NavigableMap<String, Versioned> expected = stateAt(committed, place.bound().offset());
    expected.keySet().removeIf(key -> !has(key));
    if (!copy.equals(expected)) {
      throw new Failure(
          "the copy of " + this + " at " + place + " is " + copy + " instead of " + expected);
    }
  }

  private boolean has(String text) {
    Key key = Key.of(text.getBytes(UTF_8));
    Key copyFrom = place.copyFrom();
    return keys.contains(key) && (copyFrom == null || key.compareTo(copyFrom) < 0);
  }

  /** Returns the state after all operations below the offset. */
  private NavigableMap<String, Versioned> stateAt(Records committed, long offset) {
    boolean goesOn =
        lastApplied != null
            && lastApplied.endOffset() <= offset
            && applied <= committed.size()
            && committed.get(applied - 1) == lastApplied;
    if (!goesOn) {
      state.clear();
      applied = 0;
      lastApplied = null;
    }
    while (applied < committed.size() && committed.get(applied).endOffset() <= offset) {
      LogRecord next = committed.get(applied);
      SimulatedStore.applyTo(state, next);
      lastApplied = next;
      applied++;
    }
    NavigableMap<String, Versioned> there = new TreeMap<>(state);
    if (applied < committed.size()) {
      SimulatedStore.applyTo(there, committed.get(applied), offset);
    }
    return SimulatedStore.keysOf(there);
  }

  /** Returns what the subscriber still lacks, or null if it has everything below the offset. */
  @Nullable String whatIsMissingOrNull(long endOffset) {
    return place.bound().offset() == endOffset && place.copyFrom() == null
        ? null
        : this + " is at " + place + " instead of " + endOffset;
  }

  @Override
  public String toString() {
    return "feed " + number;
  }
}
