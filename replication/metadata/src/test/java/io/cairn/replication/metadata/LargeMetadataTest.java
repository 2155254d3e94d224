package io.cairn.replication.metadata;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.metadata.ChangeResult.Applied;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.NodeChange;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.ReplicaChange.CreateShard;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.metadata.RatisOptions.Storage;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.server.RaftServerConfigKeys.Log.Appender;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The metadata holds the first key of each shard, so long keys make it larger than a message. */
@Tag("cluster")
@Tag("drawn")
class LargeMetadataTest {
  private static final int KEY_BYTES = 64 << 10;

  @TempDir Path directory;

  @Test
  void itReachesANewMemberAsASnapshotAndAsTheAnswerToAProposal() throws Exception {
    try (RatisCluster cluster =
        new RatisCluster(
            2, 1, directory, it -> RatisCluster.withStorage(it, new Storage(20, 1_024)))) {
      cluster.start(1);
      cluster.apply(Changes.register(1, ClusterMetadata.empty()));
      cluster.apply(new NodeChange.Ready(new ProcessId(1, new UUID(0, 1), 1), List.of()));
      cluster.apply(new CreateShard(0, List.of(1), 0));
      for (int i = 0; i < 40; i++) { // until the start of the log is purged
        cluster.apply(Changes.minInsyncReplicas(1 + i % 2));
      }
      cluster.stop(1);
      enlargeSnapshot(cluster.log(1).resolveSibling(""), messageBytes(cluster));
      RatisMetadata founder = cluster.start(1);
      ClusterMetadata large = cluster.apply(Changes.minInsyncReplicas(3));
      assertThat((long) MetadataFile.bytes(large).length).isGreaterThan(messageBytes(cluster));

      RatisMetadata joined = cluster.join(2);
      founder.changeMembers(cluster.peers).get(RatisCluster.LIMIT.toSeconds(), TimeUnit.SECONDS);
      cluster.awaitAllKnow(large);
      RatisMetadata follower = cluster.controller() == 1 ? joined : founder;
      assertThat(RatisCluster.applyBy(follower, Changes.minInsyncReplicas(1)).version())
          .isGreaterThan(large.version());
    }
  }

  /** Adds the shards on disk, because each proposal would be answered with all of them. */
  private static void enlargeSnapshot(Path group, long bytes) throws IOException {
    Path file = requireNonNull(new SnapshotFiles(group, new DamageReport()).newestOrNull());
    ClusterMetadata metadata = MetadataFile.read(file);
    for (int shard = 1; (shard - 1L) * KEY_BYTES <= bytes; shard++) {
      Key start = Key.of(ByteBuffer.allocate(KEY_BYTES).putInt(shard).array());
      metadata =
          ((Applied) metadata.apply(new CreateShard(shard, start, List.of(1), 0))).metadata();
    }
    SnapshotFiles.write(file, MetadataFile.bytes(metadata));
  }

  /** Release 0.6 takes messages of 8 MiB, and sends chunks of Ratis' default size. */
  @Test
  void theSizesSuitAMemberOfRelease06() throws Exception {
    try (RatisCluster cluster = new RatisCluster(1, 1, directory, same -> same)) {
      RaftProperties own = RatisSettings.properties(cluster.options(1));
      long headerBytes = 1 << 19;
      assertThat(Appender.snapshotChunkSizeMax(own).getSize() + headerBytes).isLessThan(8 << 20);
      assertThat(Appender.bufferByteLimit(own).getSize())
          .as("the largest entry")
          .isEqualTo(1 << 20);
      assertThat(messageBytes(cluster))
          .isGreaterThan(Appender.SNAPSHOT_CHUNK_SIZE_MAX_DEFAULT.getSize() + headerBytes);
    }
  }

  private static long messageBytes(RatisCluster cluster) {
    RaftProperties properties = RatisSettings.properties(cluster.options(1));
    return GrpcConfigKeys.messageSizeMax(properties, line -> {}).getSize();
  }
}
