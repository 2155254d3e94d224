package io.cairn.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.v1.KvGrpc;
import io.grpc.ManagedChannel;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * docs/reference/metrics.md is made from the metrics of a node. Run with {@code
 * -Dcairn.docs.rewrite=true} to write it again.
 */
class MetricsDocsTest {
  private static final Path DOCS = Path.of("../../docs/reference/metrics.md");
  private static final Pattern HELP = Pattern.compile("(?m)^# HELP (cairn_\\S+) (.*)$");
  private static final Pattern TYPE = Pattern.compile("(?m)^# TYPE (cairn_\\S+) (\\S+)$");

  @TempDir Path directory;

  @Test
  void theDocumentationListsEveryMetric() throws Exception {
    String scraped;
    try (CairnNode node = TestNodes.start(directory)) {
      ManagedChannel channel = TestNodes.channel(node);
      KvGrpc.newBlockingStub(channel).put(TestNodes.put("k", "v"));
      scraped =
          HttpClient.newHttpClient()
              .send(
                  HttpRequest.newBuilder(
                          URI.create("http://127.0.0.1:" + node.ports().metrics() + "/metrics"))
                      .build(),
                  HttpResponse.BodyHandlers.ofString())
              .body();
      TestNodes.close(channel);
    }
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

            A node serves its metrics in Prometheus' text format at `http://<metrics-listen>/metrics` (default 127.0.0.1:7480).
            `/livez`, `/servez` and `/readyz`, the [probes](../run/install.md#probes), are at the same address. The metrics of the
            Java virtual machine are there too (`jvm_*`, `process_*`, `system_*`).

            A name ends with its unit. End offsets are exclusive.

            Each shard has about 35 series, and 110 more for its histograms (`cairn_stage_*`, `cairn_group_*`). Only
            `limits.max-shard-histograms` shards get histograms of their own; further ones share those with `shard="other"`.

            The write path has five stages (label `stage` of `cairn_stage_seconds`). Each is recorded once for a group of writes:

            | stage | time |
            |---|---|
            | `queue` | until the replica takes the group |
            | `append` | into the log's memory |
            | `fsync` | to disk |
            | `apply` | into the store |
            | `reply` | until the answers are handed to the network |

            This page is compared with the code by `MetricsDocsTest`, which can also regenerate it.

            | Metric | Type | Meaning |
            |---|---|---|
            """);
    types.forEach(
        (name, kind) ->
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

        ## What to watch

        - `cairn_problems` above 0: `cairn status` prints a sentence for each problem.
        - `cairn_stage_seconds{stage="fsync"}`: the disk. Slow syncs make STRONG writes slow.
        - `cairn_refused_total{reason="OVERLOADED"}` or `"DISK_FULL"` growing: clients are turned away.
        - `max by (shard) (cairn_follower_lag_seconds)`: a follower that stays behind makes STRONG writes wait until it leaves
          the in-sync replicas.
        - `cairn_log_end_offset - cairn_applied_offset`: writes that the store has yet to take.
        - `cairn_log_end_offset - cairn_flushed_offset`: operations that the node would replay after a crash.
        """);
    return text.toString();
  }
}
