package io.cairn.replication.simulator.check;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.replica.ShardClock;
import io.cairn.replication.core.replica.TestMetadata;
import io.cairn.replication.simulator.world.Bias;
import io.cairn.replication.simulator.world.Snapshot;
import io.cairn.replication.simulator.world.Transcript;
import io.cairn.replication.simulator.world.World;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ShardTruthTest {

  /**
   * The snapshot brings back what was given up. That does no harm, but the checks cannot follow.
   */
  @Test
  void aRunEndsIfAReplicaIsForcedToLeadJustBeforeItsSnapshotIsInstalled() {
    ProcessId forced = TestMetadata.process(1);
    ClusterTruth truth = new ClusterTruth(new World(1, Bias.NONE, Transcript.none()));
    truth.onMetadata(TestMetadata.of(1, 2, 1, List.of(forced), List.of(forced)));
    FolderTruth folder = new FolderTruth(truth.shard(0));
    truth.onDisk(forced.storeId(), Map.of(0, folder));
    truth.shard(0).onForced(folder);
    truth.checkAlways();

    Snapshot snapshot = new Snapshot(Map.of(), ShardClock.Mark.NONE, 50, 7, 1);
    assertThatThrownBy(() -> folder.onInstalled(snapshot)).isInstanceOf(Undecidable.class);
  }
}
