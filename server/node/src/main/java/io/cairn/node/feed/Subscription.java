package io.cairn.node.feed;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.node.request.Answers;
import io.cairn.node.shard.Shard;
import io.cairn.replication.core.feed.FeedRefusal;
import io.cairn.replication.core.feed.Obstacle;
import io.cairn.replication.core.feed.Opening;
import io.cairn.replication.core.feed.ShardFeed;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.position.Place;
import io.cairn.v1.ResponseHeader;
import io.cairn.v1.WatchRequest;
import io.cairn.v1.WatchResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * An open change feed of one client. It uses a thread only while the client takes messages and
 * there is something to send. So a client that is slow or has caught up needs no thread, and memory
 * for at most one message. The work runs on the feed threads in short tasks, called turns, which
 * never overlap.
 */
final class Subscription {

  /** The feed of one shard. */
  private static final class Part {
    private final ShardFeeds feeds;
    private final ShardFeed feed;

    /**
     * True while the feed has caught up and waits in {@link ShardFeeds#park}. Set just before that
     * call.
     */
    private volatile boolean parked;

    /** True if the replica cannot continue this feed yet. The next tick tries again. */
    private boolean waits;

    private volatile long sentEndOffset;

    private Part(ShardFeeds feeds, ShardFeed feed) {
      this.feeds = feeds;
      this.feed = feed;
      sentEndOffset = feed.place().bound().offset();
    }

    /** The number of operations that the feed has yet to read in this shard. Any thread. */
    private long lag() {
      return parked ? 0 : Math.max(0, feeds.shard().status().highWatermark() - sentEndOffset);
    }
  }

  /** The number of messages after which another feed gets the thread. */
  private static final int MESSAGES_PER_TURN = 16;

  /**
   * A client that reads nothing for this time may lose its subscription if others need its memory.
   */
  static final long STALLED_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The time that a replica gets to learn that the changes before a cursor are committed. */
  private static final long BEHIND_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final int DEFAULT_HEARTBEAT_MILLIS = 1_000;

  private final FeedMessage.Wishes wishes;
  private final long heartbeatNanos;
  private final WatchCaller caller;
  private final Feeds all;
  private final Answers answers;
  private final AtomicReference<@Nullable FailureStatus> refusal = new AtomicReference<>();

  /**
   * Counts the requests to run this subscription since its last run began; see {@link #askForTurn}.
   */
  private final AtomicInteger asked = new AtomicInteger();

  /** True if the next tick must run this subscription, because no other event will. */
  private volatile boolean wantsTick;

  private volatile List<Part> parts = List.of();
  private volatile boolean stalled;
  private volatile boolean keepsFiles;
  private volatile boolean evicted;
  private volatile long lastSentNanos;
  private volatile long stalledSinceNanos;

  // Used only in turns
  private @Nullable WatchRequest unanswered;
  private List<Place> waiting = List.of();
  private int nextPart;
  private long unsentBytes;
  private boolean toldCopying;
  private boolean ended;

  Subscription(WatchRequest request, WatchCaller caller, Feeds all, Answers answers) {
    unanswered = request;
    wishes = new FeedMessage.Wishes(Set.copyOf(request.getOnlyList()), request.getKeysOnly());
    int heartbeat = request.getHeartbeatMillis();
    heartbeatNanos =
        TimeUnit.MILLISECONDS.toNanos(heartbeat == 0 ? DEFAULT_HEARTBEAT_MILLIS : heartbeat);
    this.caller = caller;
    this.all = all;
    this.answers = answers;
    lastSentNanos = System.nanoTime();
  }

  /**
   * Starts the subscription. Runs on the thread that received the request, before the service's
   * method returns.
   */
  void begin() {
    caller.observer().setOnReadyHandler(this::askForTurn);
    caller.observer().setOnCancelHandler(this::askForTurn);
    askForTurn();
  }

  /** Ends the subscription soon, with this failure. Any thread. */
  void refuse(FailureStatus status) {
    refusal.compareAndSet(null, status);
    askForTurn();
  }

  /**
   * Ends the subscription soon, because other clients need the memory of its messages. Any thread.
   */
  void evict(FailureStatus status) {
    evicted = true;
    refuse(status);
  }

  /** How long the client has not read any message; 0 if it is reading. Any thread. */
  long stalledNanos(long nowNanos) {
    return stalled && !evicted ? nowNanos - stalledSinceNanos : 0;
  }

  /** The most operations that this subscription has yet to read in any one shard. Any thread. */
  long lag() {
    return parts.stream().mapToLong(Part::lag).max().orElse(0);
  }

  /** Called regularly, by one thread. */
  void tick(long nowNanos) {
    boolean mustShowLife = !stalled && nowNanos - lastSentNanos >= heartbeatNanos;
    boolean mayCloseFiles = keepsFiles && stalledNanos(nowNanos) >= STALLED_NANOS;
    if (wantsTick || mustShowLife || mayCloseFiles) {
      askForTurn();
    }
  }

  // Turns

  /**
   * Requests a run of this subscription on a feed thread. The caller that raises {@link #asked}
   * from 0 schedules the run.
   */
  private void askForTurn() {
    if (asked.getAndIncrement() == 0) {
      schedule();
    }
  }

  private void schedule() {
    all.threads().execute(this::turn);
  }

  private void turn() {
    int seen = asked.get();
    boolean more = false;
    try {
      more = step();
    } catch (ReplicaLog.LogClosedException closed) {
      endWith(FailureStatus.ofRead(Failure.NOT_SERVING, "A replica is closing: ask another node."));
    } catch (RuntimeException failed) {
      endWith(answers.ofUnread(failed));
    }
    if (ended) {
      return; // the count stays above 0, so no turn follows
    }
    maybeCloseFiles();
    if (more || asked.addAndGet(-seen) != 0) {
      schedule();
    }
  }

  /** Returns true if there is more to do at once. */
  private boolean step() {
    wantsTick = false;
    if (caller.observer().isCancelled()) {
      end();
      return false;
    }
    FailureStatus refused = refusal.get();
    if (refused != null) {
      endWith(refused);
      return false;
    }
    if (unanswered != null) {
      return isTaken() && open(unanswered);
    }
    FeedRefusal gone = goneOrNull();
    if (gone != null) {
      if (isTaken()) {
        sendCursor(places()); // the newest one: the replica may be gone for good
      }
      endWith(all.opener().status(gone));
      return false;
    }
    parts.forEach(part -> part.waits = false);
    for (int message = 0; message < MESSAGES_PER_TURN; message++) {
      if (!isTaken()) {
        return false;
      }
      Part part = nextOrNull();
      if (part == null) {
        maybeShowLife();
        return false;
      }
      if (!all.hasRoom()) {
        wantsTick = true;
        return false;
      }
      if (!advance(part)) {
        return false;
      }
    }
    maybeShowLife();
    return true;
  }

  /** Answers the request: with a first cursor, or with a refusal. Returns true if it has begun. */
  private boolean open(WatchRequest request) {
    FeedOpener.Result result = all.opener().open(request);
    if (result.opening() instanceof FeedRefusal refused) {
      if (refused.reason() == FeedRefusal.Reason.BEHIND
          && System.nanoTime() - lastSentNanos < BEHIND_NANOS) {
        wantsTick = true;
      } else {
        endWith(all.opener().status(refused));
      }
      return false;
    }
    Opening.Accepted accepted = (Opening.Accepted) result.opening();
    List<Part> opened = new ArrayList<>();
    for (ShardFeed feed : accepted.feeds()) {
      ShardFeeds feeds = all.ofShardOrNull(feed.shard());
      if (feeds == null) {
        return true; // it was merged just now: the next turn begins again
      }
      opened.add(new Part(feeds, feed));
    }
    for (Part part : opened) {
      part.feeds.add(part.feed, () -> wake(part));
    }
    parts = opened;
    waiting = accepted.waiting();
    unanswered = null;
    caller.onAccepted();
    send(WatchResponse.newBuilder().setHeader(header()), result.keyChanges(), places());
    return true;
  }

  private void wake(Part part) {
    part.parked = false;
    askForTurn();
  }

  /** Returns a refusal if one of the feed's replicas no longer serves. */
  private @Nullable FeedRefusal goneOrNull() {
    for (Part part : parts) {
      if (all.opener().servingOrNull(part.feed.shard()) == null) {
        return FeedRefusal.noReplica(part.feed.shard());
      }
    }
    return null;
  }

  /** True if the client has taken what was sent, so that more may be sent. */
  private boolean isTaken() {
    if (!caller.observer().isReady()) {
      if (!stalled) {
        stalledSinceNanos = System.nanoTime();
        stalled = true;
      }
      return false;
    }
    stalled = false;
    all.onTaken(unsentBytes);
    unsentBytes = 0;
    return true;
  }

  /** Returns the next shard that may have something to send; null if none has. */
  private @Nullable Part nextOrNull() {
    for (int i = 0; i < parts.size(); i++) {
      Part part = parts.get((nextPart + i) % parts.size());
      if (!part.parked && !part.waits) {
        nextPart = (nextPart + i + 1) % parts.size();
        return part;
      }
    }
    return null;
  }

  /** Sends the next message of one shard. Returns false if the subscription has ended. */
  private boolean advance(Part part) {
    Shard shard = part.feeds.shard();
    FeedMessage message = new FeedMessage(wishes, shard.clock());
    ShardFeed.Progress progress = part.feed.advance(shard.feedSource(), message);
    Place place = part.feed.place();
    part.sentEndOffset = place.bound().offset();
    if (message.changes() > 0
        || (toldCopying && place.copyFrom() == null && !isCopying(places()))) {
      send(message.message().setHeader(answers.header(shard)), places());
    }
    switch (progress) {
      case MORE -> {}
      case CAUGHT_UP -> {
        part.parked = true;
        if (!part.feeds.park(part.feed)) {
          part.parked = false;
        }
      }
      case STOPPED -> {
        Obstacle obstacle = part.feed.obstacleOrNull();
        if (obstacle != null && obstacle != Obstacle.AHEAD) {
          if (obstacle == Obstacle.SPLIT || obstacle == Obstacle.MERGED) {
            List<Place> last = places();
            last.remove(place);
            last.addAll(part.feed.lastPlaces(all.opener().metadata()));
            sendCursor(last);
          }
          endWith(all.opener().status(FeedRefusal.of(obstacle, place.bound())));
          return false;
        }
        part.waits = true;
        wantsTick = true;
      }
    }
    return true;
  }

  // Messages

  /**
   * Sends the cursor now and then even if no key changes, so that the client's cursor does not fall
   * behind the trimmed log.
   */
  private void maybeShowLife() {
    if (System.nanoTime() - lastSentNanos >= heartbeatNanos) {
      sendCursor(places());
    }
  }

  private List<Place> places() {
    List<Place> places = new ArrayList<>(waiting);
    parts.forEach(part -> places.add(part.feeds.place(part.feed)));
    return places;
  }

  private static boolean isCopying(List<Place> places) {
    return places.stream().anyMatch(place -> place.copyFrom() != null);
  }

  private ResponseHeader header() {
    return answers.header(parts.stream().map(part -> part.feeds.shard()).toList());
  }

  private void sendCursor(List<Place> places) {
    send(WatchResponse.newBuilder().setHeader(header()), places);
  }

  private void send(WatchResponse.Builder message, List<Place> places) {
    send(message, all.opener().metadata().keyChanges(), places); // never older than the places
  }

  private void send(WatchResponse.Builder message, int keyChanges, List<Place> places) {
    toldCopying = isCopying(places);
    WatchResponse response =
        message.setCursor(all.opener().cursor(keyChanges, places)).setCopying(toldCopying).build();
    int bytes = response.getSerializedSize();
    unsentBytes += bytes;
    all.onSent(response.getChangesCount(), bytes);
    lastSentNanos = System.nanoTime();
    caller.observer().onNext(response);
  }

  // The end

  private void endWith(FailureStatus status) {
    end();
    if (evicted) {
      all.onRefused(status.failure());
      caller.reset(status);
    } else {
      answers.refuseRead(caller, status);
    }
  }

  private void end() {
    if (ended) {
      return;
    }
    ended = true;
    for (Part part : parts) {
      part.feeds.remove(part.feed);
      part.feed.release();
    }
    closeFiles();
    all.onTaken(unsentBytes);
    all.onEnded(this);
  }

  /**
   * Closes the log's files until this subscription runs again. Only a few feeds whose clients read
   * fast may keep them open, which saves searching the log for the position.
   */
  private void maybeCloseFiles() {
    boolean reads = parts.stream().anyMatch(part -> !part.parked && part.feed.isReading());
    boolean mayKeep = stalledNanos(System.nanoTime()) < STALLED_NANOS;
    if (reads && mayKeep && (keepsFiles || all.files().tryAcquire())) {
      keepsFiles = true;
      return;
    }
    if (reads) {
      parts.stream().filter(part -> !part.parked).forEach(part -> part.feed.release());
    }
    closeFiles();
  }

  private void closeFiles() {
    if (keepsFiles) {
      keepsFiles = false;
      all.files().release();
    }
  }
}
