package io.cairn.replication.core.placement;

import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.placement.Placement.Disk;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Decides which shard a node proposes to split because the shard is too large. A pure function.
 *
 * <p>The size at which a shard is <i>due</i> for a split depends on whether its parts could move:
 *
 * <ul>
 *   <li>If the cluster has more nodes than the shard has replicas, or an operator has set a size,
 *       the shard's leader proposes the split at about {@link Disk#splitBytes}.
 *   <li>Otherwise every node holds the shard, so more shards would add no capacity, and would slow
 *       down writes. The shard {@linkplain #mayGrow may then grow} to half of the free space, so
 *       that a copy of it still fits on the disk. Each in-sync replica checks that on its own disk.
 *       So the fullest disk decides, and no node needs to know the disks of the others.
 * </ul>
 *
 * <p>Only live data makes a shard due. The overwritten values that a store keeps between its
 * compactions (its <i>garbage</i>) count as free space when that limit is computed.
 */
public final class SplitPlanner {
  /** The largest size to which a shard that all nodes hold may grow. */
  private static final long MAX_BYTES = 32L << 30;

  /** The most that a store writes in one compaction, before it frees the input. */
  private static final long COMPACTION_BYTES = 1_600L << 20;

  private final ClusterMetadata metadata;
  private final int nodeId;
  private final Disk disk;
  private final Map<Integer, Long> garbageBytes;

  /** The setting {@code split-size} in bytes; 0 if it is not set. */
  private final long setBytes;

  /**
   * The number of nodes that are alive and not being drained. So a dead node and its replacement
   * count as one.
   */
  private final long nodes;

  /**
   * @param garbageBytes by shard, the overwritten values that its store on this node keeps
   */
  public SplitPlanner(
      ClusterMetadata metadata, int nodeId, Disk disk, Map<Integer, Long> garbageBytes) {
    this.garbageBytes = garbageBytes;
    this.metadata = metadata;
    this.nodeId = nodeId;
    this.disk = disk;
    setBytes = (long) metadata.settings().get(ClusterSetting.SPLIT_SIZE) << 20;
    nodes =
        metadata.nodes().values().stream()
            .filter(node -> node.alive() && !node.place().leaving())
            .count();
  }

  /**
   * Returns the largest shard that is due and has room for its split, or null. Returns null while a
   * split is planned for any shard that this node is responsible for, so shards are split one at a
   * time.
   *
   * @param bytes the size of a shard in this node's store
   * @param owedBytes the space that earlier splits will still take, because their parts have yet to
   *     rewrite the files that they share. A new node makes all large shards due at once, and each
   *     of those splits must leave this room for the earlier ones. A shard that {@link #mayGrow}
   *     ignores it, because it could grow too large for a split while it waits.
   */
  public @Nullable ShardMetadata nextOrNull(ToLongFunction<ShardMetadata> bytes, long owedBytes) {
    List<ShardMetadata> watched =
        metadata.shards().values().stream().filter(this::isWatched).toList();
    if (watched.stream().anyMatch(shard -> shard.keys().splitAt() != null)) {
      return null;
    }
    return watched.stream()
        .filter(shard -> shard.pending() == null && isDue(shard, bytes.applyAsLong(shard)))
        .filter(
            shard -> lackingBytes(bytes.applyAsLong(shard), mayGrow(shard) ? 0 : owedBytes) <= 0)
        .max(Comparator.comparingLong(bytes))
        .orElse(null);
  }

  /**
   * Returns a warning for the operator about the largest shard that this node leads, and that is
   * due but has no room for its split; null if there is none. There is no warning about a shard
   * that {@link #mayGrow}, because its parts could move nowhere anyway. Nor is there one while the
   * shard {@link #isCopied}, because that takes space only for a while.
   *
   * @param owedBytes as for {@link #nextOrNull}. Here it counts as free, because as much space may
   *     come free when the parts of the earlier splits have rewritten their files.
   */
  public @Nullable String problemOrNull(ToLongFunction<ShardMetadata> bytes, long owedBytes) {
    return metadata.shards().values().stream()
        .filter(shard -> shard.leader() == nodeId && !mayGrow(shard) && !isCopied(shard))
        .filter(shard -> isDue(shard, bytes.applyAsLong(shard)))
        .filter(shard -> lackingBytes(bytes.applyAsLong(shard), -owedBytes) > 0)
        .max(Comparator.comparingLong(bytes))
        .map(shard ->
            "Shard "
                + shard.shard()
                + " is too large, but its split needs "
                + ((lackingBytes(bytes.applyAsLong(shard), 0) >> 20) + 1)
                + " MiB more free space on this disk. Until then, its keys cannot spread over"
                + " more nodes: enlarge the volumes of its replicas, or delete keys.")
        .orElse(null);
  }

  private boolean isDue(ShardMetadata shard, long bytes) {
    return bytes - garbageBytes.getOrDefault(shard.shard(), 0L) > limitBytes(shard);
  }

  /** True if it is this node's job to propose the shard's split. */
  private boolean isWatched(ShardMetadata shard) {
    return mayGrow(shard) ? shard.memberOrNull(nodeId) != null : shard.leader() == nodeId;
  }

  /** True if no size is set, and every node holds the shard or is about to get it. */
  private boolean mayGrow(ShardMetadata shard) {
    int set = metadata.settings().get(ClusterSetting.REPLICATION_FACTOR);
    int replicas = set == 0 ? Math.max(Placement.DEFAULT_FACTOR, shard.replicas().size()) : set;
    return setBytes == 0 && nodes <= replicas;
  }

  /**
   * Returns the size of live data above which the shard is due. The limit depends on the shard's
   * number, so that shards of the same age are not all split at once. It lies between 75 % and 125
   * % of {@link Disk#splitBytes}. A shard that {@link #mayGrow} may instead reach between 75 % and
   * 100 % of its larger limit. Shard 0 gets the full 100 %, because the split of the first shard
   * costs clients the most.
   */
  private long limitBytes(ShardMetadata shard) {
    int step = shard.shard() % 5;
    long usual = disk.splitBytes(setBytes) / 8 * (6 + step);
    if (!mayGrow(shard)) {
      return usual;
    }
    long free = disk.freeBytes() + garbageBytes.values().stream().mapToLong(Long::longValue).sum();
    long half = disk.totalBytes() == 0 || isCopied(shard) ? MAX_BYTES : free / 2;
    return Math.max(usual, Math.min(MAX_BYTES, half) / 16 * (16 - step));
  }

  /**
   * True if a running node holds or is receiving the shard, but is not in sync. The replica from
   * which it catches up then keeps old files and logs, so the free space is lower than it will be
   * in the long run. And a split would make the copy start over.
   */
  private boolean isCopied(ShardMetadata shard) {
    return metadata.nodes().values().stream()
        .filter(NodeMetadata::alive)
        .map(NodeMetadata::nodeId)
        .anyMatch(node -> shard.involves(node) && shard.memberOrNull(node) == null);
  }

  /**
   * Returns the free space that a split lacks; 0 or less if it has room.
   *
   * <p>Both parts share the old files until they have rewritten them. That takes half of the
   * shard's size, plus room for one running compaction in each part. The split must also leave a
   * twentieth of the disk free. But it never needs more than twice the shard's size, so a tiny
   * shard can be split on a nearly full disk.
   */
  private long lackingBytes(long bytes, long owedBytes) {
    long rewrittenBytes = bytes / 2 + Math.min(bytes, 2 * COMPACTION_BYTES);
    long neededBytes = Math.min(2 * bytes, rewrittenBytes + disk.totalBytes() / 20);
    return disk.totalBytes() == 0 ? 0 : neededBytes + owedBytes - disk.freeBytes();
  }
}
