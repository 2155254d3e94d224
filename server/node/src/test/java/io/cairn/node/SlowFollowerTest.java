package io.cairn.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.node.cluster.TestCluster;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.v1.KvGrpc;
import io.grpc.ManagedChannel;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("cluster")
@Tag("drawn")
@Timeout(180)
class SlowFollowerTest {
  private static final int PAUSE_TICKS = 10;

  @AutoClose private final LogLines log = LogLines.of("io.cairn.slow");

  @Test
  void theFollowerIsNamedAndExplainsNineTenthsOfTheTime(@TempDir Path folder) {
    Map<Integer, FailingEngines> disks = new HashMap<>();
    Map<String, String> settings = TestCluster.withLongTimeouts(Map.of("slow-call", "300ms"));
    try (TestCluster cluster = new TestCluster(folder, 3, settings)) {
      for (int nodeId : List.of(1, 2, 3)) {
        cluster.start(
            nodeId,
            Map.of("metrics-listen", "127.0.0.1:0"),
            config -> FailingEngines.start(config, disk -> disks.put(nodeId, disk)));
      }
      cluster.awaitInSync(3);
      ShardMetadata shard = cluster.metadataOf(0);
      CairnNode leader = cluster.node(shard.leader());
      int slow = shard.leader() % 3 + 1;
      FailingEngines slowDisk = Objects.requireNonNull(disks.get(slow));
      ManagedChannel direct = TestNodes.channel(leader);
      ManagedChannel indirect = TestNodes.channel(cluster.node(slow % 3 + 1));
      try {
        KvGrpc.newBlockingStub(indirect).put(TestNodes.put("warm", "up"));
        // Repeated if need be, because a busy machine may add a long stage of its own.
        await()
            .untilAsserted(() -> {
              double[] before = seconds(leader, slow);
              writeDuringPause(leader, slowDisk, direct, indirect);
              double[] after = seconds(leader, slow);
              double calls = after[0] - before[0];
              assertThat(after[1] - before[1]).isBetween(0.9 * calls, 1.1 * calls);
              assertThat(after[2] - before[2]).isGreaterThan(0.8 * calls / 4);
              assertThat(log.lines())
                  .anyMatch(line -> line.contains("OK; follower (node " + slow + ") "))
                  .anyMatch(line -> line.contains("OK; forward (node " + shard.leader() + ") "));
            });
      } finally {
        TestNodes.close(direct);
        TestNodes.close(indirect);
      }
    }
  }

  /** Makes four calls: a single one, a pipelined one, a forwarded one and a transaction. */
  private static void writeDuringPause(
      CairnNode leader, FailingEngines slowDisk, ManagedChannel direct, ManagedChannel indirect)
      throws Exception {
    CountDownLatch pause = new CountDownLatch(1);
    slowDisk.holdFsyncs(pause);
    PipelineCaller stream = PipelineCaller.open(direct);
    stream.send(PipelineCaller.put(1, "pipelined", "v"));
    List<Future<?>> answers =
        List.of(
            KvGrpc.newFutureStub(direct).put(TestNodes.put("single", "v")),
            KvGrpc.newFutureStub(direct).txn(SlowCallsTest.txn("a", "b")),
            KvGrpc.newFutureStub(indirect).put(TestNodes.put("forwarded", "v")));
    try {
      await()
          .until(() ->
              leader.shards().get(0).status().followers().stream()
                  .anyMatch(follower -> follower.lagTicks() >= PAUSE_TICKS));
    } finally {
      pause.countDown();
    }
    stream.next();
    for (Future<?> answer : answers) {
      answer.get();
    }
  }

  /** Returns the time of all writes, their time in the follower's stage, and that of groups. */
  private static double[] seconds(CairnNode node, int follower) throws Exception {
    return new double[] {
      TestNodes.metric(node, "cairn_call_seconds_sum{call=\"put\"}")
          + TestNodes.metric(node, "cairn_call_seconds_sum{call=\"txn\"}"),
      TestNodes.metric(
          node, "cairn_slow_seconds_total{peer=\"" + follower + "\",stage=\"follower\"}"),
      TestNodes.metric(node, "cairn_stage_seconds_sum{shard=\"0\",stage=\"follower\"}")
    };
  }
}
