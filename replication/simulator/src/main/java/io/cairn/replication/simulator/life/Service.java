package io.cairn.replication.simulator.life;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.cluster.NodeUsage;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.metadata.SplitChange;
import io.cairn.replication.core.placement.Placement;
import io.cairn.replication.core.placement.SplitPlanner;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.simulator.node.Environment;
import io.cairn.replication.simulator.world.Failure;
import io.cairn.replication.simulator.world.Keys;
import io.cairn.replication.simulator.world.World;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The service that a cluster stores data for: its zones, its daily cycle of load, and its growth.
 * The nodes report these figures, although the simulated stores hold only a few keys.
 */
final class Service extends Environment {
  static final int DAY_SECONDS = 86_400;

  /** The operations a second that saturate a node. Following costs half as much as leading. */
  private static final double CAPACITY = 20_000;

  /** The gets a second that saturate a slow disk: eight at a time, of 8 ms each. */
  private static final double DISK_CAPACITY = 1_000;

  private static final int READ_MILLIS = 8;
  private static final double BUSY = 0.7;

  private static final long DISK_BYTES = 8L << 40;
  private static final double FIRST_SHARD_BYTES = 5.9 * (1L << 30);
  private static final double GROWTH_A_DAY = 0.04;
  private static final long REWRITE_BYTES_A_SECOND = 20L << 20;

  /** Keys are numbered evenly: a letter of the {@link Keys#REGISTERS}, and three digits. */
  private static final int PER_LETTER = 1_000;

  private static final int KEYS = PER_LETTER * Keys.REGISTERS.size();

  private final World world;
  private final boolean hasFarSite;
  private final boolean isGated;
  private final boolean hasSlowDisks;
  private final double peakLoad;

  /** Three nodes split their shards four times as late, so they get that much more data. */
  private final int scale;

  /** For each letter, how often its keys are used, compared with the others. */
  private final int[] heat;

  private ClusterMetadata metadata = ClusterMetadata.empty();
  private final Map<Integer, Share> shares = new TreeMap<>();

  /** By shard, the second at which a part of a split no longer shares files with the other. */
  private final Map<Integer, Long> rewrittenAt = new TreeMap<>();

  private long skippedSeconds;

  /** A shard's fractions of the data and of the load, and the key that halves its data. */
  private record Share(double data, double load, Key middle) {}

  Service(World world, OrdinaryLife.Setup setup) {
    this.world = world;
    scale = world.shape.nodes() > Placement.DEFAULT_FACTOR ? 1 : 4;
    hasFarSite = setup.hasFarSite();
    isGated = setup.isGated();
    hasSlowDisks = setup.hasSlowDisks();
    peakLoad =
        setup.peakLoad() * world.shape.nodes() * (hasSlowDisks ? DISK_CAPACITY : CAPACITY / 2);
    heat = Keys.REGISTERS.stream().mapToInt(letter -> world.chance.between(1, 4)).toArray();
    for (int from = 1; from <= world.shape.nodes(); from++) {
      for (int to = 1; to <= world.shape.nodes(); to++) {
        world.network.route(from, to).setDelay(delayMicros(from, to));
      }
    }
  }

  int delayMicros(int from, int to) {
    return zone(from).equals(zone(to)) ? 0 : hasFarSite ? 50_000 : 1_000;
  }

  @Override
  public String zone(int nodeId) {
    return hasFarSite ? (nodeId == 3 ? "far" : "near") : "zone " + nodeId % 3;
  }

  @Override
  public boolean isGated(int nodeId) {
    return isGated;
  }

  @Override
  public List<Key> firstStarts() {
    int shards = world.shape.shards();
    return IntStream.range(0, shards).mapToObj(shard -> key(shard * KEYS / shards)).toList();
  }

  /** Returns the time since the first midnight. */
  long seconds() {
    return skippedSeconds + world.nowMicros() / 1_000_000;
  }

  void skip(int seconds) {
    skippedSeconds += seconds;
  }

  /** Returns the load as a fraction of the day's peak, which is at noon. */
  double daylight() {
    return 0.505 - 0.495 * StrictMath.cos(2 * Math.PI * seconds() / DAY_SECONDS);
  }

  private double growth() {
    return 1 + GROWTH_A_DAY * seconds() / DAY_SECONDS;
  }

  void onMetadata(ClusterMetadata newer) {
    if (newer.keyChanges() != metadata.keyChanges() || shares.isEmpty()) {
      for (ShardMetadata shard : newer.shards().values()) {
        int start = number(shard.start(), 0);
        int end = number(newer.endOf(shard), KEYS);
        double load = heatBetween(start, end) / heatBetween(0, KEYS);
        Share now = new Share((end - start) / (double) KEYS, load, key((start + end) / 2));
        Share before = shares.put(shard.shard(), now);
        if (before == null ? shard.keys().origin() != null : now.data < before.data) {
          rewrittenAt.put(shard.shard(), seconds() + bytes(shard) / REWRITE_BYTES_A_SECOND);
        }
      }
    }
    metadata = newer;
  }

  private double heatBetween(int start, int end) {
    return IntStream.range(start, end).map(number -> heat[number / PER_LETTER]).sum();
  }

  private static Key key(int number) {
    String digits = Integer.toString(PER_LETTER + number % PER_LETTER).substring(1);
    return number == 0 ? Key.EMPTY : Keys.key(Keys.REGISTERS.get(number / PER_LETTER) + digits);
  }

  private static int number(Key key, int ifEmpty) {
    String text = Keys.text(key);
    return text.isEmpty()
        ? ifEmpty
        : (text.charAt(0) - 'a') * PER_LETTER + Integer.parseInt(text.substring(1));
  }

  private Share share(ShardMetadata shard) {
    return Invariant.checkPresent(shares.get(shard.shard()), "a known shard");
  }

  /** Returns the shard's fraction of all data. */
  double dataShare(int shard) {
    return Invariant.checkPresent(shares.get(shard), "a known shard").data;
  }

  private long bytes(ShardMetadata shard) {
    return (long) (share(shard).data * world.shape.shards() * scale * FIRST_SHARD_BYTES * growth());
  }

  /** Returns the split of a shard that has outgrown its limit, or null. */
  SplitChange.@Nullable PlanSplit splitOrNull() {
    for (int nodeId : metadata.nodes().keySet()) {
      ShardMetadata large =
          new SplitPlanner(metadata, nodeId, disk(nodeId), Map.of())
              .nextOrNull(this::bytes, owedBytes(nodeId));
      if (large != null) {
        return new SplitChange.PlanSplit(large.shard(), share(large).middle);
      }
    }
    return null;
  }

  /**
   * Returns the space that the node's parts of recent splits have yet to take for their own files.
   */
  private long owedBytes(int nodeId) {
    return metadata.shards().values().stream()
        .filter(shard ->
            shard.involves(nodeId) && seconds() < rewrittenAt.getOrDefault(shard.shard(), 0L))
        .mapToLong(this::bytes)
        .sum();
  }

  private Placement.Disk disk(int nodeId) {
    long held =
        metadata.shards().values().stream()
            .filter(shard -> shard.involves(nodeId))
            .mapToLong(this::bytes)
            .sum();
    return new Placement.Disk(scale * DISK_BYTES, Math.max(0, scale * DISK_BYTES - held));
  }

  /** Each measurement of a shard's load is off by up to a tenth. */
  @Override
  public NodeUsage usage(int nodeId, NodeUsage measured) {
    if (hasSlowDisks) {
      return usageOfSlowDisk(nodeId, measured);
    }
    double allLoad = peakLoad * growth() * daylight();
    Map<Integer, Placement.ShardUsage> led = new TreeMap<>();
    double work = 0;
    for (ShardMetadata shard : metadata.shards().values()) {
      if (shard.involves(nodeId)) {
        Placement.ShardUsage own = measured.shards().get(shard.shard());
        double load = allLoad * share(shard).load * world.chance.between(90, 110) / 100;
        work += own == null ? load / 2 : load;
        if (own != null) {
          led.put(
              shard.shard(),
              new Placement.ShardUsage(bytes(shard), (long) load, null, own.committed(), false, 0));
        }
      }
    }
    return new NodeUsage(disk(nodeId), work > BUSY * CAPACITY, work > CAPACITY, led, Set.of());
  }

  private NodeUsage usageOfSlowDisk(int nodeId, NodeUsage measured) {
    double asked = getsOf(nodeId);
    double served = Math.min(asked, DISK_CAPACITY);
    boolean isBusy = served > BUSY * DISK_CAPACITY;
    Map<Integer, Placement.ShardUsage> led = new TreeMap<>();
    for (ShardMetadata shard : metadata.shards().values()) {
      Placement.ShardUsage own = measured.shards().get(shard.shard());
      if (own != null && shard.leader() == nodeId) {
        double gets = getsOf(shard) * served / asked * world.chance.between(90, 110) / 100;
        led.put(
            shard.shard(),
            new Placement.ShardUsage(
                bytes(shard),
                (long) gets,
                isBusy ? share(shard).middle : null,
                own.committed(),
                false,
                (long) (gets * READ_MILLIS)));
      }
    }
    return new NodeUsage(disk(nodeId), isBusy, isBusy, led, Set.of());
  }

  private double getsOf(ShardMetadata shard) {
    return peakLoad * growth() * daylight() * share(shard).load;
  }

  private double getsOf(int nodeId) {
    return metadata.shards().values().stream()
        .filter(shard -> shard.leader() == nodeId)
        .mapToDouble(this::getsOf)
        .sum();
  }

  /** Fails if a slow disk is asked for more than it can do, although others have much to spare. */
  void requireDisksKeepUp() {
    List<Long> gets = metadata.nodes().keySet().stream().map(id -> (long) getsOf(id)).toList();
    Failure.require(
        !hasSlowDisks
            || Collections.max(gets) <= DISK_CAPACITY
            || Collections.min(gets) > BUSY * DISK_CAPACITY,
        "the disks are asked for " + gets + " gets a second");
  }
}
