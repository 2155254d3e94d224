package io.cairn.replication.core.placement;

import io.cairn.replication.core.metadata.ClusterMetadata;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Decides whether one node should lead all shards. Several leaders divide every batch, and each
 * node syncs and acknowledges each part, so one leader is faster until it runs out of processor
 * time. The reasons for the rules are in docs/internals/decisions/0015-placement.md.
 *
 * <p>This is the memory that {@link Placement} lacks. It reads no clock. One thread.
 */
public final class LeaderGathering {
  /** What placement does with the leaders. */
  public enum Aim {
    SPREAD,
    KEEP,
    GATHER
  }

  /** Operations a second of the whole cluster, below which calls rarely share a batch. */
  private static final long LEAST_LOAD = 1_000;

  /** The time under that load before leaders move. */
  private static final long NOTICE_MILLIS = 30_000;

  private static final long FIRST_CALM_MILLIS = TimeUnit.MINUTES.toMillis(10);
  private static final long DAY_MILLIS = TimeUnit.DAYS.toMillis(1);

  private long loadedMillis;
  private long quietMillis;

  /** The highest load under which a leader was saturated; 0 if none is remembered. */
  private long tooMuchLoad;

  private long calmMillis;
  private long neededCalmMillis = FIRST_CALM_MILLIS;

  /**
   * @param saturated the nodes that use nearly all the processor time that they can get
   */
  public Aim next(
      long passedMillis,
      ClusterMetadata metadata,
      Map<Integer, Placement.ShardUsage> usages,
      Set<Integer> saturated) {
    long load = usages.values().stream().mapToLong(Placement.ShardUsage::load).sum();
    boolean isLoaded = load >= LEAST_LOAD;
    quietMillis = isLoaded ? 0 : quietMillis + passedMillis;
    loadedMillis = quietMillis > DAY_MILLIS ? 0 : loadedMillis + (isLoaded ? passedMillis : 0);
    boolean isStrained =
        isLoaded
            && (usages.values().stream().anyMatch(usage -> usage.middle() != null)
                || metadata.shards().values().stream()
                    .anyMatch(shard -> saturated.contains(shard.leader())));
    noteStrain(isStrained, load, passedMillis);
    if (tooMuchLoad > 0 || loadedMillis == 0 || !haveAllNodesAllShards(metadata)) {
      return Aim.SPREAD;
    }
    return isLoaded && loadedMillis >= NOTICE_MILLIS ? Aim.GATHER : Aim.KEEP;
  }

  /** Spreading ends the strain, so only a much lower load shows that one leader is enough again. */
  private void noteStrain(boolean isStrained, long load, long passedMillis) {
    if (isStrained) {
      tooMuchLoad = Math.max(tooMuchLoad, load);
    }
    calmMillis = isStrained || 2 * load >= tooMuchLoad ? 0 : calmMillis + passedMillis;
    if (calmMillis >= neededCalmMillis) {
      tooMuchLoad = 0;
      neededCalmMillis = Math.min(DAY_MILLIS, 4 * neededCalmMillis);
    }
  }

  private static boolean haveAllNodesAllShards(ClusterMetadata metadata) {
    return metadata.shards().values().stream()
        .allMatch(shard -> shard.replicas().size() == metadata.nodes().size());
  }
}
