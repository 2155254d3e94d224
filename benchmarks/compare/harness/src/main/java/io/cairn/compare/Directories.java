package io.cairn.compare;

import io.cairn.compare.process.Children;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Creates and deletes the directory for all data. */
public final class Directories {
  private static final Set<String> IN_MEMORY = Set.of("tmpfs", "ramfs");

  private Directories() {}

  /**
   * Creates an empty directory on a disk.
   *
   * @throws IllegalArgumentException if it would be in memory, where fsyncing a file costs nothing
   */
  public static Path onDisk(Path parent) throws IOException {
    Files.createDirectories(parent);
    String type = Files.getFileStore(parent).type();
    if (IN_MEMORY.contains(type)) {
      throw new IllegalArgumentException(
          parent + " is on " + type + ", which is memory; name a folder on a disk with --dir");
    }
    return Files.createTempDirectory(parent, "run-");
  }

  /**
   * Returns the processes that use a directory. They and the directory end with this process, also
   * on Ctrl-C and after a failure.
   */
  public static Children childrenIn(Path directory) {
    Children children = new Children();
    Runtime.getRuntime()
        .addShutdownHook(
            new Thread(() -> {
              children.close();
              delete(directory);
            }));
    return children;
  }

  /** Deletes a directory with its contents, if it exists. */
  public static void delete(Path directory) {
    if (!Files.exists(directory)) {
      return;
    }
    try (Stream<Path> paths = Files.walk(directory)) {
      List<Path> deepestFirst = paths.sorted(Comparator.reverseOrder()).toList();
      for (Path path : deepestFirst) {
        Files.deleteIfExists(path);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
