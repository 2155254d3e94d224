package io.cairn.files;

import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;

/**
 * The file system calls that behave differently on different operating systems. A test overrides
 * them to imitate Windows.
 */
class FileCalls {
  boolean hasWindowsRules() {
    return File.separatorChar == '\\';
  }

  FileChannel open(Path file, OpenOption... options) throws IOException {
    return FileChannel.open(file, options);
  }

  Path move(Path from, Path to) throws IOException {
    return Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
  }

  boolean delete(Path path) throws IOException {
    return Files.deleteIfExists(path);
  }

  void truncate(Path file, long bytes) throws IOException {
    try (FileChannel channel = open(file, StandardOpenOption.WRITE)) {
      channel.truncate(bytes);
    }
  }
}
