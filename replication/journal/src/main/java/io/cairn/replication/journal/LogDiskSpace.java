package io.cairn.replication.journal;

import io.cairn.files.DiskErrors;
import io.cairn.replication.core.log.LogSpace;
import io.cairn.replication.core.log.ReplicaLog.LogFullException;
import java.io.IOException;
import java.nio.file.Path;

/** Compares the free space of a log's disk with the reserve that the log keeps. Thread-safe. */
record LogDiskSpace(Path directory, long reserveBytes, Disk disk, LogMaintenance shared)
    implements DiskErrors.Room {

  /** A disk with less is full, however small the reserve is. */
  private static final long MIN_BYTES = 1 << 20;

  /** Work that takes disk space. After a failure it has changed nothing that the log relies on. */
  interface Allocation<T> {
    T run() throws IOException;
  }

  LogSpace space() {
    long usable = shared.usableBytes();
    if (usable >= reserveBytes) {
      return LogSpace.AVAILABLE;
    }
    return usable >= acceptedBytes() ? LogSpace.DELETES_ONLY : LogSpace.EXHAUSTED;
  }

  /** The last part of the reserve, which is left to records that have been accepted. */
  long acceptedBytes() {
    return reserveBytes / 4;
  }

  /**
   * True if free space is getting low. The log then stops retaining records that it no longer
   * needs, long before puts are refused.
   */
  boolean isShort() {
    return shared.usableBytes() / 2 < reserveBytes;
  }

  /**
   * Does the work, and repeats it once if it fails while the disk has free space.
   *
   * @throws LogFullException if the disk is full
   */
  <T> T allocate(Allocation<T> work) throws IOException {
    for (boolean isFirst = true; ; isFirst = false) {
      try {
        return work.run();
      } catch (IOException failed) {
        if (DiskErrors.SYSTEM.isFull(
            isFirst ? null : failed, this, Math.max(MIN_BYTES, reserveBytes))) {
          throw new LogFullException("the disk of " + directory + " is full: " + failed, failed);
        }
        if (!isFirst) {
          throw failed;
        }
      }
    }
  }

  @Override
  public long usableBytes() {
    return shared.measureSpace();
  }

  @Override
  public boolean lacksInodes() {
    return disk.lacksInodes(directory);
  }
}
