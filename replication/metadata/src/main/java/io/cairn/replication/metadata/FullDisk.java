package io.cairn.replication.metadata;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Distinguishes a full disk, which is temporary, from a failed one, which is not. */
final class FullDisk {
  private FullDisk() {}

  /**
   * True if a member stopped only because its disk is full.
   *
   * @param cause null if Ratis did not report one
   * @param needed the disk counts as full with fewer free bytes than this
   */
  static boolean stopped(
      @Nullable Throwable cause, Path directory, long needed, BooleanSupplier lacksInodes) {
    boolean wasFull = false;
    for (Throwable each = cause; each != null; each = each.getCause()) {
      if (failedToForce(each)) {
        return false;
      }
      String words = String.valueOf(each.getMessage());
      wasFull |= words.contains("No space left") || words.contains("not enough space");
    }
    if (wasFull) {
      return true; // space may have been freed since. In another language, the disk decides.
    }
    try {
      Path existing = Files.exists(directory) ? directory : directory.resolveSibling("");
      return Files.getFileStore(existing).getUsableSpace() < needed || lacksInodes.getAsBoolean();
    } catch (IOException unknown) {
      return false;
    }
  }

  /**
   * True if an fsync failed. That leaves the disk in an unknown state, and reading does not help:
   * the page cache may show what the disk does not have (PostgreSQL's "fsyncgate").
   */
  private static boolean failedToForce(Throwable failure) {
    for (StackTraceElement frame : failure.getStackTrace()) {
      if (frame.getMethodName().startsWith("force")) {
        return true;
      }
    }
    return false;
  }
}
