package io.cairn.replication.core.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.log.ReplicaLog.EpochStart;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.FeatureLevel;
import io.cairn.replication.core.metadata.FormerShards;
import io.cairn.replication.core.metadata.IsrChange;
import io.cairn.replication.core.metadata.MetadataFixture;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A follower joins a leader, and one of their two disks has reverted to an older state. */
class OldDiskTest {
  private static final ProcessId ONE = TestMetadata.process(1);
  private static final ProcessId TWO = TestMetadata.process(2);
  private static final ProcessId THREE = TestMetadata.process(3);
  private static final List<ProcessId> ALL = List.of(ONE, TWO, THREE);

  /** The leader still has 60 operations of epoch 1. */
  private static final List<EpochStart> HISTORY = List.of(new EpochStart(1, 0));

  private final Replica leader = replica(ONE, HISTORY);

  private static Replica replica(ProcessId process, List<EpochStart> history) {
    return new Replica(
        process,
        0,
        ReplicaOptions.defaults(),
        new RecoveredState(60, 60, 7, history, 60, 60, 60, 0, ShardClock.Mark.NONE, List.of()));
  }

  private List<Effect> lead(List<ProcessId> isr) {
    return step(new Input.MetadataChanged(TestMetadata.of(1, 2, 1, ALL, isr), 0, 0, 0));
  }

  private List<Effect> step(Input input) {
    return Effects.step(leader, input);
  }

  private List<Effect> join(ProcessId follower, long logEndOffset, long highWatermark) {
    return step(
        new Input.Received(
            follower, new PeerMessage.Join(2, 1, HISTORY, logEndOffset, highWatermark, 1, 0)));
  }

  @Test
  void itResignsWhenAnInSyncReplicaHasCommittedWhatItLacks() {
    lead(ALL);
    assertThat(join(TWO, 100, 90))
        .containsExactly(new Effect.Resign(new IsrChange.Resign(0, 1, 2)));
    assertThat(leader.status().missingOrNull()).isEqualTo(new ReplicaStatus.Missing(2, 90));
  }

  @Test
  void itKeepsItsPlaceAgainstOneThatIsNotInSyncAndTakesNothingFromItsLog() {
    lead(List.of(ONE, TWO));
    assertThat(join(THREE, 100, 90)).isEmpty();
    assertThat(leader.status().missingOrNull()).isEqualTo(new ReplicaStatus.Missing(3, 90));
  }

  @Test
  void itTellsOneThatIsNotInSyncWhereTheirLogsDiverge() {
    ClusterMetadata old = TestMetadata.of(1, 2, 1, ALL, List.of(ONE, TWO));
    TreeMap<Integer, NodeMetadata> nodes =
        new TreeMap<>(MetadataFixture.atNewestLevel().metadata.nodes());
    ProcessId three = Objects.requireNonNull(nodes.get(3)).process();
    Replica upgraded = replica(Objects.requireNonNull(nodes.get(1)).process(), HISTORY);
    Effects.step(
        upgraded,
        new Input.MetadataChanged(
            new ClusterMetadata(
                99,
                FeatureLevel.NEWEST,
                old.settings(),
                nodes,
                old.shards(),
                old.forgotten(),
                FormerShards.NONE),
            0,
            0,
            0));

    PeerMessage join = new PeerMessage.Join(2, 1, HISTORY, 100, 90, 99, 0);
    assertThat(Effects.step(upgraded, new Input.Received(three, join)))
        .containsExactly(new Effect.Send(three, new PeerMessage.JoinAnswer(2, 1, 60, false)));
  }

  @Test
  void aFollowerKeepsTheCommittedRecordsThatItsLeaderLacks() {
    Replica follower = follower(HISTORY);
    assertThat(answer(follower, 50)).isEmpty();
    assertThat(follower.status().divergenceOrNull()).isEqualTo(Divergence.COMMITTED_RECORDS);
    assertThat(follower.status().logEndOffset()).isEqualTo(60);
  }

  /** The follower's log ends at offset 60, with a record whose CRC is 7. */
  @ParameterizedTest
  @CsvSource({"60, 7, ", "60, 8, REUSED_EPOCH", "59, 7, REUSED_EPOCH"})
  void theFirstRecordOfTheLeaderMustContinueTheLog(
      long offset, int previousCrc, @Nullable Divergence expected) {
    Replica follower = follower(List.of(new EpochStart(2, 0)));
    answer(follower, 60);
    byte[] noOp = Operation.noOp();
    LogRecord record =
        LogRecord.of(LogRecord.Type.DATA, 2, offset, previousCrc, 0, List.of(noOp, noOp));
    Effects.step(
        follower,
        new Input.Received(ONE, new PeerMessage.Append(2, List.of(record), 60, 1, 0, 0, 0)));
    assertThat(follower.status().divergenceOrNull()).isEqualTo(expected);
    assertThat(follower.status().logEndOffset()).isEqualTo(expected == null ? 62 : 60);
  }

  @Test
  void aLogWithAnEpochThatTheMetadataLacksHasDiverged() {
    assertThat(follower(List.of(new EpochStart(3, 0))).status().divergenceOrNull())
        .isEqualTo(Divergence.FORGOTTEN_EPOCH);
  }

  private static Replica follower(List<EpochStart> history) {
    Replica follower = replica(THREE, history);
    Effects.step(
        follower, new Input.MetadataChanged(TestMetadata.of(1, 2, 1, ALL, List.of(ONE)), 0, 0, 0));
    return follower;
  }

  private static List<Effect> answer(Replica follower, long commonEndOffset) {
    return Effects.step(
        follower,
        new Input.Received(ONE, new PeerMessage.JoinAnswer(2, 1, commonEndOffset, false)));
  }

  @Test
  void whatWasNeverCommittedIsCutOffAsAlways() {
    lead(ALL);
    assertThat(join(TWO, 100, 60))
        .contains(new Effect.Send(TWO, new PeerMessage.JoinAnswer(2, 1, 60, false)));
    assertThat(leader.status().missingOrNull()).isNull();
  }

  /** A node may be removed from the shard, and be added again while the same leader leads. */
  @Test
  void whatAReplicaHadBeforeItWasDeletedDoesNotCountForTheNextOneOfItsProcess() {
    lead(List.of(ONE, TWO));
    long secondReplica = 1L << PeerMessage.Join.NUMBER_BITS;
    step(
        new Input.Received(TWO, new PeerMessage.Join(2, secondReplica + 1, HISTORY, 60, 60, 1, 0)));
    step(new Input.LogDurable(0, 61, 60));
    step(new Input.Received(TWO, new PeerMessage.Ack(2, 61, 61, 0, 0, 0)));
    assertThat(join(TWO, 60, 60)).isEmpty();
    assertThat(leader.status().highWatermark()).isEqualTo(60);
    step(new Input.Received(TWO, new PeerMessage.Ack(2, 61, 61, 0, 0, 1)));
    assertThat(leader.status().highWatermark()).isEqualTo(61);
  }

  @Test
  void aProcessThatWasReplacedIsNotCountedInPlaceOfItsSuccessor() {
    lead(List.of(ONE, TWO));
    join(TWO, 60, 60);
    ProcessId replaced = new ProcessId(2, TWO.storeId(), 99);
    assertThat(join(replaced, 60, 60)).isEmpty();
    step(new Input.LogDurable(0, 61, 60));
    step(new Input.Received(replaced, new PeerMessage.Ack(2, 61, 61, 0, 0, 0)));
    assertThat(leader.status().highWatermark()).isEqualTo(60);
    step(new Input.Received(TWO, new PeerMessage.Ack(2, 61, 61, 0, 0, 0)));
    assertThat(leader.status().highWatermark()).isEqualTo(61);
  }

  @Test
  void aFollowerThatLostWhatItHadLeavesTheInSyncReplicas() {
    lead(ALL);
    join(TWO, 60, 60);
    join(THREE, 40, 40);
    assertThat(step(new Input.Tick(0)))
        .filteredOn(Effect.ProposeIsr.class::isInstance)
        .singleElement()
        .satisfies(proposal ->
            assertThat(((Effect.ProposeIsr) proposal).change().isr())
                .extracting(ProcessId::nodeId)
                .containsExactly(1, 2));
  }

  /** It cannot fetch a copy while it counts as in sync, so it would never catch up. */
  @Test
  void aFollowerThatNeedsACopyIsNotJudgedByWhatItAcknowledgedBefore() {
    lead(ALL);
    join(TWO, 60, 60);
    join(THREE, 60, 60);
    step(new Input.LogDurable(0, 61, 60));
    step(new Input.Received(TWO, new PeerMessage.Ack(2, 61, 61, 0, 0, 0)));
    step(new Input.Received(THREE, new PeerMessage.Ack(2, 61, 61, 0, 0, 0)));

    join(THREE, 40, 40);

    assertThat(step(new Input.Tick(0)))
        .filteredOn(Effect.ProposeIsr.class::isInstance)
        .map(proposal -> ((Effect.ProposeIsr) proposal).change().isr())
        .containsExactly(List.of(ONE, TWO));
  }
}
