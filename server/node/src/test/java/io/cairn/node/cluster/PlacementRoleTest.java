package io.cairn.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.node.shard.Usage;
import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.MergeChange.PlanMerge;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.ReplicaChange.CreateShard;
import io.cairn.replication.core.placement.Placement;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.replica.TestMetadata;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class PlacementRoleTest {
  private static final int HOUR_TICKS = 72_000;

  private final PlacementRole role = new PlacementRole();
  private final ClusterMetadata metadata =
      ((ChangeResult.Applied)
              TestMetadata.alone(TestMetadata.process(1), 1)
                  .apply(new CreateShard(1, Key.of(new byte[] {'m'}), List.of(1), 0)))
          .metadata();

  @Test
  void noMergeIsPlannedUntilTheCopyOfANeighbourHasEnded() {
    report(Set.of());
    report(Set.of());
    assertThat(role.tick(HOUR_TICKS - 30, metadata)).isEmpty();

    assertThat(report(Set.of(0))).isEmpty();

    assertThat(role.tick(100, metadata)).singleElement().isInstanceOf(PlanMerge.class);
  }

  /** Reports a busy shard 0 and an unused shard 1, and lets a second pass. */
  private List<MetadataChange> report(Set<Integer> copied) {
    Usage usage =
        new Usage(
            new Placement.Disk(1L << 40, 1L << 39),
            false,
            Map.of(
                0, new Placement.ShardUsage(100, 5, null, 90, false),
                1, new Placement.ShardUsage(100, 0, null, 10, false)),
            copied);
    MetadataDigests.Digest digest = new MetadataDigests.Digest(0, 0);
    role.onReport(
        1,
        new Heartbeat(true, false, false, List.of(), List.of(), List.of(), usage, digest),
        metadata);
    return role.tick(20, metadata);
  }
}
