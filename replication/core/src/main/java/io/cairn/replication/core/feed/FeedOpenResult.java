package io.cairn.replication.core.feed;

import io.cairn.replication.core.position.FeedPosition;
import java.util.List;

/** A node's answer to a request for a change feed. */
public sealed interface FeedOpenResult permits FeedOpenResult.Accepted, FeedRefusal {

  /**
   * The feeds of one stream. Their positions and the waiting ones make up the stream's cursor.
   *
   * @param feeds one for each shard whose log is read; may be empty
   * @param waiting positions at the end of merged shards. They stay in the cursor until the feed of
   *     the neighbour has reached the merge.
   */
  record Accepted(List<ShardFeed> feeds, List<FeedPosition> waiting) implements FeedOpenResult {}
}
