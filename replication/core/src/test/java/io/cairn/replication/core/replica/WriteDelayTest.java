package io.cairn.replication.core.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.record.Operation;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class WriteDelayTest {
  private static final long LIMIT = 1 << 20;
  private static final ProcessId ONE = TestMetadata.process(1);
  private static final ProcessId TWO = TestMetadata.process(2);
  private static final byte[] PUT =
      Operation.put(
          Operation.ByteSource.of(new byte[8]),
          Operation.ByteSource.of(new byte[8]),
          Operation.NO_CLIENT,
          0);

  @Test
  void strongWritesCountAsDelayedOnlyWhileTheStoreLags() {
    NodeBudget budget = new NodeBudget(new NodeBudget.Limits(LIMIT, 2 * LIMIT, LIMIT, LIMIT));
    Replica leader =
        new Replica(ONE, 0, ReplicaOptions.defaults(), RecoveredState.empty(), budget.open());
    List<WriteDelay> delays = new ArrayList<>();
    leader.status().observeDelays((write, delay) -> delays.add(delay));
    List<ProcessId> both = List.of(ONE, TWO);
    leader.step(new Input.MetadataChanged(TestMetadata.of(1, 1, 1, both, both), 0, 0, 0), e -> {});

    put(leader, Consistency.STRONG);
    while (budget.usedBytes() < LIMIT * 3 / 4) {
      put(leader, Consistency.EVENTUAL);
    }
    assertThat(delays).isEmpty();

    put(leader, Consistency.STRONG);
    assertThat(delays).containsExactly(WriteDelay.STORE);
  }

  private static void put(Replica leader, Consistency level) {
    Proposal put = new Proposal(PUT, level, 0, 0, 0, true, "put");
    leader.step(new Input.Propose(List.of(put), 0, 0), effect -> {});
    leader.step(new Input.LogDurable(0, leader.status().logEndOffset(), 0), effect -> {});
  }
}
