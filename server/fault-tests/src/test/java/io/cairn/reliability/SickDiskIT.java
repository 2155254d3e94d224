package io.cairn.reliability;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.rig.LocalNode;
import io.cairn.rig.LocalNodes;
import io.cairn.rig.Program;
import io.cairn.rig.Waits;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A packaged node on a disk that hangs. The fault run has such disks in a cluster. */
@Tag("system")
@Tag("drawn")
@EnabledOnOs(OS.LINUX)
class SickDiskIT {
  private static final int LIMIT_SECONDS = 120;

  private final Path cairn = Path.of("../cli/target/cairn/bin/cairn").toAbsolutePath();
  @TempDir Path directory;

  @Test
  @Timeout(LIMIT_SECONDS)
  void aStandaloneNodeSaysThatItCannotWriteAndCanBeStopped() throws Exception {
    Path data = directory.toRealPath().resolve("data");
    FaultyDisk disk = FaultyDisk.create(directory.resolve("disk"), data);
    Map<String, String> environment =
        new HashMap<>(Map.of("CAIRN_JAVA_OPTS", "-XX:TieredStopAtLevel=1"));
    environment.putAll(disk.environment());
    environment.put("CAIRN_DRAIN_TIMEOUT", "10ms");
    Map<String, String> settings = LocalNodes.single(1, data, LocalNodes.freeAddress());
    try (LocalNode node =
        new LocalNode(Program.cairn(cairn).with(environment), settings, directory.resolve("log"))) {
      String address = node.start();
      disk.delaySyncs(FaultyDisk.HANG);

      String status = status(address);
      while (!status.contains("Not writable")) {
        Waits.pauseMillis(1_000);
        status = status(address);
      }
      assertThat(status).contains(data + " is sick");
      assertThat(node.stop()).isIn(1, 137); // 137 if a flush has begun
    }
  }

  private String status(String address) {
    try {
      return Shell.run(cairn.toString(), "cluster", "status", "--endpoints", address);
    } catch (IOException unhealthy) {
      return String.valueOf(unhealthy.getMessage()).replaceAll("\\s+", " ");
    }
  }
}
