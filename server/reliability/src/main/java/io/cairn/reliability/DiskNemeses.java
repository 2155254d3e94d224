package io.cairn.reliability;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;

/** Disk faults. The data is on a small file system of its own. */
final class DiskNemeses {
  private DiskNemeses() {}

  private static ClusterMember leaderOrAny(Stage stage) {
    return stage.random().nextBoolean()
        ? stage.cluster().any(stage.random())
        : stage.cluster().member(stage.cluster().awaitLeader(stage.anyShard()));
  }

  /** Stops all writes to a disk again and again for a while, so that every sync waits. */
  static final class Slow implements Nemesis {
    @Override
    public void strike(Stage stage) throws IOException {
      ClusterMember member = leaderOrAny(stage);
      String disk = member.parent().toString();
      stage.tell(String.format(Locale.ROOT, "slow disk of node %d", member.nodeId()));
      for (int i = 0; i < 8; i++) {
        Shell.run("fsfreeze", "-f", disk);
        try {
          stage.pause(50, i == 4 ? 3_000 : 900);
        } finally {
          Shell.run("fsfreeze", "-u", disk);
        }
        stage.pause(10, 300);
      }
    }
  }

  /** Fills a disk with other files, and deletes them again. */
  static final class Full implements Nemesis {
    @Override
    public void strike(Stage stage) throws IOException {
      ClusterMember member = leaderOrAny(stage);
      Path disk = member.parent();
      Path ballast = disk.resolve("ballast");
      // A node that is just starting would refuse a full disk and end.
      stage
          .cluster()
          .await(
              "an answer of node " + member.nodeId(),
              60,
              () -> member.node().describeOrNull() != null);
      stage.tell(String.format(Locale.ROOT, "full disk of node %d", member.nodeId()));
      member.cause(Alarm.FULL_DISK);
      try {
        Shell.run(
            "sh",
            "-c",
            "fallocate -l $(($(df --output=avail -B1 "
                + disk
                + " | tail -1) - 65536)) "
                + ballast
                + " || true; dd if=/dev/zero of="
                + ballast
                + "2 bs=4096 2>/dev/null || true");
        stage.pause(3_000, 8_000);
      } finally {
        Files.deleteIfExists(ballast);
        Files.deleteIfExists(disk.resolve("ballast2"));
        Shell.run("sync", "-f", disk.toString()); // otherwise a power cut restores the files
      }
    }
  }

  /**
   * Cuts the power of all nodes at once. Each disk keeps what was synced, and of the rest only what
   * the kernel happened to have written. The processes are stopped before the disks are copied.
   * Otherwise a node could confirm a write that is not in its copy.
   */
  static final class PowerCut implements Nemesis {
    @Override
    public void strike(Stage stage) throws Exception {
      FaultyCluster cluster = stage.cluster();
      stage.pause(2_000, 6_000); // new processes are slow; wait until there is some load
      stage.tell("power cut of all nodes");
      for (ClusterMember member : cluster.members()) {
        member.node().pause();
      }
      stage.disks().keepAll();
      cluster.members().parallelStream().forEach(ClusterMember::killMinusNine);
      stage.disks().bringBackAll();
      stage.pause(0, 1_500);
      cluster.startAll();
      cluster.awaitInSync(90);
    }
  }
}
