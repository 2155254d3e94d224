package io.cairn.node.request;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.node.flow.InputWait;
import io.cairn.node.metrics.NodeMetrics;
import io.grpc.Context;
import io.grpc.Deadline;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Each call has a timeout of 100 hours, by a clock that stands still. */
class UnaryCallerTest {
  private static final long HOUR = TimeUnit.HOURS.toNanos(1);
  private static final Deadline.Ticker STILL =
      new Deadline.Ticker() {
        @Override
        public long nanoTime() {
          return 0;
        }
      };

  @AutoClose private final NodeMetrics metrics = new NodeMetrics(Integer.MAX_VALUE);

  @AutoClose("shutdownNow")
  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

  @SuppressWarnings("NullAway") // nothing is answered
  private UnaryCaller<String> after(long waitedHours, long formerHours) throws Exception {
    try (Context.CancellableContext context =
        new InputWait(waitedHours * HOUR, formerHours * HOUR)
            .addTo(Context.ROOT)
            .withDeadline(Deadline.after(100, TimeUnit.HOURS, STILL), timer)) {
      return context.call(
          () -> new UnaryCaller<>(null, metrics.call(NodeMetrics.Call.GET), Set.of()));
    }
  }

  @Test
  void aWaitCountsTowardsTheDeadline() throws Exception {
    UnaryCaller<String> caller = after(90, 10);
    assertThat(caller.deadlineNanos() - caller.arrivedNanos()).isEqualTo(10 * HOUR);
    assertThat(CallDefinition.Access.values()).noneMatch(caller::isShed);
  }

  @Test
  void aStandingBacklogShedsWritesAndLeavesReadsNoTimeForTheDisk() throws Exception {
    UnaryCaller<String> caller = after(60, 60);
    assertThat(caller.isShed(CallDefinition.Access.WRITE)).isTrue();
    assertThat(caller.isShed(CallDefinition.Access.READ)).isFalse();
    assertThat(caller.deadlineNanos()).isEqualTo(caller.arrivedNanos());
  }

  @Test
  void aLateCallIsShed() throws Exception {
    assertThat(CallDefinition.Access.values()).allMatch(after(101, 0)::isShed);
  }
}
