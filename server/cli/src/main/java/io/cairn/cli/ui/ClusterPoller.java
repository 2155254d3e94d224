package io.cairn.cli.ui;

import io.cairn.api.Failure;
import io.cairn.cli.cluster.ClusterReport;
import io.cairn.cli.cluster.ClusterView;
import io.cairn.cli.shell.CliException;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.NodeDescription;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Polls the status of all nodes, over connections that stay open. Thread-safe. */
final class ClusterPoller implements AutoCloseable {
  private static final int DESCRIBERS = 3;

  private final CairnClient client;
  private final Function<String, CairnClient> connect;

  /** By address. Guarded by this. */
  private final Map<String, CairnClient> nodes = new HashMap<>();

  /** The metadata of the last report, if a node has answered for it. Guarded by this. */
  private @Nullable DescribeResponse known;

  /**
   * Those of the nodes when some last answered, for the message that none does. Guarded by this.
   */
  private List<String> addresses = List.of();

  ClusterPoller(CairnClient client, Function<String, CairnClient> connect) {
    this.client = client;
    this.connect = connect;
  }

  /** Returns the present state as a {@link ClusterReport}. */
  synchronized String report() {
    ClusterView view =
        describeRecent()
            .map(this::ask)
            .filter(asked -> !asked.statuses().isEmpty())
            .orElseGet(() -> ask(orKnown(describeAny())));
    known = view.statuses().isEmpty() ? null : view.agreed();
    if (known != null && known.getNodesCount() > 0) {
      addresses = known.getNodesList().stream().map(NodeDescription::getClientAddress).toList();
    }
    return ClusterReport.json(view.hasMetadata() ? view : view.withUnregistered(client));
  }

  /** The client tries all nodes, but its error names only the last one. */
  private DescribeResponse describeAny() {
    try {
      return client.describe();
    } catch (CairnException e) {
      if (e.reason() != Failure.UNREACHABLE && e.reason() != Failure.DEADLINE_EXCEEDED) {
        throw e;
      }
      String where = String.join(", ", addresses);
      throw CliException.failed(
          "No node answers%s. Start the nodes, or check the network to them. The last error: %s"
              .formatted(where.isEmpty() ? "" : " at " + where, e.getMessage()),
          e);
    }
  }

  private ClusterView ask(DescribeResponse agreed) {
    ClusterView view =
        ClusterView.askWith(agreed, address -> nodes.computeIfAbsent(address, connect));
    // A new client finds a restarted node at once. The old one would pause between its attempts.
    keepOnly(
        view.agreed().getNodesList().stream()
            .filter(node -> view.statuses().containsKey(node.getNodeId()))
            .map(NodeDescription::getClientAddress)
            .toList());
    return view;
  }

  /** Returns the newest metadata that can be found. */
  synchronized DescribeResponse describe() {
    return describeRecent().orElseGet(this::describeAny);
  }

  /**
   * Returns the newest description of some nodes that answered last time, or else the last one. So
   * the page outlives the nodes that its user has named, and one node that is cut off does not
   * mislead it.
   */
  private Optional<DescribeResponse> describeRecent() {
    List<CompletableFuture<DescribeResponse>> answers =
        nodes.values().stream().limit(DESCRIBERS).map(node -> node.async().describe()).toList();
    return answers.stream()
        .flatMap(answer -> answer.thenApply(Stream::of).exceptionally(e -> Stream.empty()).join())
        .max(
            Comparator.comparingLong(DescribeResponse::getVersion)
                .thenComparing(answer -> answer.getController() != 0))
        .map(this::orKnown)
        .or(() -> Optional.ofNullable(known).map(ClusterPoller::withoutController));
  }

  /**
   * A node that starts has old metadata or none, until it hears a controller. Older metadata with a
   * controller is believed, because the cluster may have been created anew.
   */
  private DescribeResponse orKnown(DescribeResponse answer) {
    boolean isBehind = answer.getController() == 0 || answer.getNodesCount() == 0;
    return known != null && isBehind && answer.getVersion() < known.getVersion()
        ? withoutController(known)
        : answer;
  }

  private static DescribeResponse withoutController(DescribeResponse old) {
    return old.toBuilder().clearController().build();
  }

  private void keepOnly(List<String> kept) {
    for (String address : List.copyOf(nodes.keySet())) {
      if (!kept.contains(address)) {
        Objects.requireNonNull(nodes.remove(address)).close();
      }
    }
  }

  @Override
  public synchronized void close() {
    keepOnly(List.of());
  }
}
