package io.cairn.replication.simulator;

import io.cairn.replication.core.feed.FeedSource;
import io.cairn.replication.core.feed.Obstacle;
import io.cairn.replication.core.feed.ParkedFeeds;
import io.cairn.replication.core.feed.ShardFeed;
import io.cairn.replication.core.position.Place;
import io.cairn.replication.core.record.OperationCursor;
import io.cairn.replication.simulator.SimulatedStore.Versioned;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Serves the change feeds of one replica, as a node does. Feeds only read, and have their own
 * random numbers. So a run is the same with and without them.
 */
final class FeedHost {
  private static final int TICK_MICROS = 50_000;
  private static final int HEARTBEAT_MICROS = 200_000;

  /**
   * A message of a feed to its subscriber.
   *
   * @param changes the changes to apply to the subscriber's copy
   * @param place the feed's position after the changes
   * @param version of the metadata that the node knows
   * @param obstacle why the feed has ended; null if it has not
   */
  record Message(List<Item> changes, Place place, long version, @Nullable Obstacle obstacle) {}

  /** One change of the subscriber's copy. */
  interface Item {
    /** Returns the offset of the change; -1 for an entry copied from the store. */
    long offset();

    void applyTo(NavigableMap<String, Versioned> copy);
  }

  private final SimulatedProcess process;
  private final Simulation simulation;
  private final Chance chance;
  private final RunningReplica replica;
  private final FeedSource source;
  private final ParkedFeeds parked = new ParkedFeeds();
  private final List<Session> sessions = new ArrayList<>();
  private long seenHighWatermark;
  private boolean advancing;

  FeedHost(SimulatedProcess process, RunningReplica replica) {
    this.process = process;
    this.replica = replica;
    simulation = process.simulation;
    chance = simulation.feedChance;
    source =
        process
            .parts()
            .feedSource(
                new SimulatedFeedSource(
                    replica.machine(), process.replicaLog(), process.disk().store));
  }

  FeedSource source() {
    return source;
  }

  /** Called after each step of the replica, which may have committed more records. */
  void onStepped() {
    long highWatermark = replica.machine().highWatermark();
    if (highWatermark > seenHighWatermark) {
      seenHighWatermark = highWatermark;
      if (parked.hasParked()) {
        wake();
      }
    }
  }

  private void wake() {
    if (!advancing) {
      advancing = true;
      schedule(
          chance.between(1, 300),
          () -> {
            advancing = false;
            parked.advance(source, feed -> sessionOf(feed).wake());
          });
    }
  }

  private Session sessionOf(ShardFeed feed) {
    for (Session session : sessions) {
      if (session.feed == feed) {
        return session;
      }
    }
    throw new Failure("a feed without a subscriber");
  }

  /** Runs an action later, unless the process has ended or its replica was replaced by then. */
  private void schedule(long afterMicros, Runnable action) {
    simulation.schedule(
        afterMicros,
        () -> {
          long paused = process.node().pausedForMicros();
          if (!process.isUp() || process.replica() != replica) {
            return; // the subscriber hears nothing more
          }
          if (paused > 0) {
            schedule(paused, action);
          } else {
            action.run();
          }
        });
  }

  /** A subscriber has connected. */
  void subscribe(SimulatedFeed subscriber, long number, ShardFeed feed) {
    Session session = new Session(subscriber, number, feed);
    sessions.add(session);
    parked.add(feed);
    session.tick();
  }

  /** The subscriber has taken a message, and can take another. */
  void onTaken(SimulatedFeed subscriber, long number) {
    for (Session session : List.copyOf(sessions)) {
      if (session.subscriber == subscriber && session.number == number) {
        session.waitsForClient = false;
        session.askForTurn();
      }
    }
  }

  /** The subscriber has gone. */
  void cancel(SimulatedFeed subscriber, long number) {
    for (Session session : List.copyOf(sessions)) {
      if (session.subscriber == subscriber && session.number == number) {
        session.end();
      }
    }
  }

  /** One subscription. It reads its feed in turns, and at most one turn is scheduled at a time. */
  private final class Session implements ShardFeed.Sink {
    private final SimulatedFeed subscriber;
    private final long number;
    private final ShardFeed feed;
    private boolean isParked;
    private boolean waitsForClient;
    private boolean turnIsDue;
    private boolean ended;
    private long sentMicros;
    private List<Item> changes = new ArrayList<>();
    private int room;

    Session(SimulatedFeed subscriber, long number, ShardFeed feed) {
      this.subscriber = subscriber;
      this.number = number;
      this.feed = feed;
      sentMicros = simulation.nowMicros();
    }

    /** Resumes the parked feed, because more records are committed. */
    void wake() {
      isParked = false;
      askForTurn();
    }

    private void askForTurn() {
      if (!turnIsDue) {
        turnIsDue = true;
        schedule(chance.between(1, 500), this::turn);
      }
    }

    void tick() {
      if (!ended) {
        schedule(TICK_MICROS, this::tick);
        askForTurn();
      }
    }

    void end() {
      ended = true;
      sessions.remove(this);
      parked.remove(feed);
    }

    private void turn() {
      turnIsDue = false;
      if (ended || waitsForClient) {
        return;
      }
      if (replica.machine().status().feedRefusalOrNull(process.nodeId()) != null) {
        end(); // the subscriber notices the silence
        return;
      }
      if (!isParked) {
        advance();
      }
      if (!ended && !waitsForClient && simulation.nowMicros() - sentMicros >= HEARTBEAT_MICROS) {
        send(null);
      }
    }

    private void advance() {
      room = chance.between(1, 5);
      ShardFeed.Progress progress = feed.advance(source, this);
      Obstacle obstacle = progress == ShardFeed.Progress.STOPPED ? feed.obstacleOrNull() : null;
      boolean over = obstacle != null && obstacle != Obstacle.AHEAD;
      if (!changes.isEmpty() || over) {
        send(over ? obstacle : null);
      }
      if (over) {
        end();
      } else if (progress == ShardFeed.Progress.MORE) {
        askForTurn();
      } else if (progress == ShardFeed.Progress.CAUGHT_UP) {
        isParked = parked.park(feed, other -> sessionOf(other).wake());
        if (isParked) {
          wakeIfBehind();
        } else {
          askForTurn();
        }
      }
    }

    private void wakeIfBehind() {
      if (source.highWatermark() > feed.place().bound().offset()) {
        FeedHost.this.wake();
      }
    }

    private void send(@Nullable Obstacle obstacle) {
      Place place = process.parts().feedPlace(parked.place(feed), source);
      Message message =
          new Message(List.copyOf(changes), place, process.agent().known().version(), obstacle);
      changes = new ArrayList<>();
      sentMicros = simulation.nowMicros();
      waitsForClient = true;
      simulation.schedule(
          chance.between(20, 2_000), () -> subscriber.receive(FeedHost.this, number, message));
    }

    @Override
    public boolean isFull() {
      return changes.size() >= room;
    }

    @Override
    public void change(OperationCursor change, long modifiedMillis) {
      String key = SimulatedStore.text(change.array(), change.keyPosition(), change.keyLength());
      String value =
          SimulatedStore.text(change.array(), change.valuePosition(), change.valueLength());
      long offset = change.offset();
      long expiry = change.expiryMillis();
      changes.add(
          switch (change.kind()) {
            case PUT -> item(offset, copy -> copy.put(key, new Versioned(value, offset, expiry)));
            case DELETE -> item(offset, copy -> copy.remove(key));
            case DELETE_RANGE ->
                item(
                    offset,
                    copy ->
                        (value.isEmpty() ? copy.tailMap(key, true) : copy.subMap(key, value))
                            .clear());
            case NO_OP, CLOCK, SYSTEM_PUT, SYSTEM_DELETE, KEEP_RANGE, IMPORT ->
                throw new Failure("a feed sends what changes nothing");
          });
    }

    @Override
    public void entry(FeedSource.Copy copy) {
      var entry = ((SimulatedFeedSource.Entries) copy).entry();
      String key = entry.getKey();
      Versioned value = entry.getValue();
      changes.add(
          item(
              -1,
              mirror -> {
                if (mirror.put(key, value) != null) {
                  throw new Failure("a feed got an entry twice: " + key);
                }
              }));
    }
  }

  private static Item item(
      long offset, java.util.function.Consumer<NavigableMap<String, Versioned>> effect) {
    return new Item() {
      @Override
      public long offset() {
        return offset;
      }

      @Override
      public void applyTo(NavigableMap<String, Versioned> copy) {
        effect.accept(copy);
      }
    };
  }

  /** Returns an empty copy for a subscriber. */
  static NavigableMap<String, Versioned> noEntries() {
    return new TreeMap<>();
  }
}
