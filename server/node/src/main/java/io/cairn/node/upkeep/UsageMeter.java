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
 */
final class UsageMeter {
  private static final Logger LOG = LoggerFactory.getLogger(UsageMeter.class);
  private static final OperatingSystemMXBean SYSTEM =
      ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);

  /**
   * A node is busy if it uses this share of its processors' or its reader threads' time, and a
   * shard if its replica or its applier works for this share of the time. Only one thread at a time
   * works for each.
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
   * load.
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
   * The number of samples in that mean, so that a node that has just started does not seem idle.
   */
  private int machineSamples;

  /**
   * The smoothed CPU share of this process alone. It respects a container's limit of a fraction of
   * a processor.
   */
  private double quotaShare;

  /**
   * How busy a shard is.
   *
   * @param of the replica that was measured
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

    /** A snapshot makes a new replica whose log end has jumped, which is no load. */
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
    measure(false, false, Map.of(), Set.of());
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
    measure(isBusy, isSaturated, shards, copied);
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
   * True if this machine has the CPU time to take load from another. Reads only move to the new
   * leader, so with few writes it need only not be busy. With many it needs {@link #SPARE}.
   */
  static boolean canRelieve(double usedShare, double writesPerSecond) {
    return usedShare <= (writesPerSecond < MIN_LOAD ? BUSY : 1 - SPARE);
  }

  /** Returns 0 if it is unknown. */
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

  /** Looks for the key that halves the shard's requests, but only if a split may be of use. */
  private static @Nullable Key middleOrNull(Shard shard, boolean mayBeOfUse) {
    ReplicaStatus status = shard.status();
    if (mayBeOfUse && status.role() == ReplicaStatus.Role.LEADER) {
      return shard.requestedKeys().look(status.epoch());
    }
    shard.requestedKeys().stop();
    return null;
  }

  private void measure(
      boolean busy, boolean saturated, Map<Integer, ShardUsage> shards, Set<Integer> copied) {
    try {
      usage = new NodeUsage(engines.disk(), busy, saturated, shards, copied);
    } catch (IOException failed) {
      LOG.warn("The free space of the disk cannot be measured: {}", failed.toString());
    }
  }
}
