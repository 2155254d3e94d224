package io.cairn.node.kv.read;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ScanMemoryTest {
  private static final int MESSAGE_BYTES = 10;

  private long nowNanos;
  private final ScanMemory memory = new ScanMemory(8 * MESSAGE_BYTES, () -> nowNanos);
  private final Queue<Scan> turns = new ArrayDeque<>();
  private final Queue<Scan> onTheWire = new ArrayDeque<>();
  private final List<Integer> reset = new ArrayList<>();

  private final class Scan {
    final ScanMemory.Claim claim;
    int sent;
    boolean isUnread;

    Scan(int number) {
      claim = memory.open(() -> reset.add(number));
      turns.add(this);
    }

    void turn() {
      if (!isUnread && claim.mayContinue(() -> turns.add(this))) {
        claim.onMessage(MESSAGE_BYTES);
        sent++;
        isUnread = true;
        onTheWire.add(this);
      }
    }
  }

  private List<Scan> begin(int scans) {
    List<Scan> begun = IntStream.range(0, scans).mapToObj(Scan::new).toList();
    runTurns();
    return begun;
  }

  private void runTurns() {
    while (!turns.isEmpty()) {
      turns.remove().turn();
    }
  }

  @Test
  void scansThatAreReadTakeTurnsAndNoneIsReset() {
    List<Scan> scans = begin(20);
    for (int taken = 0; taken < 96; taken++) {
      Scan read = onTheWire.remove();
      read.isUnread = false;
      turns.add(read);
      runTurns();
    }

    assertThat(reset).isEmpty();
    assertThat(scans).extracting(scan -> scan.sent).containsOnly(5);
  }

  @Test
  void stalledScansHoldOthersUpOnlyBrieflyAndTheOldestAreReset() {
    List<Scan> scans = begin(10);
    assertThat(onTheWire).hasSize(4);

    for (int wait = 0; wait < 2; wait++) {
      nowNanos += ScanMemory.PATIENCE_NANOS;
      memory.onTick();
      runTurns();
    }

    assertThat(scans).extracting(scan -> scan.sent).containsOnly(1);
    assertThat(reset).containsExactly(0, 1);
  }

  @Test
  void nobodyWaitsLongBehindManyStalledScans() {
    List<Scan> scans = begin(100);

    nowNanos += ScanMemory.LONGEST_WAIT_NANOS;
    memory.onTick();
    runTurns();

    assertThat(scans).extracting(scan -> scan.sent).containsOnly(1);
  }

  @Test
  void forwardedScansMakeNobodyWait() {
    memory.open(() -> reset.add(-1)).onMessage(6 * MESSAGE_BYTES);

    assertThat(begin(2)).extracting(scan -> scan.sent).containsOnly(1);
    assertThat(reset).isEmpty();
  }

  @Test
  void aScanThatEndsOrGivesUpLetsTheNextOneGo() {
    List<Scan> scans = begin(7);

    scans.get(4).claim.leaveLine();
    scans.get(5).claim.end();
    scans.get(0).claim.end();
    runTurns();

    assertThat(scans).extracting(scan -> scan.sent).containsExactly(1, 1, 1, 1, 0, 0, 1);
  }
}
