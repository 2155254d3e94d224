package io.cairn.replication.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.metadata.MetadataQuorum;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Tests a quorum of three members through a member that is not the leader. */
@Tag("cluster")
@Execution(ExecutionMode.CONCURRENT)
class RatisMetadataTest extends MetadataQuorumContract {
  @AutoClose private final RatisCluster cluster;
  private final RatisMetadata quorum;

  RatisMetadataTest(@TempDir Path directory) throws IOException {
    cluster = RatisCluster.ofThree(directory);
    quorum = cluster.member(cluster.controller() % 3 + 1);
  }

  @Override
  MetadataQuorum quorum() {
    return quorum;
  }

  @Test
  void oneIsTheControllerAndAllKnowWho() throws Exception {
    applied(Changes.minInsyncReplicas(1));
    int controller = cluster.controller();
    assertThat(cluster.members())
        .allSatisfy(member -> {
          assertThat(member.controllerOrNone()).isEqualTo(controller);
          assertThat(member.isController()).isEqualTo(member == cluster.member(controller));
          assertThat(member.members()).isEqualTo(cluster.peers);
        });
  }
}
