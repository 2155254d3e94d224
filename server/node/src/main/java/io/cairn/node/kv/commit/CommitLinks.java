package io.cairn.node.kv.commit;

import io.cairn.api.FailureStatus;
import io.cairn.peer.v1.Commit;
import io.cairn.peer.v1.CommitRequest;
import org.jspecify.annotations.Nullable;

/** The connections to the leaders of other shards. Thread-safe. */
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

  /**
   * Returns null if this node's access file allows the part that another node asks it to prepare.
   */
  @Nullable FailureStatus refusalOrNull(int from, CommitRequest prepare);
}
