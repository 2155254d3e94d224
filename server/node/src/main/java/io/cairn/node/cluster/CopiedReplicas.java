package io.cairn.node.cluster;

import io.cairn.node.shard.Shards;
import io.cairn.node.snapshot.SnapshotFetcher;
import io.cairn.replication.core.host.ReplicaHistory;
import io.cairn.replication.core.placement.Placement;
import java.io.IOException;

/** Gives the {@link SnapshotFetcher} access to the node's shards. */
record CopiedReplicas(Shards shards, Runnable onReopened) implements SnapshotFetcher.Replicas {

  @Override
  public void reopen(int shard, boolean received) {
    shards.reopen(shard, received);
    onReopened.run();
  }

  @Override
  public boolean deleteStore(int shard, ReplicaHistory successor) throws IOException {
    return shards.deleteStore(shard, successor);
  }

  @Override
  public long toldEpoch(int shard) {
    return shards.toldEpoch(shard);
  }

  @Override
  public long freeBytes() {
    try {
      Placement.Disk disk = shards.engines().disk();
      return disk.totalBytes() == 0 ? Long.MAX_VALUE : disk.freeBytes();
    } catch (IOException unknown) {
      return Long.MAX_VALUE;
    }
  }
}
