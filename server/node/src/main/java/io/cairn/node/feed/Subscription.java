package io.cairn.node.feed;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.node.request.Answers;
import io.cairn.node.shard.Shard;
import io.cairn.replication.core.feed.FeedPosition;
import io.cairn.replication.core.feed.ShardFeed;
import io.cairn.v1.FeedCursor;
import io.cairn.v1.FeedPlace;
import io.cairn.v1.WatchResponse;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * An open change feed of one client. It uses a thread only while the client takes messages and
 * there is something to send. So a client that is slow or has caught up needs no thread, and memory
 * for at most one message. The work runs on {@link FeedThreads} in short tasks, called turns, which
 * never overlap.
 */
final class Subscription {

  /** The feed of one shard. */
  static final class Part {
    private final Shard shard;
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

    Part(Shard shard, ShardFeeds feeds, ShardFeed feed) {
      this.shard = shard;
      this.feeds = feeds;
      this.feed = feed;
      sentEndOffset = feed.position().offset();
    }

    /**
     * The positions at which the feed continues: one in its shard or, if the shard was divided, one
     * in each resulting shard with keys of the feed.
     */
    private List<FeedPlace> places(Feeds all) {
      FeedPosition position = feeds.position(feed);
      return feed.obstacleOrNull() == FeedPosition.Obstacle.DIVIDED
          ? all.behindDivision(shard.number(), feed.keys(), position)
          : List.of(Cursors.place(shard.number(), position));
    }

    /** The number of operations that the feed has yet to read in this shard. Any thread. */
    private long lag() {
      return parked ? 0 : Math.max(0, shard.status().highWatermark() - sentEndOffset);
    }
  }

  /** The number of messages after which another feed gets the thread. */
  private static final int MESSAGES_PER_TURN = 16;

  /**
   * A client that reads nothing for this time may lose its subscription if others need its memory.
   */
  static final long STALLED_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final List<Part> parts;
  private final List<FeedPlace> waiting;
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

  private volatile boolean stalled;
  private volatile boolean keepsFiles;
  private volatile boolean evicted;
  private volatile long lastSentNanos;
  private volatile long stalledSinceNanos;

  // Used only in turns
  private int nextPart;
  private long unsentBytes;
  private boolean accepted;
  private boolean toldCopying;
  private boolean ended;

  /**
   * @param waiting positions in merged shards, which are added to every cursor, see {@link
   *     Continuation}
   */
  Subscription(
      List<Part> parts,
      List<FeedPlace> waiting,
      FeedMessage.Wishes wishes,
      long heartbeatNanos,
      WatchCaller caller,
      Feeds all,
      Answers answers) {
    this.parts = parts;
    this.waiting = List.copyOf(waiting);
    this.wishes = wishes;
    this.heartbeatNanos = heartbeatNanos;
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
    for (Part part : parts) {
      part.feeds.add(
          part.feed,
          () -> {
            part.parked = false;
            askForTurn();
          });
    }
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
    } catch (RuntimeException failed) {
      end();
      answers.refuseRead(caller, Answers.of(failed));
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
    if (refused == null) {
      refused = problemOrNull();
      if (refused != null && accepted && isTaken()) {
        send(noChanges(), null); // the newest place: the replica may be gone for good
      }
    }
    if (refused != null) {
      endWith(refused);
      return false;
    }
    parts.forEach(part -> part.waits = false);
    for (int message = 0; message < MESSAGES_PER_TURN; message++) {
      if (!isTaken()) {
        return false;
      }
      if (!accepted) {
        accept();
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

  /** Returns why this node cannot serve the feed now, or null if it can. */
  private @Nullable FailureStatus problemOrNull() {
    for (Part part : parts) {
      FailureStatus problem = all.problemOrNull(part.shard);
      if (problem == null && !accepted) {
        FeedPosition.Obstacle obstacle = part.feed.obstacleOrNull(part.shard.feedSource());
        problem = obstacle == null ? null : problemOrNull(part, obstacle);
      }
      if (problem != null) {
        return problem;
      }
    }
    return null;
  }

  private @Nullable FailureStatus problemOrNull(Part part, FeedPosition.Obstacle obstacle) {
    int shard = part.shard.number();
    return switch (obstacle) {
      case AHEAD -> null;
      case DIVIDED ->
          FailureStatus.ofRead(
              Failure.NOT_SERVING,
              "Shard " + shard + " was divided: continue at the cursor of the last message.");
      case MERGED ->
          all.hasMergedSince(shard, part.feed.position().epoch())
              ? FailureStatus.ofRead(
                  Failure.NOT_SERVING,
                  "Another shard was merged into shard "
                      + shard
                      + ": continue at the newest cursor of both.")
              : failure(
                  Failure.FEED_TRIMMED,
                  part,
                  "It is no longer known which keys shard "
                      + shard
                      + " had at the feed's position: begin again with a snapshot.");
      case TRIMMED ->
          failure(
              Failure.FEED_TRIMMED,
              part,
              "The log of shard "
                  + shard
                  + " on this node begins at offset "
                  + part.shard.log().startOffset()
                  + ", and the feed has only what is below "
                  + part.feed.position().offset()
                  + ": begin again with a snapshot.");
      case DIVERGED ->
          failure(
              Failure.FEED_DIVERGED,
              part,
              "The feed has changes of shard "
                  + shard
                  + " that the cluster has given up, because an operator forced a leader: begin"
                  + " again with a snapshot.");
    };
  }

  private static FailureStatus failure(Failure failure, Part part, String message) {
    return FailureStatus.ofRead(failure, message)
        .withMetadata(
            Map.of(
                "shard",
                Integer.toString(part.shard.number()),
                "log-start",
                Long.toString(part.shard.log().startOffset())));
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
    FeedMessage message = new FeedMessage(wishes, part.shard.clock());
    ShardFeed.Progress progress;
    try {
      progress = part.feed.advance(part.shard.feedSource(), message);
    } catch (IllegalStateException closed) {
      // The replica is being replaced. The feed's position still matches the changes in the
      // message.
      progress = ShardFeed.Progress.STOPPED;
    }
    FeedPosition position = part.feed.position();
    part.sentEndOffset = position.offset();
    if (message.changes() > 0 || (toldCopying && position.copyFrom() == null && !isCopying())) {
      send(message, part.shard);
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
        FeedPosition.Obstacle obstacle = part.feed.obstacleOrNull();
        FailureStatus problem = obstacle == null ? null : problemOrNull(part, obstacle);
        if (problem != null) {
          if (obstacle == FeedPosition.Obstacle.DIVIDED
              || obstacle == FeedPosition.Obstacle.MERGED) {
            send(noChanges(), null); // with the places where the keys are now
          }
          endWith(problem);
          return false;
        }
        part.waits = true;
        wantsTick = true;
      }
    }
    return true;
  }

  // Messages

  /** Sends the first message, which confirms the subscription and contains its first cursor. */
  private void accept() {
    accepted = true;
    caller.onAccepted();
    send(noChanges(), null);
  }

  /**
   * Sends the cursor now and then even if no key changes, so that the client's cursor does not fall
   * behind the trimmed log.
   */
  private void maybeShowLife() {
    if (System.nanoTime() - lastSentNanos >= heartbeatNanos) {
      send(noChanges(), null);
    }
  }

  private FeedMessage noChanges() {
    return new FeedMessage(wishes, parts.get(0).shard.clock());
  }

  private boolean isCopying() {
    return parts.stream().anyMatch(part -> part.feeds.position(part.feed).copyFrom() != null);
  }

  /**
   * @param shard the shard of the changes; null if there are none
   */
  private void send(FeedMessage message, @Nullable Shard shard) {
    FeedCursor.Builder cursor = all.beginCursor();
    parts.forEach(part -> cursor.addAllPlaces(part.places(all)));
    cursor.addAllPlaces(waiting);
    boolean copying = cursor.getPlacesList().stream().anyMatch(FeedPlace::hasCopyFrom);
    WatchResponse response =
        message
            .message()
            .setHeader(
                shard == null
                    ? answers.header(parts.stream().map(part -> part.shard).toList())
                    : answers.header(shard))
            .setCursor(cursor.build().toByteString())
            .setCopying(copying)
            .build();
    toldCopying = copying;
    int bytes = response.getSerializedSize();
    unsentBytes += bytes;
    all.onSent(message.changes(), bytes);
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
