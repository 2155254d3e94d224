package io.cairn.node.shard;

import io.cairn.replication.core.metadata.IsrChange;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.replica.PeerMessage;

/** Connects the replicas of a node with the cluster. Called by the thread that steps a replica. */
public interface ReplicaLinks {

  /** Sends the message, or drops it if there is no connection to that process. Does not wait. */
  void send(int shard, ProcessId to, PeerMessage message);

  /** True if so much waits to be sent to that process that no more should be read for it. */
  boolean isCongested(ProcessId to);

  /** Like {@link #send}, but to the replica of another shard, which may be in this process. */
  void sendToShard(int shard, ProcessId to, PeerMessage message);

  /** Proposes the in-sync replicas to the metadata quorum. Does not wait. */
  void propose(IsrChange.AlterIsr change);

  /** Asks the metadata quorum to make another replica the leader. Does not wait. */
  void resign(IsrChange.Resign change);

  /** Proposes to the metadata quorum that the shard is split or merged. Does not wait. */
  void propose(int shard, MetadataChange change);

  /** Replaces the shard by a snapshot of another node. Does not wait for it. */
  void rebuild(int shard, String reason);

  /** Returns the cluster's time of day, in milliseconds since 1970. Never waits. */
  long wallMillis();

  /** Like {@link #wallMillis}, but the earlier time if the nodes' clocks leave a doubt. */
  long earliestWallMillis();
}
