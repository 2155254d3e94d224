package io.cairn.node.data;

import com.google.common.base.Throwables;
import io.cairn.files.DiskErrors;
import io.cairn.files.Inodes;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.storage.StoreException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Decides whether to retry failed work on a shard's files: always if {@link DiskErrors} finds the
 * disk full, and otherwise once. Thread-safe; each call may wait for the disk.
 */
public final class DiskFullPolicy {
  /**
   * A disk with less free space counts as full, because the work that filled it may have deleted
   * this much again when it failed.
   */
  private static final long MIN_BYTES = 64 << 20;

  private static final long FORGIVEN_NANOS = TimeUnit.MINUTES.toNanos(10);

  private final Path directory;

  private record Forgiven(Throwable failure, long atNanos) {}

  /** The last failure of each shard that was retried although the disk had free space. */
  private final Map<Integer, Forgiven> forgiven = new ConcurrentHashMap<>();

  private volatile boolean lackedInodes;

  public DiskFullPolicy(Path directory) {
    this.directory = directory;
  }

  /**
   * True if a shard's files could not be made for want of space or inodes, so that the work may
   * succeed later. Space may have been freed since the error, so a shard's first error counts, too.
   */
  public boolean isOutOfSpace(int shard, Throwable failed) {
    List<Throwable> causes = Throwables.getCausalChain(failed);
    boolean isCertain =
        causes.stream()
            .anyMatch(cause ->
                cause instanceof ReplicaLog.LogFullException
                    || isOfStore(cause, StoreException.Category.NO_SPACE));
    if (!isCertain
        && causes.stream()
            .noneMatch(cause ->
                cause instanceof IOException || isOfStore(cause, StoreException.Category.FAILED))) {
      return false;
    }
    DiskErrors.Room room = DiskErrors.Room.of(directory, () -> lacksInodes(true));
    if (DiskErrors.SYSTEM.isFull(failed, room, MIN_BYTES) || isCertain) {
      return true;
    }
    long now = System.nanoTime();
    Forgiven first =
        forgiven.merge(
            shard,
            new Forgiven(failed, now),
            (before, next) -> now - before.atNanos() > FORGIVEN_NANOS ? next : before);
    return causes.contains(first.failure()); // several callers may ask about one failure
  }

  private static boolean isOfStore(Throwable cause, StoreException.Category category) {
    return cause instanceof StoreException refused && refused.category() == category;
  }

  /**
   * @param isSuspected true if something has failed, so that a few inodes may be too few
   */
  public boolean lacksInodes(boolean isSuspected) {
    boolean lacks =
        Inodes.areFewerThan(isSuspected || lackedInodes ? Inodes.FOR_A_SHARD : 1, directory);
    lackedInodes = lacks;
    return lacks;
  }
}
