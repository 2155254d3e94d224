package io.cairn.node.quorum;

import io.cairn.files.DurableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A small file whose text is also cached in memory, so that it can be checked and rewritten.
 * Thread-safe.
 */
final class CachedTextFile {
  private static final Logger LOG = LoggerFactory.getLogger(CachedTextFile.class);

  private final Path file;
  private @Nullable String text;
  private boolean isWritten;

  CachedTextFile(Path file) {
    this.file = file;
  }

  /** Returns the file's text; empty if it is absent or cannot be read. */
  String read() {
    try {
      return new String(DurableFiles.readSmall(file), StandardCharsets.UTF_8);
    } catch (IOException unreadable) {
      return "";
    }
  }

  /** Writes the text unless it is unchanged. The next call or check repeats a failed write. */
  synchronized void keep(String newer) {
    if (isWritten && newer.equals(text)) {
      return;
    }
    text = newer;
    try {
      DurableFiles.write(file, newer);
      isWritten = true;
    } catch (IOException failed) {
      isWritten = false;
      LOG.warn("{} cannot be written: {}", file, failed.toString());
    }
  }

  /** Rewrites the file if it is damaged, and returns a sentence then. */
  synchronized List<String> check() {
    if (text == null || text.equals(read())) {
      return List.of();
    }
    List<String> findings = isWritten ? List.of(file + " is missing or damaged") : List.of();
    isWritten = false;
    keep(text);
    return findings;
  }
}
