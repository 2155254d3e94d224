package io.cairn.node.kv.commit;

import io.cairn.node.flow.Limit;
import io.cairn.node.kv.read.DiskReads;
import io.cairn.node.kv.read.HintBatch;
import io.cairn.node.kv.read.Lookup;
import io.cairn.node.shard.OwnWrite;
import io.cairn.node.shard.PendingRead;
import io.cairn.node.shard.ReplyLane;
import io.cairn.node.shard.Shard;
import io.cairn.node.shard.Shards;
import io.cairn.node.trace.Trace;
import io.cairn.replication.core.command.CommandHost;
import io.cairn.replication.core.command.WriteId;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.replica.PendingTail;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.replication.core.replica.ShardClock;
import io.cairn.replication.core.replica.WriteGuard;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.storage.StoredRecord;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Connects a running command, such as a transaction or a conditional put, to one shard of this
 * node: it reads the shard's store, and proposes writes to its replica. Results arrive on one
 * {@link ReplyLane}.
 *
 * <p>This class by itself has no deadline and sends no response. A subclass that serves a client's
 * call overrides {@link #beganNanos}, {@link #deadlineNanos}, {@link #shed} and {@link #flush}.
 */
class ShardHost implements CommandHost {
  final Shard shard;
  private final Shards shards;
  private final DiskReads diskReads;
  private final ReplyLane lane;
  private final Trace trace;

  ShardHost(Shard shard, Shards shards, DiskReads diskReads, ReplyLane lane, Trace trace) {
    this.shard = shard;
    this.shards = shards;
    this.diskReads = diskReads;
    this.lane = lane;
    this.trace = trace;
  }

  /** Returns when the request arrived, by {@link System#nanoTime}. */
  long beganNanos() {
    return System.nanoTime();
  }

  /** Returns when the client stops waiting; {@link Long#MAX_VALUE} for never. */
  long deadlineNanos() {
    return Long.MAX_VALUE;
  }

  /**
   * Fails the call because the node is too overloaded to read its keys from the disk in time (load
   * shedding). Never called if the host has no deadline.
   */
  void shed(Limit limit) {}

  /** Sends the call's response, if it is ready. Called after each disk read and replica result. */
  void flush() {}

  @Override
  public int shard() {
    return shard.number();
  }

  @Override
  public ClusterMetadata metadata() {
    return shards.table().metadata();
  }

  @Override
  public ReplicaStatus status() {
    return shard.status();
  }

  @Override
  public PendingTail pendingTail() {
    return shard.pendingTail();
  }

  @Override
  public ShardClock clock() {
    return shard.clock();
  }

  @Override
  public long nowNanos() {
    return System.nanoTime();
  }

  @Override
  public @Nullable ReplicaLog logOrNull(int number) {
    return shards.logOrNull(number);
  }

  @Override
  public PendingTail.@Nullable Entry storedOrNull(Key key) {
    return Lookup.entryOrNull(shard.store().get(key.toByteArray()));
  }

  @Override
  public PendingTail.@Nullable Entry cachedOrNull(Key key) {
    StoredRecord stored = shard.store().getCached(key.toByteArray());
    return stored != null && stored.isNotCached() ? NOT_CACHED : Lookup.entryOrNull(stored);
  }

  @Override
  public boolean readLater(List<Key> keys, Runnable task) {
    try {
      diskReads.add(
          new DiskReads.DiskRead() {
            @Override
            public void read() {
              task.run();
            }

            @Override
            public int keyCount() {
              return keys.size();
            }

            @Override
            public void announce(HintBatch batch) {
              keys.forEach(key -> batch.add(shard, key.toByteArray()));
            }

            @Override
            public void finish() {
              ShardHost.this.flush();
            }

            @Override
            public long deadlineNanos() {
              return ShardHost.this.deadlineNanos();
            }

            @Override
            public Trace trace() {
              return trace;
            }

            @Override
            public void shed(Limit limit) {
              ShardHost.this.shed(limit);
            }
          });
      return true;
    } catch (RejectedExecutionException closed) {
      return false;
    }
  }

  @Override
  public void propose(WriteGuard guard, WriteId id, Consumer<WriteResult> result) {
    OwnWrite write = new OwnWrite(lane, beganNanos(), deadlineNanos(), result, this::flush);
    shard.propose(id.proposal(guard, trace.add(write)), lane);
  }

  @Override
  public void whenCommitted(long epoch, long offset, Consumer<WriteResult.@Nullable Refusal> then) {
    PendingRead read =
        PendingRead.of(lane, beganNanos(), () -> then.accept(null), then, this::flush);
    shard.whenCommitted(epoch, offset, trace.add(read));
  }
}
