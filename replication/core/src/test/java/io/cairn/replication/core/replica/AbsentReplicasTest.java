package io.cairn.replication.core.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.log.ReplicaLog.EpochStart;
import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.NodeChange;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.Release;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.Operation;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Node 1 leads. Node 3 has failed and left the ISR, and now node 2 fails. */
class AbsentReplicasTest {
  private static final ProcessId ONE = TestMetadata.process(1);
  private static final ProcessId TWO = TestMetadata.process(2);
  private static final ProcessId THREE = TestMetadata.process(3);
  private static final int LONG_WAIT = 30 * ReplicaOptions.Replication.defaults().isrLagTicks();
  private static final List<EpochStart> HISTORY = List.of(new EpochStart(1, 0));

  private final Replica leader =
      new Replica(
          ONE,
          0,
          ReplicaOptions.defaults(),
          new RecoveredState(60, 60, 7, HISTORY, 60, 60, 60, 0, ShardClock.Mark.NONE, List.of()));
  private final List<Effect> effects = new ArrayList<>();
  private ClusterMetadata metadata =
      TestMetadata.of(1, 2, 1, List.of(ONE, TWO, THREE), List.of(ONE, TWO));
  private long ticks;

  @BeforeEach
  void twoFail() {
    for (ProcessId failed : List.of(THREE, TWO)) {
      agree(new NodeChange.Failed(new ProcessId(failed.nodeId(), failed.storeId(), 1), List.of()));
    }
    step(new Input.LogDurable(0, 61, 60));
  }

  @Test
  void withoutAClientTheLeaderKeepsItForGood() {
    addTwoNodes();
    assertThat(proposedWithin(2 * LONG_WAIT)).isEmpty();
    assertThat(leader.status().highWatermark()).isEqualTo(60);
    assertThat(leader.status().lacksInSync()).isTrue();
    assertThat(leader.status().isr()).containsExactly(1);
  }

  @Test
  void aReadEndsThatAtOnceIfMostNodesRun() {
    addTwoNodes();
    read();
    assertThat(proposedWithin(1)).containsExactly(1);
  }

  @Test
  void aWriteEndsThatAtOnceIfMostNodesRun() {
    addTwoNodes();
    write(Operation.noOp());
    assertThat(proposedWithin(1)).containsExactly(1);
  }

  @Test
  void nobodyWaitsForAnExpiry() {
    addTwoNodes();
    write(Operation.expire(Key.of(new byte[] {'k'})));
    write(Operation.clock(1_000));
    assertThat(leader.status().logEndOffset()).isEqualTo(63);
    assertThat(proposedWithin(2 * LONG_WAIT)).isEmpty();
  }

  /** Node 2 may be serving with node 3 by now, so the read is not answered either. */
  @Test
  void aReadWaitsLongIfMostNodesAreGone() {
    read();
    assertThat(proposedWithin(LONG_WAIT - 1)).isEmpty();
    assertThat(effects).noneMatch(Effect.CompleteRead.class::isInstance);
    assertThat(proposedWithin(2)).containsExactly(1);
  }

  /** Node 3 may have been killed a moment before node 2 stopped. */
  @Test
  void aReplicaThatHasNotJoinedIsDoubtedForAWhile() {
    agree(new NodeChange.Ready(new ProcessId(3, THREE.storeId(), 1), List.of()));
    read();
    int doubt = 4 * ReplicaOptions.Replication.defaults().isrLagTicks();
    assertThat(proposedWithin(doubt - 1)).isEmpty();
    assertThat(proposedWithin(2)).containsExactly(1);
  }

  @Test
  void aWipedDiskIsNotKept() {
    agree(register(2, new UUID(9, 9)));
    assertThat(proposedWithin(1)).containsExactly(1);
  }

  @Test
  void aReplicaThatLacksCommittedRecordsIsNotKept() {
    step(new Input.Received(TWO, new PeerMessage.Join(2, 1, HISTORY, 40, 40, 3, 0)));
    assertThat(proposedWithin(1)).containsExactly(1);
  }

  private void addTwoNodes() {
    for (int nodeId = 4; nodeId <= 5; nodeId++) {
      agree(register(nodeId, new UUID(0, nodeId)));
      agree(new NodeChange.Ready(new ProcessId(nodeId, new UUID(0, nodeId), 1), List.of()));
    }
  }

  private MetadataChange register(int nodeId, UUID disk) {
    return new NodeChange.Register(
        new ProcessId(nodeId, disk, 1), List.of(), metadata.version(), Release.UNKNOWN);
  }

  private void agree(MetadataChange change) {
    metadata = ((ChangeResult.Applied) metadata.apply(change)).metadata();
    step(new Input.MetadataChanged(metadata, 0, 0, 0));
  }

  private void read() {
    step(new Input.Read(List.of(ReadBarrier.committed(2, ReadBarrier.NOTHING_PENDING, "read"))));
  }

  /** EVENTUAL, because a STRONG write is accepted only until the failure is known. */
  private void write(byte[] operation) {
    Proposal proposal =
        new Proposal(operation, Consistency.EVENTUAL, Operation.NO_CLIENT, 0, 0, true, "write");
    step(new Input.Propose(List.of(proposal), 0, 0));
  }

  private void step(Input input) {
    leader.step(input, effects::add);
  }

  /** Lets ticks pass, and returns the nodes of the first proposed ISR; empty if there was none. */
  private List<Integer> proposedWithin(int count) {
    for (int i = 0; i < count; i++) {
      step(new Input.Tick(++ticks * 50_000_000L));
    }
    return effects.stream()
        .filter(Effect.ProposeIsr.class::isInstance)
        .limit(1)
        .flatMap(effect -> ((Effect.ProposeIsr) effect).change().isr().stream())
        .map(ProcessId::nodeId)
        .toList();
  }
}
