package io.cairn.node.quorum;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.replication.core.TestPorts;
import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.NodeChange;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.Release;
import io.cairn.replication.metadata.RatisMetadata;
import io.cairn.replication.metadata.RatisOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KnownIncarnationsTest {
  private static final UUID DISK = new UUID(3, 4);

  @TempDir Path directory;

  @Test
  void itKeepsTheNewestStartOfEachDisk() throws IOException {
    Path file = directory.resolve("newest-starts");
    ClusterMetadata metadata = ClusterMetadata.empty();
    for (long start : new long[] {17, 5}) {
      NodeChange.Register register =
          new NodeChange.Register(
              new ProcessId(3, DISK, start), List.of("a"), metadata.version(), Release.UNKNOWN);
      metadata = ((ChangeResult.Applied) metadata.apply(register)).metadata();
      new KnownIncarnations(file, directory).onMetadata(metadata);
      assertThat(new KnownIncarnations(file, directory).of(3, DISK)).isEqualTo(start);
    }
    assertThat(new KnownIncarnations(file, directory).of(3, new UUID(0, 0))).isZero();
    assertThat(new KnownIncarnations(file, directory).of(4, DISK)).isZero();
  }

  @Test
  void theReplayOfTheLogBringsNoFormerDiskBack() {
    Path file = directory.resolve("newest-starts");
    ClusterMetadata former = registered(ClusterMetadata.empty(), DISK, 17);
    ClusterMetadata replaced = registered(former, new UUID(5, 6), 18);
    new KnownIncarnations(file, directory).onMetadata(replaced);

    KnownIncarnations restarted = new KnownIncarnations(file, directory);
    restarted.onMetadata(former);

    assertThat(restarted.of(3, DISK)).isZero();
    assertThat(restarted.replacedVersion(3, DISK)).isEqualTo(replaced.version());
    assertThat(restarted.replacedVersion(3, new UUID(5, 6))).isZero();
    assertThat(restarted.replacedVersion(4, DISK)).isZero();
  }

  private static ClusterMetadata registered(ClusterMetadata before, UUID disk, long start) {
    NodeChange.Register register =
        new NodeChange.Register(
            new ProcessId(3, disk, start), List.of("a"), before.version(), Release.UNKNOWN);
    return ((ChangeResult.Applied) before.apply(register)).metadata();
  }

  /** A wrong start would make a sound member count as an old copy, and none would let one vote. */
  @Test
  @Tag("cluster")
  void aDamagedFileIsReplacedByTheMetadata() throws Exception {
    Path file = directory.resolve("newest-starts");
    RatisOptions.Peer self = new RatisOptions.Peer(1, "127.0.0.1", TestPorts.take(1).get(0));
    try (RatisMetadata quorum =
        RatisMetadata.waiting(
            RatisOptions.of(self, List.of(self), "test", directory), () -> false)) {
      quorum.begin();
      quorum.listen(new KnownIncarnations(file, directory)::onMetadata);
      await().until(quorum::isController);
      quorum
          .propose(
              new NodeChange.Register(
                  new ProcessId(3, DISK, 17), List.of("a"), 0, new Release("test", 1, 1)))
          .get();
    }
    byte[] sound = Files.readAllBytes(file);
    for (int at = 0; at < sound.length; at++) {
      byte[] flipped = sound.clone();
      flipped[at] ^= 1;
      for (byte[] damaged : List.of(flipped, Arrays.copyOf(sound, at))) {
        Files.write(file, damaged);
        assertThat(new KnownIncarnations(file, directory).of(3, DISK))
            .as("byte %s", at)
            .isEqualTo(17);
      }
    }
  }
}
