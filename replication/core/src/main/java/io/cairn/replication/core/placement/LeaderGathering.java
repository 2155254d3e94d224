package io.cairn.replication.core.placement;

import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ShardMetadata;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Decides whether one node should lead all shards. Several leaders divide every batch, and each
 * node syncs and acknowledges each part, so one leader is faster until it runs out of processor
 * time. The reasons for the rules are in docs/internals/decisions/0015-placement.md.
 *
 * <p>Keeps the history of the load, because {@link Placement} is stateless. It reads no clock. One
 * thread.
 */
public final class LeaderGathering {
  /** Whether placement balances the leaders, leaves them, or moves them to one node. */
  public enum Aim {
    SPREAD,
    KEEP,
    GATHER
  }

  /** Operations a second of the whole cluster, below which calls rarely share a batch. */
  private static final long LEAST_LOAD = 1_000;

  /** The time under that load before leaders move. */
  private static final long NOTICE_MILLIS = 30_000;

  /** A shorter strain may come from a compaction or from Java's compilers. */
  private static final long STRAIN_MILLIS = 10_000;

  private static final long FIRST_CALM_MILLIS = TimeUnit.MINUTES.toMillis(10);
  private static final long DAY_MILLIS = TimeUnit.DAYS.toMillis(1);

  private long loadedMillis;
  private long quietMillis;

  /** The time for which a leader has been short of processor time, at any load. */
  private long lackingMillis;

  /** The highest load under which a leader was saturated; 0 if none is remembered. */
  private long tooMuchLoad;

  private long strainedMillis;
  private long unstrainedMillis;
  private long calmMillis;
  private long neededCalmMillis = FIRST_CALM_MILLIS;

  /**
   * @param saturated the nodes that use nearly all the processor time that they can get
   * @param busy the nodes whose machines have no processor time to spare, whoever uses it
   */
  public Aim next(
      long passedMillis,
      ClusterMetadata metadata,
      Map<Integer, Placement.ShardUsage> usages,
      Set<Integer> saturated,
      Set<Integer> busy) {
    long load = usages.values().stream().mapToLong(Placement.ShardUsage::load).sum();
    boolean isLoaded = load >= LEAST_LOAD;
    quietMillis = isLoaded ? 0 : quietMillis + passedMillis;
    long memoryMillis = loadedMillis >= NOTICE_MILLIS ? DAY_MILLIS : FIRST_CALM_MILLIS;
    loadedMillis = quietMillis > memoryMillis ? 0 : loadedMillis + (isLoaded ? passedMillis : 0);
    boolean hasSpare =
        metadata.nodes().entrySet().stream()
            .anyMatch(node -> node.getValue().alive() && !busy.contains(node.getKey()));
    boolean lacksProcessors =
        usages.values().stream().anyMatch(usage -> usage.middle() != null)
            || metadata.shards().values().stream()
                .map(ShardMetadata::leader)
                .anyMatch(
                    leader -> saturated.contains(leader) || (hasSpare && busy.contains(leader)));
    lackingMillis = lacksProcessors ? lackingMillis + passedMillis : 0;
    if (!isLoaded && lackingMillis >= STRAIN_MILLIS) {
      loadedMillis = 0; // a few expensive calls, such as long scans, do not gain from one leader
    }
    boolean isStrained = isLoaded && lacksProcessors;
    noteStrain(isStrained, load, passedMillis);
    if (tooMuchLoad > 0 || loadedMillis == 0 || !haveAllNodesAllShards(metadata)) {
      return Aim.SPREAD;
    }
    if (loadedMillis < NOTICE_MILLIS) {
      return isStrained ? Aim.SPREAD : Aim.KEEP;
    }
    return isLoaded && !isStrained ? Aim.GATHER : Aim.KEEP;
  }

  /**
   * Spreading ends the strain, so only a much lower load shows that one leader is enough again. In
   * case the load was not its cause, it is forgotten after a day.
   */
  private void noteStrain(boolean isStrained, long load, long passedMillis) {
    strainedMillis = isStrained ? strainedMillis + passedMillis : 0;
    unstrainedMillis = isStrained || tooMuchLoad == 0 ? 0 : unstrainedMillis + passedMillis;
    if (strainedMillis >= STRAIN_MILLIS) {
      tooMuchLoad = Math.max(tooMuchLoad, load);
    }
    calmMillis = isStrained || 2 * load >= tooMuchLoad ? 0 : calmMillis + passedMillis;
    if (calmMillis >= neededCalmMillis || unstrainedMillis >= DAY_MILLIS) {
      tooMuchLoad = 0;
      neededCalmMillis = Math.min(DAY_MILLIS, 4 * neededCalmMillis);
    }
  }

  private static boolean haveAllNodesAllShards(ClusterMetadata metadata) {
    return metadata.shards().values().stream()
        .allMatch(shard -> shard.replicas().size() == metadata.nodes().size());
  }
}
