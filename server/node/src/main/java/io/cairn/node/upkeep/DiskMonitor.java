package io.cairn.node.upkeep;

import io.cairn.node.config.NodeConfig;
import io.cairn.node.data.DataDirectory;
import io.cairn.node.shard.Engines;
import io.cairn.node.shard.Shard;
import io.cairn.node.shard.Shards;
import io.cairn.replication.core.log.LogSpace;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.DiskHealth;
import io.cairn.replication.core.metadata.IsrChange.AlterIsr;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.StoreClosedException;
import io.cairn.storage.StoreStatistics;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects that the node's disk is slow, hung, full or out of inodes, and describes that for the log
 * and the status. All shards share the disk, so each of its problems is reported once.
 *
 * <p>{@code PeriodicTasks} calls the checks, and any thread may ask for the results. There are
 * three kinds of slowness:
 *
 * <ul>
 *   <li>A shard is <i>stalled</i> while one fsync of its log takes longer than {@code
 *       log.slow-sync}.
 *   <li>The disk <i>hangs</i> while the current wait for it has lasted {@link #HANG_MILLIS} or
 *       more.
 *   <li>The disk is <i>sick</i> once it has been slow for seconds, or repeatedly. {@link
 *       DiskHealth} decides that from the waits that {@link #judge} passes to it. A sick disk that
 *       is quick again is <i>on probation</i>: it counts as sick until it has stayed quick for a
 *       while.
 * </ul>
 */
public final class DiskMonitor {
  private static final Logger LOG = LoggerFactory.getLogger(DiskMonitor.class);

  private static final String NO_INODES =
      "The disk has free space but takes no new files: it has no inodes left (see df -i), or a"
          + " quota is used up. Writes and splits wait until files are deleted there.";

  /**
   * The pause between two runs of the {@link DiskProbe}, which times a small fsync and read. It is
   * short, so that a leader notices a hang of its own disk before it blames its followers for the
   * lag.
   */
  static final long PROBE_MILLIS = 500;

  /**
   * Subtracted from the waits of real fsyncs and reads: on a busy node they may queue this long for
   * threads, or behind each other.
   */
  private static final long QUEUE_MILLIS = 750;

  private static final long HANG_MILLIS = 2_000;

  /**
   * How long the node's shutdown may overrun its timeout if the disk is sick, but does not hang.
   */
  private static final long CRAWLING_STOP_MILLIS = 20_000;

  private static final StoreStatistics ZEROS = new StoreStatistics(0, 0, 0, 0);

  private final Collection<Shard> shards;
  private final Engines engines;
  private final Set<Integer> stalled = new HashSet<>(); // only for the thread that checks syncs
  private volatile boolean lacksInodes;
  private final DataDirectory directory;
  private final DiskHealth health;
  private final String name;

  /** True for a standalone node, which does not report a disk on probation as a problem. */
  private final boolean isAlone;

  /** The users of the disk besides the shards' logs; see {@link #watch}. */
  private final List<LongSupplier> waits = new CopyOnWriteArrayList<>();

  DiskMonitor(
      Collection<Shard> shards, Engines engines, DataDirectory directory, NodeConfig config) {
    this.shards = shards;
    this.engines = engines;
    this.directory = directory;
    name = "The disk of " + directory.path();
    isAlone = config.cluster() == null;
    health =
        new DiskHealth(
            Shards.TICK_MILLIS,
            Math.max(DiskHealth.SICK_AFTER_MILLIS, config.log().slowSyncMillis() * 3 / 5));
  }

  /** Returns the folders that the {@link DiskProbe} syncs. */
  List<Path> folders() {
    List<Path> folders = new ArrayList<>(List.of(directory.journal(), directory.clusterMetadata()));
    held()
        .findFirst()
        .map(shard -> directory.shards().log(shard.number()))
        .ifPresent(log -> folders.addAll(List.of(log, log.resolveSibling("store"))));
    return folders;
  }

  /** Adds a user of the disk, which returns the age of its oldest fsync or read under way. */
  public void watch(LongSupplier waitMillis) {
    waits.add(waitMillis);
  }

  /**
   * Passes the longest current wait for the disk to {@link DiskHealth}, and logs if the disk has
   * become sick or well. The fsync of a log is left out while the disk lacks space or inodes for
   * that log.
   *
   * @param probedMillis the latest wait of the {@link DiskProbe}
   * @param ticks the periods of {@link Shards#TICK_MILLIS} that have passed since the last call
   * @return the ticks until the next call is needed
   */
  int judge(long probedMillis, int ticks) {
    long longest = 0;
    for (Shard shard : shards) {
      long syncing = shard.syncingMillis();
      if (syncing > longest && !lacksInodes && shard.log().space() == LogSpace.AVAILABLE) {
        longest = syncing;
      }
    }
    for (LongSupplier wait : waits) {
      longest = Math.max(longest, wait.getAsLong());
    }
    boolean wasSick = isSick();
    int next = health.tick(Math.max(probedMillis, longest - QUEUE_MILLIS), ticks);
    if (isSick() && !wasSick) {
      LOG.warn(sickness());
    } else if (wasSick && !isSick()) {
      LOG.info("{} is well again", name);
    }
    return next;
  }

  public DiskHealth health() {
    return health;
  }

  public boolean isSick() {
    return health.report().sick();
  }

  /** True if a single sync or read takes seconds. */
  public boolean hangs() {
    return health.waitMillis() >= HANG_MILLIS;
  }

  /**
   * True if the node should give up an orderly shutdown, because its sick disk holds it up.
   *
   * @param overdueMillis by how much the shutdown has exceeded its drain timeout
   */
  public boolean preventsStop(long overdueMillis) {
    return isSick() && overdueMillis > (hangs() ? HANG_MILLIS : CRAWLING_STOP_MILLIS);
  }

  /** True if the shard's replica cannot write now. */
  public boolean stalls(Shard shard) {
    return hangs() || shard.isDiskStalled() || shard.storeProblemOrNull() != null;
  }

  /**
   * Returns zeros while the store is closed, and while the disk hangs, because the store may hold
   * its lock meanwhile. Reads no data.
   */
  public StoreStatistics statistics(Shard shard) {
    try {
      return hangs() ? ZEROS : shard.store().statistics();
    } catch (StoreClosedException closed) {
      return ZEROS;
    }
  }

  /** Returns the {@link KeyValueStore#backlog}, or 0 when {@link #statistics} returns zeros. */
  public int backlog(Shard shard) {
    try {
      return hangs() ? 0 : shard.store().backlog();
    } catch (StoreClosedException closed) {
      return 0;
    }
  }

  /**
   * Amends a change of the in-sync replicas that a leader on this node proposes, so that it keeps
   * the followers whose lag this node's slow disk explains. Otherwise a leader that cannot write or
   * read its log would drop all who could replace it. Returns null if nothing remains to be
   * changed, or if the node no longer holds the shard.
   */
  public @Nullable AlterIsr excuseOrNull(AlterIsr change, ClusterMetadata metadata) {
    return held()
        .filter(shard -> shard.number() == change.shard())
        .findFirst()
        .map(shard ->
            health.excuseOrNull(
                change,
                metadata,
                shard.status().followers().stream()
                    .filter(ReplicaStatus.Follower::connected)
                    .collect(
                        Collectors.toMap(
                            ReplicaStatus.Follower::nodeId,
                            one -> one.lagTicks() * Shards.TICK_MILLIS))))
        .orElse(null);
  }

  private String sickness() {
    return health.isOnProbation()
        ? name + " was sick. It counts as well once it has stayed quick for a while."
        : name
            + " is sick: a sync or a read takes "
            + Math.max(health.waitMillis(), health.report().delayMillis())
            + " ms. Look at the device and the kernel's log.";
  }

  /** Logs when the disk stops answering and when it answers again. Never waits for it. */
  void checkSyncs() {
    for (Shard shard : shards) {
      if (shard.isDiskStalled()) {
        if (stalled.add(shard.number())) {
          LOG.warn("Shard {}: a sync of its log takes longer than log.slow-sync", shard.number());
        }
      } else if (stalled.remove(shard.number())) {
        LOG.info("Shard {}: its disk answers again", shard.number());
      }
    }
  }

  /**
   * Checks whether the disk refuses new files although it has free space. A full disk refuses them
   * too, which proves nothing. May wait for the disk.
   */
  void checkInodes() {
    boolean isSuspected =
        held().anyMatch(shard -> shard.isDiskStalled() || shard.storeProblemOrNull() != null);
    boolean lacks = space() == LogSpace.AVAILABLE && engines.lacksInodes(isSuspected);
    if (lacks && !lacksInodes) {
      LOG.warn(NO_INODES);
    }
    lacksInodes = lacks;
  }

  /** Returns the present problems. A store or log that waits for space is no problem of its own. */
  List<String> problems() {
    return switch (space()) {
      case EXHAUSTED -> List.of("The disk is full, so the node refuses writes: free space there.");
      case DELETES_ONLY ->
          List.of(
              "Less than log.disk-reserve is free on the disk, so the node refuses puts: free space"
                  + " there, or delete keys.");
      case AVAILABLE -> lacksInodes ? List.of(NO_INODES) : delays();
    };
  }

  private List<String> delays() {
    List<String> problems = new ArrayList<>();
    List<Shard> slow = held().filter(Shard::isDiskStalled).toList();
    Optional<String> waiting =
        slow.stream()
            .max(Comparator.comparingLong(Shard::syncingMillis))
            .map(shard ->
                "The log of shard "
                    + shard.number()
                    + " has been waiting for its disk for "
                    + shard.syncingMillis()
                    + " ms."
                    + others(slow));
    if (hangs() || (isSick() && !(isAlone && health.isOnProbation()))) {
      problems.add(sickness() + waiting.map(" "::concat).orElse(""));
    } else {
      waiting.ifPresent(problems::add);
    }
    List<String> refusals = held().map(Shard::storeProblemOrNull).filter(Objects::nonNull).toList();
    if (!refusals.isEmpty()) {
      problems.add(refusals.getFirst() + "." + others(refusals));
    }
    return problems;
  }

  private static String others(List<?> affected) {
    return affected.size() == 1 ? "" : " In all, " + affected.size() + " shards are affected.";
  }

  /** Returns the worst state of disk space that any shard's log reports. */
  private LogSpace space() {
    return held()
        .map(shard -> shard.log().space())
        .max(Comparator.naturalOrder())
        .orElse(LogSpace.AVAILABLE);
  }

  private Stream<Shard> held() {
    return shards.stream().filter(Shard::isHeld);
  }
}
