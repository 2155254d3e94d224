package io.cairn.node.shard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.node.config.NodeConfigLoader;
import io.cairn.node.thread.FailStop;
import io.cairn.node.thread.NodeThread;
import io.cairn.replication.core.Timeouts;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.TestMetadata;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Test;

class IdleTimersTest {
  private static IdleTimers quiet(Map<String, String> settings) {
    IdleTimers idleTimers =
        new IdleTimers(NodeConfigLoader.load(settings, Map.of(), null).config().replication());
    for (int i = 0; i < Timeouts.NODE_REST_TICKS; i++) {
      assertThat(idleTimers.isResting()).isFalse();
      idleTimers.onTick();
    }
    return idleTimers;
  }

  @Test
  void newsEndsTheSleepOfATimer() {
    IdleTimers idleTimers = quiet(Map.of());
    Queue<Integer> runs = new ConcurrentLinkedQueue<>();
    try (NodeThread thread = new NodeThread("cairn-test", new FailStop(failure -> {}))) {
      idleTimers.every(thread, 1, Integer.MAX_VALUE, runs::add);
      await().until(() -> thread.getCompletedTaskCount() >= 2);
      assertThat(runs).hasSize(1);

      idleTimers.onInput(new Input.PeerDisconnected(TestMetadata.process(2)));

      await().until(() -> runs.size() > 3);
    }
    assertThat(runs).containsOnly(1);
  }

  @Test
  void noTimeIsLostAtRest() {
    Queue<Integer> runs = new ConcurrentLinkedQueue<>();
    try (NodeThread thread = new NodeThread("cairn-test", new FailStop(failure -> {}))) {
      quiet(Map.of()).every(thread, 1, 4, runs::add);
      await().until(() -> runs.size() > 2);
    }
    assertThat(runs).startsWith(1, 4, 4);
  }

  @Test
  void aNodeWithShortTimeoutsNeverRests() {
    assertThat(quiet(Map.of("cluster.failure-timeout", "500ms")).isResting()).isFalse();
    assertThat(quiet(Map.of("replication.lag-timeout", "500ms")).isResting()).isFalse();
  }
}
