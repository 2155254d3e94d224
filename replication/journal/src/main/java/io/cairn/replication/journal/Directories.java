package io.cairn.replication.journal;

import io.cairn.files.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** File operations on the log's directory and its segment directories. */
final class Directories {
  private static final Logger LOG = LoggerFactory.getLogger(Directories.class);
  private static final Set<String> COPY_ON_WRITE = Set.of("btrfs", "zfs", "bcachefs");

  private Directories() {}

  static void warnOfCopyOnWrite(Path directory) throws IOException {
    String type = Files.getFileStore(directory).type().toLowerCase(Locale.ROOT);
    if (COPY_ON_WRITE.contains(type)) {
      LOG.warn(
          "{} is on {}, which copies on write: room cannot be set aside there, so a full disk can"
              + " stop the node; use ext4 or xfs",
          directory,
          type);
    }
  }

  /** Truncates a sealed segment's file, to free the preallocated pages after its end. */
  static void shrink(Path file, long endPosition) throws IOException {
    try {
      long pages = Math.ceilDiv(endPosition, Disk.PAGE_BYTES);
      DurableFiles.truncate(file, pages * Disk.PAGE_BYTES);
    } catch (NoSuchFileException e) {
      // Deleted meanwhile.
    }
  }

  /** Deletes a segment that the manifest no longer has. On Windows a reader may prevent that. */
  static void deleteDropped(Path directory) throws IOException {
    if (DurableFiles.hasWindowsRules()) {
      deleteQuietly(directory);
    } else {
      DurableFiles.delete(directory);
    }
  }

  static void deleteQuietly(Path directory) {
    try {
      DurableFiles.delete(directory);
    } catch (IOException e) {
      // The next start deletes it.
    }
  }
}
