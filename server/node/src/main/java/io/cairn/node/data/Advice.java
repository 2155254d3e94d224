package io.cairn.node.data;

import io.cairn.files.CheckedText;
import java.nio.file.AccessDeniedException;
import org.jspecify.annotations.Nullable;

/** Advice for a user whose node cannot use its data. Following it never loses the only copy. */
public final class Advice {

  /** The advice for data that is damaged or incomplete. */
  public static final String KEEP =
      "Keep this data directory, it may be the only copy. Start the node on another one: on an"
          + " empty one if other nodes have the data, else on a restored backup.";

  private Advice() {}

  /** The advice to append to an error message, with a leading space; empty if there is none. */
  public static String after(Throwable failed) {
    for (Throwable cause = failed; cause != null; cause = cause.getCause()) {
      String advice = ofSystem(cause);
      if (advice != null) {
        return " " + advice;
      }
    }
    return "";
  }

  /**
   * Returns the advice for an operating system error, or null. Java and RocksDB pass on only its
   * words, which the launcher asks for in English. In another language there is no hint.
   */
  private static @Nullable String ofSystem(Throwable cause) {
    String words = String.valueOf(cause.getMessage());
    if (cause instanceof AccessDeniedException || words.contains("Permission denied")) {
      return "The data is not touched: let the user who runs the node read and write all of it,"
          + " then start again.";
    }
    if (cause instanceof CheckedText.DamagedException) {
      return KEEP;
    }
    if (words.contains("No space left")
        || words.contains("not enough space")
        || words.contains("quota exceeded")) {
      return "Nothing is lost: free space on its disk, then start again.";
    }
    if (words.contains("Too many open files")) {
      return "The data is not touched: allow more open files (ulimit -n, LimitNOFILE), then start"
          + " again.";
    }
    if (words.contains("Read-only file system")) {
      return "The data is not touched: mount the file system for writing, then start again; the"
          + " kernel's log says why it is read-only.";
    }
    if (words.contains("Input/output error")) {
      return "The disk fails, the kernel's log says more: copy the data directory to another disk,"
          + " and start there.";
    }
    return null;
  }
}
