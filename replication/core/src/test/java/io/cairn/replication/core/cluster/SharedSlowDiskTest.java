package io.cairn.replication.core.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.Timeouts;
import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.DiskHealth;
import io.cairn.replication.core.metadata.IsrChange;
import io.cairn.replication.core.metadata.LogEnd;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.NodeChange;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.Release;
import io.cairn.replication.core.metadata.ReplicaChange;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.metadata.SplitChange;
import io.cairn.replication.core.placement.Placement;
import io.cairn.replication.core.record.Key;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Gets wait for a disk that all nodes share, so no move can relieve a leader. */
class SharedSlowDiskTest {
  private static final int SECOND_TICKS = 20;
  private static final int STEP_SECONDS = 10;
  private static final int COPY_SECONDS = 60;
  private static final int KEYS_OF_A_SHARD = 64;
  private static final int KEYS = 3 * KEYS_OF_A_SHARD;
  private static final long GIB = 1L << 30;

  private final PlacementRole role = new PlacementRole(Timeouts.of(SECOND_TICKS), true, line -> {});
  private ClusterMetadata metadata = ClusterMetadata.empty();

  /** The small nodes have time to spare, and any shard gives them more than their share of data. */
  @Test
  void movesForLoadAndMovesForDataComeToAnEnd() {
    for (int node = 1; node <= 6; node++) {
      UUID disk = new UUID(0, node);
      apply(
          new NodeChange.Register(
              new ProcessId(node, disk, 1), List.of(), metadata.version(), Release.UNKNOWN));
      apply(new NodeChange.Ready(new ProcessId(node, disk, 1), List.of()));
    }
    for (int shard = 0; shard < 3; shard++) {
      List<Integer> replicas = List.of(1 + shard, 1 + (shard + 1) % 3, 1 + (shard + 2) % 3);
      apply(new ReplicaChange.CreateShard(shard, key(shard * KEYS_OF_A_SHARD), replicas, 0));
    }

    assertThat(copiesInAnHour()).isPositive();
    assertThat(copiesInAnHour()).isZero();
  }

  private int copiesInAnHour() {
    int copies = 0;
    int lastCopy = 0;
    for (int second = 0; second < 3_600; second += STEP_SECONDS) {
      metadata.nodes().keySet().forEach(this::report);
      for (MetadataChange change : role.tick(STEP_SECONDS * SECOND_TICKS, metadata)) {
        if (change instanceof ReplicaChange.AddReplica) {
          copies++;
          lastCopy = second;
        }
        apply(change);
        role.onAnswer();
      }
      for (ShardMetadata shard : metadata.shards().values()) {
        if (shard.pending() == null || second - lastCopy >= COPY_SECONDS) {
          finishChange(shard);
        }
      }
    }
    return copies;
  }

  private void finishChange(ShardMetadata shard) {
    int number = shard.shard();
    if (shard.keys().splitAt() != null) {
      apply(
          new SplitChange.Split(number, shard.leader(), shard.epoch(), shard.version(), 1, 100, 0));
    } else if (shard.pending() != null || shard.isr().size() < shard.replicas().size()) {
      apply(
          new IsrChange.AlterIsr(
              number,
              shard.leader(),
              shard.epoch(),
              shard.version(),
              metadata.nodes().values().stream()
                  .filter(node -> shard.involves(node.nodeId()))
                  .map(NodeMetadata::process)
                  .toList()));
    }
  }

  private void report(int node) {
    List<ShardMetadata> led =
        metadata.shards().values().stream().filter(shard -> shard.leader() == node).toList();
    int ledKeys = led.stream().mapToInt(this::keys).sum();
    boolean isBusy = ledKeys > KEYS / 10;
    Map<Integer, Placement.ShardUsage> shards = new HashMap<>();
    for (ShardMetadata shard : led) {
      int keys = keys(shard);
      shards.put(
          shard.shard(),
          new Placement.ShardUsage(
              4 * GIB * keys / KEYS_OF_A_SHARD,
              370L * keys / ledKeys,
              isBusy ? key(first(shard) + keys / 2) : null,
              0,
              false,
              8_000L * keys / Math.max(ledKeys, KEYS / 7)));
    }
    long diskBytes = (node <= 3 ? 1_000 : 100) * GIB;
    NodeUsage usage =
        new NodeUsage(new Placement.Disk(diskBytes, diskBytes), isBusy, isBusy, shards, Set.of());
    role.onReport(
        node,
        new Heartbeat(
            true,
            false,
            false,
            metadata.shards().keySet().stream()
                .map(shard -> new LogEnd(shard, node, 1, 0))
                .toList(),
            0,
            List.of(),
            List.of(),
            usage,
            DiskHealth.Report.WELL),
        metadata);
  }

  private static Key key(int number) {
    return number == 0 ? Key.EMPTY : Key.of(new byte[] {(byte) number});
  }

  private static int first(ShardMetadata shard) {
    return number(shard.start(), 0);
  }

  private int keys(ShardMetadata shard) {
    return number(metadata.endOf(shard), KEYS) - first(shard);
  }

  private static int number(Key key, int ifEmpty) {
    return key.length() == 0 ? ifEmpty : Byte.toUnsignedInt(key.toByteArray()[0]);
  }

  private void apply(MetadataChange change) {
    metadata = ((ChangeResult.Applied) metadata.apply(change)).metadata();
  }
}
