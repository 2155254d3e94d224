package io.cairn.replication.metadata;

import static io.cairn.replication.metadata.RatisCluster.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("cluster")
class StandAsideTest {
  @TempDir Path directory;

  @Test
  void theRoleGoesOnlyToAMemberThatDoesNotStandAside() throws Exception {
    try (RatisCluster cluster = RatisCluster.ofThree(directory)) {
      cluster.awaitAllKnow(cluster.apply(Changes.minInsyncReplicas(1)));
      int first = cluster.controller();
      int second = first % 3 + 1;
      cluster.member(second).standAside(true);
      cluster.member(second % 3 + 1).standAside(true);
      cluster.member(first).standAside(true);
      cluster.awaitAllKnow(cluster.apply(Changes.minInsyncReplicas(2)));
      assertThat(cluster.controller()).isPositive();

      for (int well : new int[] {second, first}) {
        cluster.member(well).standAside(false);
        await().atMost(LIMIT).until(() -> cluster.controller() == well);
        cluster.awaitAllKnow(cluster.apply(Changes.minInsyncReplicas(well)));
        cluster.member(well).standAside(true);
      }
    }
  }

  @Test
  void theOnlyMemberBecomesTheControllerAllTheSame() throws Exception {
    try (RatisCluster cluster = new RatisCluster(1, 1, directory, options -> options)) {
      cluster.waiting(1).standAside(true);
      cluster.member(1).begin();
      assertThat(cluster.controller()).isEqualTo(1);
    }
  }
}
