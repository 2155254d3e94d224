package io.cairn.node.shard;

import com.google.common.util.concurrent.Uninterruptibles;
import io.cairn.node.thread.FailStop;
import io.cairn.replication.core.feed.FeedSource;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.ShardKeys;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.PeerMessage;
import io.cairn.replication.core.replica.PendingTail;
import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.core.replica.ReadBarrier;
import io.cairn.replication.core.replica.Replica;
import io.cairn.replication.core.replica.ReplicaOptions;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.replication.core.replica.ShardClock;
import io.cairn.replication.core.replica.Start;
import io.cairn.replication.core.transaction.OpenTransactions;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.StoreClosedException;
import io.cairn.storage.StoreCursor;
import io.cairn.storage.StoreStatistics;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * One shard of the cluster. This node holds it, or knows who leads it and refuses all requests. The
 * replica is replaced when the shard moves to or from this node, or is rebuilt from a snapshot.
 * This object stays the same. Any thread may call it.
 */
public final class Shard {
  private final int number;
  private final ProcessId self;
  private final CountDownLatch serving;
  private final CommitSignal commits;

  private final LongAdder reads = new LongAdder();
  private final RequestedKeys requestedKeys = new RequestedKeys();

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

  /** Makes a shard that other nodes hold. */
  Shard(int number, ProcessId self, CountDownLatch serving, CommitSignal commits) {
    this.number = number;
    this.self = self;
    this.serving = serving;
    this.commits = commits;
    replica = withoutLog();
  }

  private Replica withoutLog() {
    return new Replica(self, number, ReplicaOptions.withoutWindow(), Start.empty());
  }

  /** True if this node has log and store of the shard. */
  public boolean isHeld() {
    return running != null;
  }

  /**
   * @throws StoreClosedException if this node does not hold the shard, or no longer
   */
  private RunningReplica held() {
    RunningReplica own = running;
    if (own == null) {
      throw new StoreClosedException("this node does not hold shard " + number);
    }
    return own;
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

  void start() {
    held().start();
  }

  boolean isStarted() {
    RunningReplica own = running;
    return own != null && own.isStarted();
  }

  boolean awaitServing(long timeoutMillis) throws InterruptedException {
    return serving.await(timeoutMillis, TimeUnit.MILLISECONDS);
  }

  /** Returns null if this node does not hold the shard. */
  @Nullable ReplicaThread replicaThreadOrNull() {
    RunningReplica own = running;
    return own == null ? null : own.replicaThread;
  }

  public int number() {
    return number;
  }

  /** The id of this node. */
  public int nodeId() {
    return self.nodeId();
  }

  public ReplicaStatus status() {
    return replica.status();
  }

  public PendingTail pendingTail() {
    return replica.pendingTail();
  }

  public ShardClock clock() {
    return replica.clock();
  }

  /** The open transactions over several shards in this shard's log. */
  public OpenTransactions transactions() {
    return replica.transactions();
  }

  /** True if this node holds the shard, and its store has no key. */
  boolean isEmpty() {
    RunningReplica own = running;
    return own != null && own.isEmpty();
  }

  /** Returns null if this node does not hold the shard. */
  public @Nullable KeyValueStore storeOrNull() {
    RunningReplica own = running;
    return own == null ? null : own.store;
  }

  public KeyValueStore store() {
    return held().store;
  }

  /**
   * Returns the shard's log. It is closed if this node no longer holds the shard, which may happen
   * at any time. Then it can still be asked for its state, but not be read.
   *
   * @throws StoreClosedException if this node has never held the shard
   */
  public ReplicaLog log() {
    ReplicaLog own = log;
    return own == null ? held().log : own;
  }

  /** The log and the store for change feeds. Each new replica has a new source. */
  public FeedSource feedSource() {
    return held().feedSource;
  }

  /** Like {@link #feedSource}, but null if this node does not hold the shard. */
  public @Nullable FeedSource feedSourceOrNull() {
    RunningReplica own = running;
    return own == null ? null : own.feedSource;
  }

  /** Returns the signal for each rise of the high watermark. It outlives the replica. */
  public CommitSignal commits() {
    return commits;
  }

  // Reports of the cluster

  /** Passes on a newer version of the metadata, unless it changes only other shards. */
  public synchronized void onMetadata(ClusterMetadata newer) {
    if (newer.version() < metadata.version()) {
      return; // another thread has overtaken the caller
    }
    ClusterMetadata before = told;
    metadata = newer;
    told = newer;
    if (before != null && newer.isSameFor(number, before)) {
      return;
    }
    Input input = new Input.MetadataChanged(newer, System.currentTimeMillis(), System.nanoTime());
    RunningReplica own = running;
    if (own == null) {
      replica.step(input, effect -> {}); // no other thread steps it, and it has nothing to do
    } else if (before != null && before.keyChanges() != newer.keyChanges()) {
      own.report(input); // it may be split or merged, and its writes wait
    } else {
      own.reportNews(input, metadata.shards().size());
    }
  }

  /** Runs the task after the replica has processed all earlier inputs. The task must not block. */
  void whenTaken(Runnable task) {
    held().whenTaken(task);
  }

  /** Returns the first input of a shard that is split from this one, once the replica is free. */
  CompletableFuture<@Nullable Input> inheritance() {
    RunningReplica own = held();
    CompletableFuture<@Nullable Input> inheritance = new CompletableFuture<>();
    own.whenTaken(() -> inheritance.complete(own.replica.inheritance()));
    return inheritance;
  }

  void report(Input input) {
    held().report(input);
  }

  /** See {@link Input.Moving}. */
  public void holdWrites(long epoch) {
    RunningReplica own = running;
    if (own != null) {
      own.reportNow(new Input.Moving(epoch));
    }
  }

  public void onMessage(ProcessId from, PeerMessage message) {
    RunningReplica own = running;
    if (own != null) {
      own.reportNow(new Input.Received(from, message));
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
    RunningReplica own = running;
    if (own != null) {
      own.reportNews(input, metadata.shards().size());
    }
  }

  public void onTick() {
    RunningReplica own = running;
    if (own != null) {
      own.replicaThread.tick();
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

  /** Prevents the log from being trimmed until this pin is closed. */
  public interface LogPin extends AutoCloseable {

    /** Keeps the log for a while longer, even after this pin is closed. */
    void keepForReceiver();

    @Override
    void close();
  }

  public LogPin pinLog() {
    return held().pinLog();
  }

  /** Makes a copy of the store in a directory that does not exist yet. */
  public Copy copyStore(Path directory) {
    return held().copyStore(directory);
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
  RequestedKeys requestedKeys() {
    return requestedKeys;
  }

  /** Returns the number of reads plus the number of operations ever appended to the log. */
  long operations() {
    return reads.sum() + replica.status().logEndOffset();
  }

  /** Returns how long the replica has worked; 0 if this node does not hold the shard. */
  long workedNanos() {
    RunningReplica own = running;
    return own == null ? 0 : own.replicaThread.workedNanos();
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
    call.lane().submit(this, ReadBarrier.committed(epoch, offset, call));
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

  /** Begins a cut; see {@link ReadBarrier.Kind#PAUSE}. */
  public void pause(long cut, PendingPause call) {
    call.lane().submit(this, ReadBarrier.pause(cut, call));
  }

  /** Ends a cut; see {@link ReadBarrier.Kind#RESUME}. */
  public void resume(long cut, PendingRead call) {
    call.lane().submit(this, ReadBarrier.resume(cut, call));
  }

  /** The current problems, one sentence each. */
  public List<String> problems() {
    RunningReplica own = running;
    return own == null ? List.of() : own.problems();
  }

  /**
   * True if another replica may soon lead. Asked when this leader refuses a put because its disk is
   * full.
   */
  public boolean mayHandOver(long nowNanos) {
    RunningReplica own = running;
    return own != null && own.mayHandOver(nowNanos);
  }

  /** True if a sync of the log takes longer than {@code log.slow-sync}. */
  public boolean isDiskStalled() {
    RunningReplica own = running;
    return own != null && own.isDiskStalled();
  }

  /** The time that the running sync of the log has taken so far; 0 if none runs. */
  long syncingMillis() {
    RunningReplica own = running;
    return own == null ? 0 : own.syncingMillis();
  }

  /** The reason why the store accepts no writes, or null. */
  @Nullable String storeProblemOrNull() {
    RunningReplica own = running;
    return own == null ? null : own.storeProblemOrNull();
  }

  /** Returns zeros while the store is closed, which may happen at any time. Reads no data. */
  public StoreStatistics storeStatistics() {
    try {
      return store().statistics();
    } catch (StoreClosedException closed) {
      return new StoreStatistics(0, 0, 0, false, 0);
    }
  }

  /** See {@link KeyValueStore#backlog}. Returns 0 while the store is closed. */
  public int storeBacklog() {
    try {
      return store().backlog();
    } catch (StoreClosedException closed) {
      return 0;
    }
  }

  void maybeFlush() {
    RunningReplica own = running;
    if (own != null) {
      ShardMetadata agreed = metadata.shards().get(number);
      own.maybeFlush(agreed != null && agreed.keys().splitAt() != null);
    }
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
      placeholder.step(
          new Input.MetadataChanged(metadata, System.currentTimeMillis(), System.nanoTime()),
          effect -> {});
      replica = placeholder;
      running = null;
    }
    if (old != null) {
      old.stop();
      old.close();
    }
  }

  // Damage

  /** Returns the damage that the running replica has met, or null. */
  @Nullable String damageOrNull() {
    RunningReplica own = running;
    return own == null ? null : own.damageOrNull();
  }

  /** Reports damage that the log and the store cannot know of, such as in a copy of their files. */
  public void onDamage(KeyValueStore of, RuntimeException damage) {
    RunningReplica own = running;
    if (own != null && own.store == of) {
      own.onDamage(damage);
    }
  }

  /** See {@link Applier#cursorAt}. */
  public CompletableFuture<@Nullable StoreCursor> cursorAt(long offset) {
    return held().cursorAt(offset);
  }

  boolean hasNeverRun() {
    return log == null;
  }

  /** Stops the replica. Returns false if it had already stopped for another reason. */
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
