package io.cairn.node.thread;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

@Timeout(60)
class NodeThreadTest {
  private final CompletableFuture<FailStop.Failure> failure = new CompletableFuture<>();
  private final FailStop failStop = new FailStop(failure::complete);

  private static void fail() {
    throw new IllegalStateException("planted");
  }

  static Stream<BiConsumer<NodeThread, Runnable>> waysToRun() {
    return Stream.of(
        NodeThread::execute,
        (thread, task) -> thread.after(1, task),
        (thread, task) -> thread.every(1, task));
  }

  @ParameterizedTest
  @MethodSource("waysToRun")
  void aTaskThatThrowsStopsTheNode(BiConsumer<NodeThread, Runnable> way) throws Exception {
    try (NodeThread thread = new NodeThread("cairn-test", failStop)) {
      way.accept(thread, NodeThreadTest::fail);
      assertThat(failure.get().reason()).isEqualTo("cairn-test failed: planted");
    }
  }

  @Test
  void aThreadOfAPoolThatThrowsStopsTheNode() throws Exception {
    NodeThread.factory("cairn-test-%d", failStop).newThread(NodeThreadTest::fail).start();
    assertThat(failure.get().reason()).isEqualTo("cairn-test-0 failed: planted");
  }

  /**
   * A burst of missed ticks would count as silence of the nodes whose heartbeats wait behind it.
   */
  @Test
  void heartbeatsThatArrivedDuringAPauseWaitForOneTickAtMost() {
    List<String> events = new CopyOnWriteArrayList<>();
    try (NodeThread thread = new NodeThread("cairn-test", failStop)) {
      thread.every(
          1,
          () -> {
            if (events.isEmpty()) {
              ScheduledFuture<?> heartbeat =
                  thread.schedule(() -> events.add("heartbeat"), 50, TimeUnit.MILLISECONDS);
              await().until(() -> heartbeat.getDelay(TimeUnit.NANOSECONDS) < 0);
            }
            events.add("tick");
          });

      await().until(() -> events.contains("heartbeat"));
      assertThat(events.indexOf("heartbeat")).isEqualTo(1);
    }
  }

  @Test
  void closingFinishesQueuedTasksAndDropsTheOthers() {
    AtomicInteger ran = new AtomicInteger();
    NodeThread thread = new NodeThread("cairn-test", failStop);
    thread.execute(() -> ran.addAndGet(thread.isCurrent() ? 1 : 10));
    thread.after(TimeUnit.HOURS.toMillis(1), () -> ran.addAndGet(100));
    thread.close();
    thread.execute(() -> ran.addAndGet(1_000));
    assertThat(ran).hasValue(1);
    assertThat(thread.isTerminated()).isTrue();
    assertThat(thread.isCurrent()).isFalse();
  }
}
