package io.cairn.node.upkeep;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.node.shard.TestEngines;
import io.cairn.node.shard.TestStores;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.replica.RecoveredState;
import io.cairn.replication.core.replica.Replica;
import io.cairn.replication.core.replica.ReplicaOptions;
import io.cairn.replication.core.replica.ReplicaStatus;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UsageMeterTest {
  @TempDir Path directory;
  private double machineLoad;

  /** No shard is split for such a node to lead, because two shards cost more time than one. */
  @Test
  void aNodeIsBusyIfOtherProcessesUseMostOfItsMachineForAWhile() {
    UsageMeter meter = meter();
    assertThat(isBusyAfter(meter, Rate.SECONDS, 0)).isFalse();
    assertThat(isBusyAfter(meter, 1, 0.8)).isFalse();
    assertThat(isBusyAfter(meter, 3 * Rate.SECONDS, 0.8)).isTrue();
  }

  /** It is about to get its share of the leaders, and must not get them all at once. */
  @Test
  void aNodeThatStartsOnABusyMachineSaysSoAtOnce() {
    assertThat(isBusyAfter(meter(), 1, 0.8)).isTrue();
  }

  private UsageMeter meter() {
    return new UsageMeter(new TestEngines(directory, TestStores.UNUSED), 8, () -> machineLoad);
  }

  private boolean isBusyAfter(UsageMeter meter, int seconds, double load) {
    machineLoad = load;
    for (int second = 0; second < seconds; second++) {
      meter.measure(List.of(), ClusterMetadata.empty());
    }
    return meter.usage().busy();
  }

  @Test
  void writesNeedMoreSpareTimeThanReads() {
    assertThat(UsageMeter.canRelieve(0.6, 0)).isTrue();
    assertThat(UsageMeter.canRelieve(0.6, 20_000)).isFalse();
    assertThat(UsageMeter.canRelieve(0.4, 20_000)).isTrue();
  }

  @Test
  void aShardIsAtItsLimitIfItsReplicaOrItsApplierIs() {
    assertThat(isAtLimit(0.8, 0.2)).isTrue();
    assertThat(isAtLimit(0.2, 0.8)).isTrue();
    assertThat(isAtLimit(0.6, 0.6)).as("they work at the same time").isFalse();
  }

  private static boolean isAtLimit(double replicaShare, double applierShare) {
    ProcessId self = new ProcessId(1, new UUID(1, 1), 1);
    ReplicaStatus status =
        new Replica(self, 0, ReplicaOptions.defaults(), RecoveredState.empty()).status();
    UsageMeter.Load load = UsageMeter.Load.NONE;
    for (long second = 1; second < 5 * Rate.SECONDS; second++) {
      long now = second * 1_000_000_000;
      load = load.next(status, 0, (long) (replicaShare * now), (long) (applierShare * now), 0, now);
    }
    return load.isAtLimit();
  }

  @Test
  void aSnapshotIsNoLoad() {
    ProcessId self = new ProcessId(1, new UUID(1, 1), 1);
    long second = 1_000_000_000;
    ReplicaStatus empty =
        new Replica(self, 0, ReplicaOptions.defaults(), RecoveredState.empty()).status();
    ReplicaStatus copied =
        new Replica(self, 0, ReplicaOptions.defaults(), RecoveredState.empty()).status();
    UsageMeter.Load load =
        UsageMeter.Load.NONE
            .next(empty, 0, 0, 0, 0, second)
            .next(copied, 64_000, 0, 0, 0, 2 * second);
    assertThat(load.operations().perSecond()).isZero();
    assertThat(load.next(copied, 65_000, 0, 0, 0, 3 * second).operations().perSecond())
        .isPositive();
  }
}
