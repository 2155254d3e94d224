package io.cairn.replication.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.metadata.ChangeResult.Applied;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.NodeChange;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.RandomChanges;
import io.cairn.replication.core.metadata.Release;
import io.cairn.replication.core.metadata.ReplicaChange;
import io.cairn.replication.core.record.Key;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.UUID;
import java.util.zip.CRC32C;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;

/**
 * Nodes of two versions apply the same changes, and must always come to the same metadata. So every
 * later version must give the recorded changes the same results as the first version did. A rule
 * that changes must depend on the cluster's feature level.
 *
 * <p>{@code -Dcairn.record=true} makes a new recording. Only allowed while no release has the old
 * rules.
 */
class RecordedChangesTest {
  private static final int CHANGES = 10_000;
  private static final String FILE = "changes.gz";

  @Test
  void everyVersionJudgesTheChangesAlike() throws IOException {
    if (Boolean.getBoolean("cairn.record")) {
      record();
      return;
    }
    ClusterMetadata metadata = ClusterMetadata.empty();
    int applied = 0;
    try (InputStream file = RecordedChangesTest.class.getResourceAsStream(FILE);
        DataInputStream in =
            new DataInputStream(new GZIPInputStream(Objects.requireNonNull(file)))) {
      for (int i = 0; i < CHANGES; i++) {
        MetadataChange change = MetadataCodec.decodeChange(in.readNBytes(in.readInt()));
        ClusterMetadata before = metadata;
        if (before.apply(change) instanceof Applied done) {
          metadata = done.metadata();
          applied++;
        }
        assertThat(crcOf(metadata))
            .as("after change %s, %s, of %s", i, change, before)
            .isEqualTo(in.readInt());
      }
    }
    assertThat(applied).isGreaterThan(CHANGES / 10);
  }

  private static int crcOf(ClusterMetadata metadata) {
    CRC32C crc = new CRC32C();
    crc.update(MetadataCodec.encode(metadata));
    return (int) crc.getValue();
  }

  private static void record() throws IOException {
    Path file = Path.of("src/test/resources/io/cairn/replication/metadata", FILE);
    Random random = new Random(1);
    ClusterMetadata metadata = ClusterMetadata.empty();
    try (DataOutputStream out =
        new DataOutputStream(new GZIPOutputStream(Files.newOutputStream(file)))) {
      for (int i = 0; i < CHANGES; i++) {
        MetadataChange change = i < 7 ? beginning(i) : RandomChanges.next(random, metadata);
        if (metadata.apply(change) instanceof Applied done) {
          metadata = done.metadata();
        }
        byte[] bytes = MetadataCodec.encode(change);
        out.writeInt(bytes.length);
        out.write(bytes);
        out.writeInt(crcOf(metadata));
      }
    }
  }

  /** Three nodes start and get two shards. */
  private static MetadataChange beginning(int number) {
    int nodeId = number / 2 + 1;
    UUID disk = new UUID(0, nodeId);
    if (number == 6) {
      return new ReplicaChange.CreateShards(
          List.of(
              new ReplicaChange.CreateShard(0, List.of(1, 2, 3), 0),
              new ReplicaChange.CreateShard(1, Key.of(new byte[] {'m'}), List.of(2, 3), 0)));
    }
    return number % 2 == 0
        ? new NodeChange.Register(
            new ProcessId(nodeId, disk, 1), List.of("n" + nodeId), number, new Release("1.0", 1, 2))
        : new NodeChange.Ready(new ProcessId(nodeId, disk, 1), List.of());
  }
}
