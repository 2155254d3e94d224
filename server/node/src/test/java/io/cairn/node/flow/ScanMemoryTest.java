package io.cairn.node.flow;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ScanMemoryTest {
  private static final int MESSAGE_BYTES = 1 << 20;
  private static final int HEARTBEAT_BYTES = 5;

  private long nowNanos;
  private final ScanMemory memory = new ScanMemory(8 * MESSAGE_BYTES, () -> nowNanos);
  private final Queue<Scan> turns = new ArrayDeque<>();
  private final Queue<Scan> onTheWire = new ArrayDeque<>();
  private final List<Scan> reset = new ArrayList<>();

  private final class Scan {
    final ScanMemory.Claim claim;
    int window;
    int sent;
    boolean isUnread;

    Scan(Object connection) {
      claim = memory.open(new ResponseFlow(connection, () -> window), () -> reset.add(this));
      turns.add(this);
    }

    void turn() {
      if (!isUnread && claim.tryReserve(MESSAGE_BYTES, () -> turns.add(this))) {
        claim.onMessage(MESSAGE_BYTES);
        sent++;
        isUnread = true;
        onTheWire.add(this);
      }
    }

    void read() {
      onTheWire.remove(this);
      isUnread = false;
      turns.add(this);
      runTurns();
    }
  }

  private List<Scan> begin(int scans, Object connection) {
    List<Scan> begun = IntStream.range(0, scans).mapToObj(i -> new Scan(connection)).toList();
    runTurns();
    return begun;
  }

  private List<Scan> beginOnOwnConnections(int scans) {
    return IntStream.range(0, scans).mapToObj(i -> begin(1, i).getFirst()).toList();
  }

  private void runTurns() {
    while (!turns.isEmpty()) {
      turns.remove().turn();
    }
  }

  /** Lets time pass, in which each unread message moves by this many bytes at a time. */
  private void pass(long nanos, int bytes) {
    for (long passed = 0; passed < nanos; passed += ScanMemory.TURN_NANOS) {
      onTheWire.forEach(scan -> scan.window -= bytes);
      nowNanos += ScanMemory.TURN_NANOS;
      memory.onTick();
      runTurns();
    }
  }

  @Test
  void scansOnASlowLinkTakeTurnsAndNoneIsReset() {
    List<Scan> scans = beginOnOwnConnections(20);
    for (int taken = 0; taken < 94; taken++) {
      pass(10 * Holder.IDLE_NANOS, 16 << 10);
      onTheWire.element().read();
    }

    assertThat(reset).isEmpty();
    assertThat(scans).extracting(scan -> scan.sent).containsOnly(5);
  }

  @Test
  void aSlowConnectionHoldsNoOtherOneUp() {
    begin(20, "slow");
    Scan fast = begin(1, "fast").get(0);
    for (int taken = 0; taken < 9; taken++) {
      pass(Holder.IDLE_NANOS, 16 << 10);
      fast.read();
    }

    assertThat(fast.sent).isEqualTo(10);
    assertThat(reset).isEmpty();
  }

  @Test
  void aFastScanKeepsItsTurnForAWhileButNotForEver() {
    List<Scan> scans = begin(4, "one");
    scans.get(0).read();
    assertThat(scans).extracting(scan -> scan.sent).containsExactly(2, 1, 1, 0);

    pass(ScanMemory.TURN_NANOS, 16 << 10);
    scans.get(0).read();
    assertThat(scans).extracting(scan -> scan.sent).containsExactly(2, 1, 1, 1);
  }

  /** Otherwise two nodes whose forwarded scans wait for each other would do so for ever. */
  @Test
  void streamsThatCarryOnlyHeartbeatsHoldOthersUpBrieflyAndTheOldestAreReset() {
    List<Scan> scans = beginOnOwnConnections(10);
    assertThat(onTheWire).hasSize(6);

    pass(Holder.IDLE_NANOS, HEARTBEAT_BYTES);

    assertThat(scans).extracting(scan -> scan.sent).containsOnly(1);
    assertThat(reset).isEqualTo(scans.subList(0, 2));
  }

  @Test
  void aStalledStreamIsResetBeforeAnOlderOneThatMoves() {
    List<Scan> scans = beginOnOwnConnections(9);
    scans.get(0).window -= 16 << 10;

    pass(Holder.IDLE_NANOS, 0);

    assertThat(reset).containsExactly(scans.get(1));
  }

  @Test
  void aScanThatEndsOrGivesUpLetsTheNextOneGo() {
    List<Scan> scans = begin(6, "one");

    scans.get(3).claim.leaveLine();
    scans.get(4).claim.end();
    scans.get(0).claim.end();
    runTurns();

    assertThat(scans).extracting(scan -> scan.sent).containsExactly(1, 1, 1, 0, 0, 1);
  }
}
