package io.cairn.replication.core.placement;

import io.cairn.replication.core.Timeouts;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ShardMetadata;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Decides whether one node should lead all shards. Several leaders split every batch of a client,
 * and each node fsyncs and acknowledges each part, so a single leader is faster until it runs out
 * of CPU. The reasons for the rules are in docs/internals/decisions/0015-placement.md.
 *
 * <p>Moving all leaders to one node is called <i>gathering</i>. A <i>strain</i> is a period in
 * which a leader is short of CPU or disk time. A lasting strain spreads the leaders again, until
 * the load has stayed low for a <i>cool-down</i> period.
 *
 * <p>Keeps the history of the load, because {@link Placement} is stateless. It reads no clock. Only
 * one thread may use it.
 */
public final class LeaderColocation {
  /** Whether placement balances the leaders, leaves them, or moves them to one node. */
  public enum Aim {
    SPREAD,
    KEEP,
    GATHER
  }

  /** The cluster's load, in operations per second, below which calls rarely share a batch. */
  private static final long MIN_LOAD = 1_000;

  /**
   * Leaders stay spread while their gets wait for the disks this many milliseconds per second in
   * total. Each node's disk and cache then serve their own keys, and a single leader would lose
   * that.
   */
  private static final long MAX_READ_MILLIS = 1_000;

  private final Timeouts timeouts;

  /** The time under load. From {@link Timeouts#noticeTicks} on, leaders gather. */
  private long loadedTicks;

  /** The time for which a leader has been short of CPU time without a break. */
  private long strainedTicks;

  /** The highest load that one node led during a strain, until the cool-down ends; otherwise 0. */
  private long tooMuchLoad;

  /** The progress of the cool-down. */
  private long calmTicks;

  public LeaderColocation(Timeouts timeouts) {
    this.timeouts = timeouts;
  }

  /**
   * Adds the time since the last plan to the history, and returns the aim for the next plan.
   *
   * @param saturated the nodes that use nearly all the CPU time or disk time that they can get
   * @param busy the nodes whose machines have no CPU time to spare, whoever uses it
   */
  public Aim next(
      long passedTicks,
      ClusterMetadata metadata,
      Map<Integer, Placement.ShardUsage> usages,
      Set<Integer> saturated,
      Set<Integer> busy) {
    long load = usages.values().stream().mapToLong(Placement.ShardUsage::load).sum();
    boolean isLoaded = load >= MIN_LOAD;
    boolean hasSpare =
        metadata.nodes().entrySet().stream()
            .anyMatch(node -> node.getValue().alive() && !busy.contains(node.getKey()));
    boolean isStrained =
        usages.values().stream().anyMatch(usage -> usage.middle() != null)
            || metadata.shards().values().stream()
                .map(ShardMetadata::leader)
                .anyMatch(
                    leader -> saturated.contains(leader) || (hasSpare && busy.contains(leader)));
    loadedTicks += isLoaded ? passedTicks : 0;
    strainedTicks = isStrained ? strainedTicks + passedTicks : 0;
    if (strainedTicks >= timeouts.strainTicks()) {
      loadedTicks = 0;
      // A few expensive calls, such as long scans, say nothing about the load that one can serve.
      tooMuchLoad = Math.max(tooMuchLoad, isLoaded ? highestLedLoad(metadata, usages) : 0);
    }
    // Spreading ends the CPU shortage, so only a much lower load shows that one leader is enough
    // again.
    calmTicks = isStrained || (isLoaded && 2 * load >= tooMuchLoad) ? 0 : calmTicks + passedTicks;
    if (calmTicks >= timeouts.coolDownTicks()) {
      tooMuchLoad = 0;
      loadedTicks = loadedTicks < timeouts.noticeTicks() ? 0 : loadedTicks;
    }
    if (tooMuchLoad > 0 || !haveAllNodesAllShards(metadata)) {
      return Aim.SPREAD;
    }
    if (loadedTicks < timeouts.noticeTicks()) {
      // A new controller must not spread the leaders that it is about to gather.
      return isLoaded && !isStrained ? Aim.KEEP : Aim.SPREAD;
    }
    long readMillis = usages.values().stream().mapToLong(Placement.ShardUsage::readMillis).sum();
    return isLoaded && !isStrained && readMillis < MAX_READ_MILLIS ? Aim.GATHER : Aim.KEEP;
  }

  /**
   * Returns the load of the node that leads the most. The cluster's load would overstate what one
   * leader can serve while the leaders are spread.
   */
  private static long highestLedLoad(
      ClusterMetadata metadata, Map<Integer, Placement.ShardUsage> usages) {
    Map<Integer, Long> led = new TreeMap<>();
    for (ShardMetadata shard : metadata.shards().values()) {
      Placement.ShardUsage usage = usages.get(shard.shard());
      if (usage != null && shard.hasLeader()) {
        led.merge(shard.leader(), usage.load(), Long::sum);
      }
    }
    return led.values().stream().max(Long::compare).orElse(0L);
  }

  private static boolean haveAllNodesAllShards(ClusterMetadata metadata) {
    return metadata.shards().values().stream()
        .allMatch(shard -> shard.replicas().size() == metadata.nodes().size());
  }
}
