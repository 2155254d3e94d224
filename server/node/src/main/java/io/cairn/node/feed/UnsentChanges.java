package io.cairn.node.feed;

import io.cairn.v1.ChangeGroup;
import io.cairn.v1.ResponseHeader;
import io.cairn.v1.WatchRequest;
import io.cairn.v1.WatchResponse;
import java.util.function.Supplier;

/**
 * The changes that a subscription has read from any of its shards, collected for its next message.
 * Each message carries the cursor of all shards, so one message per shard would get more expensive
 * with every shard. Not thread-safe.
 */
final class UnsentChanges {
  private final boolean joinsShards;
  private WatchResponse.Builder message = WatchResponse.newBuilder();
  private long bytes;

  UnsentChanges(WatchRequest request) {
    joinsShards = request.getGrouped() && request.getMaxChanges() == 0;
  }

  boolean joinsShards() {
    return joinsShards;
  }

  void add(FeedMessage changes, ResponseHeader ofTheirShard) {
    bytes += changes.bytes();
    message
        .setHeader(ofTheirShard)
        .addAllChanges(changes.message().getChangesList())
        .addGroups(
            ChangeGroup.newBuilder().setShard(ofTheirShard.getShard()).setCount(changes.changes()));
  }

  boolean isEmpty() {
    return message.getGroupsCount() == 0;
  }

  boolean isFull() {
    return !joinsShards || bytes >= FeedMessage.BYTES;
  }

  /** Returns the message without its cursor, and begins the next one. */
  WatchResponse.Builder take(Supplier<ResponseHeader> ofAllShards) {
    WatchResponse.Builder taken = message;
    message = WatchResponse.newBuilder();
    bytes = 0;
    return taken.getGroupsCount() == 1 ? taken.clearGroups() : taken.setHeader(ofAllShards.get());
  }
}
