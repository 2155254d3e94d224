package io.cairn.node.shard;

import io.cairn.replication.core.metadata.IsrChange;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.replica.PeerMessage;

/** The links of a node without a cluster. */
public final class NoLinks implements ReplicaLinks {
  @Override
  public void send(int shard, ProcessId to, PeerMessage message) {}

  @Override
  public boolean isCongested(ProcessId to) {
    return false;
  }

  @Override
  public void sendToShard(int shard, ProcessId to, PeerMessage message) {}

  @Override
  public long wallMillis() {
    return System.currentTimeMillis();
  }

  @Override
  public long earliestWallMillis() {
    return wallMillis();
  }

  @Override
  public void propose(IsrChange.AlterIsr change) {}

  @Override
  public void resign(IsrChange.Resign change) {}

  @Override
  public void propose(int shard, MetadataChange change) {}

  @Override
  public void rebuild(int shard, String reason) {
    throw new IllegalStateException(
        "shard " + shard + " is to be rebuilt, and there is no other node: " + reason);
  }
}
