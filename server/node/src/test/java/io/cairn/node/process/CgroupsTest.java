package io.cairn.node.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CgroupsTest {
  @TempDir Path root;

  private void write(String name, String text) throws IOException {
    Files.createDirectories(root.resolve(name).resolveSibling(""));
    Files.writeString(root.resolve(name), text + "\n");
  }

  @Test
  void theLowestLimitOnTheWayUpCounts() throws IOException {
    assertThat(Cgroups.memoryLimit(root)).isEqualTo(Long.MAX_VALUE);
    write("proc/self/cgroup", "0::/db.slice/cairn.service");
    write("sys/fs/cgroup/db.slice/cairn.service/memory.max", "max");
    write("sys/fs/cgroup/other.slice/memory.max", "1");
    assertThat(Cgroups.memoryLimit(root)).isEqualTo(Long.MAX_VALUE);

    write("sys/fs/cgroup/memory.max", "900");
    assertThat(Cgroups.memoryLimit(root)).isEqualTo(900);
    write("sys/fs/cgroup/db.slice/memory.max", "800");
    assertThat(Cgroups.memoryLimit(root)).isEqualTo(800);
    write("sys/fs/cgroup/db.slice/memory.high", "700");
    assertThat(Cgroups.memoryLimit(root)).isEqualTo(700);
  }

  @Test
  void version1AlsoTellsOfParentsOutsideAContainer() throws IOException {
    write("proc/self/cgroup", "4:memory:/pod/box\n1:cpu,cpuacct:/\n0::/");
    write("sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712");
    assertThat(Cgroups.memoryLimit(root)).isEqualTo(Long.MAX_VALUE);

    write("sys/fs/cgroup/memory/memory.stat", "cache 1\nhierarchical_memory_limit 900");
    assertThat(Cgroups.memoryLimit(root)).isEqualTo(900);
    write("sys/fs/cgroup/memory/pod/memory.limit_in_bytes", "800");
    assertThat(Cgroups.memoryLimit(root)).isEqualTo(800);
  }
}
