package io.cairn.node.data;

import java.nio.file.Path;

/**
 * The data directories in use by this JVM, by their real paths. They are stored as system
 * properties, because an application server may load Cairn several times, and these copies share
 * only the JVM's own objects. Any thread.
 */
final class HeldDirectories {
  private static final String PREFIX = "cairn.held.";

  /** Returns false if it is already held. */
  boolean add(Path realPath) {
    return System.getProperties().putIfAbsent(PREFIX + realPath, "true") == null;
  }

  void remove(Path realPath) {
    System.getProperties().remove(PREFIX + realPath);
  }
}
