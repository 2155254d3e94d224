package io.cairn.node.feed;

import io.cairn.node.request.Answers;
import io.cairn.node.shard.Shard;
import io.cairn.replication.core.feed.FeedOpenResult;
import io.cairn.replication.core.feed.FeedRefusal;
import io.cairn.replication.core.feed.FeedStopReason;
import io.cairn.replication.core.feed.ShardFeed;
import io.cairn.replication.core.position.FeedPosition;
import io.cairn.v1.ResponseHeader;
import io.cairn.v1.WatchRequest;
import io.cairn.v1.WatchResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Serves one watch from the replicas of this node. It has a {@link Part} for each watched shard,
 * and reads their logs in rotation. Each response carries a cursor with the positions
 * (<i>places</i>) in all these shards, from which the client can resume.
 *
 * <p>A watch may begin with the <i>initial copy</i>, which sends the existing keys from the stores.
 * Meanwhile, shards whose logs have unread changes get extra steps, out of rotation.
 *
 * <p>{@link OpenFeed} schedules the work in turns, which never overlap.
 */
final class Subscription extends OpenFeed {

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

    /** True if its last message ended before the log did. */
    private boolean isBehind;

    /** The bytes that are charged for its open log reader. */
    private long readerBytes;

    private volatile long sentEndOffset;

    private Part(ShardFeeds feeds, ShardFeed feed) {
      this.feeds = feeds;
      this.feed = feed;
      sentEndOffset = feed.place().bound().offset();
    }

    /**
     * The number of operations that the feed has yet to read in this shard. May be called from any
     * thread.
     */
    private long lag() {
      return parked ? 0 : Math.max(0, feeds.shard().status().highWatermark() - sentEndOffset);
    }
  }

  /** The time that a replica gets to learn that the changes before a cursor are committed. */
  private static final long BEHIND_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * For each byte of the initial copy, this many bytes of changes may be sent ahead of it. Changes
   * are more urgent, because the log is trimmed and the store is not, but the copy must finish too.
   */
  private static final int CHANGES_PER_COPY = 7;

  /**
   * A shard that is behind may send this many bytes before the next shard's step, because its log
   * reader may be closed afterwards.
   */
  private static final int BURST_BYTES = 256 << 10;

  /** The most steps in a turn, if one message combines the changes of many shards. */
  private static final int MAX_GROUPS = 128;

  private final FeedMessage.Options options;
  private volatile List<Part> parts = List.of();

  /** True if any part kept an open log reader after the last turn. */
  private volatile boolean keepsFiles;

  // Used only in turns

  /** The request, until its feeds are open. */
  private @Nullable WatchRequest unanswered;

  /** Positions in merged shards, which have no part but must stay in the cursor. */
  private List<FeedPosition> waiting = List.of();

  /** The index of the part that is next in the rotation. */
  private int nextPart;

  /** The index of the last part that was considered for an extra step. */
  private int nextBehind;

  /** The bytes left for extra steps; see {@link #CHANGES_PER_COPY}. */
  private long outOfTurnBytes;

  /** The cost of the messages that {@link #current} has sent in a row. */
  private long burstBytes;

  private final UnsentChanges unsent;

  /** The part that sent the last message. Only its reader may be open without a charge. */
  private @Nullable Part current;

  Subscription(WatchRequest request, WatchCaller caller, Feeds all, Answers answers) {
    super(request, caller, all, answers);
    unanswered = request;
    unsent = new UnsentChanges(request);
    options =
        new FeedMessage.Options(
            Set.copyOf(request.getOnlyList()), request.getKeysOnly(), request.getMaxChanges());
  }

  @Override
  long lag() {
    return parts.stream().mapToLong(Part::lag).max().orElse(0);
  }

  @Override
  boolean holdsMuch() {
    return keepsFiles;
  }

  @Override
  boolean step() {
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
    boolean more = advanceParts();
    sendUnsent();
    return more;
  }

  /** Returns true if there is more to do at once. */
  private boolean advanceParts() {
    int mostSteps =
        unsent.joinsShards()
            ? Math.max(MESSAGES_PER_TURN, Math.min(MAX_GROUPS, parts.size()))
            : MESSAGES_PER_TURN;
    for (int step = 0; step < mostSteps; step++) {
      if (!isTaken()) {
        return false;
      }
      Part part =
          current != null && current.isBehind && burstBytes < BURST_BYTES
              ? current
              : switchTo(nextOrNull());
      if (part == null) {
        maybeSendHeartbeat();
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
    maybeSendHeartbeat();
    return true;
  }

  /** Answers the request: with a first cursor, or with a refusal. Returns true if it has begun. */
  private boolean open(WatchRequest request) {
    FeedOpener.Result result = all.opener().open(request);
    if (result.opening() instanceof FeedRefusal refused) {
      if (refused.reason() == FeedRefusal.Reason.BEHIND && silentNanos() < BEHIND_NANOS) {
        wantsTick = true;
      } else {
        endWith(all.opener().status(refused));
      }
      return false;
    }
    FeedOpenResult.Accepted accepted = (FeedOpenResult.Accepted) result.opening();
    List<Part> opened = new ArrayList<>();
    for (ShardFeed feed : accepted.feeds()) {
      ShardFeeds feeds = all.ofShardOrNull(feed.shard());
      if (feeds == null) {
        return true; // it was merged just now: the next turn begins again
      }
      opened.add(new Part(feeds, feed));
    }
    if (!tryHold(RANGE_BYTES * opened.size())) {
      endWith(Feeds.NO_MEMORY);
      return false;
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

  /** Makes a part the current one. The previous part's log reader is charged or closed. */
  private @Nullable Part switchTo(@Nullable Part next) {
    if (current != null && !current.parked) {
      current.readerBytes = all.keepOrRelease(current.feed);
    }
    if (next != null) {
      unchargeReader(next);
    }
    current = next;
    burstBytes = 0;
    return next;
  }

  private void unchargeReader(Part part) {
    all.onReaderTaken(part.readerBytes);
    part.readerBytes = 0;
  }

  /** Returns the next shard that may have something to send; null if none has. */
  private @Nullable Part nextOrNull() {
    for (int i = 0; i < parts.size() && outOfTurnBytes > 0; i++) {
      nextBehind = (nextBehind + 1) % parts.size();
      if (parts.get(nextBehind).isBehind) {
        return parts.get(nextBehind);
      }
    }
    outOfTurnBytes = 0;
    for (int i = 0; i < parts.size(); i++) {
      Part part = parts.get((nextPart + i) % parts.size());
      if (!part.parked && !part.waits) {
        nextPart = (nextPart + i + 1) % parts.size();
        return part;
      }
    }
    return null;
  }

  /** Reads the next changes of one shard. Returns false if the subscription has ended. */
  private boolean advance(Part part) {
    Shard shard = part.feeds.shard();
    FeedMessage message = new FeedMessage(options, shard.clock());
    ShardFeed.Progress progress = part.feed.advance(shard.feedSource(), message);
    FeedPosition place = part.feed.place();
    part.sentEndOffset = place.bound().offset();
    part.isBehind = progress == ShardFeed.Progress.MORE && !message.hasEntries();
    burstBytes += message.costBytes();
    outOfTurnBytes =
        message.hasEntries()
            ? CHANGES_PER_COPY * message.costBytes()
            : outOfTurnBytes - message.costBytes();
    if (message.changes() > 0
        || (toldCopying && place.copyFrom() == null && !isCopying(places()))) {
      unsent.add(message, answers.header(shard));
      if (unsent.isFull()) {
        sendUnsent();
      }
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
        FeedStopReason obstacle = part.feed.obstacleOrNull();
        if (obstacle != null && obstacle != FeedStopReason.AHEAD) {
          sendUnsent();
          if (obstacle == FeedStopReason.SPLIT || obstacle == FeedStopReason.MERGED) {
            List<FeedPosition> last = places();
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
  private void maybeSendHeartbeat() {
    if (isHeartbeatDue()) {
      sendCursor(places());
    }
  }

  private List<FeedPosition> places() {
    List<FeedPosition> places = new ArrayList<>(waiting);
    parts.forEach(part -> places.add(part.feeds.place(part.feed)));
    return places;
  }

  private static boolean isCopying(List<FeedPosition> places) {
    return places.stream().anyMatch(place -> place.copyFrom() != null);
  }

  private ResponseHeader header() {
    return answers.header(parts.stream().map(part -> part.feeds.shard()).toList());
  }

  private void sendUnsent() {
    if (!unsent.isEmpty()) {
      sendCursor(places());
    }
  }

  /** Sends a cursor together with the unsent changes, because its places lie after them. */
  private void sendCursor(List<FeedPosition> places) {
    send(unsent.take(this::header), places);
  }

  private void send(WatchResponse.Builder message, List<FeedPosition> places) {
    send(message, all.opener().metadata().keyChanges(), places); // never older than the places
  }

  private void send(WatchResponse.Builder message, int keyChanges, List<FeedPosition> places) {
    send(
        message
            .setCursor(all.opener().cursor(keyChanges, places))
            .setCopying(isCopying(places))
            .build());
  }

  // The end

  @Override
  void release() {

    for (Part part : parts) {
      part.feeds.remove(part.feed);
      part.feed.release();
      unchargeReader(part);
    }
  }

  /** Only feeds whose clients read may keep the log's files open. */
  @Override
  void afterTurn() {
    switchTo(null);
    boolean isStalled = idleNanos(System.nanoTime()) >= IDLE_NANOS;
    boolean keepsAny = false;
    for (Part part : parts) {
      if (isStalled && part.readerBytes > 0) {
        part.feed.release();
        unchargeReader(part);
      }
      keepsAny |= part.readerBytes > 0;
    }
    keepsFiles = keepsAny;
  }
}
