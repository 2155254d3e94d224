package io.cairn.node.shard;

import io.cairn.node.data.DamagedReplica;
import io.cairn.node.thread.NodeThread;
import io.cairn.replication.core.host.ReconcilerHost;
import io.cairn.replication.core.host.ReplicaHistory;
import io.cairn.replication.core.host.ReplicaReconciler;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.ShardKeys.Origin;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.replica.CommitMark;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.storage.StoreClosedException;
import io.cairn.storage.StoreException;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Does the I/O for the node's {@link ReplicaReconciler}, which decides which replicas to open,
 * split and delete so that the node matches the cluster metadata. It also drives the {@link
 * Repairer}.
 *
 * <p>Only the cluster's thread calls it. Opening, splitting and deleting a shard wait for the disk,
 * so they run as <i>jobs</i> on other threads, and report their end to the cluster's thread. After
 * a temporary failure that report is delayed, which spaces out the retries.
 */
public final class ReconcilerDriver implements ReconcilerHost {
  private static final Logger LOG = LoggerFactory.getLogger(ReconcilerDriver.class);
  private static final long RETRY_MILLIS = 1_000;
  private static final long MAX_PAUSE_MILLIS = 100;

  /** The longest time that a split waits for the parent's replica, before it is tried again. */
  private static final long INHERIT_SECONDS = 2;

  /** A replica was away if it has not had all of its leader's writes within this time. */
  private static final long AWAY_NANOS = TimeUnit.SECONDS.toNanos(20);

  private interface Job {
    void run() throws IOException;
  }

  private final Shards shards;
  private final Engines engines;
  private final NodeThread thread;
  private final ReplicaReconciler reconciler;
  private final Repairer.Links links;
  private final Repairer repairer;
  private @Nullable Future<?> nextStep;

  public ReconcilerDriver(Shards shards, ProcessId self, NodeThread thread, Repairer.Links links) {
    this.shards = shards;
    this.thread = thread;
    this.links = links;
    engines = shards.engines();
    reconciler = new ReplicaReconciler(self, this);
    repairer = new Repairer(shards, self, reconciler, thread, links, this::advance);
    shards.rest().every(thread, MAX_PAUSE_MILLIS, 50, periods -> repairer.advance());
  }

  public void onMetadata(ClusterMetadata metadata) {
    reconciler.onMetadata(metadata, System.nanoTime());
    advance();
  }

  /** True if all shards that this node is to hold are as the newest metadata says. */
  public boolean isDone() {
    return shards.failStop().hasFailed() || reconciler.isReady();
  }

  /** Call it when a shard was reopened: the cluster may have moved it elsewhere meanwhile. */
  public void advance() {
    advance(1);
  }

  /**
   * Advances repairs and reconciler, and repeats that after a pause until the reconciler is done.
   * The pause grows, because a full store may be awaited all day.
   */
  private void advance(long pauseMillis) {
    shards.rest().disturb();
    if (nextStep != null) {
      nextStep.cancel(false);
    }
    repairer.advance();
    boolean isDone = shards.failStop().hasFailed() || reconciler.advance(System.nanoTime());
    shards.damage().onWaits(reconciler.waits());
    long next = Math.min(MAX_PAUSE_MILLIS, pauseMillis + pauseMillis / 4 + 1);
    nextStep =
        isDone ? null : thread.schedule(() -> advance(next), pauseMillis, TimeUnit.MILLISECONDS);
  }

  @Override
  public List<Integer> held() {
    return shards.held().stream().map(Shard::number).toList();
  }

  @Override
  public @Nullable ReplicaStatus statusOrNull(int number) {
    Shard shard = shards.openOrNull(number);
    return shard != null && shard.isHeld() ? shard.status() : null;
  }

  @Override
  public boolean logEndsAt(Origin origin) {
    return origin.isEndOf(shards.shard(origin.shard()).log());
  }

  @Override
  public boolean isStoreOpen(int shard) {
    RunningReplica own = shards.shard(shard).slot().runningOrNull();
    return own != null && !own.isClosed();
  }

  @Override
  public void route(ClusterMetadata metadata) {
    shards.route(metadata);
  }

  @Override
  public void tell(int shard, ClusterMetadata metadata) {
    maybeReportLoss(shard, metadata);
    shards.shard(shard).slot().onMetadata(metadata);
  }

  /**
   * The metadata knows how far the log was committed at a split, so a shorter log proves a loss.
   */
  private void maybeReportLoss(int shard, ClusterMetadata metadata) {
    ShardMetadata agreed = metadata.shards().get(shard);
    Origin origin = agreed == null ? null : agreed.keys().origin();
    ReplicaStatus own = statusOrNull(shard);
    if (agreed != null
        && origin != null
        && own != null
        && agreed.leader() == shards.shard(shard).nodeId()
        && !origin.isReachedBy(own.logEpoch(), own.logEndOffset())) {
      shards.damage().onLedWithout(shard, own.logEndOffset(), origin);
    }
  }

  @Override
  public void report(int shard, Input input) {
    shards.shard(shard).slot().held().report(input);
  }

  @Override
  public void open(int shard) {
    begin(shard, () -> shards.add(shard, null));
  }

  @Override
  public void split(int shard, Origin origin) {
    Shard parent = shards.shard(origin.shard());
    CompletableFuture<@Nullable Input> inheritance = parent.slot().inheritance();
    begin(
        shard,
        () -> {
          Input first =
              inheritance.completeOnTimeout(null, INHERIT_SECONDS, TimeUnit.SECONDS).join();
          if (first == null) {
            throw new StoreException(StoreException.Category.BUSY, "its parent does not answer");
          }
          if (shards.isHeld(shard)) {
            shards.delete(shard);
          }
          long endOffset = ShardFork.make(engines, shard, parent, origin);
          shards.add(shard, first);
          String inherited = shards.damage().ofOrNull(origin.shard());
          if (inherited != null) {
            shards.damage().add(shard, inherited);
          }
          LOG.info(
              "Shard {} was split from shard {} at offset {}", shard, origin.shard(), endOffset);
        });
  }

  /**
   * Deletes a replica that this node no longer needs. A replica that was away has not compared its
   * log with the leader's, and may have the last copy of acknowledged writes. So it first asks for
   * the <i>successor</i> history: the operations that the shard's remaining replicas have.
   */
  @Override
  public void delete(int shard) {
    RunningReplica own = shards.shard(shard).slot().held();
    CommitMark committed = own.committed();
    ClusterMetadata metadata = shards.table().metadata();
    ShardMetadata agreed = metadata.shards().get(shard);
    boolean isSound = shards.damage().ofOrNull(shard) == null;
    if (isSound && agreed == null) {
      delete(shard, committed, ReplicaHistory.of(metadata, shard));
    } else if (isSound
        && agreed != null
        && (committed.endOffset() == 0
            || own.replica.status().isFresh(AWAY_NANOS, System.nanoTime()))) {
      begin(shard, () -> shards.delete(shard));
    } else {
      links.askHistory(shard, successor -> delete(shard, committed, successor));
    }
  }

  /** May be called from any thread. */
  private void delete(int shard, CommitMark committed, @Nullable ReplicaHistory successor) {
    if (successor == null) {
      end(shard, RETRY_MILLIS);
      return;
    }
    begin(
        shard,
        () -> {
          if (successor.lacks(committed)) {
            shards.damage().add(shard, DamagedReplica.DIVERGED);
          }
          shards.delete(shard, successor);
        });
  }

  private void begin(int shard, Job job) {
    shards.inBackground(() -> end(shard, succeeds(shard, job) ? 0 : RETRY_MILLIS));
  }

  private void end(int shard, long delayMillis) {
    thread.after(
        delayMillis,
        () -> {
          reconciler.onJobEnded(shard);
          advance();
        });
  }

  private boolean succeeds(int shard, Job job) {
    try {
      job.run();
      return true;
    } catch (IOException | RuntimeException failed) {
      if (isTransient(shard, failed) || shards.damage().isReparable(failed)) {
        LOG.warn("Shard {} cannot be opened or deleted now: {}", shard, failed.getMessage());
      } else {
        shards.failStop().fail("Shard " + shard + " cannot be opened or deleted", failed);
      }
      return false;
    }
  }

  private boolean isTransient(int shard, Exception failed) {
    return engines.isOutOfSpace(shard, failed)
        || failed instanceof StoreClosedException
        || failed instanceof ReplicaLog.LogClosedException
        || (failed instanceof StoreException refused
            && (StoreWriter.mayPass(refused) || refused.isReadError()));
  }
}
