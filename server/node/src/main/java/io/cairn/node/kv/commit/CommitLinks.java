package io.cairn.node.kv.commit;

import io.cairn.peer.v1.Commit;

/** The connections to the leaders of other shards. Any thread. */
public interface CommitLinks {

  /**
   * Returns the node that leads a shard, as far as this node knows, or {@code NodeMetadata.NONE}.
   */
  int leaderOf(int shard);

  /**
   * Returns false if there is no connection to the node. Even if it returns true, the message may
   * be lost.
   */
  boolean send(int nodeId, Commit message);
}
