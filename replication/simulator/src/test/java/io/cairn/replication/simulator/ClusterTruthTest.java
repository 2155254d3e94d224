package io.cairn.replication.simulator;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.replica.ShardClock;
import io.cairn.replication.core.replica.TestMetadata;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ClusterTruthTest {

  /**
   * The snapshot brings back what was given up. That does no harm, but the checks cannot follow.
   */
  @Test
  void aRunEndsIfAReplicaIsForcedToLeadJustBeforeItsSnapshotIsInstalled() {
    ProcessId forced = TestMetadata.process(1);
    ClusterTruth truth = new ClusterTruth(() -> 0, record -> {});
    DiskTruth disk = truth.newDisk(forced.storeId());
    truth.onMetadata(TestMetadata.of(1, 2, 1, List.of(forced), List.of(forced)));
    truth.onForced(disk);
    truth.checkAlways();

    Snapshot snapshot = new Snapshot(Map.of(), ShardClock.Mark.NONE, 50, 7, 1);
    assertThatThrownBy(() -> disk.onInstalled(snapshot)).isInstanceOf(Undecidable.class);
  }
}
