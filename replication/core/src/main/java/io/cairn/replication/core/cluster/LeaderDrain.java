package io.cairn.replication.core.cluster;

import io.cairn.replication.core.Scheduler;
import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.LeaderMoves;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.ReplicaStatus;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Lets a leader commit its pending writes before a planned leader transfer, which would otherwise
 * truncate its newest records. A leader that is slow, silent or of an older release is moved all
 * the same. Thread-safe.
 */
public record LeaderDrain(int self, Scheduler timer, Host host) {
  private static final long PATIENCE_MILLIS = 250;
  private static final long CHECK_MILLIS = 2;

  /** The node's calls and replicas. No method blocks. */
  public interface Host {
    /** Calls {@link #prepareHere} on the shard's leader, and runs the task however that ends. */
    void askLeader(ShardMetadata shard, long timeoutMillis, Runnable then);

    /** Passes {@link Input.Moving} to a replica and returns its status, or null if none runs. */
    @Nullable ReplicaStatus holdWritesOrNull(int shard, long epoch);
  }

  /** Runs the task when the change may be proposed, which is at once if it moves no leader. */
  public void prepare(MetadataChange change, ClusterMetadata now, Runnable then) {
    List<ShardMetadata> moved = LeaderMoves.of(change, now);
    // No write waits for a move that will be refused.
    if (moved.isEmpty() || !(now.apply(change) instanceof ChangeResult.Applied)) {
      then.run();
      return;
    }
    AtomicInteger unprepared = new AtomicInteger(moved.size());
    Runnable onPrepared =
        () -> {
          if (unprepared.decrementAndGet() == 0) {
            then.run();
          }
        };
    for (ShardMetadata shard : moved) {
      if (shard.leader() == self) {
        prepareHere(shard.shard(), shard.epoch(), onPrepared);
      } else {
        host.askLeader(shard, PATIENCE_MILLIS, onPrepared);
      }
    }
  }

  /** Holds new writes back if this node leads the epoch, and waits for the commit of the others. */
  public void prepareHere(int shard, long epoch, Runnable then) {
    ReplicaStatus status = host.holdWritesOrNull(shard, epoch);
    if (status == null) {
      then.run();
    } else {
      awaitCommit(status, PATIENCE_MILLIS / CHECK_MILLIS, then);
    }
  }

  private void awaitCommit(ReplicaStatus status, long checks, Runnable then) {
    timer.after(
        CHECK_MILLIS,
        () -> {
          if (checks == 0 || status.highWatermark() >= status.logEndOffset()) {
            then.run();
          } else {
            awaitCommit(status, checks - 1, then);
          }
        });
  }
}
