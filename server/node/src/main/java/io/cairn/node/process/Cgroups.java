package io.cairn.node.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the memory limits of this process's cgroup and of all its parents, such as a systemd slice.
 * Java reports only the limit of the process's own cgroup. {@code bin/cairn} follows the same rules
 * to size the heap.
 */
final class Cgroups {
  private Cgroups() {}

  /**
   * Returns the lowest limit in bytes, or {@link Long#MAX_VALUE}. Above {@code memory.high} the
   * kernel stalls a process, so that counts as a limit too.
   *
   * @param root of the file system
   */
  static long memoryLimit(Path root) {
    Path mounts = root.resolve("sys/fs/cgroup");
    long least = Long.MAX_VALUE;
    for (String line : lines(root.resolve("proc/self/cgroup"))) {
      String[] fields = line.split(":", 3);
      boolean isUnified = fields.length == 3 && fields[1].isEmpty();
      if (!isUnified && !(fields.length == 3 && fields[1].equals("memory"))) {
        continue;
      }
      Path mount = isUnified ? mounts : mounts.resolve("memory");
      for (String group = fields[2]; group != null; group = parentOrNull(group)) {
        least = Math.min(least, limitOf(mount + group, isUnified));
      }
    }
    return least;
  }

  private static @Nullable String parentOrNull(String group) {
    return group.contains("/") ? group.substring(0, group.lastIndexOf('/')) : null;
  }

  private static long limitOf(String group, boolean isUnified) {
    try {
      return isUnified
          ? Math.min(
              number(Path.of(group, "memory.max"), ""), number(Path.of(group, "memory.high"), ""))
          // This includes the parents that a container cannot see.
          : Math.min(
              number(Path.of(group, "memory.limit_in_bytes"), ""),
              number(Path.of(group, "memory.stat"), "hierarchical_memory_limit "));
    } catch (IllegalArgumentException unusableName) {
      return Long.MAX_VALUE;
    }
  }

  private static long number(Path file, String prefix) {
    return lines(file).stream()
        .filter(line -> line.matches(prefix + "\\d{1,18}"))
        .mapToLong(line -> Long.parseLong(line.substring(prefix.length())))
        .findFirst()
        .orElse(Long.MAX_VALUE);
  }

  private static List<String> lines(Path file) {
    try {
      return Files.readAllLines(file);
    } catch (IOException absent) {
      return List.of();
    }
  }
}
