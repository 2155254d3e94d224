package io.cairn.node.shard;

import com.google.common.util.concurrent.Uninterruptibles;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.data.NodeStartException;
import io.cairn.node.metrics.NodeMetrics;
import io.cairn.node.thread.FailStop;
import io.cairn.node.thread.NodeThread;
import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.NodeBudget;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.ScanRange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * All shards of the node, and the threads that serve all of them: they deliver ticks, flush the
 * stores, and watch the disks.
 */
public final class Shards {
  private static final Logger LOG = LoggerFactory.getLogger(Shards.class);
  private static final long START_TIMEOUT_MILLIS = 60_000;
  private static final long FLUSH_CHECK_MILLIS = 200;
  private static final long DAMAGE_CHECK_MILLIS = 200;
  private static final long STOP_CHECK_MILLIS = 10;
  private static final long MEASURE_MILLIS = 1_000;
  private static final long COUNT_MILLIS = 500;
  private static final long INODES_MILLIS = 5_000;
  private static final int OPENERS = 8;

  /** The unit in which replicas measure time. */
  public static final long TICK_MILLIS = 50;

  /** All shards that this node holds or knows of, by their numbers. */
  private final Map<Integer, Shard> open = new ConcurrentSkipListMap<>();

  /** Written only while shards are opened, and by the cluster's thread. */
  private volatile @Nullable ShardTable table;

  /** Read-locked while a shard is opened or deleted, and write-locked to close them all. */
  private final ReadWriteLock changing = new ReentrantReadWriteLock();

  private volatile boolean stopping;

  private final ProcessId self;
  private final IntFunction<RunningReplica> reopen;
  private final NodeMetrics metrics;
  private final Engines engines;
  private final FailStop failStop;
  private final NodeThread catchUp;

  /** Numbers of the shards whose last flush failed. Used only by the flusher. */
  private final Set<Integer> unflushable = new HashSet<>();

  private final List<NodeThread> tickers = new ArrayList<>();
  private final LogWriter logs;

  private final HeapBudget heap;
  private final NodeBudget budget;
  private final Appliers appliers;
  private final ThreadPoolExecutor helpers;
  private final ThreadPoolExecutor openers;
  private final UsageMeter meter;
  private final DiskWatch disk;
  private final FileBudget files = FileBudget.ofThisProcess();
  private final KeyCounts keyCounts = new KeyCounts(System::nanoTime);

  /** Not among the tickers, because only closing a store ends its work early. */
  private final NodeThread reclaiming;

  private final Damage damage;
  private final List<Runnable> onTick = new CopyOnWriteArrayList<>();
  private final List<Consumer<Shard>> onHeld = new CopyOnWriteArrayList<>();

  private final Map<Integer, CountDownLatch> serving = new ConcurrentHashMap<>();

  /** The commit signals by shard number. A shard keeps its signal when it is reopened. */
  private final Map<Integer, CommitSignal> commits = new ConcurrentHashMap<>();

  /** The number of times that each shard was opened. */
  private final Map<Integer, Integer> opened = new ConcurrentHashMap<>();

  private Shards(
      NodeConfig config,
      Engines engines,
      FailStop failStop,
      NodeMetrics metrics,
      ReplicaLinks links,
      ProcessId self) {
    this.self = self;
    heap = HeapBudget.ofThisProcess(config);
    budget = new NodeBudget(heap.replicas());
    appliers = new Appliers(failStop, heap, engines::onApplied);
    helpers =
        pool(
            "cairn-replicas-%d", Math.max(2, Runtime.getRuntime().availableProcessors()), failStop);
    reopen =
        number -> {
          RunningReplica.Surroundings around =
              new RunningReplica.Surroundings(
                  self.nodeId(),
                  number,
                  budget().open(),
                  opened.merge(number, 1, Integer::sum) - 1,
                  config,
                  engines,
                  failStop,
                  logs(),
                  appliers,
                  helpers,
                  metrics.shard(number),
                  links,
                  catchUp(),
                  commits.computeIfAbsent(number, unused -> new CommitSignal()),
                  () -> latch(number).countDown());
          return ShardOpener.open(around, self);
        };
    this.metrics = metrics;
    this.engines = engines;
    this.failStop = failStop;
    logs = new LogWriter(engines, failStop);
    catchUp = new NodeThread("cairn-catch-up", failStop);
    openers = pool("cairn-open-%d", OPENERS, failStop);
    meter = new UsageMeter(engines);
    disk = new DiskWatch(open.values(), engines);
    reclaiming = new NodeThread("cairn-reclaim", failStop);
    damage = new Damage(this, config.cluster() == null);
  }

  /** Returns threads that end when they have no work. Each shard has one job in it at most. */
  private static ThreadPoolExecutor pool(String name, int threads, FailStop failStop) {
    ThreadPoolExecutor pool =
        new ThreadPoolExecutor(
            threads,
            threads,
            10,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            NodeThread.factory(name, failStop),
            new ThreadPoolExecutor.DiscardPolicy());
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }

  /**
   * Opens the shards and recovers their logs. They take part in the cluster once they receive its
   * metadata ({@link Shard#onMetadata}).
   *
   * @param self the process that opens them
   * @throws NodeStartException if one of them cannot be opened; the others are closed again
   */
  public static Shards open(
      List<Integer> numbers,
      NodeConfig config,
      Engines engines,
      FailStop failStop,
      NodeMetrics metrics,
      ReplicaLinks links,
      ProcessId self) {
    Shards shards = new Shards(config, engines, failStop, metrics, links, self);
    try {
      shards.budget.expect(numbers.size());
      shards.holdAll(numbers);
      shards.budget.expect(0);
    } catch (RuntimeException | Error refused) {
      shards.stop(0);
      throw refused;
    }
    shards.logs.start();
    shards.held().forEach(Shard::start);
    shards.shard(0); // refuses requests if this node holds nothing
    shards.table = ShardTable.unknown(shards.open.values());
    shards.startTickers(config);
    return shards;
  }

  private void startTickers(NodeConfig config) {
    WriteMemory memory = new WriteMemory(config.storage().writeMemoryBytes());
    every("cairn-flush", FLUSH_CHECK_MILLIS, this::maybeFlush)
        .every(FLUSH_CHECK_MILLIS, () -> memory.maybeFlush(stores()));
    every("cairn-damage", DAMAGE_CHECK_MILLIS, damage::collect);
    long watchMillis = Math.max(10, config.log().slowSyncMillis() / 4);
    every("cairn-watchdog", watchMillis, disk::checkSyncs);
    every(
        "cairn-tick",
        TICK_MILLIS,
        () -> {
          appliers.onTick();
          open.values().forEach(Shard::onTick);
          onTick.forEach(Runnable::run);
        });
    every("cairn-usage", MEASURE_MILLIS, () -> meter.measure(held(), table().metadata()));
    NodeThread upkeep = every("cairn-upkeep", COUNT_MILLIS, () -> keyCounts.update(held()));
    upkeep.every(INODES_MILLIS, disk::checkInodes);
    upkeep.every(INODES_MILLIS, () -> files.check(stores()));
    upkeep.execute(() -> files.check(stores()));
    upkeep.execute(() -> keyCounts.update(held()));
    Reclaimer reclaimer = new Reclaimer();
    reclaiming.every(
        MEASURE_MILLIS, () -> reclaimer.maybeReclaim(held(), usage().disk().freeBytes()));
  }

  private NodeThread every(String name, long pauseMillis, Runnable task) {
    NodeThread thread = new NodeThread(name, failStop);
    tickers.add(thread);
    thread.every(pauseMillis, task);
    return thread;
  }

  /** Opens the shards in parallel, because most of the time is spent waiting for the disk. */
  private void holdAll(List<Integer> numbers) {
    if (numbers.size() == 1) {
      hold(numbers.get(0));
      return;
    }
    AtomicReference<@Nullable Throwable> refused = new AtomicReference<>();
    CountDownLatch left = new CountDownLatch(numbers.size());
    Semaphore replays = new Semaphore(heap.storeWriters());
    for (int number : numbers) {
      replays.acquireUninterruptibly();
      openers.execute(
          () -> {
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

  private CountDownLatch latch(int number) {
    return serving.computeIfAbsent(number, unused -> new CountDownLatch(1));
  }

  /** Returns a shard. This node need not hold it. */
  Shard shard(int number) {
    return open.computeIfAbsent(
        number,
        unused ->
            new Shard(
                number,
                self,
                latch(number),
                commits.computeIfAbsent(number, alsoUnused -> new CommitSignal())));
  }

  /** Opens log and store of a shard. Returns null if they are too damaged for that. */
  private @Nullable RunningReplica openOrNoteDamage(int number) {
    try {
      RunningReplica replica = damage.openPastDamage(number, reopen);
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
    shard(number).closeDamaged();
  }

  /** Opens a shard. Afterwards it is held, unless it is damaged. */
  private Shard hold(int number) {
    RunningReplica replica = openOrNoteDamage(number);
    if (replica == null) {
      return shard(number);
    }
    synchronized (open) { // else a shard that is merged meanwhile may be forgotten while it runs
      Shard shard = shard(number);
      shard.hold(replica);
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
      shard.report(first);
    }
    shard.start();
    synchronized (onHeld) {
      onHeld.forEach(listener -> listener.accept(shard));
    }
  }

  /** Closes and deletes a shard whose replica has withdrawn, or was stopped as damaged. */
  void delete(int number) throws IOException {
    shard(number).leave();
    engines.delete(number);
    damage.onDeleted(number);
    metrics.forget(number);
    forgetMerged(table().metadata());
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
    metadata.shards().forEach((number, agreed) -> shard(number).onKeys(agreed.keys()));
    table = ShardTable.of(metadata, open.values());
    forgetMerged(metadata);
  }

  private void forgetMerged(ClusterMetadata metadata) {
    synchronized (open) {
      for (Map<Integer, ?> byShard : List.<Map<Integer, ?>>of(serving, commits, opened, open)) {
        byShard.keySet().removeIf(number -> metadata.isMerged(number) && !isHeld(number));
      }
    }
  }

  boolean isHeld(int number) {
    Shard shard = open.get(number);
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

  /** Returns the free space and the sizes of the shards, at most some seconds old. */
  public Usage usage() {
    return meter.usage();
  }

  /** Returns the last estimate of the number of keys in a shard's store. Reads no data. */
  public long estimatedKeys(int shard) {
    return keyCounts.of(shard);
  }

  /** The present problems of the disk and of the shards, one sentence for each cause. */
  public List<String> problems() {
    List<String> problems = new ArrayList<>(disk.problems());
    Optional.ofNullable(files.problemOrNull()).ifPresent(problems::add);
    Optional.ofNullable(heap.problemOrNull(held().size())).ifPresent(problems::add);
    held().forEach(shard -> problems.addAll(shard.problems()));
    return problems;
  }

  /** True if the process lacks the open files or the heap for another shard. */
  public boolean isFull() {
    return files.problemOrNull() != null || heap.problemOrNull(held().size() + 1) != null;
  }

  /** Runs the task each time that the {@link #usage} was measured, about once a second. */
  public void onMeasured(Runnable task) {
    meter.onMeasured(task);
  }

  /** Returns the keys of a shard. */
  public static ScanRange rangeOf(ClusterMetadata metadata, ShardMetadata shard) {
    return new ScanRange(
        shard.start().toByteArray(), metadata.endOf(shard).toByteArray(), false, false);
  }

  /** Runs the task with each tick, every 50 ms. The task must not block. */
  public void onTick(Runnable task) {
    onTick.add(task);
  }

  public DiskWatch disk() {
    return disk;
  }

  public Damage damage() {
    return damage;
  }

  public FailStop failStop() {
    return failStop;
  }

  Engines engines() {
    return engines;
  }

  private LogWriter logs() {
    return logs;
  }

  private NodeBudget budget() {
    return budget;
  }

  private NodeThread catchUp() {
    return catchUp;
  }

  /**
   * Waits until this node leads all shards and accepts requests for them.
   *
   * @param checkDisk called while that takes long; throws if the disk is the cause
   */
  public void awaitServing(Runnable checkDisk) {
    held().forEach(shard -> awaitServing(shard, checkDisk));
  }

  private void awaitServing(Shard shard, Runnable checkDisk) {
    long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(START_TIMEOUT_MILLIS);
    try {
      // A shard that was merged just before a crash still has its folder, and never serves again.
      for (int looks = 1; !shard.awaitServing(50) && all().contains(shard); looks++) {
        if (looks % 10 == 0) {
          checkDisk.run();
        }
        FailStop.Failure failure = failStop.failureOrNull();
        if (failure != null) {
          throw new NodeStartException(failure.reason(), failure.cause());
        }
        if (System.nanoTime() > deadline) {
          throw new NodeStartException(
              "Shard "
                  + shard.number()
                  + " could not write to its log and store within "
                  + START_TIMEOUT_MILLIS / 1000
                  + " s: "
                  + String.join(" ", problems()));
        }
      }
    } catch (InterruptedException interrupted) {
      throw NodeStartException.interrupted(interrupted);
    }
  }

  /**
   * Reopens a shard that stopped because it had to be copied from another node. Until then, the
   * shard refuses all requests. If the disk is full, this method throws, and may be called again.
   *
   * @param received true if a received snapshot replaces the shard's log and store
   */
  public void reopen(int number, boolean received) {
    Shard shard = Invariant.checkPresent(open.get(number), "a shard that is reopened");
    unlessStopping(
        () -> {
          shard.stop();
          shard.close();
          if (received) {
            damage.onReplaced(number);
          }
          RunningReplica next = openOrNoteDamage(number);
          if (next != null) {
            shard.replace(next);
          }
          if (received) {
            metrics.shard(number).snapshotReceived();
          }
        });
  }

  /**
   * Called when a stopped shard has a complete copy, which replaces its files when it is opened.
   */
  void onCopied(int number) {
    damage.onReplaced(number);
    metrics.shard(number).snapshotReceived();
  }

  private void maybeFlush() {
    engines.deleteMore();
    for (Shard shard : open.values()) {
      try {
        shard.maybeFlush();
        if (unflushable.remove(shard.number())) {
          LOG.info("Shard {}: its store is flushed again", shard.number());
        }
      } catch (RuntimeException failed) {
        // Nothing is lost, because the log has the data. The applier gets the same error and
        // decides if the node must stop.
        if (unflushable.add(shard.number())) {
          LOG.warn(
              "Shard {}: its store cannot be flushed: {}", shard.number(), failed.getMessage());
        }
      }
    }
  }

  /** The cluster's shards as they are now. Use the same table for the whole of a request. */
  public ShardTable table() {
    return Invariant.checkPresent(table, "the shards are open");
  }

  /** The shards that the cluster has. While that is unknown, the shards in the data directory. */
  public List<Shard> all() {
    return table().all();
  }

  /** The shards that this node holds. */
  public List<Shard> held() {
    return open.values().stream().filter(Shard::isHeld).toList();
  }

  private List<KeyValueStore> stores() {
    return open.values().stream().map(Shard::storeOrNull).filter(Objects::nonNull).toList();
  }

  /** Returns a shard that this node holds or knows of, or null. */
  public @Nullable Shard openOrNull(int number) {
    return open.get(number);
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

  /**
   * Waits until the stores have applied their logs, at most for the timeout. Then ends all threads,
   * and closes logs and stores. After a failure, it does not wait.
   */
  public void stop(long timeoutMillis) {
    awaitApplied(timeoutMillis);
    stopping = true;
    tickers.forEach(NodeThread::close);
    reclaiming.shutdown();
    catchUp.shutdown();
    openers.shutdown();
    changing.writeLock().lock();
    try {
      open.values().forEach(Shard::stop);
      helpers.shutdown();
      appliers.close();
      logs.close();
      open.values().forEach(Shard::close);
      if (!failStop.hasFailed()) { // else a store may have stayed open
        reclaiming.close();
      }
      engines.close();
    } finally {
      changing.writeLock().unlock();
    }
  }

  /**
   * Waits until the stores have applied their logs. Records that are not applied within the timeout
   * are replayed at the next start.
   */
  private void awaitApplied(long timeoutMillis) {
    List<Shard> waitedFor = open.values().stream().filter(Shard::isStarted).toList();
    CountDownLatch applied = new CountDownLatch(waitedFor.size());
    ReplyLane lane = new ReplyLane(0, Runnable::run, () -> false);
    for (Shard shard : waitedFor) {
      shard.whenApplied(
          new PendingRead(lane, System.nanoTime()) {
            @Override
            protected void onReadable() {
              applied.countDown();
            }

            @Override
            protected void onRefused(WriteResult.Refusal reason) {
              applied.countDown();
            }
          });
    }
    long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
    try {
      while (!failStop.hasFailed() && deadline - System.nanoTime() > 0) {
        if (applied.await(STOP_CHECK_MILLIS, TimeUnit.MILLISECONDS)) {
          return;
        }
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
