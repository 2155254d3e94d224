package io.cairn.replication.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.metadata.NodeChange.Register;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.Release;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The faults must leave one disk with all that is committed, or no cluster could recover. */
class OperatorFaultsTest {

  @Test
  void aCopyDoesNotReplaceTheLastGoodDiskByTheLateRegistrationOfAnEarlierProcess() {
    Simulation simulation = new Simulation(1, new Parts(), Transcript.none()); // any seed will do
    simulation.begin();
    while (!simulation.operator().maybeCreateShard()) {
      simulation.handleOne();
    }
    simulation.operatorFaults.maybeStartTwice(simulation.node(1));
    SimulatedNode copy = simulation.operatorFaults.machines().get(simulation.nodes().size());
    copy.start();
    ProcessId earlier = Invariant.checkPresent(copy.processOrNull(), "a process").self();
    copy.crash();
    copy.start();
    simulation.nodes().stream().skip(1).forEach(SimulatedNode::wipe);

    Register late =
        new Register(
            1, earlier.storeId(), earlier.incarnation(), List.of("copy"), 0, Release.UNKNOWN);
    assertThat(simulation.operatorFaults.isHarmfulCopy(late)).isTrue();
  }
}
