package io.cairn.replication.core.cluster;

import io.cairn.replication.core.placement.Placement.Disk;
import io.cairn.replication.core.placement.Placement.ShardUsage;
import java.util.Map;
import java.util.Set;

/**
 * The free disk space of a node, and the size and load of its shards.
 *
 * @param busy true if most of its machine's CPU time is used, by the node or by others, or if its
 *     disk limits its reads
 * @param saturated true if the node itself uses nearly all the CPU time that it can get, or if its
 *     disk limits its reads
 * @param shards the shards that were measured, by number
 * @param copied the shards whose entries a change feed has copied since the measurement before
 */
public record NodeUsage(
    Disk disk,
    boolean busy,
    boolean saturated,
    Map<Integer, ShardUsage> shards,
    Set<Integer> copied) {
  /** Before anything was measured. */
  public static final NodeUsage UNKNOWN =
      new NodeUsage(new Disk(0, 0), false, false, Map.of(), Set.of());

  public NodeUsage {
    shards = Map.copyOf(shards);
    copied = Set.copyOf(copied);
  }

  /** Returns the usage of a shard; zeros if it was not measured. */
  public ShardUsage shard(int number) {
    return shards.getOrDefault(number, ShardUsage.UNKNOWN);
  }
}
