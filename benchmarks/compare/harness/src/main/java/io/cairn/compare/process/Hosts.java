package io.cairn.compare.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Starts the nodes of one cluster. With limits, each node seems to have a small machine. */
public final class Hosts {
  private final Children children;
  private final @Nullable Limits limits;
  private final List<MemoryGroup> groups = new ArrayList<>();

  public Hosts(Children children, @Nullable Limits limits) {
    this.children = children;
    this.limits = limits;
  }

  public @Nullable Limits limitsOrNull() {
    return limits;
  }

  /**
   * Starts a node.
   *
   * @param data the node's folder. Its output goes to a file beside that.
   */
  public Child start(String name, List<String> command, Path data) throws IOException {
    Path log = Path.of(data + ".log");
    if (limits == null) {
      return children.server(name, command, Map.of(), log);
    }
    MemoryGroup group =
        MemoryGroup.locate(
            Path.of("/sys/fs/cgroup"),
            Files.readAllLines(Path.of("/proc/self/cgroup")),
            "compare-%d-%x".formatted(ProcessHandle.current().pid(), data.hashCode()));
    children.afterKill(group::delete);
    group.create(limits.memoryMib());
    groups.add(group);
    Map<String, String> disk = // for disk.c
        Map.of(
            "COMPARE_DISK", data.toString(),
            "COMPARE_DISK_BYTES", Long.toString((long) limits.diskGib() << 30));
    return children.server(name, group.around(command), disk, log);
  }

  /** Returns the memory of the node that uses most, with its file cache; 0 without limits. */
  public long mostMemoryBytes() throws IOException {
    long most = 0;
    for (MemoryGroup group : groups) {
      most = Math.max(most, group.usedBytes());
    }
    return most;
  }
}
