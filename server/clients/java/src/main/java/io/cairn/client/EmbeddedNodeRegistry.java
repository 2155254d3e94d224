package io.cairn.client;

import io.cairn.client.spi.EmbeddedNode;
import io.cairn.client.spi.EmbeddedNodeProvider;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.ServiceLoader;
import org.jspecify.annotations.Nullable;

/**
 * The nodes embedded in this process. Stores on the same data directory share one node, which stops
 * when the last of them is closed.
 *
 * <p>There is no shutdown hook. All hooks run at the same time, and one of the program's own hooks
 * may still use its store. Nothing is lost if the JVM ends while a node runs: acknowledged writes
 * are on disk, and the next start replays from the log what the store has not flushed.
 */
final class EmbeddedNodeRegistry {

  private static final Map<Path, Shared> RUNNING = new HashMap<>(); // guarded by the class

  private EmbeddedNodeRegistry() {}

  /**
   * A node that several stores share. Each store has its own client, so its locks and watches end
   * when the store is closed.
   */
  static final class Shared {

    private final Path directory;
    private final EmbeddedNode node;
    private int users; // guarded by EmbeddedNodeRegistry.class

    private Shared(Path directory, EmbeddedNode node) {
      this.directory = directory;
      this.node = node;
    }

    CairnClient newClient() {
      return CairnClient.builder().embedded(node).build();
    }
  }

  /** The data directory of a store that is opened without specifying one. */
  static Path defaultDirectory() {
    return defaultDirectory(
        System.getenv("CAIRN_DATA_DIR"),
        System.getProperty("cairn.data.dir"),
        System.getProperty("user.home"));
  }

  static Path defaultDirectory(
      @Nullable String environment, @Nullable String property, String home) {
    if (environment != null && !environment.isEmpty()) {
      return Path.of(environment);
    }
    if (property != null && !property.isEmpty()) {
      return Path.of(property);
    }
    Path ofCairn = Path.of(home, ".cairn");
    // Java returns "?" as the home of a user without an account. That would be a path relative to
    // the program's working directory.
    if (!ofCairn.isAbsolute() || !(Files.exists(ofCairn) || Files.isWritable(Path.of(home)))) {
      throw new IllegalStateException(
          "This user has no home directory that can be written ('"
              + home
              + "'); set the environment variable CAIRN_DATA_DIR to the directory of the store.");
    }
    return ofCairn.resolve("embedded");
  }

  /**
   * Starts a node, or shares the one that already runs on the directory.
   *
   * @param directory created if it does not exist
   */
  static synchronized Shared acquire(Path directory) {
    Path real = realPath(directory);
    Shared shared = RUNNING.get(real);
    if (shared == null) {
      shared = new Shared(real, provider(EmbeddedNodeRegistry.class.getClassLoader()).start(real));
      RUNNING.put(real, shared);
    }
    shared.users++;
    return shared;
  }

  static synchronized void release(Shared shared) {
    shared.users--;
    if (shared.users == 0 && RUNNING.remove(shared.directory, shared)) {
      shared.node.close();
    }
  }

  private static Path realPath(Path directory) {
    try {
      Files.createDirectories(directory);
      return directory.toRealPath();
    } catch (IOException e) {
      throw new UncheckedIOException(
          "The data directory " + directory.toAbsolutePath() + " cannot be created or read: " + e,
          e);
    }
  }

  static EmbeddedNodeProvider provider(ClassLoader loader) {
    return ServiceLoader.load(EmbeddedNodeProvider.class, loader)
        .findFirst()
        .orElseThrow(() ->
            new IllegalStateException(
                "There is no node to embed: add the artifact io.cairn:cairn-server-node to the"
                    + " class path, or call DistributedKVStore.connect(\"host:port\") to use a"
                    + " node that runs elsewhere."));
  }
}
