package io.cairn.node.feed;

import io.cairn.client.CairnException;
import io.cairn.client.Relay;
import io.cairn.node.forward.Forwarder;
import io.cairn.node.request.Answers;
import io.cairn.v1.WatchRequest;
import io.cairn.v1.WatchResponse;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A watch that this node cannot serve from its own replicas. It opens the same watch through the
 * {@link Relay}, the Java client's router, and passes the messages on to its own client. The relay
 * reads from the nodes that have the shards, and continues through splits, merges, moves and
 * failovers.
 *
 * <p>{@link OpenFeed} runs the work in short tasks, called <i>turns</i>, which never overlap. If
 * the client <i>stalls</i>, that is, stops reading for a second, the relay's watch is closed to
 * free its memory. It is opened again at the last cursor when the client reads on.
 */
final class ForwardedFeed extends OpenFeed {

  private final Relay relay;
  private final WatchRequest request;

  /** The relay's watch. Null before the first turn, and while the client stalls. */
  private volatile Relay.@Nullable Feed source;

  // Used only in turns
  /** True once the relay's watch can miss no later change, and its first cursor has been sent. */
  private boolean hasBegun;

  ForwardedFeed(Relay relay, WatchRequest request, WatchCaller caller, Feeds all, Answers answers) {
    super(request, caller, all, answers);
    this.relay = relay;
    this.request = request;
  }

  @Override
  boolean step() {
    try {
      return isTaken() && pass();
    } catch (CairnException failed) {
      endWith(Forwarder.statusOf(failed));
      return false;
    }
  }

  /**
   * Passes waiting messages on, while the client takes them and the memory budget of all watches
   * has room. If the budget is full, the next tick tries again. Returns true if more messages may
   * be waiting.
   */
  private boolean pass() {
    Relay.Feed feed = source;
    if (feed == null) {
      feed = relay.watch(caller.continued(request), this::askForTurn);
      source = feed;
    }
    if (!hasBegun) {
      if (!feed.hasBegun()) {
        return false;
      }
      hasBegun = true;
      caller.onAccepted();
      sendCursor(feed);
    }
    boolean more = true;
    for (int i = 0; more && i < MESSAGES_PER_TURN; i++) {
      if (!isTaken()) {
        return false;
      }
      wantsTick = !all.hasRoom();
      WatchResponse message = wantsTick ? null : feed.pollOrNull();
      more = message != null;
      // A message without changes is worth sending only if it tells the client that the initial
      // copy of the existing keys has begun or ended.
      if (message != null
          && (message.getChangesCount() > 0 || message.getCopying() != toldCopying)) {
        send(message);
      }
    }
    if (isHeartbeatDue()) {
      sendCursor(feed);
    }
    return more;
  }

  /** Sends a message that has no changes, only the current cursor. */
  private void sendCursor(Relay.Feed feed) {
    send(feed.heartbeat(answers.header(List.of())));
  }

  /** The messages that wait for a stalled client are dropped, and fetched again at its cursor. */
  @Override
  void afterTurn() {
    if (idleNanos(System.nanoTime()) >= IDLE_NANOS) {
      release();
    }
  }

  @Override
  boolean holdsMuch() {
    return source != null;
  }

  @Override
  void release() {
    Relay.Feed feed = source;
    source = null;
    hasBegun = false;
    if (feed != null) {
      feed.close();
    }
  }

  /**
   * Returns 0, because the lag counts only what a feed has yet to read in this node's logs itself.
   */
  @Override
  long lag() {
    return 0;
  }
}
