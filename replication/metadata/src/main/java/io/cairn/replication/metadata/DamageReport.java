package io.cairn.replication.metadata;

import io.cairn.files.DiskErrors;
import io.cairn.files.DurableFiles;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads files, and collects a message for each damaged one. */
final class DamageReport {
  private final List<String> sentences = new ArrayList<>();

  List<String> all() {
    return List.copyOf(sentences);
  }

  void add(Path file, String finding) {
    sentences.add(file + " " + finding);
  }

  /**
   * Returns null if the file is absent, which does not count as damage, or if the disk cannot read
   * it.
   */
  byte @Nullable [] readOrNull(Path file) throws IOException {
    try {
      return Files.readAllBytes(file);
    } catch (IOException failed) {
      onUnreadable(file, failed);
      return null;
    }
  }

  List<Path> list(Path folder) throws IOException {
    try {
      return DurableFiles.list(folder);
    } catch (IOException failed) {
      onUnreadable(folder, failed);
      return List.of();
    }
  }

  private void onUnreadable(Path path, IOException failed) throws IOException {
    if (failed instanceof NoSuchFileException) {
      return;
    }
    // Missing permissions and too many open files are not damage.
    if (failed instanceof FileSystemException && !DiskErrors.SYSTEM.isIoError(failed)) {
      throw failed;
    }
    add(path, "cannot be read (" + failed.getMessage() + ")");
  }
}
