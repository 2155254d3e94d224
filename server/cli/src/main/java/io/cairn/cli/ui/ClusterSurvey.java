package io.cairn.cli.ui;

import io.cairn.cli.cluster.ClusterReport;
import io.cairn.cli.cluster.ClusterView;
import io.cairn.client.CairnClient;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.NodeDescription;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;

/** Asks all nodes again and again, over connections that stay open. Thread-safe. */
final class ClusterSurvey implements AutoCloseable {
  private static final int DESCRIBERS = 3;

  private final CairnClient client;
  private final Function<String, CairnClient> connect;

  /** By address. Guarded by this. */
  private final Map<String, CairnClient> nodes = new HashMap<>();

  ClusterSurvey(CairnClient client, Function<String, CairnClient> connect) {
    this.client = client;
    this.connect = connect;
  }

  /** Returns the present state as a {@link ClusterReport}. */
  synchronized String report() {
    DescribeResponse agreed = describe();
    ClusterView view =
        ClusterView.askWith(agreed, address -> nodes.computeIfAbsent(address, connect));
    // A new client finds a restarted node at once. The old one would pause between its attempts.
    keepOnly(
        agreed.getNodesList().stream()
            .filter(node -> view.statuses().containsKey(node.getNodeId()))
            .map(NodeDescription::getClientAddress)
            .toList());
    return ClusterReport.json(view);
  }

  /**
   * Returns the newest description of some nodes that answered last time. So the page outlives the
   * nodes that its user has named, and one node that is cut off does not mislead it.
   */
  synchronized DescribeResponse describe() {
    List<CompletableFuture<DescribeResponse>> answers =
        nodes.values().stream().limit(DESCRIBERS).map(node -> node.async().describe()).toList();
    return answers.stream()
        .flatMap(answer -> answer.thenApply(Stream::of).exceptionally(e -> Stream.empty()).join())
        .max(
            Comparator.comparingLong(DescribeResponse::getVersion)
                .thenComparing(answer -> answer.getController() != 0))
        .orElseGet(() -> {
          keepOnly(List.of());
          return client.describe();
        });
  }

  private void keepOnly(List<String> addresses) {
    for (String address : List.copyOf(nodes.keySet())) {
      if (!addresses.contains(address)) {
        Objects.requireNonNull(nodes.remove(address)).close();
      }
    }
  }

  @Override
  public synchronized void close() {
    keepOnly(List.of());
  }
}
