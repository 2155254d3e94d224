package io.cairn.replication.journal;

import java.nio.file.Path;
import net.openhft.posix.PosixAPI;

/**
 * System calls that Java lacks, through Chronicle Queue's binding. They only save work: the log is
 * also correct where the system, the file system or the binding does not have them.
 */
final class Linux {
  static final boolean IS_THIS_SYSTEM = "Linux".equals(System.getProperty("os.name"));

  private static final int O_WRONLY = 1;
  private static final int MADV_POPULATE_WRITE = 23;

  /** Also keeps the binding from imitating the call by writes. */
  private static final int FALLOC_FL_KEEP_SIZE = 1;

  private Linux() {}

  /** Gives a part of a file its disk space, without changing a byte. Returns false if it cannot. */
  static boolean allocate(Path file, long start, long end) {
    if (!IS_THIS_SYSTEM) {
      return false;
    }
    try {
      PosixAPI posix = PosixAPI.posix();
      int descriptor = posix.open(file.toAbsolutePath().toString(), O_WRONLY, 0);
      if (descriptor < 0) {
        return false;
      }
      try {
        return posix.fallocate(descriptor, FALLOC_FL_KEEP_SIZE, start, end - start) == 0;
      } finally {
        posix.close(descriptor);
      }
    } catch (RuntimeException | LinkageError noBinding) {
      return false;
    }
  }

  /** Makes mapped pages writable by one call, instead of a fault for each. Needs Linux 5.14. */
  static void maybePopulate(long address, long bytes) {
    if (IS_THIS_SYSTEM) {
      PosixAPI.posix().madvise(address, bytes, MADV_POPULATE_WRITE);
    }
  }
}
