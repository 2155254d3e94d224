package io.cairn.replication.core.host;

import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ShardKeys;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.Replica;
import io.cairn.replication.core.replica.ReplicaStatus;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The operations that {@link ReplicaReconciler} needs from its node. No method blocks.
 *
 * <p>{@link #open}, {@link #split} and {@link #delete} only begin a job. When it has ended, the
 * node calls {@link ReplicaReconciler#onJobEnded}, but not from within these methods. A job may
 * fail, for example on a full disk. The node then reports its end after a pause, and the job is
 * begun again.
 */
public interface ReconcilerHost {

  /** Returns the numbers of the shards whose log and store are open, in order. */
  List<Integer> held();

  /** Returns null unless the shard is held. */
  @Nullable ReplicaStatus statusOrNull(int shard);

  /** Returns {@link ShardKeys.Origin#isEndOf} for the log of the origin's shard, which is held. */
  boolean logEndsAt(ShardKeys.Origin origin);

  /** False while the store of a held shard is closed, because a snapshot is to replace it. */
  boolean isStoreOpen(int shard);

  /**
   * Gives each held replica its keys ({@link ReplicaStatus#onKeys}), and then routes requests by
   * this metadata. Requests for a shard that is not held are refused.
   */
  void route(ClusterMetadata metadata);

  /**
   * Passes {@link Input.MetadataChanged} to the shard's replica. If other nodes hold the shard, the
   * node only learns who leads it.
   */
  void tell(int shard, ClusterMetadata metadata);

  /** Passes an input to a held replica, after all earlier ones. */
  void report(int shard, Input input);

  /** Opens an empty replica. */
  void open(int shard);

  /**
   * Opens a replica on a copy of the store of the origin's shard, and of the records that the store
   * lacks. Its first input is that shard's {@link Replica#inheritance}. A replica in its place is
   * discarded.
   */
  void split(int shard, ShardKeys.Origin origin);

  /** Closes a replica that has withdrawn, and deletes its log and its store. */
  void delete(int shard);
}
