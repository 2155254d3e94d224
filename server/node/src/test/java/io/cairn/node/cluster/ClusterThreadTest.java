package io.cairn.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.node.shard.FailStop;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ClusterThreadTest {

  /**
   * A burst of missed ticks would count as silence of the nodes whose heartbeats wait behind it.
   */
  @Test
  void heartbeatsThatArrivedDuringAPauseWaitForOneTickAtMost() {
    ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    ClusterThread thread = new ClusterThread(timer, new FailStop(failure -> {}));
    List<String> events = new CopyOnWriteArrayList<>();
    try {
      thread.runEvery(
          1,
          () -> {
            if (events.isEmpty()) {
              ScheduledFuture<?> heartbeat =
                  timer.schedule(() -> events.add("heartbeat"), 50, TimeUnit.MILLISECONDS);
              await().until(() -> heartbeat.getDelay(TimeUnit.NANOSECONDS) < 0);
            }
            events.add("tick");
          });

      await().until(() -> events.contains("heartbeat"));
      assertThat(events.indexOf("heartbeat")).isEqualTo(1);
    } finally {
      timer.shutdownNow();
    }
  }
}
