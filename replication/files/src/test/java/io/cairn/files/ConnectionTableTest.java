package io.cairn.files;

import static io.cairn.files.ConnectionTable.IDLE_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ConnectionTableTest {
  private final ConnectionTable table = new ConnectionTable(() -> 3);

  private static final class Caller implements ConnectionTable.Connection {
    int calls;
    boolean isWaiting;
    boolean isClosed;

    @Override
    public int lastCall() {
      return calls;
    }

    @Override
    public boolean hasOpenCall() {
      return isWaiting;
    }

    @Override
    public void close() {
      isClosed = true;
    }
  }

  private Caller connect(int calls, long nowNanos) {
    Caller caller = new Caller();
    assertThat(table.admit(caller, nowNanos)).isTrue();
    caller.calls = calls;
    return caller;
  }

  @Test
  void nothingIsClosedWhileThereIsRoom() {
    List<Caller> idle = List.of(connect(0, 0), connect(1, 0));
    for (int i = 0; i < 100; i++) {
      table.onClosed(connect(0, i * IDLE_NANOS));
    }
    assertThat(idle).noneMatch(caller -> caller.isClosed);
    assertThat(table.overflows()).isZero();
  }

  @Test
  void connectionsWithoutACallMakeRoomOldestFirst() {
    Caller peer = connect(1, 0);
    List<Caller> silent = Stream.generate(() -> connect(0, IDLE_NANOS)).limit(5).toList();

    assertThat(peer.isClosed).isFalse();
    assertThat(silent).map(one -> one.isClosed).containsExactly(true, true, true, false, false);
    assertThat(table.size()).isEqualTo(3);
  }

  @Test
  void aConnectionThatIsStillShakingHandsStaysWhileAnotherIsIdle() {
    List<Caller> forgotten = List.of(connect(1, 0), connect(1, 0), connect(1, 0));
    assertThat(table.admit(new Caller(), 0)).isFalse();

    List<Caller> arriving = List.of(connect(0, IDLE_NANOS), connect(0, IDLE_NANOS));

    assertThat(arriving).noneMatch(one -> one.isClosed);
    assertThat(forgotten).filteredOn(one -> one.isClosed).hasSize(2);
  }

  @Test
  void aConnectionInUseStaysAndOneThatHasFallenSilentGoes() {
    Caller calling = connect(1, 0);
    Caller watching = connect(1, 0);
    watching.isWaiting = true;
    Caller forgotten = connect(1, 0);
    assertThat(table.admit(new Caller(), 0)).isFalse();
    assertThat(table.admit(new Caller(), IDLE_NANOS - 1)).isFalse();

    calling.calls++;
    connect(1, 2 * IDLE_NANOS);

    assertThat(List.of(calling, watching, forgotten))
        .filteredOn(one -> one.isClosed)
        .containsExactly(forgotten);
  }
}
