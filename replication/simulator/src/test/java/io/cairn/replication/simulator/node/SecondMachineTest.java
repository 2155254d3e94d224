package io.cairn.replication.simulator.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.metadata.NodeChange.Register;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.Release;
import io.cairn.replication.simulator.workload.Operator;
import io.cairn.replication.simulator.world.Bias;
import io.cairn.replication.simulator.world.Trait;
import io.cairn.replication.simulator.world.Transcript;
import io.cairn.replication.simulator.world.World;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The faults must leave one disk with all that is committed, or no cluster could recover. */
class SecondMachineTest {

  @Test
  void aCopyDoesNotReplaceTheLastGoodDiskByTheLateRegistrationOfAnEarlierProcess() {
    World world = new World(1, Bias.NONE.with(Trait.ONE_SHARD), Transcript.none());
    Cluster cluster = new Cluster(world, new Parts());
    cluster.authority.start(change -> {});
    cluster.nodes().forEach(SimulatedNode::start);
    while (!new Operator(cluster).maybeCreateShards()) {
      world.timeline.handleOne();
    }
    cluster.second.maybeStart(cluster.node(1));
    SimulatedNode copy = Invariant.checkPresent(cluster.second.runningOrNull(), "a copy");
    copy.start();
    ProcessId earlier = Invariant.checkPresent(copy.processOrNull(), "a process").self();
    copy.crash();
    copy.start();
    cluster.nodes().stream().skip(1).forEach(SimulatedNode::wipe);

    Register late =
        new Register(
            new ProcessId(1, earlier.storeId(), earlier.incarnation()),
            List.of("copy"),
            0,
            Release.UNKNOWN);
    assertThat(cluster.second.isHarmful(late)).isTrue();
  }
}
