package io.cairn.replication.core.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.record.Key;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Three nodes judge their disks, and the controller acts. Node 1 leads the shard. */
class SlowDiskDetectorTest {
  private static final long HANG = Long.MAX_VALUE;
  private static final int TICK_MILLIS = 50;

  private final MetadataFixture cluster = MetadataFixture.ofNodesWithShard(3);
  private final FailureDetector detector = new FailureDetector(10, 2);
  private final List<DiskHealth> disks =
      Stream.generate(() -> new DiskHealth(TICK_MILLIS, DiskHealth.SICK_AFTER_MILLIS))
          .limit(3)
          .toList();
  private final List<String> changes = new ArrayList<>();

  @ParameterizedTest
  @ValueSource(longs = {200, 900, HANG})
  void aSickLeaderLeavesAndComesBack(long waitMillis) {
    pass(4_000, waitMillis, 1, 1);
    assertThat(cluster.shard().leader()).isEqualTo(2);
    pass(60_000, waitMillis, 1, 1);
    assertThat(changes).containsExactly("Failed");
    pass(9_000, 1, 1, 1);
    assertThat(changes).containsExactly("Failed", "Ready");
  }

  @ParameterizedTest
  @ValueSource(longs = {210, 900, HANG})
  void nothingMovesIfMostDisksAreSlow(long waitMillis) {
    for (long third : new long[] {waitMillis, 1}) {
      pass(1_000, waitMillis, 1, 1);
      pass(60_000, waitMillis, waitMillis - 50, third);
      pass(1_000, waitMillis, 1, 1);
      pass(60_000, 1, 1, 1);
    }
    assertThat(changes).isEmpty();
  }

  @Test
  void aHungDiskLeavesSlowOnesUntilItIsLikeThem() {
    pass(10_000, 400, 400, 400);
    pass(5_000, HANG, 400, 400);
    assertThat(changes).containsExactly("Failed");
    pass(60_000, 400, 400, 400);
    assertThat(changes).containsExactly("Failed", "Ready");
  }

  @Test
  void pausesOfTheProcessAndShortStallsAreForgiven() {
    for (int i = 0; i < 20; i++) {
      pass(TICK_MILLIS, 30_000, 1, 1);
      pass(2_000, HANG, 1, 1);
      pass(5_000, 1, 1, 1);
    }
    assertThat(changes).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"1000, 1", "5000, 1", "15000, 3", "40000, 5"})
  void aDiskThatComesAndGoesSoonStaysAway(long millis, int expected) {
    for (int i = 0; i < 30; i++) {
      pass(millis, HANG, 1, 1);
      pass(millis, 1, 1, 1);
    }
    assertThat(changes).hasSize(expected).endsWith("Failed");
  }

  @Test
  void theLastCopyStaysAndOnlyTheOtherShardMoves() {
    cluster.apply(cluster.alterIsr(1));
    cluster.apply(new ReplicaChange.CreateShard(1, Key.of(new byte[] {'m'}), List.of(1, 2, 3), 0));
    pass(60_000, HANG, 1, 1);
    assertThat(changes).containsExactly("Transfer");
    assertThat(cluster.shard().leader()).isEqualTo(1);
  }

  @Test
  void aSickNodeComesBackIfAnotherOneDies() {
    pass(10_000, 300, 1, 1);
    pass(60_000, 300, 1);
    assertThat(changes).containsExactly("Failed", "Failed", "Ready");
  }

  @Test
  void aLeaderDoesNotBlameFollowersForItsOwnDisk() {
    DiskHealth own = disks.getFirst();
    IsrChange.AlterIsr alone = cluster.alterIsr(1);
    Map<Integer, Long> lags = Map.of(2, 1_100L, 3, 1_100L);
    assertThat(own.excuseOrNull(alone, cluster.metadata, lags)).isEqualTo(alone);

    pass(500, HANG, 1, 1);
    assertThat(own.excuseOrNull(alone, cluster.metadata, lags)).isNull();
    cluster.apply(
        Objects.requireNonNull(
            own.excuseOrNull(alone, cluster.metadata, Map.of(2, 1_100L, 3, 60_000L))));
    assertThat(cluster.isr()).containsExactly(1, 2);
  }

  /** Nodes for which no wait is given are silent. */
  private void pass(long millis, long... waitMillis) {
    for (long passed = 0; passed < millis; passed += TICK_MILLIS) {
      detector.onMetadata(cluster.metadata);
      for (int id = 1; id <= waitMillis.length; id++) {
        disks.get(id - 1).tick(waitMillis[id - 1]);
        detector.onHeartbeat(
            new ProcessId(id, MetadataFixture.disk(id), 1),
            true,
            List.of(),
            cluster.metadata.version());
        detector.standAside().disks().onReport(id, disks.get(id - 1).report());
      }
      detector.standAside().disks().tick();
      for (MetadataChange change : detector.tick(1)) {
        changes.add(change.getClass().getSimpleName());
        cluster.apply(change);
      }
    }
  }
}
