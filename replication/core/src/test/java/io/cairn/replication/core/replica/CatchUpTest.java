package io.cairn.replication.core.replica;

import static io.cairn.replication.core.replica.Effects.step;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.log.LogSpace;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A follower that is behind gets the records that it lacks. */
class CatchUpTest {
  private static final ProcessId ONE = TestMetadata.process(1);
  private static final ProcessId TWO = TestMetadata.process(2);
  private static final List<ProcessId> BOTH = List.of(ONE, TWO);
  private static final ReplicaOptions OPTIONS = TestOptions.of(1000, 1000, 8, 100, 1000, 10_000);

  private static ClusterMetadata ledByOne() {
    return TestMetadata.of(1, 1, 1, BOTH, BOTH);
  }

  private static LogRecord record(long baseOffset, LogRecord before, int valueBytes) {
    Operation.ByteSource key = Operation.ByteSource.of("k".getBytes(UTF_8));
    Operation.ByteSource value = Operation.ByteSource.of(new byte[valueBytes]);
    return LogRecord.of(
        LogRecord.Type.DATA,
        1,
        baseOffset,
        before.crc(),
        0,
        List.of(Operation.put(key, value, Operation.NO_CLIENT, 0)));
  }

  private static LogRecord epochStart() {
    return LogRecord.of(LogRecord.Type.EPOCH_START, 1, 0, 0, 0, List.of(Operation.noOp()));
  }

  private static Input.Received fromTwo(PeerMessage message) {
    return new Input.Received(TWO, message);
  }

  private static Input.Received fromOne(PeerMessage message) {
    return new Input.Received(ONE, message);
  }

  /** If the follower kept appending, its log would run out of space, which stops the node. */
  @Test
  void aFollowerWithAFullDiskFallsBehind() {
    Replica follower = new Replica(TWO, 0, ReplicaOptions.defaults(), RecoveredState.empty());
    step(follower, new Input.MetadataChanged(ledByOne(), 0, 0, 0));
    step(follower, fromOne(new PeerMessage.JoinAnswer(1, 1, 0, false)));
    step(follower, new Input.LogSpaceChanged(LogSpace.EXHAUSTED));
    LogRecord start = epochStart();
    LogRecord data = record(1, start, 10);
    Input both = fromOne(new PeerMessage.Append(1, List.of(start, data), 0, 1, 0, 0, 0));
    assertThat(step(follower, both)).contains(new Effect.Append(start));
    assertThat(follower.status().logEndOffset()).isEqualTo(1);
    assertThat(step(follower, new Input.Tick(0))).isEmpty();

    step(follower, new Input.LogSpaceChanged(LogSpace.DELETES_ONLY));
    assertThat(step(follower, new Input.Tick(0)))
        .hasExactlyElementsOfTypes(Effect.Send.class); // it joins again
  }

  /** The leader reads records for a follower, which meanwhile acknowledges that it has them. */
  @Test
  void aReadThatIsOfNoUseAnyMoreDoesNotEndTheSending() {
    Replica leader = new Replica(ONE, 0, OPTIONS, RecoveredState.empty());
    LogRecord first =
        ((Effect.Append) step(leader, new Input.MetadataChanged(ledByOne(), 0, 0, 0)).get(0))
            .record();
    step(leader, new Input.LogDurable(0, 1, 0));
    step(leader, fromTwo(new PeerMessage.Join(1, 2, List.of(), 0, 0, 1, 0)));
    step(leader, new Input.LogRead(TWO, 0, List.of(first)));
    step(leader, fromTwo(new PeerMessage.Ack(1, 1, 1, 0, 0, 0)));
    step(leader, new Input.Applied(1));

    step(leader, new Input.PeerDisconnected(TWO));
    List<Effect> onOldJoin =
        step(leader, fromTwo(new PeerMessage.Join(1, 1, List.of(), 0, 0, 1, 0)));
    List<Effect> onOldAck = step(leader, fromTwo(new PeerMessage.Ack(1, 0, 0, 1, 0, 0)));
    step(leader, fromTwo(new PeerMessage.Ack(1, 1, 1, 0, 0, 0)));
    step(leader, new Input.LogRead(TWO, 0, List.of(first)));
    LogRecord second = record(1, first, 1);
    Input.LogRead read = new Input.LogRead(TWO, 1, List.of(second));
    Operation.ByteSource text = Operation.ByteSource.of("k".getBytes(UTF_8));
    byte[] write = Operation.put(text, text, Operation.NO_CLIENT, 0);
    List<Effect> onWrite =
        step(
            leader,
            new Input.Propose(
                List.of(new Proposal(write, Consistency.EVENTUAL, 0, 0, 0, true, "w")), 0, 0));

    assertThat(onOldJoin).noneMatch(Effect.ReadLog.class::isInstance);
    assertThat(onOldAck).contains(new Effect.ReadLog(TWO, 0, 1 << 20));
    assertThat(read.fromOffset()).isEqualTo(1);
    assertThat(onWrite)
        .filteredOn(Effect.Send.class::isInstance)
        .singleElement()
        .satisfies(send ->
            assertThat(((PeerMessage.Append) ((Effect.Send) send).message()).records()).hasSize(1));
  }

  @Test
  void recordsAreSentAgainOnlyWhenALaterRoundIsAcknowledgedWithoutThem() {
    Replica leader = new Replica(ONE, 0, OPTIONS, RecoveredState.empty());
    LogRecord first =
        ((Effect.Append) step(leader, new Input.MetadataChanged(ledByOne(), 0, 0, 0)).get(0))
            .record();
    step(leader, new Input.LogDurable(0, 1, 0));
    step(leader, fromTwo(new PeerMessage.Join(1, 1, List.of(), 0, 0, 1, 0)));
    step(leader, new Input.LogRead(TWO, 0, List.of(first)));

    List<Effect> inSilence = new ArrayList<>();
    for (int tick = 0; tick < 3 * OPTIONS.replication().resendTicks(); tick++) {
      inSilence.addAll(step(leader, new Input.Tick(0)));
    }
    inSilence.addAll(step(leader, fromTwo(new PeerMessage.Join(1, 2, List.of(), 0, 0, 1, 0))));
    inSilence.addAll(step(leader, fromTwo(new PeerMessage.Ack(1, 0, 0, 0, 0, 0))));
    Effect.Send probe = (Effect.Send) inSilence.getLast();
    long round = ((PeerMessage.Append) probe.message()).round();
    List<Effect> onLaterRound = step(leader, fromTwo(new PeerMessage.Ack(1, 0, 0, round, 0, 0)));

    assertThat(inSilence).noneMatch(Effect.ReadLog.class::isInstance);
    assertThat(onLaterRound).contains(new Effect.ReadLog(TWO, 0, 1 << 20));
  }

  /** Each direction has its own connection, so the records may still be on their way. */
  @Test
  void aLostConnectionAloneIsNoReasonToSendThemAgain() {
    Replica leader = new Replica(ONE, 0, OPTIONS, RecoveredState.empty());
    LogRecord first =
        ((Effect.Append) step(leader, new Input.MetadataChanged(ledByOne(), 0, 0, 0)).get(0))
            .record();
    step(leader, new Input.LogDurable(0, 1, 0));
    step(leader, fromTwo(new PeerMessage.Join(1, 1, List.of(), 0, 0, 1, 0)));
    step(leader, new Input.LogRead(TWO, 0, List.of(first)));

    step(leader, new Input.PeerDisconnected(TWO));
    List<Effect> onJoin = step(leader, fromTwo(new PeerMessage.Join(1, 2, List.of(), 0, 0, 1, 0)));
    assertThat(onJoin).noneMatch(Effect.ReadLog.class::isInstance);

    long round = ((PeerMessage.Append) ((Effect.Send) onJoin.get(1)).message()).round();
    assertThat(step(leader, fromTwo(new PeerMessage.Ack(1, 0, 0, 0, 0, 0)))).isEmpty();
    assertThat(step(leader, fromTwo(new PeerMessage.Ack(1, 0, 0, round, 0, 0))))
        .contains(new Effect.ReadLog(TWO, 0, 1 << 20));
  }

  @Test
  void aFollowerThatKeepsLosingGroundDoesNotHoldTheLog() {
    ReplicaOptions.Replication window =
        new ReplicaOptions.Replication(20, 4, 10, 5, 20, 1_000, 1_000, 100);
    Replica leader =
        new Replica(
            ONE,
            0,
            new ReplicaOptions(1_000, 1 << 20, 8, 100, 100, 1, 1, window),
            RecoveredState.empty());
    step(leader, new Input.MetadataChanged(TestMetadata.of(1, 1, 1, BOTH, List.of(ONE)), 0, 0, 0));
    step(leader, fromTwo(new PeerMessage.Join(1, 1, List.of(), 0, 0, 1, 0)));
    byte[] write =
        Operation.put(
            Operation.ByteSource.of(new byte[1]),
            Operation.ByteSource.of(new byte[500]),
            Operation.NO_CLIENT,
            0);
    List<Long> trimmedAt = new ArrayList<>();
    List<Long> trimmedIfShortAt = new ArrayList<>();
    for (long end = 1; end < 60; end++) {
      for (Input input :
          List.of(
              new Input.LogDurable(0, end, 0),
              new Input.Applied(end),
              new Input.Flushed(end),
              new Input.Tick(0),
              new Input.Propose(
                  List.of(new Proposal(write, Consistency.EVENTUAL, 0, 0, 0, true, "w")), 0, 0))) {
        for (Effect effect : step(leader, input)) {
          if (effect instanceof Effect.TrimLog trim) {
            (trim.beforeOffset() > 0 ? trimmedAt : trimmedIfShortAt).add(end);
            assertThat(trim.ifShortBeforeOffset()).isPositive();
          }
        }
      }
    }

    assertThat(trimmedAt).isNotEmpty().allMatch(end -> end > 25);
    assertThat(trimmedIfShortAt).as("a disk that is short does not wait so long").contains(20L);
  }

  @Test
  void theAnswerToAnEarlierJoinCountsUntilTheLogChanges() {
    Replica follower = new Replica(TWO, 0, OPTIONS, RecoveredState.empty());
    step(follower, new Input.MetadataChanged(ledByOne(), 0, 0, 0));
    step(follower, new Input.Tick(0)); // the second Join
    step(follower, fromOne(new PeerMessage.JoinAnswer(1, 1, 0, false)));
    step(follower, new Input.PeerConnected(ONE)); // the third
    step(follower, fromOne(new PeerMessage.Append(1, List.of(epochStart()), 0, 1, 0, 0, 0)));

    assertThat(step(follower, fromOne(new PeerMessage.JoinAnswer(1, 2, 0, false)))).isEmpty();
    assertThat(step(follower, fromOne(new PeerMessage.JoinAnswer(1, 3, 0, false)))).isEmpty();
    assertThat(follower.status().logEndOffset()).isEqualTo(1);
  }

  /**
   * If the follower did not ask for the records that it dropped, it would wait until the leader
   * sends them again.
   */
  @Test
  void aFollowerAsksForWhatItHadNoRoomFor() {
    Replica follower = new Replica(TWO, 0, OPTIONS, RecoveredState.empty());
    step(follower, new Input.MetadataChanged(ledByOne(), 0, 0, 0));
    step(follower, fromOne(new PeerMessage.JoinAnswer(1, 1, 0, false)));
    LogRecord first = epochStart();
    LogRecord second = record(1, first, 900);
    LogRecord third = record(2, second, 10);
    PeerMessage.Append append =
        new PeerMessage.Append(1, List.of(first, second, third), 0, 1, 0, 0, 0);

    List<Effect> onAppend = step(follower, fromOne(append));
    step(follower, new Input.LogDurable(0, 2, 0));
    List<Effect> whileFull = step(follower, new Input.Tick(0));
    step(follower, fromOne(new PeerMessage.Append(1, List.of(), 2, 1, 0, 0, 0)));
    step(follower, new Input.Applied(2));
    List<Effect> withRoom = step(follower, new Input.Tick(0));
    step(follower, fromOne(new PeerMessage.JoinAnswer(1, 2, 2, false)));
    List<Effect> later = step(follower, new Input.Tick(0));

    assertThat(onAppend)
        .startsWith(new Effect.Append(first), new Effect.Append(second))
        .doesNotContain(new Effect.Append(third));
    assertThat(whileFull).isEmpty();
    assertThat(withRoom)
        .containsExactly(
            new Effect.Send(
                ONE,
                new PeerMessage.Join(1, 2, List.of(new ReplicaLog.EpochStart(1, 0)), 2, 2, 1, 0)));
    assertThat(later).isEmpty();
  }

  /**
   * The replica from before the rebuild had other records, even if its log ended at the same
   * offset.
   */
  @Test
  void aReplicaThatWasBuiltAnewTakesNoAnswerToAnOlderQuestion() {
    long asked = join(opened(0)).number();
    Replica rebuilt = opened(1);
    long askedAnew = join(rebuilt).number();

    List<Effect> onOldAnswer =
        step(rebuilt, fromOne(new PeerMessage.JoinAnswer(1, asked, 37, false)));
    List<Effect> onNewAnswer =
        step(rebuilt, fromOne(new PeerMessage.JoinAnswer(1, askedAnew, 60, false)));

    assertThat(onOldAnswer).isEmpty();
    assertThat(onNewAnswer).isNotEmpty();
  }

  private static Replica opened(int before) {
    List<ReplicaLog.EpochStart> history = List.of(new ReplicaLog.EpochStart(1, 60));
    return new Replica(
        TWO,
        0,
        OPTIONS,
        new RecoveredState(
            60, 60, 7, history, 60, 60, 60, before, ShardClock.Mark.NONE, List.of()));
  }

  private PeerMessage.Join join(Replica follower) {
    List<Effect> effects = step(follower, new Input.MetadataChanged(ledByOne(), 0, 0, 0));
    return (PeerMessage.Join) ((Effect.Send) effects.getFirst()).message();
  }
}
