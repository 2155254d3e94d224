package io.cairn.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.RecoveredState;
import io.cairn.replication.core.replica.Replica;
import io.cairn.replication.core.replica.ReplicaOptions;
import io.cairn.replication.core.replica.TestMetadata;
import java.util.List;
import org.junit.jupiter.api.Test;

class ShutdownHandoverTest {
  private static final ProcessId SELF = TestMetadata.process(1);
  private static final ProcessId OTHER = TestMetadata.process(2);
  private static final List<ProcessId> BOTH = List.of(SELF, OTHER);

  private final Replica replica =
      new Replica(SELF, 0, ReplicaOptions.defaults(), RecoveredState.empty());

  private boolean isNeeded(long epoch, int leader, List<ProcessId> isr) {
    replica.step(
        new Input.MetadataChanged(TestMetadata.of(epoch, epoch, leader, BOTH, isr), 0, 0, 0),
        effect -> {});
    return ShutdownHandover.needs(replica.status(), SELF.nodeId());
  }

  @Test
  void aNodeIsNeededWhileItLeadsOrALeaderWaitsForIt() {
    assertThat(isNeeded(1, SELF.nodeId(), BOTH)).as("leads").isTrue();
    assertThat(isNeeded(2, OTHER.nodeId(), BOTH)).as("in sync").isTrue();
    assertThat(isNeeded(3, OTHER.nodeId(), List.of(OTHER))).as("out of sync").isFalse();
  }

  @Test
  void nobodyWaitsForAReplicaOfAShardWithoutALeader() {
    assertThat(isNeeded(1, NodeMetadata.NONE, BOTH)).isFalse();
  }
}
