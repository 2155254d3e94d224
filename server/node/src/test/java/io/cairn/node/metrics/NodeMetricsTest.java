package io.cairn.node.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.api.Failure;
import io.cairn.v1.CallCounts;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class NodeMetricsTest {
  private final AtomicLong wallMillis = new AtomicLong(1_000_000);
  private final NodeMetrics metrics = new NodeMetrics(2, wallMillis::get);

  @Test
  void theLongestCallIsForgottenAfterSomeMinutesOfTicks() {
    metrics.call(NodeMetrics.Call.GET).record(7, TimeUnit.SECONDS);
    assertThat(longestGet()).isEqualTo(7);

    for (int second = 0; second < 600; second++) {
      wallMillis.addAndGet(1_000);
      metrics.tick();
      metrics.call(NodeMetrics.Call.GET).record(1, TimeUnit.SECONDS);
    }

    assertThat(longestGet()).isEqualTo(1);
    metrics.close();
  }

  @Test
  void theStatusCountsEachCallInOneBucketAndForgetsNone() {
    metrics.call(NodeMetrics.Call.GET).record(50, TimeUnit.MICROSECONDS);
    metrics.call(NodeMetrics.Call.EXISTS).record(60, TimeUnit.MICROSECONDS);
    metrics.call(NodeMetrics.Call.PUT).record(200, TimeUnit.MICROSECONDS);
    metrics.call(NodeMetrics.Call.TXN).record(1, TimeUnit.MINUTES);
    metrics.call(NodeMetrics.Call.SCAN).record(1, TimeUnit.MINUTES);
    metrics.refused(Failure.OVERLOADED);
    wallMillis.addAndGet(TimeUnit.DAYS.toMillis(1));
    metrics.tick();

    CallCounts counts = metrics.callCounts();

    assertThat(counts.getBucketMicrosList()).startsWith(100L, 250L).hasSize(12);
    assertThat(counts.getReadsList()).startsWith(2L).containsOnlyOnce(2L).containsOnly(0L, 2L);
    assertThat(counts.getWritesList()).startsWith(0L, 1L, 0L).endsWith(0L, 1L).hasSize(13);
    assertThat(counts.getRefused()).isEqualTo(1);
    metrics.close();
  }

  @Test
  void furtherShardsShareTheirHistograms() {
    for (int shard = 0; shard < 50; shard++) {
      metrics.shard(shard).synced(1_000);
    }
    metrics.forget(0);
    metrics.forget(7);
    metrics.shard(50).synced(1_000);

    assertThat(metrics.scrape().lines())
        .filteredOn(line -> line.startsWith("cairn_stage_seconds_count") && line.contains("fsync"))
        .containsExactlyInAnyOrder(
            "cairn_stage_seconds_count{shard=\"1\",stage=\"fsync\"} 1",
            "cairn_stage_seconds_count{shard=\"50\",stage=\"fsync\"} 1",
            "cairn_stage_seconds_count{shard=\"other\",stage=\"fsync\"} 48");
    assertThat(metrics.scrape()).contains("cairn_elections_total{shard=\"49\"}");
    metrics.close();
  }

  private double longestGet() {
    return metrics
        .scrape()
        .lines()
        .filter(line -> line.startsWith("cairn_call_seconds_max{call=\"get\"}"))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.indexOf(' '))))
        .findFirst()
        .orElseThrow();
  }
}
