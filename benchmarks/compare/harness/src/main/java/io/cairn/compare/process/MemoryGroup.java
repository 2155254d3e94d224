package io.cairn.compare.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A memory cgroup for one node, of version 1 or 2. Its limit includes the file cache. */
record MemoryGroup(Path folder, boolean isVersion2) {
  /**
   * Chooses the place of a new group, so that the limits above this process still apply. Version 2
   * allows no groups below one that has processes, so there it is a sibling of this process's
   * group.
   *
   * @param ownGroups the lines of /proc/self/cgroup
   */
  static MemoryGroup locate(Path mounts, List<String> ownGroups, String name) throws IOException {
    MemoryGroup found = null;
    for (String line : ownGroups) {
      String[] parts = line.split(":/?", 3);
      if (parts[1].equals("memory")) {
        Path mount = mounts.resolve("memory");
        Path own = mount.resolve(parts[2]); // a container may have its own group as the root
        return new MemoryGroup((Files.isDirectory(own) ? own : mount).resolve(name), false);
      } else if (parts[1].isEmpty()) {
        found = new MemoryGroup(mounts.resolve(Path.of(parts[2]).resolveSibling(name)), true);
      }
    }
    if (found == null) {
      throw new IOException("this system has no memory cgroups");
    }
    return found;
  }

  /** Creates the group, without swap. A limit of 0 only counts the memory. */
  void create(int limitMib) throws IOException {
    try {
      Files.createDirectories(folder); // an earlier side may have had the same data
      if (limitMib > 0) {
        Files.writeString(
            folder.resolve(isVersion2 ? "memory.max" : "memory.limit_in_bytes"),
            Long.toString((long) limitMib << 20));
      }
      Path swap = folder.resolve(isVersion2 ? "memory.swap.max" : "memory.swappiness");
      if (Files.exists(swap)) {
        Files.writeString(swap, "0");
      }
    } catch (IOException refused) {
      throw new IOException(
          "cannot limit a node's memory, which needs root and the memory controller: " + refused,
          refused);
    }
  }

  /** Returns a command that enters the group, and then becomes the given one. */
  List<String> around(List<String> command) {
    List<String> all = new ArrayList<>(List.of("sh", "-c", "echo $$ >\"$0\" && exec \"$@\""));
    all.add(folder.resolve("cgroup.procs").toString());
    all.addAll(command);
    return all;
  }

  long usedBytes() throws IOException {
    Path usage = folder.resolve(isVersion2 ? "memory.current" : "memory.usage_in_bytes");
    return Long.parseLong(Files.readString(usage).strip());
  }

  /** Removes the group, whose processes must have ended. */
  void delete() {
    try {
      Files.deleteIfExists(folder);
    } catch (IOException busy) {
      System.err.println("cannot remove the cgroup: " + busy);
    }
  }
}
