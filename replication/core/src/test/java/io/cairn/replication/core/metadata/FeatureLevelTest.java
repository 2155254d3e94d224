package io.cairn.replication.core.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import io.cairn.replication.core.metadata.ChangeResult.Refusal;
import io.cairn.replication.core.metadata.ChangeResult.Refused;
import io.cairn.replication.core.record.Key;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class FeatureLevelTest {
  private static final Release OLD = new Release("1.0", 1, 2);
  private static final Release NEW = new Release("1.1", 2, 3);

  private final MetadataFixture cluster = new MetadataFixture();

  private NodeChange.Register register(int nodeId, long incarnation, Release release) {
    return new NodeChange.Register(
        new ProcessId(nodeId, MetadataFixture.disk(nodeId), incarnation),
        List.of("n" + nodeId + ":7401"),
        cluster.metadata.version(),
        release);
  }

  private void start(int nodeId, long incarnation, Release release) {
    cluster.apply(register(nodeId, incarnation, release));
    cluster.ready(nodeId);
  }

  private void startThreeWithShards(Release... releases) {
    for (int i = 0; i < releases.length; i++) {
      start(i + 1, 1, releases[i]);
    }
    cluster.apply(
        new ReplicaChange.CreateShards(
            List.of(new ReplicaChange.CreateShard(0, List.of(1, 2, 3), 0))));
  }

  private String sentence(MetadataChange change) {
    return ((Refused) cluster.metadata.apply(change)).sentence();
  }

  @Test
  void aNewClusterBeginsAtTheNewestLevelThatAllKnow() {
    startThreeWithShards(NEW, OLD, NEW);
    assertThat(cluster.metadata.level()).isEqualTo(2);
  }

  @Test
  void fromLevelTwoOnTheShardsOfAFailedNodeAreSpread() {
    assertThat(ledAfterAFailure(OLD)).containsOnly(entry(2, 12L), entry(3, 12L));
  }

  /** A node of release 0.2 applies the same change, and must come to the same leaders. */
  @Test
  void atLevelOneTheyGoToTheFirstReplica() {
    assertThat(ledAfterAFailure(Release.UNKNOWN)).containsOnly(entry(2, 24L));
  }

  private Map<Integer, Long> ledAfterAFailure(Release release) {
    IntStream.rangeClosed(1, 3).forEach(node -> start(node, 1, release));
    cluster.apply(
        new ReplicaChange.CreateShards(
            IntStream.range(0, 24)
                .mapToObj(shard ->
                    new ReplicaChange.CreateShard(
                        shard,
                        shard == 0 ? Key.EMPTY : Key.of(new byte[] {(byte) shard}),
                        List.of(1, 2, 3),
                        0))
                .toList()));
    if (cluster.metadata.level() >= FeatureLevel.CLUSTER_ID) {
      cluster.apply(new AssignId("a".repeat(32)));
    }
    cluster.apply(new NodeChange.Failed(new ProcessId(1, MetadataFixture.disk(1), 1), List.of()));
    return cluster.metadata.shards().values().stream()
        .collect(Collectors.groupingBy(ShardMetadata::leader, Collectors.counting()));
  }

  @Test
  void aClusterGetsOneIdFromLevelTwoOn() {
    startThreeWithShards(OLD, Release.UNKNOWN, OLD);
    String id = "a".repeat(32);
    cluster.refuse(new AssignId(id), ChangeResult.Refusal.INVALID);
    start(2, 2, OLD);
    cluster.apply(new FeatureLevel.Raise(2, true));
    cluster.refuse(new AssignId("a"), ChangeResult.Refusal.INVALID);

    cluster.apply(new AssignId(id));
    cluster.metadata =
        ((ChangeResult.Applied) cluster.metadata.apply(new AssignId("b".repeat(32)))).metadata();
    cluster.apply(new ChangeSetting(ClusterSetting.READ_LEASE, 100));
    cluster.apply(new ChangeSetting(ClusterSetting.UPGRADE_HOLD, 1));

    assertThat(cluster.metadata.settings().randomId()).isEqualTo(id);
  }

  @Test
  void aProgramThatIsTooOldOrTooNewIsRefused() {
    startThreeWithShards(NEW, NEW, NEW);
    assertThat(cluster.metadata.level()).isEqualTo(3);
    cluster.refuse(register(4, 1, OLD), Refusal.OTHER_LEVEL);
    assertThat(sentence(register(4, 1, OLD)))
        .isEqualTo(
            "the cluster is at feature level 3, and Cairn 1.0 knows levels 1 to 2: start the newer"
                + " version that the other nodes run");
    assertThat(sentence(register(4, 1, new Release("1.3", 4, 5))))
        .isEqualTo(
            "the cluster is at feature level 3, and Cairn 1.3 knows levels 4 to 5: upgrade to the"
                + " version before this one first, and finish that upgrade with cairn cluster"
                + " upgrade finish");
  }

  @Test
  void theLevelRisesWhenEveryNodeKnowsTheNext() {
    startThreeWithShards(OLD, OLD, OLD);
    start(1, 2, NEW);
    start(2, 2, NEW);
    FeatureLevel.Raise raise = new FeatureLevel.Raise(3, true);
    cluster.refuse(raise, Refusal.UPGRADE_PENDING);
    assertThat(sentence(raise))
        .isEqualTo(
            "node 3 runs Cairn 1.0, which does not know level 3: start it with a newer version");
    cluster.fail(3);
    assertThat(sentence(raise))
        .isEqualTo(
            "node 3 is down and last ran Cairn 1.0, which does not know level 3: start it with a"
                + " newer version, or forget it (cairn cluster forget 3)");
    start(3, 2, NEW);
    cluster.refuse(new FeatureLevel.Raise(4, true), Refusal.INVALID);
    cluster.apply(raise);
    assertThat(cluster.metadata.level()).isEqualTo(3);
    cluster.apply(raise); // a repetition has no effect
    cluster.refuse(register(1, 3, OLD), Refusal.OTHER_LEVEL);
  }

  @Test
  void anOperatorCanHoldTheLevel() {
    startThreeWithShards(OLD, OLD, OLD);
    for (int nodeId = 1; nodeId <= 3; nodeId++) {
      start(nodeId, 2, NEW);
    }
    cluster.apply(new ChangeSetting(ClusterSetting.UPGRADE_HOLD, 1));
    cluster.refuse(new FeatureLevel.Raise(3, false), Refusal.UPGRADE_PENDING);
    cluster.apply(new FeatureLevel.Raise(3, true));
  }

  @Test
  void afterSkippedReleasesAllLevelsRiseAfterOneWait() {
    FeatureLevelUpgrade rise = new FeatureLevelUpgrade(10, 2);
    startThreeWithShards(OLD, OLD, OLD);
    for (int nodeId = 1; nodeId <= 3; nodeId++) {
      start(nodeId, 2, new Release("1.2", 1, 4));
    }
    rise.onMetadata(cluster.metadata);
    assertThat(rise.tick(10)).isEqualTo(new FeatureLevel.Raise(3, false));
    cluster.apply(new FeatureLevel.Raise(3, false));
    rise.onMetadata(cluster.metadata);
    assertThat(rise.tick(2)).isEqualTo(new FeatureLevel.Raise(4, false));
  }

  @Test
  void itRisesByItselfAWhileAfterTheLastNodeHasJoined() {
    FeatureLevelUpgrade rise = new FeatureLevelUpgrade(10, 2);
    startThreeWithShards(OLD, OLD, OLD);
    start(1, 2, NEW);
    start(2, 2, NEW);
    rise.onMetadata(cluster.metadata);
    assertThat(rise.tick(100)).isNull();
    assertThat(rise.remainingTicks()).isEqualTo(FeatureLevelUpgrade.NEVER);

    start(3, 2, NEW);
    rise.onMetadata(cluster.metadata);
    assertThat(rise.tick(4)).isNull();
    start(3, 3, OLD); // the node is downgraded
    rise.onMetadata(cluster.metadata);
    assertThat(rise.tick(4)).isNull();
    start(3, 4, NEW);
    rise.onMetadata(cluster.metadata);
    assertThat(rise.remainingTicks()).isEqualTo(10);
    assertThat(rise.tick(9)).isNull();

    cluster.apply(new ChangeSetting(ClusterSetting.UPGRADE_HOLD, 1));
    rise.onMetadata(cluster.metadata);
    assertThat(rise.tick(9)).isNull();
    cluster.apply(new ChangeSetting(ClusterSetting.UPGRADE_HOLD, 0));
    rise.onMetadata(cluster.metadata);
    assertThat(rise.tick(9)).isNull();
    assertThat(rise.tick(1)).isEqualTo(new FeatureLevel.Raise(3, false));
    assertThat(rise.tick(1)).isNull();
    assertThat(rise.tick(1)).isEqualTo(new FeatureLevel.Raise(3, false)); // no answer came

    cluster.apply(new FeatureLevel.Raise(3, false));
    rise.onMetadata(cluster.metadata);
    assertThat(rise.tick(100)).isNull();
  }
}
