package io.cairn.replication.core.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.OperationCursor;
import io.cairn.replication.core.replica.ShardClock.Mark;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A wall clock that was set does not move the shard's clock, whichever replica continues it. */
class WallClockTest {
  private static final ProcessId ONE = TestMetadata.process(1);
  private static final ProcessId TWO = TestMetadata.process(2);
  private static final List<ProcessId> BOTH = List.of(ONE, TWO);
  private static final long WALL = 1_700_000_000_000L;
  private static final long JUMP = 120_000;

  private final List<LogRecord> log = new ArrayList<>();
  private final List<PeerMessage> sent = new ArrayList<>();

  private static Replica open(ProcessId self, Mark mark) {
    RecoveredState start = new RecoveredState(0, 0, 0, List.of(), 0, 0, 0, 0, mark, List.of());
    return new Replica(self, 0, ReplicaOptions.defaults(), start);
  }

  private static Replica open(ProcessId self) {
    return open(self, new Mark(5_000, WALL));
  }

  private static long nanos(long millis) {
    return millis * 1_000_000;
  }

  private void step(Replica replica, Input input) {
    List<Effect> effects = Effects.step(replica, input);
    log.addAll(Effects.appended(effects));
    sent.addAll(Effects.messages(effects));
  }

  private void agree(Replica replica, long epoch, int leader, long wallMillis, long atMillis) {
    step(
        replica,
        new Input.MetadataChanged(
            TestMetadata.of(epoch, epoch, leader, BOTH, BOTH),
            wallMillis,
            wallMillis,
            nanos(atMillis)));
  }

  private void leadAlone(Replica replica, long epoch, long wallMillis, long atMillis) {
    step(
        replica,
        new Input.MetadataChanged(
            TestMetadata.alone(ONE, epoch), wallMillis, wallMillis, nanos(atMillis)));
  }

  private PeerMessage lastSent() {
    return sent.getLast();
  }

  /** Returns a follower of node 1, which has just been told that the time is 6,000. */
  private Replica follower() {
    Replica follower = open(TWO);
    agree(follower, 1, 1, WALL, 0);
    long number = ((PeerMessage.Join) lastSent()).number();
    step(follower, new Input.Received(ONE, new PeerMessage.JoinAnswer(1, number, 0, false)));
    step(
        follower, new Input.Received(ONE, new PeerMessage.Append(1, List.of(), 0, 1, 6_000, 0, 0)));
    return follower;
  }

  private Mark lastMark() {
    LogRecord last = log.getLast();
    OperationCursor cursor = new OperationCursor().wrap(last);
    assertThat(cursor.next() && cursor.hasClock()).isTrue();
    return new Mark(cursor.expiryMillis(), last.timestampMillis());
  }

  private static long dueAtTick(Replica replica, long atMillis) {
    replica.step(new Input.Tick(nanos(atMillis)), effect -> {});
    return Objects.requireNonNull(replica.status().dueOrNull()).millis();
  }

  @ParameterizedTest
  @ValueSource(longs = {JUMP, -JUMP})
  void theNewShardOfASplitContinuesTheLeadersClockAndLogsIt(long jump) {
    Replica parent = open(ONE);
    leadAlone(parent, 1, WALL, 0);
    Replica child = open(ONE);
    step(child, parent.inheritance());
    leadAlone(child, 2, WALL + 1_000 + jump, 1_000);
    assertThat(dueAtTick(child, 1_050)).isEqualTo(6_050);

    Replica restarted = open(ONE, lastMark());
    leadAlone(restarted, 3, WALL + 1_500 + jump, 0);
    assertThat(dueAtTick(restarted, 50)).isEqualTo(6_550);
  }

  @Test
  void aFollowerOfTheNewShardCanLeadBeforeItHasHeardTheTime() {
    Replica child = open(TWO);
    step(child, follower().inheritance());
    agree(child, 2, 1, WALL + JUMP, 1_000);
    step(child, new Input.Tick(nanos(1_000)));
    agree(child, 3, 2, WALL + JUMP, 1_200);
    assertThat(dueAtTick(child, 1_250)).isEqualTo(6_250);
  }

  @Test
  void aLeaderThatHasJustStartedTakesTheTimeOfAFollowerThatKeptRunning() {
    Replica follower = follower();
    step(follower, new Input.Tick(nanos(1_000)));
    step(follower, new Input.Tick(nanos(3_000)));
    step(follower, new Input.PeerConnected(ONE));
    PeerMessage join = lastSent();

    Replica leader = open(ONE);
    agree(leader, 1, 1, WALL + JUMP, 0);
    step(leader, new Input.Tick(nanos(50)));
    assertThat(leader.status().dueOrNull()).isNull();
    assertThat(lastMark().millis()).isEqualTo(5_000);
    step(leader, new Input.Received(TWO, join));
    assertThat(((PeerMessage.Append) lastSent()).clockMillis()).isEqualTo(8_000);
    assertThat(dueAtTick(leader, 100)).isEqualTo(8_000);
  }

  @Test
  void afterARestartOfAllReplicasTheWallTimeCounts() {
    agree(open(TWO), 1, 1, WALL + 9_000, 0);
    PeerMessage join = lastSent();
    Replica leader = open(ONE);
    agree(leader, 1, 1, WALL + 9_000, 0);
    step(leader, new Input.Received(TWO, join));
    assertThat(((PeerMessage.Append) lastSent()).clockMillis()).isZero();

    step(leader, new Input.LogDurable(0, 1, 0));
    step(leader, new Input.Received(TWO, new PeerMessage.Ack(1, 1, 1, 0, 0, 0)));
    step(leader, new Input.Applied(1));
    assertThat(dueAtTick(leader, 50)).isEqualTo(14_050);
  }

  @Test
  void aNodeThatBeganAloneWithAWrongClockGuessesAgainWhenItLeads() {
    Replica replica = open(ONE);
    agree(replica, 1, 2, WALL + JUMP, 0);
    leadAlone(replica, 2, WALL + 9_000, 0);
    assertThat(lastMark().millis()).isEqualTo(14_000);
  }

  @Test
  void ofTwoWallClocksThatDifferTheEarlierTellsTheDowntimeAndTheLaterDatesTheMark() {
    Replica leader = open(ONE);
    step(
        leader,
        new Input.MetadataChanged(TestMetadata.alone(ONE, 1), WALL + JUMP, WALL + 9_000, 0));
    assertThat(lastMark()).isEqualTo(new Mark(14_000, WALL + JUMP));
  }

  /** Messages take no time here, but arrive and leave between two ticks. */
  @Test
  void failoversDoNotMakeTheTimeDrift() {
    List<Replica> replicas = List.of(open(ONE, Mark.NONE), open(TWO, Mark.NONE));
    for (int epoch = 1; epoch <= 20; epoch++) {
      long now = 1_000L * (epoch - 1);
      int leads = epoch % 2;
      Replica leader = replicas.get(leads);
      Replica follower = replicas.get(1 - leads);
      agree(leader, epoch, leads + 1, WALL + now, now);
      agree(follower, epoch, leads + 1, WALL + now, now);
      PeerMessage join = lastSent();
      sent.clear();
      step(leader, new Input.Received(BOTH.get(1 - leads), join, nanos(now + 20)));
      for (PeerMessage message : List.copyOf(sent)) {
        step(follower, new Input.Received(BOTH.get(leads), message, nanos(now + 20)));
      }
      step(follower, new Input.Tick(nanos(now + 50)));
      assertThat(follower.clock().atTick()).as("in epoch %d", epoch).isEqualTo(WALL + now + 50);
    }
  }

  /** No key has a deadline yet, but one may get it just before the restart. */
  @ParameterizedTest
  @ValueSource(longs = {JUMP, -JUMP})
  void aWallClockSetBeforeARestartDoesNotCountAsTimeThatHasPassed(long jump) {
    Replica leader = open(ONE);
    leadAlone(leader, 1, WALL, 0);
    step(leader, new Input.LogDurable(0, 1, 0));
    step(leader, new Input.Applied(1));
    Sweeper sweeper = new Sweeper(leader);
    sweeper.turn(WALL + 200, 200);
    assertThat(log).hasSize(1);
    sweeper.turn(WALL + 400 + jump, 400);
    step(leader, new Input.LogDurable(0, 2, 0));
    step(leader, new Input.Applied(2));
    sweeper.turn(WALL + 600 + jump, 600);
    assertThat(log).hasSize(2);

    Replica restarted = open(ONE, lastMark());
    leadAlone(restarted, 2, WALL + 1_000 + jump, 0);
    assertThat(dueAtTick(restarted, 50)).isEqualTo(6_050);
  }

  /** Sweeps a shard whose store is empty. */
  private final class Sweeper implements ExpirySweep.Node {
    private final Replica replica;
    private final ExpirySweep sweep = new ExpirySweep(this, 10, 60_000);
    private final List<Proposal> proposals = new ArrayList<>();

    Sweeper(Replica replica) {
      this.replica = replica;
    }

    void turn(long wallMillis, long atMillis) {
      step(replica, new Input.Tick(nanos(atMillis)));
      sweep.onClocks(wallMillis, nanos(atMillis));
      sweep.turn();
      step(replica, new Input.Propose(List.copyOf(proposals), wallMillis, nanos(atMillis)));
      proposals.clear();
    }

    @Override
    public ReplicaStatus status() {
      return replica.status();
    }

    @Override
    public List<ExpirySweep.Deadline> deadlines(
        ExpirySweep.@Nullable Deadline after, long untilMillis, int limit) {
      return List.of();
    }

    @Override
    public KeyLookup look(Key key) {
      return KeyLookup.at(replica.status(), replica.pendingTail(), key);
    }

    @Override
    public void propose(WriteGuard guard, Consumer<WriteResult> answer) {
      proposals.add(new Proposal(guard, Operation.NO_CLIENT, 0, 0, true, "mark"));
    }

    @Override
    public void onBatch(int expired, int deadlines) {}
  }
}
