package io.cairn.replication.core.command;

import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.replica.PendingTail;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.replication.core.replica.ShardClock;
import io.cairn.replication.core.replica.WriteGuard;
import io.cairn.replication.core.replica.WriteResult;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The operations that a {@link CommandRun} needs from its node and from the replica of its shard.
 */
public interface CommandHost {

  /** The result of {@link #cachedOrNull} for a key that the store must read from its disk. */
  PendingTail.Entry NOT_CACHED = new PendingTail.Entry(-1, true, 0, 0, Key.EMPTY);

  int shard();

  ClusterMetadata metadata();

  ReplicaStatus status();

  PendingTail pendingTail();

  ShardClock clock();

  /** Returns the time on the clock of the ticks. */
  long nowNanos();

  /** Returns this node's log of any shard; null if it has none. */
  @Nullable ReplicaLog logOrNull(int shard);

  /** Reads a key from the store, which may wait for the disk. Returns null if it does not exist. */
  PendingTail.@Nullable Entry storedOrNull(Key key);

  /** Like {@link #storedOrNull}, but returns {@link #NOT_CACHED} instead of waiting. */
  PendingTail.@Nullable Entry cachedOrNull(Key key);

  /**
   * Runs a task where it may wait for the disk. Returns false if too many tasks wait already.
   *
   * @param keys those that the task may read from the store, so that they can be prefetched
   */
  boolean readLater(List<Key> keys, Runnable task);

  /** Proposes {@link WriteId#proposal}. */
  void propose(WriteGuard guard, WriteId id, Consumer<WriteResult> result);

  /**
   * Waits for {@link io.cairn.replication.core.replica.ReadBarrier#committed}.
   *
   * @param then gets null if the barrier is passed
   */
  void whenCommitted(long epoch, long offset, Consumer<WriteResult.@Nullable Refusal> then);

  /**
   * Reserves memory for the values that a command has read, until its reply. Replaces an earlier
   * reservation. Returns false if the node lacks the memory.
   */
  default boolean tryHold(long valueBytes) {
    return true;
  }
}
