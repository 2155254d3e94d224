package io.cairn.replication.core.feed;

import io.cairn.replication.core.position.Bound;

/**
 * The reason why a node cannot start or resume a change feed.
 *
 * @param shard the shard that it concerns, or {@link #NO_SHARD}
 * @param message for the user
 */
public record FeedRefusal(Reason reason, int shard, String message) implements FeedOpenResult {
  public static final int NO_SHARD = -1;

  /** The kinds of refusals. */
  public enum Reason {
    /** The replica here does not know yet what is committed. It will in a moment. */
    BEHIND,
    /** The feed may continue at another node, later, or together with other shards. */
    NOT_SERVING,
    /** This node cannot prove that no change would be missed. Another replica may. */
    TRIMMED,
    /** The feed has changes that the cluster has lost. */
    DIVERGED,
    INVALID_CURSOR,
    /** The request names no shard that has watched keys. */
    NO_KEYS
  }

  /** Returns the refusal for a feed that has met an obstacle at this bound. */
  public static FeedRefusal of(FeedStopReason obstacle, Bound at) {
    int shard = at.shard();
    return switch (obstacle) {
      case AHEAD -> behind(shard);
      case SPLIT ->
          notServing(
              shard, "Shard " + shard + " was split: continue at the cursor of the last message.");
      case MERGED -> apart(shard);
      case TRIMMED ->
          trimmed(
              shard,
              "The log of shard "
                  + shard
                  + " on this node begins after offset "
                  + at.offset()
                  + ", where the feed is");
      case DIVERGED -> diverged(shard);
    };
  }

  /** Returns the refusal of a node whose replica is absent, out of sync, or being replaced. */
  public static FeedRefusal noReplica(int shard) {
    return notServing(
        shard,
        "This node has no replica of shard " + shard + " that is in sync: ask another node.");
  }

  static FeedRefusal apart(int heir) {
    return notServing(
        heir,
        "Another shard was merged into shard " + heir + ": continue at the newest cursor of both.");
  }

  static FeedRefusal behind(int shard) {
    return new FeedRefusal(
        Reason.BEHIND,
        shard,
        "The replica of shard " + shard + " on this node is behind the feed: ask another node.");
  }

  static FeedRefusal notServing(int shard, String message) {
    return new FeedRefusal(Reason.NOT_SERVING, shard, message);
  }

  static FeedRefusal trimmed(int shard, String cause) {
    return new FeedRefusal(Reason.TRIMMED, shard, cause + ": begin again with a snapshot.");
  }

  static FeedRefusal gone(int shard) {
    return trimmed(
        shard,
        "Changes after the cursor were in a log that is gone, because its shard was merged with a"
            + " neighbour");
  }

  static FeedRefusal diverged(int shard) {
    return new FeedRefusal(
        Reason.DIVERGED,
        shard,
        "The feed has changes that the cluster has given up, because an operator forced a leader or"
            + " restored a backup: begin again with a snapshot.");
  }

  public static FeedRefusal invalid(String message) {
    return new FeedRefusal(Reason.INVALID_CURSOR, NO_SHARD, message);
  }
}
