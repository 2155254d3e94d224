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
 * Decides which shard a node proposes to split for its size. A pure function.
 *
 * <p>A shard that could move elsewhere is split by its leader, at {@link Disk#splitBytes}. But
 * while all nodes hold it, more shards add no capacity, and slow down writes. It may then grow to
 * half of the free space, so that a copy still fits beside it. Each in-sync replica watches its own
 * disk for that, so the fullest disk decides, and no node needs to know the others'.
 *
 * <p>Only live data makes a shard due for a split. The overwritten values that a store keeps
 * between its compactions count as free space.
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

  /** The nodes that run and stay. A dead node and its replacement count as one. */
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
   * Returns the largest shard that is due, or null. Shards are split one at a time.
   *
   * @param bytes the size of a shard in this node's store
   * @param owedBytes the space that the parts of earlier splits have yet to take for their own
   *     files. It delays the series of splits for a new node. A shard that {@link #mayGrow} does
   *     not wait, because it could grow too large for a split meanwhile.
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
   * Names the largest shard that is due but has no room for its split, or returns null. That is no
   * problem while it {@link #mayGrow}, because its parts could move nowhere, nor while a copy takes
   * space for a while.
   *
   * @param owedBytes as for {@link #nextOrNull}. As much may come free when those parts are done.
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
   * The limit varies by up to 25 % between shards, so that shards of the same age are not all split
   * at once. The first shard may grow the most, because its split costs clients the most.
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
   * True if a replica is catching up. Its source then keeps old files and logs, which say nothing
   * about the free space in the long run. And a split would make the copy start over.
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
   * shard's size, and the room for their running compactions. It must not fill the last twentieth
   * of the disk, unless the shard is tiny.
   */
  private long lackingBytes(long bytes, long owedBytes) {
    long rewrittenBytes = bytes / 2 + Math.min(bytes, 2 * COMPACTION_BYTES);
    long neededBytes = Math.min(2 * bytes, rewrittenBytes + disk.totalBytes() / 20);
    return disk.totalBytes() == 0 ? 0 : neededBytes + owedBytes - disk.freeBytes();
  }
}
