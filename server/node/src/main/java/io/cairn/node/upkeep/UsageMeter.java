package io.cairn.node.upkeep;

import com.sun.management.OperatingSystemMXBean;
import io.cairn.node.shard.Engines;
import io.cairn.node.shard.ReplicaFeedSource;
import io.cairn.node.shard.Shard;
import io.cairn.replication.core.cluster.NodeUsage;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.placement.Placement.ShardUsage;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.storage.ScanRange;
import io.cairn.storage.StoreClosedException;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures the node's {@link NodeUsage}: the free space of the disk, how busy the processors and
 * the reader threads are, and the size and load of each shard. The cluster splits, merges and moves
 * shards by these figures. {@code PeriodicTasks} measures on one thread, and any thread may read
 * the result.
 *
 * <p>The result has two flags about the node as a whole:
 *
 * <ul>
 *   <li>A node is <i>saturated</i> if its own process uses more than {@link #BUSY} of the CPU time
 *       that it can get. Splitting its heavily loaded shards may then help.
 *   <li>A node is <i>busy</i> if its machine has too little CPU time left to take load from another
 *       node ({@link #canRelieve}). Other processes on the machine count too.
 * </ul>
 *
 * <p>Both flags are also set if reads occupy more than {@link #BUSY} of the reader threads' time,
 * which means that the disk is the limit.
 */
final class UsageMeter {
  private static final Logger LOG = LoggerFactory.getLogger(UsageMeter.class);
  private static final OperatingSystemMXBean SYSTEM =
      ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);

  /**
   * The share of the time above which a resource counts as fully used. It applies to the node's
   * processors and reader threads, and to a shard's replica and applier. Only one thread at a time
   * works for a replica or an applier, so a shard can reach its limit on a node with idle
   * processors.
   */
  private static final double BUSY = 0.7;

  /**
   * A node that replicates many writes can relieve another only if this share of its machine's time
   * is free. Two shards take more time for the same writes than one, and every replica has to do
   * that work.
   */
  private static final double SPARE = 0.5;

  /**
   * The {@linkplain ShardUsage#weight weight} below which a shard is not worth dividing for its
   * load. A weight is the operations per second, plus a surcharge for the time spent reading the
   * store. The same number of writes per second counts as many in {@link #canRelieve}.
   */
  private static final double MIN_LOAD = 1_000;

  private final Engines engines;
  private final int readThreads;
  private volatile LongSupplier readerNanos = () -> 0;
  private final DoubleSupplier machineLoad;
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
  private volatile NodeUsage usage = NodeUsage.UNKNOWN;

  // Only for the thread that measures

  private Map<Integer, Load> loads = Map.of();
  private Map<Integer, EmptyCheck> emptyChecks = Map.of();

  /** The time for which reads occupy the reader threads, in nanoseconds. */
  private Rate readers = Rate.NONE;

  /** The CPU time of this process in nanoseconds, summed over all processors. */
  private Rate processors = Rate.NONE;

  /** The share of the time that all processes of the machine or container use, smoothed. */
  private double machineShare;

  /**
   * The number of samples in {@link #machineShare}, up to {@link Rate#SECONDS}. Each new sample is
   * weighted by one over this number. With a fixed weight the mean would rise slowly from 0, and a
   * node that has just started would seem idle.
   */
  private int machineSamples;

  /**
   * The smoothed CPU share of this process alone. It respects a container's limit of a fraction of
   * a processor.
   */
  private double quotaShare;

  /**
   * How busy a shard is. Each {@link Rate} is the smoothed growth of a counter per second.
   *
   * @param of the replica that was measured
   * @param operations its reads and writes together
   * @param writes the operations that went into its log
   * @param worked nanoseconds in which its replica worked
   * @param applied nanoseconds in which its applier worked
   * @param read nanoseconds in which gets waited for its store
   */
  record Load(
      @Nullable ReplicaStatus of,
      Rate operations,
      Rate writes,
      Rate worked,
      Rate applied,
      Rate read) {
    static final Load NONE = new Load(null, Rate.NONE, Rate.NONE, Rate.NONE, Rate.NONE, Rate.NONE);

    /**
     * Returns the load after another measurement of the counters. The rates start again if the
     * replica is a new one, as after a snapshot: its log end has jumped, but not because of writes.
     */
    Load next(
        ReplicaStatus replica,
        long allOperations,
        long workedNanos,
        long appliedNanos,
        long readNanos,
        long now) {
      Load last = replica.equals(of) ? this : NONE;
      return new Load(
          replica,
          last.operations.next(allOperations, now),
          last.writes.next(replica.logEndOffset(), now),
          last.worked.next(workedNanos, now),
          last.applied.next(appliedNanos, now),
          last.read.next(readNanos, now));
    }

    /** True if the shard's replica or applier works for more than {@link #BUSY} of the time. */
    boolean isAtLimit() {
      return Math.max(worked.perSecond(), applied.perSecond()) > BUSY * 1e9;
    }
  }

  /**
   * The result of checking whether a store is empty.
   *
   * @param appliedOffset the store's applied offset at that time
   * @param isEmpty true if it had no key
   */
  private record EmptyCheck(long appliedOffset, boolean isEmpty) {
    static final EmptyCheck NONE = new EmptyCheck(-1, false);
  }

  /** Measures the disk at once, because the first heartbeat reports its size. */
  UsageMeter(Engines engines, int readThreads) {
    this(engines, readThreads, () -> load(SYSTEM.getCpuLoad()));
  }

  /**
   * @param machineLoad returns the share of the machine's time that was used since the last call
   */
  UsageMeter(Engines engines, int readThreads, DoubleSupplier machineLoad) {
    this.readThreads = readThreads;
    this.machineLoad = machineLoad;
    this.engines = engines;
    publish(false, false, Map.of(), Set.of());
  }

  /** Returns what was measured last. */
  NodeUsage usage() {
    return usage;
  }

  /** Sets the source of the time for which reads have occupied the reader threads so far. */
  void watchReaders(LongSupplier busyNanos) {
    readerNanos = busyNanos;
  }

  /** Runs the task after each {@link #measure}. */
  void onMeasured(Runnable task) {
    listeners.add(task);
  }

  void measure(List<Shard> held, ClusterMetadata metadata) {
    long now = System.nanoTime();
    processors = processors.next(SYSTEM.getProcessCpuTime(), now);
    quotaShare += (load(SYSTEM.getProcessCpuLoad()) - quotaShare) / Rate.SECONDS;
    double ownShare =
        Math.max(
            quotaShare, processors.perSecond() / 1e9 / Runtime.getRuntime().availableProcessors());
    machineSamples = Math.min(Rate.SECONDS, machineSamples + 1);
    machineShare += (machineLoad.getAsDouble() - machineShare) / machineSamples;
    loads = loadsOf(held, now);
    readers = readers.next(readerNanos.getAsLong(), now);
    boolean waitsForDisk = readers.perSecond() / 1e9 > BUSY * readThreads;
    boolean isSaturated = ownShare > BUSY || waitsForDisk;
    Map<Integer, ShardUsage> shards = new HashMap<>();
    Map<Integer, EmptyCheck> newerChecks = new HashMap<>();
    Set<Integer> copied = new HashSet<>();
    Map<Integer, ScanRange> ranges = ranges(metadata);
    for (Shard shard : held) {
      // Notes the shards whose entries a change feed has copied since the last measurement. The
      // cluster does not merge those for a while.
      if (shard.feedSourceOrNull() instanceof ReplicaFeedSource feeds && feeds.takeCopied()) {
        copied.add(shard.number());
      }
      Load load = loads.getOrDefault(shard.number(), Load.NONE);
      EmptyCheck emptyCheck = checkEmpty(shard, load);
      newerChecks.put(shard.number(), emptyCheck);
      long operations = Math.round(load.operations.perSecond());
      long readMillis = Math.round(load.read.perSecond() / 1e6);
      boolean isHeavy = ShardUsage.weight(operations, readMillis) >= MIN_LOAD;
      shards.put(
          shard.number(),
          new ShardUsage(
              bytes(shard, ranges.get(shard.number())),
              operations,
              middleOrNull(shard, isHeavy && (isSaturated || load.isAtLimit())),
              shard.status().highWatermark(),
              emptyCheck.isEmpty,
              readMillis));
    }
    emptyChecks = newerChecks;
    double writes = loads.values().stream().mapToDouble(load -> load.writes.perSecond()).sum();
    boolean isBusy = waitsForDisk || !canRelieve(Math.max(ownShare, machineShare), writes);
    publish(isBusy, isSaturated, shards, copied);
    listeners.forEach(Runnable::run);
  }

  private Map<Integer, Load> loadsOf(List<Shard> held, long now) {
    Map<Integer, Load> newer = new HashMap<>();
    for (Shard shard : held) {
      newer.put(
          shard.number(),
          loads
              .getOrDefault(shard.number(), Load.NONE)
              .next(
                  shard.status(),
                  shard.operations(),
                  shard.workedNanos(),
                  shard.appliedNanos(),
                  shard.readNanos(),
                  now));
    }
    return newer;
  }

  /**
   * True if this machine has the CPU time to take load from another node. Taking over a shard's
   * reads only moves that work here, so a node with few writes may use up to {@link #BUSY} of its
   * machine. A node with many writes must have {@link #SPARE} free.
   */
  static boolean canRelieve(double usedShare, double writesPerSecond) {
    return usedShare <= (writesPerSecond < MIN_LOAD ? BUSY : 1 - SPARE);
  }

  /** Returns a CPU load that the JVM reports, or 0 if the JVM does not know it. */
  private static double load(double figure) {
    return figure > 0 ? figure : 0; // also for NaN
  }

  private static Map<Integer, ScanRange> ranges(ClusterMetadata metadata) {
    List<ShardMetadata> inOrder = metadata.shardsByKey();
    Map<Integer, ScanRange> ranges = new HashMap<>();
    byte[] end = new byte[0];
    for (int i = inOrder.size() - 1; i >= 0; i--) {
      byte[] start = inOrder.get(i).start().toByteArray();
      ranges.put(inOrder.get(i).shard(), new ScanRange(start, end, false, false));
      end = start;
    }
    return ranges;
  }

  private static long bytes(Shard shard, @Nullable ScanRange range) {
    try {
      return range == null ? 0 : shard.store().bytesIn(range);
    } catch (StoreClosedException closed) {
      LOG.debug("Shard {} is not measured: {}", shard.number(), closed.getMessage());
      return 0;
    }
  }

  /**
   * Checks whether the shard's store is empty, if this node leads the shard and it is idle. Reuses
   * the last result until the store changes.
   */
  private EmptyCheck checkEmpty(Shard shard, Load load) {
    ReplicaStatus status = shard.status();
    if (status.role() != ReplicaStatus.Role.LEADER || load.operations.perSecond() >= 1) {
      return EmptyCheck.NONE;
    }
    EmptyCheck before = emptyChecks.getOrDefault(shard.number(), EmptyCheck.NONE);
    long applied = status.appliedOffset();
    return before.appliedOffset == applied ? before : new EmptyCheck(applied, shard.isEmpty());
  }

  /**
   * Looks for the key that halves the shard's requests, at which the shard could be split. Only the
   * leader searches, and only while a split may be of use. The search takes several calls. Returns
   * null while the key is unknown, and {@link Key#EMPTY} if there is none.
   */
  private static @Nullable Key middleOrNull(Shard shard, boolean mayBeOfUse) {
    ReplicaStatus status = shard.status();
    if (mayBeOfUse && status.role() == ReplicaStatus.Role.LEADER) {
      return shard.requestedKeys().look(status.epoch());
    }
    shard.requestedKeys().stop();
    return null;
  }

  /** Measures the disk, and makes the result and the given figures the new {@link #usage}. */
  private void publish(
      boolean busy, boolean saturated, Map<Integer, ShardUsage> shards, Set<Integer> copied) {
    try {
      usage = new NodeUsage(engines.disk(), busy, saturated, shards, copied);
    } catch (IOException failed) {
      LOG.warn("The free space of the disk cannot be measured: {}", failed.toString());
    }
  }
}
