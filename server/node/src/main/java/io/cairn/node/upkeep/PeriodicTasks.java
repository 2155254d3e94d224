package io.cairn.node.upkeep;

import io.cairn.node.config.NodeConfig;
import io.cairn.node.data.DataDirectory;
import io.cairn.node.flow.FileBudget;
import io.cairn.node.flow.HeapBudget;
import io.cairn.node.flow.SlowCursors;
import io.cairn.node.flow.WriteMemory;
import io.cairn.node.shard.Shard;
import io.cairn.node.shard.Shards;
import io.cairn.node.thread.NodeThread;
import io.cairn.node.thread.Ticker;
import io.cairn.replication.core.cluster.NodeUsage;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.StoreClosedException;
import io.cairn.storage.StoreException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the node's periodic tasks for its shards and its disk, such as ticks, flushes and the scrub,
 * and keeps their latest results. {@link #table} lists the tasks with their threads and periods.
 * Most run less often while the node is idle, which is called <i>at rest</i>. Any thread may read
 * the results.
 */
public final class PeriodicTasks {
  /**
   * The threads, named {@code cairn-flush} and so on. The tasks of one thread delay each other, so
   * {@code TICK}, {@code WATCHDOG} and {@code DISK} get none that may wait for the disk.
   */
  private enum On {
    FLUSH,
    DAMAGE,
    WATCHDOG,
    TICK,
    USAGE,
    CURSORS,
    UPKEEP,
    RECLAIM,
    PROBE,
    DISK,
    SCRUB
  }

  /**
   * @param pauseMillis before each run; 0 if the task is turned off
   * @param pausesAtRest the number of pauses before each run while the node rests
   */
  private record Task(On thread, long pauseMillis, int pausesAtRest, Runnable task) {}

  private static final Logger LOG = LoggerFactory.getLogger(PeriodicTasks.class);
  private static final int TICKS_AT_REST = 4;
  private static final long LATE_EXPIRY_MILLIS = 30_000;
  private static final long LONGEST_START_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final Shards shards;
  private final HeapBudget heap;
  private final UsageMeter meter;
  private final DiskMonitor disk;
  private final DiskProbe probe;
  private final Scrub scrub;
  private final FileBudget files = FileBudget.ofThisProcess();
  private final KeyCounts keyCounts = new KeyCounts(System::nanoTime);
  private final Reclaimer reclaimer = new Reclaimer(System::nanoTime);
  private final Map<On, NodeThread> threads = new ConcurrentHashMap<>();
  private final List<Task> periodicTasks;

  /** True while the node starts, which delays compactions; see {@link #reclaim}. */
  private volatile BooleanSupplier isStarting = () -> false;

  public PeriodicTasks(
      Shards shards, DataDirectory directory, NodeConfig config, long writeMemoryBytes) {
    this.shards = shards;
    heap = HeapBudget.ofThisProcess(config);
    meter = new UsageMeter(shards.engines(), config.storage().readThreads());
    disk = new DiskMonitor(shards.known(), shards.engines(), directory, config);
    probe = new DiskProbe(directory.path(), disk::folders);
    scrub = new Scrub(shards, directory.shards(), config.storage());
    periodicTasks = table(config, directory, new WriteMemory(writeMemoryBytes));
  }

  private List<Task> table(NodeConfig config, DataDirectory directory, WriteMemory memory) {
    Flusher flusher = new Flusher();
    SlowCursors cursors = new SlowCursors(config.log().diskReserveBytes(), System::nanoTime);
    long watchMillis = Math.max(10, config.log().slowSyncMillis() / 4);
    long scrubMillis = config.storage().scrubEveryMillis() > 0 ? Scrub.LOOK_MILLIS : 0;
    return List.of(
        new Task(On.FLUSH, 200, 25, () -> stayAwakeIf(shards.engines().deleteMore())),
        new Task(On.FLUSH, 200, 5, () -> flusher.maybeFlush(shards.known())),
        new Task(On.FLUSH, 200, 25, () -> memory.maybeFlush(stores())),
        new Task(On.DAMAGE, 200, 5, shards.damage()::collect),
        new Task(On.DAMAGE, 100, 10, () -> shards.engines().saveMarks(shards.known())),
        new Task(On.WATCHDOG, watchMillis, 4, disk::checkSyncs),
        new Task(On.USAGE, 1_000, 3, this::measure),
        new Task(
            On.CURSORS, SlowCursors.CHECK_MILLIS, 15, () -> cursors.check(stores(), freeBytes())),
        new Task(On.CURSORS, 200, 15, this::closeIdleFiles),
        new Task(On.UPKEEP, 500, 10, () -> keyCounts.update(shards.held())),
        new Task(On.UPKEEP, 5_000, 1, disk::checkInodes),
        new Task(On.UPKEEP, 5_000, 1, directory.setAside()::refresh),
        new Task(On.UPKEEP, 5_000, 1, directory.doubts()::refresh),
        new Task(On.UPKEEP, 5_000, 1, () -> files.check(stores())),
        new Task(On.UPKEEP, 15_000, 1, this::adaptStores),
        new Task(On.RECLAIM, 1_000, 5, this::reclaim),
        new Task(On.PROBE, DiskMonitor.PROBE_MILLIS, 1, probe::run),
        new Task(On.SCRUB, scrubMillis, 5, scrub::scrubDue));
  }

  private void measure() {
    meter.measure(shards.held(), shards.table().metadata());
    stayAwakeIf(!usage().copied().isEmpty());
  }

  /**
   * Adapts the options of all stores. This is a task of its own, because a store's turn with the
   * {@link Reclaimer} can be hours away.
   */
  private void adaptStores() {
    for (KeyValueStore store : stores()) {
      try {
        store.adapt(freeBytes() / 2, freeBytes() >= usage().disk().totalBytes() / 2);
      } catch (StoreClosedException | StoreException failed) {
        LOG.debug("A store keeps its options for now: {}", failed.getMessage());
      }
    }
  }

  private void closeIdleFiles() {
    for (KeyValueStore store : stores()) {
      try {
        store.closeIdleFiles();
      } catch (StoreClosedException | StoreException failed) {
        LOG.debug("A store keeps its open files for now: {}", failed.getMessage());
      }
    }
  }

  /** Compactions would slow down the start, so they wait for it, unless the disk needs them. */
  private void reclaim() {
    boolean isShort = shards.held().stream().anyMatch(shard -> shard.log().isShortOfSpace());
    if (!isShort && isStarting.getAsBoolean()) {
      return;
    }
    isStarting = () -> false;
    shards.engines().holdCompactions(false);
    stayAwakeIf(reclaimer.takeTurns(stores(), freeBytes(), isShort));
  }

  private void stayAwakeIf(boolean hasWork) {
    if (hasWork) {
      shards.rest().disturb();
    }
  }

  private List<KeyValueStore> stores() {
    return shards.known().stream().map(Shard::storeOrNull).filter(Objects::nonNull).toList();
  }

  private long freeBytes() {
    return usage().disk().freeBytes();
  }

  /**
   * Starts all tasks but the scrub.
   *
   * @param hasJoined true once the node can serve calls
   */
  public void start(BooleanSupplier hasJoined) {
    long began = System.nanoTime();
    isStarting = () -> !hasJoined.getAsBoolean() && System.nanoTime() - began < LONGEST_START_NANOS;
    EnumSet.complementOf(EnumSet.of(On.SCRUB)).forEach(this::schedule);
    shards.rest().every(thread(On.TICK), Shards.TICK_MILLIS, TICKS_AT_REST, shards::tick);
    new Ticker(thread(On.DISK), Shards.TICK_MILLIS, ticks -> disk.judge(probe.waitMillis(), ticks))
        .wake();
    thread(On.UPKEEP).execute(() -> files.check(stores()));
    thread(On.UPKEEP).execute(() -> keyCounts.update(shards.held()));
  }

  public void startScrub() {
    schedule(On.SCRUB);
  }

  private void schedule(On on) {
    for (Task task : periodicTasks) {
      if (task.thread == on && task.pauseMillis > 0) {
        shards
            .rest()
            .every(thread(on), task.pauseMillis, task.pausesAtRest, pauses -> task.task.run());
      }
    }
  }

  private NodeThread thread(On on) {
    String name = "cairn-" + on.name().toLowerCase(Locale.ROOT);
    return threads.computeIfAbsent(on, _ -> new NodeThread(name, shards.failStop()));
  }

  /** Returns the free space and the sizes of the shards, at most some seconds old. */
  public NodeUsage usage() {
    return meter.usage();
  }

  /** Runs the task each time that the {@link #usage} was measured, every 1 to 3 s. */
  public void onMeasured(Runnable task) {
    meter.onMeasured(task);
  }

  /** Sets the source of the time for which reads have occupied the reader threads so far. */
  public void watchReaders(LongSupplier busyNanos) {
    meter.watchReaders(busyNanos);
  }

  /** Returns the last estimate of the number of keys in a shard's store. Reads no data. */
  public long estimatedKeys(int shard) {
    return keyCounts.of(shard);
  }

  public FileBudget files() {
    return files;
  }

  public DiskMonitor disk() {
    return disk;
  }

  /** The present problems of the disk and of the shards, one sentence for each cause. */
  public List<String> problems() {
    List<String> problems = new ArrayList<>(disk.problems());
    Optional.ofNullable(files.problemOrNull()).ifPresent(problems::add);
    Optional.ofNullable(heap.problemOrNull(shards.held().size())).ifPresent(problems::add);
    shards.held().forEach(shard -> problems.addAll(shard.problems()));
    if (shards.held().stream().anyMatch(shard -> shard.expiryLateMillis() > LATE_EXPIRY_MILLIS)) {
      problems.add(
          "Expired keys are deleted more than 30 s late. Reads do not show them, but watches"
              + " report them late, and puts with a time to live may be slowed down.");
    }
    return problems;
  }

  /** True if the process lacks the open files or the heap for another shard. */
  public boolean isFull() {
    return files.problemOrNull() != null || heap.problemOrNull(shards.held().size() + 1) != null;
  }

  public void stopScrub() {
    scrub.cancel();
    thread(On.SCRUB).close();
  }

  /** {@linkplain Shards#stop Stops the shards}, and the tasks that work on them. */
  public void stopWithShards(long timeoutMillis) {
    NodeThread reclaiming = thread(On.RECLAIM);
    shards.stop(
        timeoutMillis,
        () -> {
          EnumSet.complementOf(EnumSet.of(On.RECLAIM, On.PROBE, On.DISK, On.SCRUB))
              .forEach(on -> thread(on).close());
          reclaiming.shutdown(); // only closing its store ends its work early
        },
        reclaiming::close);
  }

  /** Comes last, because a stop that hangs asks whether the disk is sick. May wait for the disk. */
  public void stopDiskWatch() {
    thread(On.PROBE).close();
    probe.close();
    thread(On.DISK).close();
  }
}
