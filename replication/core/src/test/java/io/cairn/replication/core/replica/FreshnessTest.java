package io.cairn.replication.core.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.record.LogRecord;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** How replicas learn how old their data is. */
class FreshnessTest {
  private static final ProcessId ONE = TestMetadata.process(1);
  private static final ProcessId TWO = TestMetadata.process(2);
  private static final ProcessId THREE = TestMetadata.process(3);
  private static final List<ProcessId> ALL = List.of(ONE, TWO, THREE);
  private static final long MILLI = 1_000_000;

  private final List<Effect> effects = new ArrayList<>();

  private void step(Replica replica, Input input) {
    effects.clear();
    replica.step(input, effects::add);
  }

  private <T> T sent(ProcessId to, Class<T> type) {
    return Effects.only(Effect.Send.class, effects).stream()
        .filter(send -> send.to().equals(to))
        .map(Effect.Send::message)
        .filter(type::isInstance)
        .map(type::cast)
        .reduce((first, last) -> last)
        .orElseThrow();
  }

  private void ack(Replica leader, ProcessId from, long round, long tickMillis) {
    step(
        leader,
        new Input.Received(from, new PeerMessage.Ack(1, 1, 1, round, tickMillis * MILLI, 0)));
  }

  private void tick(Replica replica, long millis) {
    step(replica, new Input.Tick(millis * MILLI));
  }

  private static boolean isFresh(Replica replica, long maxMillis, long nowMillis) {
    return replica.status().isFresh(maxMillis * MILLI, nowMillis * MILLI);
  }

  @Test
  void aFollowerIsAsOldAsTheAnswerThatItsLeaderNames() {
    Replica follower = new Replica(TWO, 0, ReplicaOptions.defaults(), RecoveredState.empty());
    step(follower, new Input.MetadataChanged(TestMetadata.of(1, 1, 1, ALL, ALL), 0, 0, 0));
    step(follower, new Input.Received(ONE, new PeerMessage.JoinAnswer(1, 1, 0, false)));
    tick(follower, 1_000);
    step(follower, new Input.Received(ONE, new PeerMessage.Append(1, List.of(), 0, 1, 0, 0, 0)));
    assertThat(sent(ONE, PeerMessage.Ack.class).tickNanos()).isEqualTo(1_000 * MILLI);
    assertThat(isFresh(follower, 1_000_000, 1_001)).isFalse();

    LogRecord record = firstRecord();
    step(
        follower,
        new Input.Received(
            ONE, new PeerMessage.Append(1, List.of(record), 1, 2, 0, 1_000 * MILLI, 0)));
    assertThat(isFresh(follower, 1_000_000, 1_001)).as("lacks what is committed").isFalse();
    step(follower, new Input.LogDurable(0, 1, 0));
    assertThat(isFresh(follower, 500, 1_500)).isTrue();
    assertThat(isFresh(follower, 500, 1_501)).isFalse();
  }

  private LogRecord firstRecord() {
    Replica leader = new Replica(ONE, 0, ReplicaOptions.defaults(), RecoveredState.empty());
    step(leader, new Input.MetadataChanged(TestMetadata.of(1, 1, 1, ALL, ALL), 0, 0, 0));
    return Effects.appended(effects).get(0);
  }

  /** A deposed leader may still send messages, but no follower acknowledges its heartbeats. */
  @Test
  void aLeaderNamesAnAnswerOnceItIsSureThatItStillLedThen() {
    Replica leader = new Replica(ONE, 0, ReplicaOptions.defaults(), RecoveredState.empty());
    step(leader, new Input.MetadataChanged(TestMetadata.of(1, 1, 1, ALL, ALL), 0, 0, 0));
    LogRecord first = firstRecord();
    step(leader, new Input.LogDurable(0, 1, 0));
    for (ProcessId other : List.of(TWO, THREE)) {
      step(leader, new Input.Received(other, new PeerMessage.Join(1, 1, List.of(), 0, 0, 1, 0)));
      step(leader, new Input.LogRead(other, 0, List.of(first)));
      ack(leader, other, 0, other.nodeId() * 1_000L);
    }
    step(leader, new Input.Applied(1));

    tick(leader, 50);
    PeerMessage.Append asked = sent(TWO, PeerMessage.Append.class);
    assertThat(asked.freshNanos()).isZero();
    ack(leader, TWO, asked.round(), 2_050);
    assertThat(isFresh(leader, 1_000, 51)).isFalse();
    ack(leader, THREE, asked.round(), 3_050);
    assertThat(isFresh(leader, 1_000, 1_050)).isTrue();
    assertThat(isFresh(leader, 1_000, 1_051)).isFalse();

    for (int i = 2; i <= 10; i++) { // until a quiet leader sends something
      tick(leader, i * 50L);
    }
    assertThat(leader.status().role()).isEqualTo(ReplicaStatus.Role.LEADER);
    tickUntilSent(leader);
    assertThat(sent(TWO, PeerMessage.Append.class).freshNanos()).isEqualTo(2_000 * MILLI);
    assertThat(sent(THREE, PeerMessage.Append.class).freshNanos()).isEqualTo(3_000 * MILLI);
  }

  private void tickUntilSent(Replica leader) {
    for (int i = 11; effects.stream().noneMatch(Effect.Send.class::isInstance); i++) {
      tick(leader, i * 50L);
    }
  }
}
