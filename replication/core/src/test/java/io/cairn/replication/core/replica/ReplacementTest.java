package io.cairn.replication.core.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.NodeChange;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.Release;
import io.cairn.replication.core.metadata.ReplicaChange;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A leader decides when a learner takes the place of a replica. */
class ReplacementTest {
  private static final ProcessId ONE = TestMetadata.process(1);
  private static final ProcessId TWO = TestMetadata.process(2);
  private static final ProcessId THREE = TestMetadata.process(3);
  private static final ProcessId FOUR = TestMetadata.process(4);
  private static final int SOME_TICKS = 10;

  private final Replica leader =
      new Replica(ONE, 0, ReplicaOptions.defaults(), RecoveredState.empty());
  private final List<List<Integer>> proposed = new ArrayList<>();
  private LogRecord first =
      LogRecord.of(LogRecord.Type.EPOCH_START, 1, 0, 0, 0, List.of(Operation.noOp()));

  private long round;

  private ClusterMetadata metadata = ClusterMetadata.empty();

  private void step(Input input) {
    leader.step(
        input,
        effect -> {
          switch (effect) {
            case Effect.Append append -> first = append.record();
            case Effect.ProposeIsr proposal ->
                proposed.add(proposal.change().isr().stream().map(ProcessId::nodeId).toList());
            case Effect.Send send when send.message() instanceof PeerMessage.Append append ->
                round = append.round();
            default -> {}
          }
        });
  }

  /**
   * Leads three replicas, of which only the leader is in sync. Node 4 is to replace one of them.
   */
  private void leadReplacing(int replaced) {
    List<MetadataChange> changes =
        List.of(
            new NodeChange.Register(
                new ProcessId(4, FOUR.storeId(), FOUR.incarnation()),
                List.of(),
                1,
                Release.UNKNOWN),
            new NodeChange.Ready(new ProcessId(4, FOUR.storeId(), FOUR.incarnation()), List.of()),
            new ReplicaChange.AddReplica(0, 4, replaced));
    metadata = TestMetadata.of(1, 1, 1, List.of(ONE, TWO, THREE), List.of(ONE));
    agree(changes);
    step(new Input.LogDurable(0, 1, 0));
    step(new Input.Applied(1));
  }

  private void agree(List<MetadataChange> changes) {
    for (MetadataChange change : changes) {
      metadata = ((ChangeResult.Applied) metadata.apply(change)).metadata();
    }
    step(new Input.MetadataChanged(metadata, 0, 0, 0));
  }

  private void join(ProcessId follower) {
    join(follower, metadata.version());
  }

  private void join(ProcessId follower, long metadataVersion) {
    step(
        new Input.Received(
            follower, new PeerMessage.Join(1, 1, List.of(), 0, 0, metadataVersion, 0)));
    step(new Input.LogRead(follower, 0, List.of(first)));
  }

  private void keepUp(ProcessId... followers) {
    for (int tick = 0; tick < SOME_TICKS; tick++) {
      for (ProcessId follower : followers) {
        step(new Input.Received(follower, new PeerMessage.Ack(1, 1, 1, round, 0, 0)));
      }
      step(new Input.Tick(0));
    }
  }

  /**
   * The learner would be the only copy, and could lose its disk before the replacement is agreed.
   */
  @Test
  void notThatOfOneOfTheLastInSync() {
    leadReplacing(1);
    join(FOUR);
    keepUp(FOUR);
    assertThat(proposed).isEmpty();
    join(TWO);
    keepUp(FOUR, TWO);
    assertThat(proposed).isNotEmpty().allMatch(isr -> isr.containsAll(List.of(1, 2, 4)));
  }

  @Test
  void thatOfOneThatIsNotInSyncAtOnce() {
    leadReplacing(3);
    join(FOUR);
    keepUp(FOUR);
    assertThat(proposed).isNotEmpty().allMatch(isr -> isr.containsAll(List.of(1, 4)));
  }

  /**
   * Node 4 is removed and added again, and the leader learns of both in one metadata update.
   * Meanwhile the node may have deleted its replica, or be about to.
   */
  @Test
  void onlyWithWhatItHasSinceItWasAdded() {
    leadReplacing(3);
    long before = metadata.version();
    join(FOUR);
    agree(List.of(new ReplicaChange.CancelAdd(0), new ReplicaChange.AddReplica(0, 4, 3)));
    keepUp(FOUR);
    join(FOUR, before);
    keepUp(FOUR);
    assertThat(proposed).isEmpty();
    join(FOUR);
    keepUp(FOUR);
    assertThat(proposed).isNotEmpty().allMatch(isr -> isr.containsAll(List.of(1, 4)));
  }
}
