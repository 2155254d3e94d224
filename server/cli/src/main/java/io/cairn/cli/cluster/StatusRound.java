package io.cairn.cli.cluster;

import io.cairn.api.Failure;
import io.cairn.cli.shell.CliException;
import io.cairn.client.CairnException;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.NodeDescription;
import io.cairn.v1.StatusResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Builds a {@link ClusterView} by asking all nodes for their status at the same time, each address
 * once. It gives up early on a node that the others cannot reach either, so that a dead node does
 * not delay the command for the whole timeout.
 */
final class StatusRound {
  private static final int POLL_MILLIS = 100;

  /** How long to wait for a node that no other node reaches. Other nodes get the full timeout. */
  private static final int UNREACHED_MILLIS = 1_500;

  private final Function<String, CompletableFuture<StatusResponse>> askStatus;
  private final Function<String, CompletableFuture<DescribeResponse>> askDescription;
  private final Map<String, CompletableFuture<StatusResponse>> byAddress = new HashMap<>();

  /** Both functions take a node's client address. */
  StatusRound(
      Function<String, CompletableFuture<StatusResponse>> askStatus,
      Function<String, CompletableFuture<DescribeResponse>> askDescription) {
    this.askStatus = askStatus;
    this.askDescription = askDescription;
  }

  /**
   * @param first names the nodes. It is replaced if a node has newer metadata, because it may come
   *     from a node that is cut off.
   */
  ClusterView ask(DescribeResponse first) {
    ClusterView view = collect(first);
    String source = null;
    long newest = first.getController() == 0 ? first.getVersion() - 1 : first.getVersion();
    for (NodeDescription node : first.getNodesList()) {
      StatusResponse status = view.statuses().get(node.getNodeId());
      if (status != null
          && status.hasNetwork()
          && status.getHeader().getClusterId().equals(first.getHeader().getClusterId())
          && !status.getNetwork().getCutOff()
          && status.getNetwork().getMetadataVersion() > newest) {
        newest = status.getNetwork().getMetadataVersion();
        source = node.getClientAddress();
      }
    }
    return source == null
        ? view
        : collect(askDescription.apply(source).exceptionally(failed -> first).join());
  }

  private ClusterView collect(DescribeResponse agreed) {
    Map<Integer, CompletableFuture<StatusResponse>> answers = new TreeMap<>();
    Map<Integer, StatusResponse> statuses = new TreeMap<>();
    Map<Integer, String> silent = new TreeMap<>();
    for (NodeDescription node : agreed.getNodesList()) {
      try {
        answers.put(
            node.getNodeId(), byAddress.computeIfAbsent(node.getClientAddress(), askStatus));
      } catch (CliException malformed) {
        silent.put(node.getNodeId(), malformed.sentence());
      }
    }
    awaitOrCancel(answers);
    List<CairnException> refusals = new ArrayList<>();
    answers.forEach((nodeId, answer) -> {
      try {
        statuses.put(nodeId, answer.join());
      } catch (CancellationException givenUp) {
        silent.put(nodeId, "Neither this command nor the nodes that answer can reach it.");
      } catch (CompletionException failed) {
        if (failed.getCause() instanceof CairnException refused
            && (refused.reason() == Failure.PERMISSION_DENIED
                || refused.reason() == Failure.UNAUTHENTICATED)) {
          refusals.add(refused);
        }
        silent.put(
            nodeId,
            failed.getCause() instanceof CairnException cairn
                ? String.valueOf(cairn.getMessage())
                : String.valueOf(failed));
      }
    });
    if (statuses.isEmpty() && !refusals.isEmpty()) {
      throw refusals.getFirst(); // the cluster may be well; this user may not see that
    }
    return new ClusterView(agreed, statuses, silent);
  }

  private static void awaitOrCancel(Map<Integer, CompletableFuture<StatusResponse>> answers) {
    CompletableFuture<Void> all =
        CompletableFuture.allOf(answers.values().toArray(CompletableFuture<?>[]::new));
    int waitedMillis = 0;
    while (!all.isDone() && waitedMillis < UNREACHED_MILLIS) {
      waitedMillis += areOnlyUnreachedLeft(answers) ? POLL_MILLIS : 0;
      all.handle((done, failed) -> true)
          .completeOnTimeout(false, POLL_MILLIS, TimeUnit.MILLISECONDS)
          .join();
    }
    answers.values().forEach(answer -> answer.cancel(false));
  }

  private static boolean areOnlyUnreachedLeft(
      Map<Integer, CompletableFuture<StatusResponse>> answers) {
    List<StatusResponse> arrived =
        answers.values().stream()
            .filter(answer -> answer.isDone() && !answer.isCompletedExceptionally())
            .map(CompletableFuture::join)
            .toList();
    return !arrived.isEmpty()
        && answers.entrySet().stream()
            .filter(answer -> !answer.getValue().isDone())
            .allMatch(
                left -> arrived.stream().allMatch(one -> ClusterLinks.misses(one, left.getKey())));
  }
}
