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
 * A change feed that the {@link Relay} gathers from the nodes that have the shards. It continues
 * through splits, merges, moves and failovers.
 */
final class ForwardedFeed extends OpenFeed {

  private final Relay relay;
  private final WatchRequest request;

  /** Null before the first turn, and while the client stalls. */
  private volatile Relay.@Nullable Feed source;

  // Used only in turns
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

  @Override
  long lag() {
    return 0;
  }
}
