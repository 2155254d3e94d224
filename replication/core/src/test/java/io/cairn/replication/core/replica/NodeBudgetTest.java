package io.cairn.replication.core.replica;

import static io.cairn.replication.core.replica.Effects.step;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.assertj.core.data.Offset;
import org.junit.jupiter.api.Test;

/** The replicas of a node share its memory. Nothing is committed unless a test does it. */
class NodeBudgetTest {
  private static final long LIMIT = 1 << 20;
  private static final int WINDOWS = 6_400;
  private static final ProcessId ONE = TestMetadata.process(1);
  private static final ProcessId TWO = TestMetadata.process(2);
  private static final byte[] PUT =
      Operation.put(
          Operation.ByteSource.of(new byte[8]),
          Operation.ByteSource.of(new byte[8]),
          Operation.NO_CLIENT,
          0);

  private long roomBytes = 2 * LIMIT;
  private final NodeBudget budget =
      new NodeBudget(
          new NodeBudget.Limits(LIMIT, 2 * LIMIT, WINDOWS, LIMIT),
          new AtomicLong(),
          () -> roomBytes,
          LIMIT / 4);
  private final List<NodeBudget.Account> accounts = new ArrayList<>();

  @Test
  void leadersStayWithinTheLimitAndStuckOnesLeaveSomeForEachOther() {
    List<Replica> leaders = open(64, ONE);

    long common = LIMIT * 3 / 4 - budget.usedBytes();
    assertThat(fill(leaders.get(0))).isCloseTo(common * 2 / 3, Offset.offset(1_000L));
    for (Replica leader : leaders.subList(1, 60)) {
      assertThat(fill(leader)).isGreaterThan(LIMIT / 4 / 64);
    }

    assertThat(leaders.stream().mapToLong(NodeBudgetTest::fill).sum())
        .isBetween(LIMIT * 3 / 4, LIMIT);
  }

  @Test
  void theLastReplicaGetsWhatTheOthersGiveBack() {
    List<Replica> leaders = open(2, ONE);
    leaders.forEach(NodeBudgetTest::fill);

    accounts.getFirst().close();
    Replica last = leaders.get(1);
    assertThat(fill(last)).isCloseTo(LIMIT, Offset.offset(1_000L));
    assertThat(last.waitsForStore()).isTrue();

    step(last, new Input.Committed(last.status().logEndOffset()));
    step(last, new Input.Applied(last.status().logEndOffset()));
    assertThat(budget.usedBytes()).isZero();
  }

  @Test
  void followersGoOnWhereLeadersStopButOnlyToTheirOwnLimit() {
    open(8, ONE).forEach(NodeBudgetTest::fill);

    open(8, TWO).forEach(follower -> feed(follower, false));

    assertThat(budget.usedBytes()).isCloseTo(2 * LIMIT, Offset.offset(1_000L));
  }

  @Test
  void inACrowdedHeapLeadersStopSoonerAndFollowersStillHaveTheirReserve() {
    roomBytes = LIMIT / 2;

    open(8, ONE).forEach(NodeBudgetTest::fill);
    assertThat(budget.usedBytes()).isBetween(LIMIT / 4, LIMIT / 2);
    open(8, TWO).forEach(follower -> feed(follower, false));

    assertThat(budget.usedBytes()).isCloseTo(LIMIT * 3 / 4, Offset.offset(1_000L));
  }

  @Test
  void aFollowerWithAStuckStoreLeavesMemoryForLeaders() {
    Replica leader = open(1, ONE).getFirst();

    feed(open(1, TWO).getFirst(), true);

    assertThat(fill(leader)).isGreaterThan(LIMIT / 10);
  }

  @Test
  void theBusyShardGetsTheLargestRetryWindow() {
    List<Replica> leaders = open(64, ONE);
    fill(leaders.get(63));

    for (int tick = 0; tick < 2; tick++) {
      leaders.forEach(leader -> step(leader, new Input.Tick(0)));
    }

    int[] sizes =
        leaders.stream().mapToInt(each -> each.inheritance().window().capacity()).toArray();
    assertThat(sizes[63]).isGreaterThan(WINDOWS * 2 / 5);
    assertThat(Arrays.stream(sizes).sum())
        .isLessThan(WINDOWS * 5 / 4 + (int) leaders.get(63).status().logEndOffset());
  }

  @Test
  void aBurstDoesNotOverrunTheWindowOfAQuietShard() {
    List<Replica> leaders = open(64, ONE);
    leaders.forEach(leader -> step(leader, new Input.Tick(0)));
    fill(leaders.get(63));
    assertThat(leaders.get(63).inheritance().window().endOffset()).isGreaterThan(WINDOWS / 8);
    assertThat(leaders.get(63).inheritance().window().startOffset()).isZero();
  }

  /** No client can have seen a newer offset than the high watermark. */
  @Test
  void aWindowAlsoCoversWhatAnOutageHasLeftUncommitted() {
    budget.expect(64);
    List<Replica> leaders = open(64, ONE);
    Proposal put = new Proposal(PUT, Consistency.EVENTUAL, 0, 0, 0, true, "put");
    for (int write = 0; write < WINDOWS / 64 * 3 / 2; write++) {
      for (Replica leader : leaders) {
        step(leader, new Input.Propose(List.of(put), 0, 0));
        long end = leader.status().logEndOffset();
        step(leader, new Input.LogDurable(0, end, 0));
        if (!leader.equals(leaders.get(0))) {
          step(leader, new Input.Committed(end));
          step(leader, new Input.Applied(end));
        }
        step(leader, new Input.Tick(0));
      }
    }
    assertThat(leaders.get(0).inheritance().window().startOffset()).isZero();
    assertThat(leaders.get(1).inheritance().window().startOffset()).isPositive();
  }

  /** Opens replicas of shards that node 1 leads. */
  private List<Replica> open(int count, ProcessId self) {
    List<ProcessId> both = List.of(ONE, TWO);
    List<Replica> replicas = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      NodeBudget.Account account = budget.open();
      accounts.add(account);
      replicas.add(
          new Replica(self, 0, ReplicaOptions.defaults(), RecoveredState.empty(), account));
      step(
          replicas.get(i),
          new Input.MetadataChanged(TestMetadata.of(1, 1, 1, both, both), 0, 0, 0));
    }
    return replicas;
  }

  /** Writes until the answer is OVERLOADED. Returns the heap of the pending writes. */
  private static long fill(Replica leader) {
    Proposal put = new Proposal(PUT, Consistency.EVENTUAL, 0, 0, 0, true, "put");
    Effect overloaded =
        new Effect.CompleteWrite(put, new WriteResult.Refused(WriteResult.Refusal.OVERLOADED));
    while (!step(leader, new Input.Propose(List.of(put), 0, 0)).contains(overloaded)) {
      step(leader, new Input.LogDurable(0, leader.status().logEndOffset(), 0));
    }
    return leader.pendingTail().heapBytes();
  }

  /** Sends records until the follower drops one. */
  private static void feed(Replica follower, boolean commits) {
    step(follower, new Input.Received(ONE, new PeerMessage.JoinAnswer(1, 1, 0, false)));
    int crc = 0;
    for (long offset = 0; offset == follower.status().logEndOffset(); offset++) {
      LogRecord record = LogRecord.of(LogRecord.Type.DATA, 1, offset, crc, 0, List.of(PUT));
      crc = record.crc();
      step(follower, new Input.LogDurable(0, offset, 0));
      step(
          follower,
          new Input.Received(
              ONE, new PeerMessage.Append(1, List.of(record), commits ? offset : 0, 1, 0, 0, 0)));
    }
  }
}
