package io.cairn.replication.core.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.metadata.ChangeSetting;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.replication.core.metadata.IsrChange.AlterIsr;
import io.cairn.replication.core.metadata.MetadataFixture;
import io.cairn.replication.core.metadata.NodeChange;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.ReplicaChange;
import io.cairn.replication.core.metadata.SplitChange;
import io.cairn.replication.core.record.Key;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Node 1 leads a shard that is on nodes 1, 2 and 3. Sizes are in GiB. */
class SplitSizeTest {
  private static final long GIB = 1L << 30;

  private MetadataFixture cluster = MetadataFixture.ofNodesWithShard(3);
  private long owed;
  private long gathered;

  @Test
  void aShardOnAllNodesGrowsTo32GibOrHalfOfTheFreeSpace() {
    assertThat(splits(1, 31, 1000, 900)).isFalse();
    assertThat(splits(1, 33, 1000, 900)).isTrue();
    assertThat(splits(1, 31, 0, 0)).as("on an unknown disk").isFalse();
    assertThat(splits(1, 33, 0, 0)).as("on an unknown disk").isTrue();

    assertThat(splits(1, 5, 20, 11)).as("with 4 GiB of logs and garbage").isFalse();
    assertThat(splits(1, 6, 20, 11)).isTrue();
    assertThat(splits(1, 0.9, 20, 1.79)).as("no earlier than in a larger cluster").isFalse();
  }

  @Test
  void overwrittenValuesThatAStoreGathersMakeNoShardDue() {
    assertThat(splits(1, 7.5, 20, 9)).isTrue();
    gathered = 3;
    assertThat(splits(1, 7.5, 20, 9)).isFalse();
    assertThat(splits(1, 9.5, 20, 9)).isTrue();
  }

  @Test
  void aStandaloneNodeAndItsFirstCompanionsLetItGrowToo() {
    for (int nodes = 1; nodes <= 3; nodes++) {
      cluster = MetadataFixture.ofNodes(nodes);
      cluster.apply(new ReplicaChange.CreateShard(0, List.of(1), 0));
      assertThat(splits(1, 5, 20, 12)).isFalse();
    }
    cluster.apply(new ChangeSetting(ClusterSetting.REPLICATION_FACTOR, 1));
    assertThat(splits(1, 5, 20, 12)).isTrue();
  }

  @Test
  void theFullestDiskDecidesUnlessACopyTakesItsSpace() {
    assertThat(splits(3, 6, 20, 11)).isTrue();

    List<ProcessId> others = List.of(process(1), process(2));
    cluster.apply(new AlterIsr(0, 1, cluster.shard().epoch(), cluster.shard().version(), others));
    assertThat(splits(3, 6, 20, 11)).isFalse();
    assertThat(splits(1, 6, 20, 11)).isFalse();
    assertThat(splits(1, 33, 1000, 900)).isTrue();

    fail(3);
    assertThat(splits(1, 6, 20, 11)).isTrue();
    assertThat(splits(1, 5, 20, 11)).isFalse();
  }

  @Test
  void inALargerClusterTheLeaderSplitsAt8GibOrASixteenthOfItsDisk() {
    cluster = MetadataFixture.ofNodesWithShard(4);
    assertThat(splits(1, 9, 0, 0)).isTrue();
    assertThat(splits(1, 5, 0, 0)).isFalse();
    assertThat(splits(1, 2, 16, 12)).isTrue();
    assertThat(splits(1, 0.5, 16, 12)).isFalse();
    assertThat(splits(2, 2, 16, 12)).isFalse();

    cluster.apply(new SplitChange.PlanSplit(0, Key.of(new byte[1])));
    assertThat(splits(1, 2, 16, 12)).as("while a split is planned").isFalse();
  }

  @Test
  void theReplacementOfANodeMakesNoLargerCluster() {
    cluster = MetadataFixture.ofNodesWithShard(4);
    cluster.apply(new NodeChange.Leave(3, true));
    assertThat(splits(1, 2, 16, 12)).isFalse();
    cluster.apply(new NodeChange.Leave(3, false));
    fail(3);
    assertThat(splits(1, 2, 16, 12)).isFalse();
  }

  @Test
  void aSizeThatIsSetAlwaysCounts() {
    cluster.apply(new ChangeSetting(ClusterSetting.SPLIT_SIZE, 1024));
    assertThat(splits(1, 2, 1000, 900)).isTrue();
    assertThat(splits(2, 2, 1000, 900)).isFalse();
    cluster.apply(new ChangeSetting(ClusterSetting.SPLIT_SIZE, 100 * 1024));
    assertThat(splits(1, 50, 120, 60)).isFalse();
  }

  @Test
  void aSplitNeedsRoomForHalfOfTheShardAndItsCompactions() {
    assertThat(splits(1, 10, 20, 9.2)).isTrue();
    assertThat(splits(1, 10, 20, 9.0)).isFalse();
    assertThat(splits(1, 1, 4, 1.8)).isTrue();
    assertThat(splits(1, 1, 4, 1.6)).as("one compaction may rewrite it all").isFalse();
    cluster = MetadataFixture.ofNodesWithShard(4);
    assertThat(splits(1, 9, 4000, 19)).as("a tiny part of a full disk").isTrue();
    assertThat(splits(1, 9, 4000, 17)).isFalse();
  }

  @Test
  void aSeriesOfSplitsDoesNotCountTheSameFreeSpaceTwice() {
    owed = 3;
    assertThat(splits(1, 4, 20, 7)).as("while it may grow").isTrue();
    cluster = MetadataFixture.ofNodesWithShard(4);
    assertThat(splits(1, 4, 20, 7)).isFalse();
    assertThat(splits(1, 4, 20, 10)).isTrue();
    owed = 0;
    assertThat(splits(1, 4, 20, 7)).isTrue();
  }

  @Test
  void aShardWithoutRoomToSplitIsAProblemOnlyIfItsPartsCouldMove() {
    assertThat(problemOrNull(1, 10, 20, 8)).as("while all nodes hold it").isNull();
    cluster = MetadataFixture.ofNodesWithShard(4);
    assertThat(problemOrNull(1, 10, 20, 8)).contains("Shard 0", "1153 MiB more", "enlarge");
    assertThat(problemOrNull(2, 10, 20, 8)).as("on a follower").isNull();
    assertThat(problemOrNull(1, 10, 20, 9.2)).as("with room").isNull();
    assertThat(problemOrNull(1, 0.9, 20, 1)).as("for a small shard").isNull();

    owed = 2;
    assertThat(problemOrNull(1, 10, 20, 8)).as("while an earlier split takes the room").isNull();
    owed = 0;
    cluster.apply(new ReplicaChange.AddReplica(0, 4, 3));
    assertThat(problemOrNull(1, 10, 20, 8)).as("during a copy").isNull();
  }

  private @Nullable String problemOrNull(int nodeId, double size, double total, double free) {
    return on(nodeId, total, free).problemOrNull(shard -> (long) (size * GIB), owed * GIB);
  }

  private boolean splits(int nodeId, double size, double total, double free) {
    return on(nodeId, total, free).nextOrNull(shard -> (long) (size * GIB), owed * GIB) != null;
  }

  private SplitPlanner on(int nodeId, double total, double free) {
    Placement.Disk disk = new Placement.Disk((long) (total * GIB), (long) (free * GIB));
    return new SplitPlanner(cluster.metadata, nodeId, disk, Map.of(0, gathered * GIB));
  }

  private void fail(int nodeId) {
    cluster.apply(
        new NodeChange.Failed(new ProcessId(nodeId, MetadataFixture.disk(nodeId), 1), List.of()));
  }

  private static ProcessId process(int nodeId) {
    return new ProcessId(nodeId, MetadataFixture.disk(nodeId), 1);
  }
}
