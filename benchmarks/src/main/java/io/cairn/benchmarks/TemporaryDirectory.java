package io.cairn.benchmarks;

import io.cairn.rig.LocalNodes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A directory for the files of one trial, deleted when closed. */
final class TemporaryDirectory implements AutoCloseable {
  private final Path path;

  TemporaryDirectory() throws IOException {
    path = Files.createTempDirectory("cairn-benchmark-");
  }

  /** A path in this directory, where nothing exists yet. */
  Path resolve(String name) {
    return path.resolve(name);
  }

  @Override
  public void close() {
    if (!LocalNodes.delete(path)) {
      throw new IllegalStateException("some files are left in " + path);
    }
  }
}
