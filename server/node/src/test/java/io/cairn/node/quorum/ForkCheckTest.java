package io.cairn.node.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.metadata.ChangeSetting;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.replication.core.metadata.MetadataFixture;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ForkCheckTest {
  private final MetadataFixture cluster = MetadataFixture.atNewestLevel();
  private final ForkCheck check = new ForkCheck(3);

  private boolean isStranded(ClusterMetadata own, int member, ClusterMetadata others) {
    return check.isStranded(own, member, ForkCheck.registeredVersions(others));
  }

  @Test
  void aMemberIsStrandedOnceAMajorityHasUsedItsVersionsForOtherChanges() {
    ClusterMetadata snapshot = cluster.metadata;
    cluster.apply(new ChangeSetting(ClusterSetting.UPGRADE_HOLD, 1));
    ClusterMetadata own = cluster.metadata;
    cluster.metadata = snapshot;
    cluster.restart(1);

    assertThat(isStranded(own, 1, cluster.metadata)).isFalse();
    assertThat(check.isStranded(own, 3, Map.of())).as("an earlier release").isFalse();
    assertThat(isStranded(own, 3, cluster.metadata)).isTrue();
  }

  @Test
  void membersThatLagOrAreAheadShareOneHistory() {
    List<ClusterMetadata> history = new ArrayList<>(List.of(ClusterMetadata.empty()));
    for (int node : List.of(1, 2, 1, 3)) {
      history.add(cluster.metadata);
      cluster.restart(node);
    }
    for (ClusterMetadata own : history) {
      for (ClusterMetadata others : history) {
        assertThat(isStranded(own, 1, others) || isStranded(own, 3, others)).isFalse();
      }
    }
  }
}
