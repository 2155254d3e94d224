package io.cairn.node.snapshot;

import io.cairn.files.DurableFiles;
import io.cairn.replication.core.host.ReplicaHistory;
import io.cairn.replication.core.host.ReplicaRepairs;
import io.cairn.replication.core.metadata.ClusterMetadata;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Makes disk space for a copy of a shard that a {@code SnapshotTransfer} receives from another
 * node. The replica's old store normally stays until the copy is complete. Deleting it earlier must
 * not lose an acknowledged write (invariant I16), so that happens only if all of this holds:
 *
 * <ul>
 *   <li>The copy does not fit beside the old store, or fits only by using the disk's reserve, and
 *       deleting the old store would make up the difference.
 *   <li>The replica {@linkplain ReplicaRepairs#isDispensable is dispensable}: it is out of sync,
 *       and two other replicas run and are in sync.
 *   <li>The copy has every write that the replica may have acknowledged.
 * </ul>
 *
 * <p>A copy that still does not fit is refused, because it would fill the disk of all shards in
 * vain.
 */
final class CopyDiskSpace {
  /**
   * A refused copy is not requested again for this long, unless enough space becomes free. Each
   * request makes the sending node flush its store.
   */
  private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final int shard;
  private final int nodeId;
  private final Path store;
  private final long reserveBytes;
  private final SnapshotFetcher.Replicas replicas;

  private volatile @Nullable String problem;

  /** The bytes that the last refused copy still needed. */
  private long refusedBytes;

  private long refusedNanos;

  /**
   * @param reserveBytes the free space below which the node refuses puts
   */
  CopyDiskSpace(
      int shard, int nodeId, Path store, long reserveBytes, SnapshotFetcher.Replicas replicas) {
    this.shard = shard;
    this.nodeId = nodeId;
    this.store = store;
    this.reserveBytes = reserveBytes;
    this.replicas = replicas;
  }

  /**
   * Makes room for the bytes of a copy that have yet to arrive.
   *
   * @param successor a summary of the operations that the copy has
   * @throws IOException if they do not fit
   */
  void make(long bytes, ReplicaHistory successor, ClusterMetadata metadata) throws IOException {
    long spareBytes = replicas.freeBytes() - bytes;
    long lackingBytes = spareBytes < 0 ? -spareBytes : reserveBytes - spareBytes;
    String obstacle = lackingBytes > 0 ? deleteStore(lackingBytes, successor, metadata) : null;
    if (lackingBytes > 0 && obstacle == null) {
      // Measured again, because files that the other half of a split still links free no space.
      spareBytes = replicas.freeBytes() - bytes;
    }
    if (spareBytes >= 0) {
      problem = null;
      return;
    }
    refusedBytes = bytes;
    refusedNanos = System.nanoTime();
    problem =
        String.format(
            "Shard %s must be copied to this node, whose disk lacks %s MiB for that: free space"
                + " there.%s",
            shard, (-spareBytes >> 20) + 1, Objects.requireNonNullElse(obstacle, ""));
    throw new IOException(problem);
  }

  /**
   * Deletes the old store if that is allowed and frees enough. Returns null if it was deleted, and
   * otherwise the text to append to the {@link #problem}, which may be empty.
   */
  private @Nullable String deleteStore(
      long lackingBytes, ReplicaHistory successor, ClusterMetadata metadata) throws IOException {
    if (storeBytes() < lackingBytes) {
      return "";
    }
    if (!ReplicaRepairs.isDispensable(metadata, shard, nodeId)) {
      return " Its old store is kept until two other replicas run and are in sync.";
    }
    return replicas.deleteStore(shard, successor)
        ? null
        : " Its old store is kept, because it may have writes that the other replicas lack.";
  }

  /**
   * Returns the size of the old store. After a split, both halves have hard links to the same
   * files, and such a file counts with its size divided by the number of links. If it did not count
   * at all, two halves that both need a copy would each wait for the other to delete its store.
   */
  private long storeBytes() throws IOException {
    return Files.notExists(store)
        ? 0
        : DurableFiles.list(store).stream()
            .mapToLong(file -> file.toFile().length() / Math.max(1, SnapshotCopy.links(file)))
            .sum();
  }

  /** True if a copy was refused a moment ago, and would still not fit. */
  boolean isLacking() {
    return problem != null
        && System.nanoTime() - refusedNanos < PAUSE_NANOS
        && replicas.freeBytes() < refusedBytes;
  }

  /**
   * True if the files received so far of a refused copy must be deleted, because the free space is
   * below the reserve, so that all shards refuse puts.
   */
  boolean blocksOtherShards() {
    return isLacking() && replicas.freeBytes() < reserveBytes;
  }

  /** Says why the last copy was refused. May be called from any thread. */
  @Nullable String problemOrNull() {
    return problem;
  }
}
