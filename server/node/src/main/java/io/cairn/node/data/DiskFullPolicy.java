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
 * Decides whether an I/O failure on a shard's files is treated as a full disk, so that the work is
 * retried later. That is always the case if the error says so, or if {@link DiskErrors} finds the
 * disk full now.
 *
 * <p>Otherwise the disk may still have been full at the time of the error, and space may have been
 * freed since. So each shard has one such failure <i>forgiven</i>, which means that it is retried
 * too. A further failure within ten minutes is not. Thread-safe; each call may wait for the disk.
 */
public final class DiskFullPolicy {
  /**
   * A disk with less free space counts as full. Work that fills the disk may delete its files when
   * it fails, so some space can be free again by the time of the check.
   */
  private static final long MIN_BYTES = 64 << 20;

  /** After a forgiven failure, the time until the same shard has another one forgiven. */
  private static final long FORGIVEN_NANOS = TimeUnit.MINUTES.toNanos(10);

  private final Path directory;

  private record Forgiven(Throwable failure, long atNanos) {}

  /** The last failure of each shard that was retried although the disk had free space. */
  private final Map<Integer, Forgiven> forgiven = new ConcurrentHashMap<>();

  /** The last result of {@link #lacksInodes}. */
  private volatile boolean lackedInodes;

  public DiskFullPolicy(Path directory) {
    this.directory = directory;
  }

  /**
   * True if the work failed for lack of space or inodes, or if its failure is forgiven, so that the
   * work should be retried.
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
   * True if the file system has run out of inodes, which is tested by creating directories.
   * Normally one free inode is enough. After a failure, and for as long as a shortage lasts, there
   * must be enough for a new shard, because a failed attempt to create a shard may have freed a few
   * again.
   *
   * @param isSuspected true if work on a shard's files has failed
   */
  public boolean lacksInodes(boolean isSuspected) {
    boolean lacks =
        Inodes.areFewerThan(isSuspected || lackedInodes ? Inodes.FOR_A_SHARD : 1, directory);
    lackedInodes = lacks;
    return lacks;
  }
}
