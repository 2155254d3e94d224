package io.cairn.replication.core.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ChangeSetting;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.ReplicaChange;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.LogRecord;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the heartbeat rounds in which a leader asks the others whether it still leads. */
class ReadRoundTest {
  private static final ProcessId ONE = TestMetadata.process(1);
  private static final ProcessId TWO = TestMetadata.process(2);
  private static final ProcessId THREE = TestMetadata.process(3);
  private static final List<ProcessId> ALL = List.of(ONE, TWO, THREE);

  private final Replica leader =
      new Replica(ONE, 0, ReplicaOptions.defaults(), RecoveredState.empty());
  private final List<Effect> effects = new ArrayList<>();
  private long round;
  private long tick;

  @BeforeEach
  void isLeader() {
    step(new Input.MetadataChanged(TestMetadata.of(1, 1, ONE.nodeId(), ALL, ALL), 0, 0, 0));
    LogRecord first = Effects.appended(effects).get(0);
    step(new Input.LogDurable(0, 1, 0));
    for (ProcessId other : List.of(TWO, THREE)) {
      step(new Input.Received(other, new PeerMessage.Join(1, 1, List.of(), 0, 0, 1, 0)));
      step(new Input.LogRead(other, 0, List.of(first)));
      ack(other);
    }
    step(new Input.Applied(1));
    assertThat(leader.status().role()).isEqualTo(ReplicaStatus.Role.LEADER);
  }

  private void step(Input input) {
    effects.clear();
    leader.step(input, effects::add);
    for (PeerMessage.Append append : asked()) {
      round = Math.max(round, append.round());
    }
  }

  private List<PeerMessage.Append> asked() {
    return Effects.only(PeerMessage.Append.class, Effects.messages(effects));
  }

  private void ack(ProcessId from) {
    step(new Input.Received(from, new PeerMessage.Ack(1, 1, 1, round, 0, 0)));
  }

  private void read(String... names) {
    step(
        new Input.Read(
            List.of(names).stream()
                .map(name -> ReadBarrier.committed(1, ReadBarrier.NOTHING_PENDING, name))
                .toList()));
  }

  private List<Object> completed() {
    return effects.stream()
        .filter(Effect.CompleteRead.class::isInstance)
        .map(read -> ((Effect.CompleteRead) read).barrier().context())
        .toList();
  }

  private int roundsIn(int ticks) {
    int rounds = 0;
    for (int i = 0; i < ticks; i++) {
      step(new Input.Tick(++tick * 50_000_000L));
      if (!asked().isEmpty()) {
        rounds++;
        ack(TWO);
        ack(THREE);
      }
    }
    return rounds;
  }

  @Test
  void aSlowReadIsConfirmedByAnyWholeRoundThatBeganAfterItCame() {
    ReplicaStatus status = leader.status();
    read("earlier");
    long noted = status.round();
    ack(TWO);
    ack(THREE);
    assertThat(status.hasLedAfter(noted)).as("that round was under way").isFalse();

    read("later");
    ack(TWO);
    assertThat(status.hasLedAfter(noted)).as("node 3 may lead by now").isFalse();
    ack(THREE);
    assertThat(status.hasLedAfter(noted)).isTrue();
  }

  @Test
  void aSlowReadJoinsTheRoundThatBeganAfterItCame() {
    long noted = leader.status().round();
    read("first");
    slowRead("came before that round", noted);
    ack(TWO);
    ack(THREE);
    assertThat(completed()).containsExactly("first", "came before that round");
    assertThat(asked()).isEmpty();

    slowRead("ends after that round", noted);
    assertThat(completed()).containsExactly("ends after that round");
    assertThat(asked()).isEmpty();
  }

  @Test
  void aSlowReadDoesNotJoinARoundThatWasUnderWayWhenItCame() {
    read("first");
    slowRead("second", leader.status().round());
    ack(TWO);
    ack(THREE);
    assertThat(completed()).containsExactly("first");

    ack(TWO);
    ack(THREE);
    assertThat(completed()).containsExactly("second");
  }

  private void slowRead(String name, long noted) {
    step(
        new Input.Read(
            List.of(ReadBarrier.committed(1, noted, ReadBarrier.NOTHING_PENDING, name))));
  }

  /** The first heartbeat round carries the high watermark. Later ones carry nothing new. */
  @Test
  void anIdleLeaderSendsARoundEveryFifthTick() {
    assertThat(roundsIn(50)).isBetween(10, 11);
  }

  /** One node that is down for hours may be a follower of hundreds of shards. */
  @Test
  void aFollowerThatIsAwayCostsNoRounds() {
    step(new Input.PeerDisconnected(THREE));
    step(
        new Input.MetadataChanged(
            TestMetadata.of(2, 1, ONE.nodeId(), ALL, List.of(ONE, TWO)), 0, 0, 0));

    assertThat(roundsIn(50)).isBetween(10, 11);
  }

  /** The follower's node may have to start a new file for each shard. */
  @Test
  void aFollowerHasLongerForANewEpochIfThereAreManyShards() {
    ClusterMetadata many = TestMetadata.of(2, 2, ONE.nodeId(), ALL, ALL);
    for (byte shard = 1; shard < 50; shard++) {
      many =
          ((ChangeResult.Applied)
                  many.apply(
                      new ReplicaChange.CreateShard(
                          shard, Key.of(new byte[] {shard}), List.of(1, 2, 3), 0)))
              .metadata();
    }
    // Otherwise the leader would keep its two silent followers.
    ChangeSetting alone = new ChangeSetting(ClusterSetting.MIN_INSYNC_REPLICAS, 1);
    step(new Input.MetadataChanged(((ChangeResult.Applied) many.apply(alone)).metadata(), 0, 0, 0));
    while (effects.stream().noneMatch(Effect.ProposeIsr.class::isInstance)) {
      step(new Input.Tick(++tick * 50_000_000L));
    }

    assertThat(tick).isEqualTo(3L * ReplicaOptions.Replication.defaults().isrLagTicks() + 1);
  }

  @Test
  void aLeaderAtRestSendsARoundAfterSecondsUntilSomebodyReads() {
    int rest = ReplicaOptions.Replication.defaults().restTicks();
    roundsIn(2 * rest);
    assertThat(roundsIn(10 * rest)).isEqualTo(10);
    while (asked().isEmpty()) {
      step(new Input.Tick(++tick * 50_000_000L));
    }
    assertThat(asked()).hasSize(2).allMatch(append -> append.restTicks() == rest);
    ack(TWO);
    ack(THREE);
    read("a");
    assertThat(asked()).hasSize(2).allMatch(append -> append.restTicks() == 0);
    ack(TWO);
    ack(THREE);
    assertThat(completed()).containsExactly("a");
    assertThat(roundsIn(rest / 2)).isBetween(rest / 10 - 1, rest / 10 + 1);
  }

  /** The follower would join again if the leader were silent for longer than announced. */
  @Test
  void aFollowerExpectsTheSilenceOfAShardAtRest() {
    Replica follower = new Replica(TWO, 0, ReplicaOptions.defaults(), RecoveredState.empty());
    follower.step(
        new Input.MetadataChanged(TestMetadata.of(1, 1, ONE.nodeId(), ALL, ALL), 0, 0, 0), e -> {});
    follower.step(new Input.Received(ONE, new PeerMessage.JoinAnswer(1, 1, 0, false)), e -> {});
    Input rest = new Input.Received(ONE, new PeerMessage.Append(1, List.of(), 0, 1, 0, 0, 100));
    int silence = ReplicaOptions.Replication.defaults().silenceTicks();

    follower.step(rest, e -> {});
    assertThat(ticksUntilItAsks(follower)).isEqualTo(100 + silence);
    follower.step(new Input.Received(ONE, new PeerMessage.JoinAnswer(1, 2, 0, false)), e -> {});
    assertThat(ticksUntilItAsks(follower)).isEqualTo(silence);
    follower.step(new Input.Received(ONE, new PeerMessage.JoinAnswer(1, 3, 0, false)), e -> {});
    follower.step(rest, e -> {});
    follower.step(new Input.PeerDisconnected(ONE), e -> {});
    assertThat(ticksUntilItAsks(follower)).as("without a connection").isEqualTo(silence);
  }

  private int ticksUntilItAsks(Replica follower) {
    for (int ticks = 1; ticks < 1_000; ticks++) {
      effects.clear();
      follower.step(new Input.Tick(++tick * 50_000_000L), effects::add);
      if (!effects.isEmpty()) {
        return ticks;
      }
    }
    throw new AssertionError("it never asks");
  }

  @Test
  void readsThatComeTogetherShareARound() {
    read("a", "b", "c");
    assertThat(asked()).hasSize(2);
    ack(TWO);
    assertThat(completed()).isEmpty();
    ack(THREE);
    assertThat(completed()).containsExactly("a", "b", "c");
    assertThat(asked()).isEmpty();
  }

  /**
   * An acknowledged heartbeat round does not prove leadership for any time after the round began.
   */
  @Test
  void readsThatComeWhileARoundIsUnderWayShareTheNext() {
    read("a");
    read("b", "c");
    assertThat(asked()).isEmpty();
    read("d");
    assertThat(asked()).isEmpty();
    ack(TWO);
    ack(THREE);
    assertThat(completed()).containsExactly("a");
    assertThat(asked()).hasSize(2);
    ack(THREE);
    ack(TWO);
    assertThat(completed()).containsExactly("b", "c", "d");
    assertThat(asked()).isEmpty();
  }
}
