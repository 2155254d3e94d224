package io.cairn.reliability;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.client.CairnClient;
import io.cairn.rig.LocalNode;
import io.cairn.rig.LocalNodes;
import io.cairn.rig.Program;
import io.cairn.rig.Waits;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Packaged nodes on a disk that hangs. The nemeses of server/reliability/run check the times. */
@Tag("cluster")
@Tag("system")
@EnabledOnOs(OS.LINUX)
class SickDiskIT {
  private static final int LIMIT_SECONDS = 120;

  private final Path cairn = Path.of("../cli/target/cairn/bin/cairn").toAbsolutePath();
  @TempDir Path directory;

  @Test
  void aControllerWhoseSyncsHangHandsOverAndComesBack() throws Exception {
    Path real = directory.toRealPath();
    List<Path> data = Stream.of("1", "2", "3", "spare").map(real::resolve).toList();
    try (FaultyCluster cluster = new FaultyCluster(cairn, real, data)) {
      for (ClusterMember member : cluster.members()) {
        member.useFaultyDisk();
      }
      cluster.startAll();
      cluster.awaitInSync(LIMIT_SECONDS);
      ClusterMember sick = cluster.member(cluster.awaitController());
      try (CairnClient client =
          CairnClient.builder()
              .endpoints(sick.node().address())
              .deadline(Duration.ofSeconds(LIMIT_SECONDS))
              .build()) {
        sick.disk().delaySyncs(FaultyDisk.HANG);

        cluster.await(
            "the sick node to know that it was replaced",
            LIMIT_SECONDS,
            () -> SickDisk.hasHandedOver(client.describe(), sick.nodeId()));
        FaultyCluster.FIRST_STARTS.forEach(
            start -> client.put((start + "key").getBytes(UTF_8), new byte[1]));
        assertThat(status(sick.node().address()))
            .contains(sick.data() + " is sick", "Every shard can be read and written.");
      }

      sick.disk().mend();
      cluster.awaitInSync(LIMIT_SECONDS);
    }
  }

  @Test
  @Timeout(LIMIT_SECONDS)
  void aStandaloneNodeSaysThatItCannotWriteAndCanBeStopped() throws Exception {
    Path data = directory.toRealPath().resolve("data");
    FaultyDisk disk = FaultyDisk.create(directory.resolve("disk"), data);
    Map<String, String> environment = new HashMap<>(Experiment.ENVIRONMENT);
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
