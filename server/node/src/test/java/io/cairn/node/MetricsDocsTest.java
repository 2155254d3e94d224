package io.cairn.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * docs/reference/metrics.md is made from the metrics of a node. Run with {@code
 * -Dcairn.docs.rewrite=true} to write it again.
 */
class MetricsDocsTest extends OwnNodeTest {
  private static final Path DOCS = Path.of("../../docs/reference/metrics.md");
  private static final Pattern HELP = Pattern.compile("(?m)^# HELP (cairn_\\S+) (.*)$");
  private static final Pattern TYPE = Pattern.compile("(?m)^# TYPE (cairn_\\S+) (\\S+)$");

  @Test
  void theDocumentationListsEveryMetric() throws Exception {
    String scraped;
    start();
    kv.put(TestNodes.put("k", "v"));
    scraped = TestNodes.http(node, "/metrics").body();
    stop();
    String expected = markdown(scraped);
    if (Boolean.getBoolean("cairn.docs.rewrite")) {
      Files.writeString(DOCS, expected);
    }
    assertThat(DOCS).hasContent(expected);
  }

  private static String markdown(String scraped) {
    TreeMap<String, String> meanings = new TreeMap<>();
    Matcher help = HELP.matcher(scraped);
    while (help.find()) {
      meanings.put(help.group(1), help.group(2));
    }
    TreeMap<String, String> types = new TreeMap<>();
    Matcher type = TYPE.matcher(scraped);
    while (type.find()) {
      types.put(type.group(1), type.group(2));
    }
    StringBuilder text =
        new StringBuilder(
            """
            # Metrics

            Each node exports Prometheus metrics at the address in `metrics-listen`:

                curl -s http://127.0.0.1:7480/metrics | grep '^cairn_problems'

            The same address serves the [health probes](../run/install.md#probes) `/livez`, `/servez` and `/readyz`.
            [Monitoring](../run/monitoring.md) describes the alert rules and the Grafana dashboard that come with Cairn.

            ## What to watch

            | Question | Metric or query | How to read it |
            |---|---|---|
            | Is the node healthy? | `cairn_problems` | If it is above 0, `cairn status` explains each problem. |
            | Why are calls slow? | `sum by (instance, stage, peer) (rate(cairn_slow_seconds_total[5m]))` | The time of the reads and writes that took 100 ms or more, by [stage](../run/monitoring.md#slow-calls). |
            | Is the disk slow? | `cairn_stage_seconds_bucket{stage="fsync"}` | Every write waits for an fsync, so this histogram sets the floor for write latency. |
            | Are requests rejected? | `rate(cairn_refused_total[5m])` | The label `reason` names the [error](errors.md). Look for OVERLOADED and DISK_FULL. |
            | Which limit rejects or delays them? | `rate(cairn_limit_refusals_total[5m])`, `rate(cairn_limit_delays_total[5m])` | The label `limit` names the [limit](../run/troubleshooting.md#overload). |
            | Is replication lagging? | `max by (shard) (cairn_follower_lag_seconds)` | A lagging follower delays STRONG writes until it leaves the in-sync replicas. |
            | Is the store keeping up? | `cairn_log_end_offset - cairn_applied_offset` | The operations that are logged, but not yet applied. |
            | How much would a crash replay? | `cairn_log_end_offset - cairn_flushed_offset` | The operations that are not yet in table files. |

            To find out where ordinary writes spend their time, group `cairn_stage_seconds` by the label `stage`. Writes travel in
            batches (group commit), and each stage is timed once per batch:

            | Stage | Time spent |
            |---|---|
            | `queue` | waiting for the replica to take the batch |
            | `append` | appending to the write-ahead log in memory |
            | `fsync` | making the log durable |
            | `follower` | waiting for the in-sync followers after that; timed for one batch at a time, if they finish last |
            | `apply` | writing to the store |
            | `reply` | handing the responses to the network |

            ## All metrics

            Names end with their unit, and end offsets are exclusive. The node also exports the usual JVM metrics (`jvm_*`,
            `process_*`, `system_*`).

            | Metric | Type | Meaning |
            |---|---|---|
            """);
    types.forEach((name, kind) ->
        text.append("| `")
            .append(name)
            .append("` | ")
            .append(kind)
            .append(" | ")
            .append(meanings.getOrDefault(name, ""))
            .append(" |\n"));
    text.append(
        """

        A leader also reports these for each follower, with the labels `shard` and `follower` (the node's number):

        | Metric | Type | Meaning |
        |---|---|---|
        | `cairn_follower_lag_operations` | gauge | Operations that the follower has not acknowledged |
        | `cairn_follower_lag_seconds` | gauge | How long the follower has been behind; 0 if it has caught up |

        A node of a cluster reports these for each other node, with the label `peer` (that node's number):

        | Metric | Type | Meaning |
        |---|---|---|
        | `cairn_link_up` | gauge | 1 while this node and the peer reach each other on all ports; 0 also if the peer is down |
        | `cairn_link_round_trip_seconds` | gauge | Round trip to the peer; NaN if it is not measured |
        | `cairn_link_losses` | gauge | Retransmitted probes and broken connections in the last 15 seconds |

        ## Cardinality

        Each shard adds about 35 time series, plus 130 for its histograms (`cairn_stage_*`, `cairn_group_*`). To bound the
        total, only `limits.max-shard-histograms` shards per node get their own histograms. The remaining shards share one set,
        labelled `shard="other"`.

        <!-- Generated by MetricsDocsTest from a running node. Run it with -Dcairn.docs.rewrite=true. -->
        """);
    return text.toString();
  }
}
