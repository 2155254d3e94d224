package io.cairn.node.shard;

import com.google.common.util.concurrent.Uninterruptibles;
import io.cairn.node.thread.FailStop;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.ShardKeys;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.RecoveredState;
import io.cairn.replication.core.replica.Replica;
import io.cairn.replication.core.replica.ReplicaOptions;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.storage.StoreClosedException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The replaceable part of a {@link Shard}. While this node <i>holds</i> the shard, that is, has its
 * log and store open, the slot contains a {@link RunningReplica}. Otherwise it contains a
 * placeholder, which only follows the metadata and refuses all requests.
 *
 * <p>The content is swapped when the shard moves to or from this node, is rebuilt from a snapshot,
 * or is closed because of damage. The slot passes the shard's key range and the newest metadata on
 * to its replica. Thread-safe.
 */
final class ReplicaSlot {
  private final int number;
  private final ProcessId self;

  /** Released when a replica in this slot first leads and serves. */
  private final CountDownLatch serving = new CountDownLatch(1);

  private final AtomicInteger openings = new AtomicInteger();
  private final ReplicaLinks links;

  /** Null while this node does not hold the shard. */
  private volatile @Nullable RunningReplica running;

  /**
   * The log of the running replica, or of the last one. Null if this node has never held the shard.
   */
  private volatile @Nullable ReplicaLog log;

  /** The running replica's state machine, or a placeholder without log and store. */
  private volatile Replica replica;

  private volatile ClusterMetadata metadata = ClusterMetadata.empty();

  /** The last metadata that was offered to the replica; null if the replica is new. */
  private volatile @Nullable ClusterMetadata told;

  private ShardKeys keys = ShardKeys.ALL; // guarded by this

  ReplicaSlot(int number, ProcessId self, ReplicaLinks links) {
    this.links = links;
    this.number = number;
    this.self = self;
    replica = withoutLog();
  }

  private Input changedTo(ClusterMetadata newer) {
    return new Input.MetadataChanged(
        newer, links.wallMillis(), links.earliestWallMillis(), System.nanoTime());
  }

  private Replica withoutLog() {
    return new Replica(self, number, ReplicaOptions.withoutWindow(), RecoveredState.empty());
  }

  @Nullable RunningReplica runningOrNull() {
    return running;
  }

  /**
   * @throws StoreClosedException if this node does not hold the shard, or no longer
   */
  RunningReplica held() {
    RunningReplica own = running;
    if (own == null) {
      throw new StoreClosedException("this node does not hold shard " + number);
    }
    return own;
  }

  Replica replica() {
    return replica;
  }

  /** See {@link Shard#log}. */
  ReplicaLog log() {
    ReplicaLog own = log;
    return own == null ? held().log : own;
  }

  ClusterMetadata metadata() {
    return metadata;
  }

  /** From now on this node holds the shard. */
  synchronized void hold(RunningReplica opened) {
    opened.replica.status().onKeys(keys);
    told = null;
    log = opened.log;
    running = opened;
    replica = opened.replica;
  }

  /** Sets the shard's key range before requests for it arrive; see {@link ReplicaStatus#onKeys}. */
  synchronized void onKeys(ShardKeys newer) {
    keys = newer;
    replica.status().onKeys(newer);
  }

  boolean isStarted() {
    RunningReplica own = running;
    return own != null && own.isStarted();
  }

  /** Counts an opening of the shard, and returns the number of earlier ones. */
  int countOpening() {
    return openings.getAndIncrement();
  }

  void onServing() {
    serving.countDown();
  }

  boolean awaitServing(long timeoutMillis) throws InterruptedException {
    return serving.await(timeoutMillis, TimeUnit.MILLISECONDS);
  }

  /** Passes on a newer version of the metadata, unless it changes only other shards. */
  synchronized void onMetadata(ClusterMetadata newer) {
    if (newer.version() < metadata.version()) {
      return; // another thread has overtaken the caller
    }
    ClusterMetadata before = told;
    metadata = newer;
    told = newer;
    if (before != null && newer.isSameFor(number, before)) {
      return;
    }
    Input input = changedTo(newer);
    RunningReplica own = running;
    if (own == null) {
      replica.step(input, effect -> {}); // no other thread steps it, and it has nothing to do
    } else if (before != null && before.keyChanges() != newer.keyChanges()) {
      own.report(input); // it may be split or merged, and its writes wait
    } else {
      own.reportNews(input, metadata.shards().size());
    }
  }

  /**
   * Returns the state that a shard split from this one inherits, as the first input of its replica.
   * Completes once this replica has processed its queued inputs.
   */
  CompletableFuture<@Nullable Input> inheritance() {
    RunningReplica own = held();
    CompletableFuture<@Nullable Input> inheritance = new CompletableFuture<>();
    own.whenTaken(() -> inheritance.complete(own.replica.inheritance()));
    return inheritance;
  }

  /** Ends the threads, which closes the log. Nothing is written to the store afterwards. */
  void stop() {
    RunningReplica own = running;
    if (own != null) {
      own.stop();
    }
  }

  /** Flushes and closes the store. Called after {@link #stop}. */
  void close() {
    RunningReplica own = running;
    if (own != null) {
      own.close();
    }
  }

  /** Replaces the replica, after the log and the store were replaced. */
  void replace(RunningReplica next) {
    hold(next);
    next.start();
    onMetadata(metadata);
  }

  /** Closes log and store of a replica that has {@linkplain Input.Withdraw withdrawn}. */
  void leave() {
    leaveFor(withoutLog());
  }

  private void leaveFor(Replica placeholder) {
    RunningReplica old;
    synchronized (this) {
      old = running;
      placeholder.step(changedTo(metadata), effect -> {});
      replica = placeholder;
      running = null;
    }
    if (old != null) {
      old.stop();
      old.close();
    }
  }

  /**
   * Tells the replica that it is damaged, and waits until it has stopped. Returns false if it had
   * already stopped for another reason.
   */
  boolean stopDamaged(FailStop failStop) {
    RunningReplica own = held();
    CountDownLatch taken = new CountDownLatch(1);
    own.report(new Input.Damaged());
    own.whenTaken(taken::countDown);
    while (!Uninterruptibles.awaitUninterruptibly(taken, 100, TimeUnit.MILLISECONDS)
        && !failStop.hasFailed()) {}
    return own.replica.status().role() == ReplicaStatus.Role.DAMAGED;
  }

  /** Closes log and store if they are open. Until they are opened again, clients go elsewhere. */
  void closeDamaged() {
    Replica placeholder = withoutLog();
    placeholder.step(new Input.Damaged(), effect -> {});
    leaveFor(placeholder);
  }
}
