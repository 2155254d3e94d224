package io.cairn.replication.core.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.log.ReplicaLog.EpochStart;
import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.NodeChange;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.Release;
import io.cairn.replication.core.record.Operation;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Five nodes run. Node 1 leads, and a STRONG write waits for its followers, nodes 2 and 3. */
class SlowFollowersTest {
  private static final ProcessId ONE = TestMetadata.process(1);
  private static final ProcessId TWO = TestMetadata.process(2);
  private static final ProcessId THREE = TestMetadata.process(3);
  private static final List<ProcessId> ALL = List.of(ONE, TWO, THREE);
  private static final int LAG = ReplicaOptions.Replication.defaults().isrLagTicks();
  private static final List<EpochStart> HISTORY = List.of(new EpochStart(1, 0));
  private static final long LOG_END = 62;

  private final Replica leader =
      new Replica(
          ONE,
          0,
          ReplicaOptions.defaults(),
          new RecoveredState(60, 60, 7, HISTORY, 60, 60, 60, 0, ShardClock.Mark.NONE, List.of()));
  private final List<Effect> effects = new ArrayList<>();
  private ClusterMetadata metadata = TestMetadata.of(1, 2, 1, ALL, ALL);
  private long ticks;

  @BeforeEach
  void write() {
    for (int nodeId = 4; nodeId <= 5; nodeId++) {
      UUID disk = new UUID(0, nodeId);
      agree(new NodeChange.Register(new ProcessId(nodeId, disk, 1), List.of(), 1, Release.UNKNOWN));
      agree(new NodeChange.Ready(new ProcessId(nodeId, disk, 1), List.of()));
    }
    Proposal proposal =
        new Proposal(
            Operation.noOp(), Consistency.STRONG, Operation.NO_CLIENT, 0, 0, true, "write");
    step(new Input.Propose(List.of(proposal), 0, 0));
    step(new Input.LogDurable(0, LOG_END, 60));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void theWriteSucceedsIfBothAreLate(boolean haveJoined) {
    if (haveJoined) {
      join(TWO);
      join(THREE);
    }
    pass(3 * LAG);
    for (ProcessId follower : List.of(TWO, THREE)) {
      join(follower);
      acknowledge(follower);
    }
    assertThat(results()).singleElement().isInstanceOf(WriteResult.Confirmed.class);
    assertThat(inSync()).containsExactly(1, 2, 3);
  }

  @Test
  void theWriteSucceedsIfTheLastFollowerIsLate() {
    join(TWO);
    fail(THREE);
    pass(3 * LAG);
    acknowledge(TWO);
    pass(1);
    assertThat(results()).singleElement().isInstanceOf(WriteResult.Confirmed.class);
    assertThat(inSync()).containsExactly(1, 2);
  }

  @Test
  void aFollowerThatIsNotNeededGetsNoExtraTime() {
    join(TWO);
    join(THREE);
    for (int i = 0; i <= LAG; i++) {
      acknowledge(TWO);
      pass(1);
    }
    assertThat(results()).singleElement().isInstanceOf(WriteResult.Confirmed.class);
    assertThat(inSync()).containsExactly(1, 2);
  }

  @Test
  void theLeaderContinuesAloneIfBothStayBehind() {
    join(TWO);
    join(THREE);
    pass(4 * LAG + 1);
    assertThat(results()).singleElement().isInstanceOf(WriteResult.BelowLevel.class);
    assertThat(inSync()).containsExactly(1);
  }

  private void join(ProcessId follower) {
    step(new Input.Received(follower, new PeerMessage.Join(2, 1, HISTORY, 60, 60, 3, 0)));
  }

  private void acknowledge(ProcessId follower) {
    step(new Input.Received(follower, new PeerMessage.Ack(2, LOG_END, LOG_END, ticks + 1, 0, 0)));
  }

  private void fail(ProcessId node) {
    agree(new NodeChange.Failed(new ProcessId(node.nodeId(), node.storeId(), 1), List.of()));
  }

  /** Lets ticks pass, while the quorum agrees to each proposal that is still valid. */
  private void pass(int count) {
    for (int i = 0; i < count; i++) {
      step(new Input.Tick(++ticks * 50_000_000L));
      for (Effect effect : List.copyOf(effects)) {
        if (effect instanceof Effect.ProposeIsr proposal) {
          effects.remove(effect);
          agree(proposal.change());
        }
      }
    }
  }

  private void agree(MetadataChange change) {
    if (metadata.apply(change) instanceof ChangeResult.Applied applied) {
      metadata = applied.metadata();
      step(new Input.MetadataChanged(metadata, 0, 0, 0));
    }
  }

  private void step(Input input) {
    leader.step(input, effects::add);
  }

  private List<Integer> inSync() {
    return leader.status().isr();
  }

  private List<WriteResult> results() {
    return effects.stream()
        .filter(Effect.CompleteWrite.class::isInstance)
        .map(effect -> ((Effect.CompleteWrite) effect).result())
        .toList();
  }
}
