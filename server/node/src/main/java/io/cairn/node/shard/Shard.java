package io.cairn.node.shard;

import io.cairn.node.trace.Breakdown;
import io.cairn.replication.core.feed.FeedSource;
import io.cairn.replication.core.host.ReplicaHistory;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.PeerMessage;
import io.cairn.replication.core.replica.PendingTail;
import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.core.replica.ReadBarrier;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.replication.core.replica.ShardClock;
import io.cairn.replication.core.transaction.OpenTransactions;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.ScanRange;
import io.cairn.storage.StoreClosedException;
import io.cairn.storage.StoreCursor;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * One shard of the cluster, as the rest of the node uses it. The services propose writes, wait for
 * reads and get the store here, and the cluster delivers peer messages and ticks. Any thread may
 * call it.
 *
 * <p>Every shard of the cluster has such an object, whether or not this node <i>holds</i> it, that
 * is, has its log and store. A shard that is not held only knows its leader, and refuses all
 * requests. The replica inside is replaced when the shard moves to or from this node, or is rebuilt
 * from a snapshot ({@link ReplicaSlot}), but this object stays the same.
 */
public final class Shard {
  private final int number;
  private final ProcessId self;
  private final ReplicaSlot slot;
  private final ReplicaLinks links;

  private final LongAdder reads = new LongAdder();
  private final RequestedKeys requestedKeys = new RequestedKeys();
  private volatile @Nullable Runnable commitAction;

  /** Makes a shard that other nodes hold. */
  Shard(int number, ProcessId self, ReplicaLinks links) {
    this.links = links;
    this.number = number;
    this.self = self;
    slot = new ReplicaSlot(number, self, links);
  }

  /** See {@link ReplicaLinks#wallMillis}. */
  public long wallMillis() {
    return links.wallMillis();
  }

  ReplicaSlot slot() {
    return slot;
  }

  /** True if this node has log and store of the shard. */
  public boolean isHeld() {
    return slot.runningOrNull() != null;
  }

  /** Returns null if this node does not hold the shard. */
  @Nullable ReplicaDriver driverOrNull() {
    RunningReplica own = slot.runningOrNull();
    return own == null ? null : own.driver;
  }

  public int number() {
    return number;
  }

  /** The id of this node. */
  public int nodeId() {
    return self.nodeId();
  }

  public ReplicaStatus status() {
    return slot.replica().status();
  }

  public PendingTail pendingTail() {
    return slot.replica().pendingTail();
  }

  public ShardClock clock() {
    return slot.replica().clock();
  }

  /** The open transactions over several shards in this shard's log. */
  public OpenTransactions transactions() {
    return slot.replica().transactions();
  }

  /** True if this node holds the shard, and its store has no key. */
  public boolean isEmpty() {
    RunningReplica own = slot.runningOrNull();
    return own != null && own.isEmpty();
  }

  /** Returns null if this node does not hold the shard. */
  public @Nullable KeyValueStore storeOrNull() {
    RunningReplica own = slot.runningOrNull();
    return own == null ? null : own.store();
  }

  public KeyValueStore store() {
    return slot.held().store();
  }

  /**
   * Returns the shard's log. It is closed if this node no longer holds the shard, which may happen
   * at any time. Then it can still be asked for its state, but not be read.
   *
   * @throws StoreClosedException if this node has never held the shard
   */
  public ReplicaLog log() {
    return slot.log();
  }

  /** The log and the store for change feeds. Each new replica has a new source. */
  public FeedSource feedSource() {
    return slot.held().feedSource;
  }

  /** Like {@link #feedSource}, but null if this node does not hold the shard. */
  public @Nullable FeedSource feedSourceOrNull() {
    RunningReplica own = slot.runningOrNull();
    return own == null ? null : own.feedSource;
  }

  /**
   * Sets the action for each rise of the high watermark from now on; null for none. It outlives the
   * replica. It runs on the thread that steps the replica, so it must only hand over work.
   */
  public void whenHighWatermarkRises(@Nullable Runnable action) {
    commitAction = action;
  }

  /** Runs the action of {@link #whenHighWatermarkRises}. Costs one volatile read if none is set. */
  void onCommitted() {
    Runnable action = commitAction;
    if (action != null) {
      action.run();
    }
  }

  // Reports of the cluster

  /** See {@link Input.Moving}. */
  public void holdWrites(long epoch) {
    RunningReplica own = slot.runningOrNull();
    if (own != null) {
      own.reportNow(new Input.Moving(epoch));
    }
  }

  public void onMessage(ProcessId from, PeerMessage message) {
    RunningReplica own = slot.runningOrNull();
    if (own != null) {
      own.reportNow(new Input.Received(from, message, System.nanoTime()));
    }
  }

  /** Passes on a message from another shard of this node. */
  public void onOwnMessage(PeerMessage message) {
    maybeReport(new Input.Received(self, message));
  }

  public void onConnected(ProcessId peer) {
    maybeReport(new Input.PeerConnected(peer));
  }

  public void onDisconnected(ProcessId peer) {
    maybeReport(new Input.PeerDisconnected(peer));
  }

  private void maybeReport(Input input) {
    RunningReplica own = slot.runningOrNull();
    if (own != null) {
      own.reportNews(input, slot.metadata().shards().size());
    }
  }

  public void onTick() {
    RunningReplica own = slot.runningOrNull();
    if (own != null) {
      own.driver.tick();
    }
  }

  // Copies for other nodes

  /**
   * The position of a copied store in the log.
   *
   * @param appliedOffset everything below it is in the copy
   * @param previousCrc CRC of the record that ends there
   * @param previousEpoch epoch of that record
   */
  public record Copy(long appliedOffset, int previousCrc, long previousEpoch) {}

  public LogPins.Pin pinLog() {
    return slot.held().pinLog();
  }

  /** See {@link Engines#history}. Waits for the disk. */
  public ReplicaHistory history() {
    return slot.held().history();
  }

  /** Makes a copy of the store in a directory that does not exist yet. */
  public Copy copyStore(Path directory) {
    return slot.held().copyStore(directory);
  }

  // Calls

  /**
   * Counts the keys that are read. A scan counts as one.
   *
   * @param key any one of the keys, as a sample
   */
  public void countReads(int keys, byte[] key) {
    reads.add(keys);
    requestedKeys.add(key);
  }

  /**
   * Returns the sampler of requested keys, which finds where to divide this shard if it is busy.
   */
  public RequestedKeys requestedKeys() {
    return requestedKeys;
  }

  /** Returns the number of reads plus the number of operations ever appended to the log. */
  public long operations() {
    return reads.sum() + slot.replica().status().logEndOffset();
  }

  /** Returns how long the replica has worked; 0 if this node does not hold the shard. */
  public long workedNanos() {
    RunningReplica own = slot.runningOrNull();
    return own == null ? 0 : own.driver.workedNanos();
  }

  /** Like {@link #workedNanos}, for writing to the store, which another thread does. */
  public long appliedNanos() {
    RunningReplica own = slot.runningOrNull();
    return own == null ? 0 : own.applier.workedNanos();
  }

  /** See {@link KeyValueStore#readNanos}; 0 if this node does not hold the shard. */
  public long readNanos() {
    RunningReplica own = slot.runningOrNull();
    return own == null ? 0 : own.store().readNanos();
  }

  /** Proposes a write. Its context is a {@link PendingWrite} answered on this {@link ReplyLane}. */
  public void propose(Proposal proposal, ReplyLane lane) {
    requestedKeys.add(proposal);
    lane.submit(this, proposal);
  }

  /**
   * Calls back when everything that the read saw is committed, and no other node can have led
   * meanwhile.
   *
   * @param epoch {@link ReplicaStatus#epoch} as it was before the read
   * @param offset newest pending offset that the read saw, or {@link ReadBarrier#NOTHING_PENDING}
   */
  public void whenCommitted(long epoch, long offset, PendingRead call) {
    whenCommitted(epoch, ReadBarrier.NOW, offset, call);
  }

  /** The same for a read that came earlier; see {@link ReadBarrier#round}. */
  public void whenCommitted(long epoch, long round, long offset, PendingRead call) {
    call.lane().submit(this, ReadBarrier.committed(epoch, round, offset, call));
  }

  /** Calls back when everything that is in the leader's log now is in the store. */
  public void whenApplied(PendingRead call) {
    call.lane().submit(this, ReadBarrier.applied(call));
  }

  /**
   * Like {@link #whenApplied(PendingRead)}, but also waits for transactions over several shards
   * that are prepared now and may write one of these keys.
   */
  public void whenApplied(KeySelection keys, PendingRead call) {
    call.lane().submit(this, ReadBarrier.applied(keys, call));
  }

  /** Attributes the stalls of this shard's disk and followers between two times to a slow call. */
  public void explainStalls(Breakdown time, long fromNanos, long toNanos) {
    ReplicaDriver replica = driverOrNull();
    if (replica != null) {
      replica.stalls.disk.explain(time, fromNanos, toNanos, Long.MAX_VALUE);
      replica.stalls.followers.explain(time, fromNanos, toNanos, Long.MAX_VALUE);
    }
  }

  /**
   * Pauses writes for a cut, a consistent point across shards; see {@link ReadBarrier.Kind#PAUSE}.
   */
  public void pause(long cut, PendingPause call) {
    call.lane().submit(this, ReadBarrier.pause(cut, call));
  }

  /** Ends a cut; see {@link ReadBarrier.Kind#RESUME}. */
  public void resume(long cut, PendingRead call) {
    call.lane().submit(this, ReadBarrier.resume(cut, call));
  }

  /**
   * Takes the state of the sweep of expired keys.
   *
   * @param putsPerSecond how many puts with a time to live may be confirmed; 0 for no limit
   */
  public void onSweep(long lateMillis, double putsPerSecond) {
    RunningReplica own = slot.runningOrNull();
    if (own != null) {
      own.expiryLateMillis = lateMillis;
      own.driver.limitExpiring(putsPerSecond);
    }
  }

  /** Makes committed writes reach the store at each tick, for as long as the sweep needs that. */
  public void hurryForSweep(boolean needsStore) {
    RunningReplica own = slot.runningOrNull();
    if (own != null) {
      own.applyRule.onSweep(needsStore);
    }
  }

  /** Returns how far the deletion of expired keys is behind; 0 if this node does not lead. */
  public long expiryLateMillis() {
    RunningReplica own = slot.runningOrNull();
    return own == null ? 0 : own.expiryLateMillis;
  }

  /** The current problems, one sentence each. */
  public List<String> problems() {
    RunningReplica own = slot.runningOrNull();
    return own == null ? List.of() : own.problems();
  }

  /**
   * True if another replica may soon lead. Asked when this leader refuses a put because its disk is
   * full.
   */
  public boolean mayHandOver(long nowNanos) {
    RunningReplica own = slot.runningOrNull();
    return own != null && own.mayHandOver(nowNanos);
  }

  /** True if an fsync of the log takes longer than {@code log.slow-sync}. */
  public boolean isDiskStalled() {
    RunningReplica own = slot.runningOrNull();
    return own != null && own.isDiskStalled();
  }

  /** The time that the running fsync of the log has taken so far; 0 if none runs. */
  public long syncingMillis() {
    RunningReplica own = slot.runningOrNull();
    return own == null ? 0 : own.syncingMillis();
  }

  /** The reason why the store accepts no writes, or null. */
  public @Nullable String storeProblemOrNull() {
    RunningReplica own = slot.runningOrNull();
    return own == null ? null : own.storeProblemOrNull();
  }

  /** Returns why the replica's log or store has stopped, without a full stop; else null. */
  public @Nullable String stopReasonOrNull() {
    RunningReplica own = slot.runningOrNull();
    return own == null ? null : own.stopReasonOrNull();
  }

  /** Flushes the store if that is due. One thread at a time; may take long. */
  public void maybeFlush() {
    RunningReplica own = slot.runningOrNull();
    if (own != null) {
      ShardMetadata agreed = slot.metadata().shards().get(number);
      own.maybeFlush(agreed != null && agreed.keys().splitAt() != null);
    }
  }

  // Damage

  /** Returns the damage that the running replica has met, or null. */
  @Nullable String damageOrNull() {
    RunningReplica own = slot.runningOrNull();
    return own == null ? null : own.damageOrNull();
  }

  /** Reports damage that the log and the store cannot know of, such as in a copy of their files. */
  @SuppressWarnings("ReferenceEquality") // identity is meant
  public void onDamage(KeyValueStore of, RuntimeException damage) {
    RunningReplica own = slot.runningOrNull();
    if (own != null && own.store() == of) {
      own.onDamage(damage);
    }
  }

  /** See {@link Applier#cursorAt}. */
  public CompletableFuture<@Nullable StoreCursor> cursorAt(long offset) {
    return slot.held().applier.cursorAt(offset);
  }

  /** See {@link Applier#cursorAt(long, ScanRange)}. Gives null if the replica is gone. */
  public CompletableFuture<@Nullable StoreCursor> cursorAt(long offset, ScanRange range) {
    RunningReplica own = slot.runningOrNull();
    return own == null
        ? CompletableFuture.completedFuture(null)
        : own.applier.cursorAt(offset, range);
  }
}
