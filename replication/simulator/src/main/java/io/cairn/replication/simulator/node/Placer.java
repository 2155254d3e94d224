package io.cairn.replication.simulator.node;

import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.placement.LeaderGathering;
import io.cairn.replication.core.placement.Placement;
import io.cairn.replication.simulator.world.Trait;
import io.cairn.replication.simulator.world.World;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Runs the product's {@link Placement} on what the nodes report, in runs that reshape. */
final class Placer {
  private static final int PLAN_TICKS = 4;
  private static final long LOST_MICROS = 2_000_000;
  private static final Placement.Disk DISK = new Placement.Disk(1L << 40, 1L << 39);

  private final World world;

  /** A shard without a write for this time counts as unused. */
  private final int unusedMicros;

  /** The clients are too slow to make leaders gather, so that is given for a third of the runs. */
  private final LeaderGathering.Aim aim;

  private final Map<Integer, Placement.Disk> disks = new TreeMap<>();
  private final Map<Integer, Placement.ShardUsage> usages = new TreeMap<>();
  private final Map<Integer, Long> writtenMicros = new TreeMap<>();
  private final Map<Integer, Long> heardMicros = new TreeMap<>();
  private final Set<Integer> avoided = new TreeSet<>();
  private int ticks;
  private boolean isAtRest = true;

  Placer(World world) {
    this.world = world;
    unusedMicros =
        world.chance.between(50_000, world.shape.has(Trait.MERGING) ? 300_000 : 1_500_000);
    aim = unusedMicros % 3 == 0 ? LeaderGathering.Aim.GATHER : LeaderGathering.Aim.SPREAD;
  }

  boolean isAtRest() {
    return isAtRest;
  }

  void onHeartbeat(int nodeId, Map<Integer, Placement.ShardUsage> led, boolean standsAside) {
    disks.put(nodeId, standsAside ? new Placement.Disk(0, 0) : DISK);
    if (standsAside) {
      avoided.add(nodeId);
    } else {
      avoided.remove(nodeId);
    }
    heardMicros.put(nodeId, world.nowMicros());
    led.forEach(
        (shard, usage) -> {
          if (!usage.equals(usages.put(shard, usage))) {
            writtenMicros.put(shard, world.nowMicros());
          }
        });
  }

  /** Returns the changes to propose now. */
  List<MetadataChange> tick(ClusterMetadata metadata) {
    if (!world.shape.has(Trait.RESHAPING) || ++ticks % PLAN_TICKS != 0) {
      return List.of();
    }
    Set<Integer> unused = world.isLiveness() ? Set.of() : olderThan(unusedMicros, writtenMicros);
    // The liveness mode has the default of repair-after, which outlasts its runs.
    Set<Integer> lost =
        world.shape.has(Trait.LASTING_FAULT) ? Set.of() : olderThan(LOST_MICROS, heardMicros);
    Placement.Facts facts =
        new Placement.Facts(
            disks, usages, Set.of(), avoided, lost, Set.of(), Set.of(), unused, aim, Set.of());
    List<MetadataChange> changes = Placement.next(metadata, facts).changes();

    isAtRest = changes.isEmpty();
    return changes;
  }

  private Set<Integer> olderThan(long micros, Map<Integer, Long> since) {
    Map<Integer, Long> older = new TreeMap<>(since);
    older.values().removeIf(start -> world.nowMicros() - start < micros);
    return older.keySet();
  }
}
