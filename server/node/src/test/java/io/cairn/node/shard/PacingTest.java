package io.cairn.node.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.node.flow.Limit;
import io.cairn.replication.core.replica.Effect;
import io.cairn.replication.core.replica.Input;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class PacingTest {
  private static final long TICK_NANOS = 50_000_000;
  private static final int MIB = 1 << 20;

  private final List<Integer> out = new ArrayList<>();

  @Test
  void aFollowerAcknowledgesLaterButInOrderAndInTimeToStayInSync() {
    AtomicBoolean isInSync = new AtomicBoolean(true);
    List<Limit> delays = new ArrayList<>();
    Pacing pacing =
        new Pacing(
            1_000,
            delays::add,
            isInSync::get,
            write -> {},
            told -> out.add((int) told.durableEndOffset()));
    pacing.release(150, 0);
    for (int offset = 1; offset <= 3; offset++) {
      pacing.onForLog(new Effect.Append(ApplierTest.record(offset - 1, MIB)));
      pacing.onDurable(new Input.LogDurable(0, offset, 0), offset == 3 ? TICK_NANOS : 0);
    }
    pacing.release(150, 3 * TICK_NANOS);
    assertThat(out).containsExactly(1);
    pacing.release(150, 4 * TICK_NANOS);
    assertThat(out).containsExactly(1, 2);
    assertThat(delays).containsExactly(Limit.COMPACTION, Limit.COMPACTION);

    isInSync.set(false);
    pacing.onDurable(new Input.LogDurable(0, 4, 0), 4 * TICK_NANOS);
    assertThat(out).containsExactly(1, 2, 3, 4);
  }
}
