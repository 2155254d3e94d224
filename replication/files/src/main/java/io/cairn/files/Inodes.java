package io.cairn.files;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Finds out whether a file system has inodes left, by trying to use some. Java cannot ask for their
 * number, and an error gives its cause only as text in the user's language.
 */
public final class Inodes {
  /**
   * More inodes than a new shard needs. A failed attempt to create a shard may have freed that many
   * again.
   */
  public static final int FOR_A_SHARD = 32;

  /** The recovery of a log deletes what a crash has left under a name that begins with "next-". */
  private static final String PROBE = "next-probe";

  private Inodes() {}

  /**
   * True if a directory that may be written takes fewer new entries than this. A used-up quota and
   * a disk without a free block have the same effect. The entries are directories, because making
   * one needs no file descriptor.
   */
  public static synchronized boolean areFewerThan(int count, Path directory) {
    if (!Files.isWritable(directory)) {
      return false;
    }
    int made = 0;
    try {
      for (; made < count; made++) {
        DurableFiles.createDirectoryWithoutFsync(directory.resolve(PROBE + made));
      }
      return false;
    } catch (IOException refused) {
      return !DiskErrors.SYSTEM.isIoError(refused);
    } finally {
      for (int i = 0; i < made; i++) {
        directory.resolve(PROBE + i).toFile().delete();
      }
    }
  }
}
