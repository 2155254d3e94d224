package io.cairn.replication.simulator.node;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.feed.FeedSource;
import io.cairn.replication.core.feed.ParkedFeeds;
import io.cairn.replication.core.feed.ShardFeed;
import java.util.IdentityHashMap;

/**
 * The feeds that read one replica. Those that have caught up are parked until more is committed.
 */
final class FeedHost {
  final FeedSource source;
  final ParkedFeeds parked = new ParkedFeeds();

  private final SimulatedProcess process;
  private final RunningReplica replica;
  private final IdentityHashMap<ShardFeed, FeedStream> streams = new IdentityHashMap<>();
  private long seenHighWatermark;
  private boolean advancing;

  FeedHost(SimulatedProcess process, RunningReplica replica) {
    this.process = process;
    this.replica = replica;
    source =
        process.cluster.parts.feedSource(
            new SimulatedFeedSource(replica.machine(), replica.held.log, replica.folder().store));
  }

  boolean serves() {
    return replica.isRecovered() && replica.status().feedRefusalOrNull(process.nodeId()) == null;
  }

  void add(ShardFeed feed, FeedStream stream) {
    streams.put(feed, stream);
    parked.add(feed);
  }

  void remove(ShardFeed feed) {
    streams.remove(feed);
    parked.remove(feed);
  }

  /** Returns false if the feed must read on. */
  boolean park(ShardFeed feed) {
    boolean isParked = parked.park(feed, this::wake);
    if (isParked && source.highWatermark() > feed.place().bound().offset()) {
      advanceSoon();
    }
    return isParked;
  }

  /** Called after each step of the replica, which may have committed more records. */
  void onStepped() {
    long highWatermark = replica.machine().highWatermark();
    if (highWatermark > seenHighWatermark) {
      seenHighWatermark = highWatermark;
      if (parked.hasParked()) {
        advanceSoon();
      }
    }
  }

  private void advanceSoon() {
    if (!advancing) {
      advancing = true;
      replica.schedule(
          process.chance.between(1, 300),
          () -> {
            advancing = false;
            parked.advance(source, this::wake);
          });
    }
  }

  private void wake(ShardFeed feed) {
    Invariant.checkPresent(streams.get(feed), "a feed has a stream").wake(feed);
  }
}
