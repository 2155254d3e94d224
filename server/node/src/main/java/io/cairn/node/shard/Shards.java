package io.cairn.node.shard;

import com.google.common.util.concurrent.Uninterruptibles;
import io.cairn.node.data.DamagedReplica;
import io.cairn.node.data.NodeStartException;
import io.cairn.node.flow.HeapAccount;
import io.cairn.node.metrics.NodeMetrics;
import io.cairn.node.thread.FailStop;
import io.cairn.node.thread.NodeThread;
import io.cairn.node.thread.Round;
import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.host.MergeSuccessors;
import io.cairn.replication.core.host.ReplicaHistory;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.FormerShards;
import io.cairn.replication.core.metadata.MergedShard;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.storage.ScanRange;
import java.io.IOException;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * All shards of the node. Opens them at startup, routes keys to them, gives them ticks, and closes
 * them. The {@code ReconcilerDriver} and the {@code Repairer} add and delete shards while the node
 * runs.
 *
 * <p>The node <i>knows</i> every shard of the cluster, but <i>holds</i> only those whose log and
 * store it has open. Thread-safe, except where a method names its thread.
 *
 * <p>Deleting a replica must not destroy the last copy of an acknowledged write. So the methods
 * that delete take a <i>successor</i>: a summary of the operations that the shard's other replicas
 * are known to have. Files that may have more than that are <i>set aside</i>, which moves them to a
 * folder where an operator can salvage them.
 */
public final class Shards {

  private static final Logger LOG = LoggerFactory.getLogger(Shards.class);
  private static final int OPENERS = 8;

  /** The unit in which replicas measure time. */
  public static final long TICK_MILLIS = 50;

  /** All shards that this node holds or knows of, by their numbers. */
  private final Map<Integer, Shard> known = new ConcurrentSkipListMap<>();

  /** Written only while shards are opened, and by the cluster's thread. */
  private volatile @Nullable ShardTable table;

  /** Read-locked while a shard is opened or deleted, and write-locked to close them all. */
  private final ReadWriteLock changing = new ReentrantReadWriteLock();

  private volatile boolean stopping;

  /** The reads and writes of all shards up to the last tick. Only for the thread that ticks. */
  private long operationsAtTick;

  private final NodeMetrics metrics;
  private final Engines engines;
  private final FailStop failStop;
  private final HeapAccount heap;
  private final ReplicaRuntime runtime;
  private final ThreadPoolExecutor openers;
  private final DamagedShards damage;
  private final List<Runnable> onTick = new CopyOnWriteArrayList<>();
  private final List<Consumer<Shard>> onHeld = new CopyOnWriteArrayList<>();

  private Shards(
      HeapAccount heap,
      Engines engines,
      FailStop failStop,
      NodeMetrics metrics,
      ReplicaLinks links,
      ProcessId self) {
    this.metrics = metrics;
    this.engines = engines;
    this.failStop = failStop;
    this.heap = heap;
    runtime = new ReplicaRuntime(heap, engines, failStop, metrics, links, self);
    // Each shard has one job in this pool at most.
    openers = NodeThread.pool("cairn-open-%d", OPENERS, failStop);
    damage = new DamagedShards(this, heap.budget().config().cluster() == null);
  }

  /**
   * Opens the shards and recovers their logs. They take part in the cluster once they receive its
   * metadata ({@link ReplicaSlot#onMetadata}).
   *
   * @param self the process that opens them
   * @throws NodeStartException if one of them cannot be opened; the others are closed again
   */
  public static Shards open(
      List<Integer> numbers,
      HeapAccount heap,
      Engines engines,
      FailStop failStop,
      NodeMetrics metrics,
      ReplicaLinks links,
      ProcessId self) {
    Shards shards = new Shards(heap, engines, failStop, metrics, links, self);
    try {
      // The shards that open first must leave enough of the memory budget for the others.
      shards.runtime.budget.expect(numbers.size());
      shards.holdAll(numbers);
      shards.runtime.budget.expect(0);
    } catch (RuntimeException | Error refused) {
      shards.stop(0);
      throw refused;
    }
    shards.runtime.start();
    shards.held().forEach(shard -> shard.slot().held().start());
    // Until the metadata arrives, the table needs some shard that refuses the requests, even if
    // this
    // node holds none.
    shards.shard(0);
    shards.table = ShardTable.unknown(shards.known.values());
    return shards;
  }

  /** Opens the shards in parallel, because most of the time is spent waiting for the disk. */
  private void holdAll(List<Integer> numbers) {
    if (numbers.size() == 1) {
      hold(numbers.getFirst());
      return;
    }
    AtomicReference<@Nullable Throwable> refused = new AtomicReference<>();
    CountDownLatch left = new CountDownLatch(numbers.size());
    Semaphore replays = new Semaphore(StoreWriter.mostAtOnce(heap.budget()));
    for (int number : numbers) {
      replays.acquireUninterruptibly();
      openers.execute(() -> {
        try {
          if (refused.get() == null) {
            hold(number);
          }
        } catch (RuntimeException | Error failed) {
          refused.compareAndSet(null, failed);
        } finally {
          replays.release();
          left.countDown();
        }
      });
    }
    Uninterruptibles.awaitUninterruptibly(left); // because what was opened must be closed
    Throwable first = refused.get();
    if (first instanceof Error error) {
      throw error;
    }
    if (first instanceof RuntimeException exception) {
      throw exception;
    }
  }

  /** Returns a shard. This node need not hold it. */
  Shard shard(int number) {
    return known.computeIfAbsent(number, _ -> new Shard(number, runtime.self, runtime.links));
  }

  /** Opens log and store of a shard. Returns null if they are too damaged for that. */
  private @Nullable RunningReplica openOrNoteDamage(int number) {
    try {
      RunningReplica replica = damage.openPastDamage(number, () -> runtime.open(shard(number)));
      damage.recall(number);
      return replica;
    } catch (NodeStartException refused) {
      if (!damage.explains(number, refused)) {
        throw refused;
      }
      damage.add(
          number,
          String.valueOf(Objects.requireNonNullElse(refused.getCause(), refused).getMessage()));
      closeDamaged(number);
      return null;
    }
  }

  /** Closes a damaged shard if it is open. Its files stay. */
  void closeDamaged(int number) {
    metrics.forget(number);
    shard(number).slot().closeDamaged();
  }

  /** Opens a shard. Afterwards it is held, unless it is damaged. */
  private Shard hold(int number) {
    RunningReplica replica = openOrNoteDamage(number);
    if (replica == null) {
      return shard(number);
    }
    synchronized (known) { // else a shard that is merged meanwhile may be forgotten while it runs
      Shard shard = shard(number);
      shard.slot().hold(replica);
      return shard;
    }
  }

  /**
   * Opens and starts a shard that comes to this node.
   *
   * @param first the replica's first input, or null
   */
  void add(int number, @Nullable Input first) {
    Shard shard = hold(number);
    if (!shard.isHeld()) {
      return;
    }
    if (first != null) {
      shard.slot().held().report(first);
    }
    shard.slot().held().start();
    synchronized (onHeld) {
      onHeld.forEach(listener -> listener.accept(shard));
    }
  }

  /**
   * Closes and deletes a shard that the cluster no longer keeps here, and whose replica has
   * stopped.
   */
  void delete(int number) throws IOException {
    delete(number, ReplicaHistory.of(table().metadata(), number), false);
  }

  /**
   * Closes and deletes a shard. Its files are set aside instead if they may have acknowledged
   * writes that the successor lacks.
   *
   * @param successor what the other nodes are known to have of it
   */
  void delete(int number, ReplicaHistory successor) throws IOException {
    delete(number, successor, successor.mayLackWritesOf(engines.commitMark(number)));
  }

  /**
   * @param isInDoubt true if the successor may lack writes that this replica has acknowledged
   */
  private void delete(int number, ReplicaHistory successor, boolean isInDoubt) throws IOException {
    FormerShards former = table().metadata().former();
    MergedShard merged = former.mergedOrNull(number);
    if (merged != null && isHeld(number) && shard(number).log().lastEpoch() == merged.lastEpoch()) {
      engines.saveMergedHistory(number, shard(number).log(), former);
    }
    // The shard was merged, and the shard that took its keys has since had a leader that may have
    // missed the merge. Unless this replica is empty, it may then have the only copy of those keys.
    boolean isLastCopy =
        MergeSuccessors.of(table().metadata(), number).mayLackKeys()
            && !(isHeld(number) && isEmpty(shard(number).slot().held()));
    shard(number).slot().leave();
    if (isLastCopy || isInDoubt || damage.ofOrNull(number) != null) {
      engines.maybeSetAside(number, isLastCopy ? ReplicaHistory.NONE : successor);
    }
    engines.delete(number);
    damage.onDeleted(number);
    metrics.forget(number);
    forgetMerged(table().metadata());
  }

  private static boolean isEmpty(RunningReplica own) {
    ReplicaStatus status = own.replica.status();
    return status.appliedOffset() == status.logEndOffset() && own.isEmpty();
  }

  /** Returns the newest epoch of a shard that its replica was told of. */
  public long toldEpoch(int number) {
    ShardMetadata told = shard(number).slot().metadata().shards().get(number);
    return told == null ? 0 : told.epoch();
  }

  /** Runs a job that opens or deletes a shard on another thread, unless the node stops first. */
  void inBackground(Runnable job) {
    openers.execute(() -> unlessStopping(job));
  }

  private void unlessStopping(Runnable job) {
    changing.readLock().lock();
    try {
      if (!stopping && !failStop.hasFailed()) {
        job.run();
      }
    } finally {
      changing.readLock().unlock();
    }
  }

  /** Rebuilds the {@link ShardTable} from this metadata, so that requests are routed by it. */
  void route(ClusterMetadata metadata) {
    metadata.shards().forEach((number, agreed) -> shard(number).slot().onKeys(agreed.keys()));
    table = ShardTable.of(metadata, known.values());
    forgetMerged(metadata);
  }

  private void forgetMerged(ClusterMetadata metadata) {
    synchronized (known) {
      known.keySet().removeIf(number -> metadata.isMerged(number) && !isHeld(number));
    }
  }

  boolean isHeld(int number) {
    Shard shard = known.get(number);
    return shard != null && shard.isHeld();
  }

  /**
   * Calls the listener for each shard that this node holds, and for each that it gets later. The
   * listener may be called more than once for the same shard.
   */
  public void whenHeld(Consumer<Shard> listener) {
    onHeld.add(listener);
    held().forEach(listener);
  }

  /** Returns the keys of a shard. */
  public static ScanRange rangeOf(ClusterMetadata metadata, ShardMetadata shard) {
    return rangeOf(new KeySelection.Range(shard.start(), metadata.endOf(shard)));
  }

  public static ScanRange rangeOf(KeySelection.Range keys) {
    return new ScanRange(keys.start().toByteArray(), keys.end().toByteArray(), false, false);
  }

  /**
   * Runs the task every 50 ms, or every 200 ms while the node is idle ({@link IdleTimers}). The
   * task must not block.
   */
  public void onTick(Runnable task) {
    onTick.add(task);
  }

  /** Advances the time of all replicas by this many ticks. Called by one thread. */
  public void tick(int ticks) {
    long operations = 0;
    long held = 0;
    for (Shard shard : known.values()) {
      operations += shard.operations();
      held += shard.isHeld() ? 1 : 0;
    }
    heap.onShards(held);
    if (operations != operationsAtTick) { // most reads bypass the replicas, but are activity too
      operationsAtTick = operations;
      rest().disturb();
    }
    runtime.onTick();
    Round.run(() -> {
      for (Shard shard : known.values()) {
        for (int i = 0; i < ticks; i++) {
          shard.onTick();
        }
      }
    });
    onTick.forEach(Runnable::run);
  }

  public HeapAccount heap() {
    return heap;
  }

  /** Returns the timers that slow down while the node is idle. */
  public IdleTimers rest() {
    return runtime.rest;
  }

  /** Returns null unless this node holds the shard. */
  public @Nullable ReplicaLog logOrNull(int number) {
    Shard shard = openOrNull(number);
    return shard != null && shard.isHeld() ? shard.log() : null;
  }

  public DamagedShards damage() {
    return damage;
  }

  public FailStop failStop() {
    return failStop;
  }

  public Engines engines() {
    return engines;
  }

  /**
   * Reopens a shard that stopped because it had to be copied from another node. Until then, the
   * shard refuses all requests. If the disk is full, this method throws, and may be called again.
   *
   * @param received true if a received snapshot replaces the shard's log and store
   */
  public void reopen(int number, boolean received) {
    Shard shard = Invariant.checkPresent(known.get(number), "a shard that is reopened");
    unlessStopping(() -> {
      shard.slot().stop();
      shard.slot().close();
      if (received) {
        damage.onReplaced(number);
      }
      RunningReplica next = openOrNoteDamage(number);
      if (next != null) {
        shard.slot().replace(next);
      }
      if (received) {
        metrics.shard(number).snapshotReceived();
      }
    });
  }

  /**
   * Deletes the store of a replica that has stopped to be copied, to make room for the copy.
   * Returns false instead if the replica may have acknowledged a write that the successor lacks.
   */
  public boolean deleteStore(int number, ReplicaHistory successor) throws IOException {
    changing.readLock().lock();
    try {
      if (stopping || failStop.hasFailed()) {
        throw new IOException("the node is stopping");
      }
      shard(number).slot().stop();
      shard(number).slot().close();
      // An undamaged replica has compared its log with the leader's, and saved what was not
      // committed. So its files are examined only if its committed offset casts doubt on the
      // successor.
      boolean isSound = damage.ofOrNull(number) == null;
      if ((!isSound || successor.mayLackWritesOf(engines.commitMark(number)))
          && !engines.isPartOf(number, successor)) {
        return false;
      }
      LOG.warn("Shard {}: its old store is deleted, because the copy needs the space", number);
      boolean isNoted = !isSound || damage.note(number, DamagedReplica.STORE_DELETED);
      engines.deleteStore(number);
      // The note says that the store was deleted on purpose; without it, a restart would blame the
      // disk. If there was no room for the note before the deletion, there should be now.
      if (!isNoted) {
        damage.note(number, DamagedReplica.STORE_DELETED);
      }
      return true;
    } finally {
      changing.readLock().unlock();
    }
  }

  /**
   * Called when a stopped shard has a complete copy, which replaces its files when it is opened.
   */
  void onCopied(int number) {
    // The copy may be newer than this node's metadata. A replica that is opened for the first time
    // would take that as proof of divergence, so the next opening must not count as the first.
    shard(number).slot().countOpening();
    damage.onReplaced(number);
    metrics.shard(number).snapshotReceived();
  }

  /** The cluster's shards as they are now. Use the same table for the whole of a request. */
  public ShardTable table() {
    return Invariant.checkPresent(table, "the shards are open");
  }

  /** The shards that the cluster has. While that is unknown, the shards in the data directory. */
  public List<Shard> all() {
    return table().all();
  }

  /** A live view of the shards that this node holds or knows of. */
  public Collection<Shard> known() {
    return Collections.unmodifiableCollection(known.values());
  }

  /** The shards that this node holds. */
  public List<Shard> held() {
    return known.values().stream().filter(Shard::isHeld).toList();
  }

  /** Returns a shard that this node holds or knows of, or null. */
  public @Nullable Shard openOrNull(int number) {
    return known.get(number);
  }

  /** The numbers of the shards that have data on this node but never existed in the cluster. */
  public List<Integer> unserved() {
    List<Shard> served = all();
    ClusterMetadata metadata = table().metadata();
    return held().stream()
        .filter(shard -> !served.contains(shard) && shard.log().lastEpoch() > 0)
        .filter(shard -> !metadata.isMerged(shard.number()))
        .map(Shard::number)
        .toList();
  }

  /** The shard of a key. */
  public Shard of(byte[] key) {
    return table().of(key);
  }

  /** The shard of a key that is a slice of an array. */
  public Shard of(byte[] array, int position, int length) {
    return table().of(array, position, length);
  }

  /** Stops shards on which no periodic tasks work. */
  public void stop(long timeoutMillis) {
    stop(timeoutMillis, () -> {}, () -> {});
  }

  /**
   * Waits until the stores have applied their logs, at most for the timeout. Then ends all threads,
   * and closes logs and stores. After a failure, it does not wait.
   *
   * @param endTasks runs when no more ticks are needed, before any replica stops
   * @param awaitTasks runs when all stores are closed, before the resources that they share
   */
  public void stop(long timeoutMillis, Runnable endTasks, Runnable awaitTasks) {
    ShardWaits.awaitApplied(this, timeoutMillis);
    stopping = true;
    endTasks.run();
    runtime.stopCatchUp();
    openers.shutdown();
    changing.writeLock().lock();
    try {
      known.values().forEach(shard -> shard.slot().stop());
      runtime.close();
      known.values().forEach(shard -> shard.slot().close());
      if (!failStop.hasFailed()) { // else a store may have stayed open
        awaitTasks.run();
      }
      engines.close();
    } finally {
      changing.writeLock().unlock();
    }
  }
}
