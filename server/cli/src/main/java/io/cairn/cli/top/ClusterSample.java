package io.cairn.cli.top;

import io.cairn.api.FailureStatus;
import io.cairn.cli.shell.CliException;
import io.cairn.v1.ClusterGrpc;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.NodeDescription;
import io.cairn.v1.SampleRequest;
import io.cairn.v1.SampleResponse;
import io.cairn.v1.SampledCall;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * A random sample of the calls that all nodes of a cluster served during the same period, for
 * {@code cairn top} and {@code cairn ui}.
 *
 * @param calls the sampled calls, each weighted with the calls and bytes per second that it stands
 *     for
 * @param nodes the nodes that have answered
 * @param missing by node, a sentence that says why its calls are missing
 */
public record ClusterSample(
    Duration duration, List<SampledCall> calls, List<Integer> nodes, Map<Integer, String> missing) {

  /**
   * Asks all nodes, and waits for them.
   *
   * @param patience the time that a node may take beyond the duration
   * @param connect opens a channel to a node's client address; it is closed here
   * @throws CliException if no node has answered
   */
  public static ClusterSample take(
      DescribeResponse cluster,
      Duration duration,
      Duration patience,
      Function<String, ManagedChannel> connect) {
    SampleRequest request = SampleRequest.newBuilder().setMillis((int) duration.toMillis()).build();
    List<ManagedChannel> channels = new ArrayList<>();
    Map<Integer, NodeSample> answers = new TreeMap<>();
    List<SampledCall> calls = new ArrayList<>();
    List<Integer> nodes = new ArrayList<>();
    Map<Integer, String> missing = new TreeMap<>();
    try {
      for (NodeDescription node : cluster.getNodesList()) {
        NodeSample answer = new NodeSample(cluster.getHeader().getClusterId(), node);
        answers.put(node.getNodeId(), answer);
        try {
          ManagedChannel channel = connect.apply(node.getClientAddress());
          channels.add(channel);
          ClusterGrpc.newStub(channel)
              .withDeadlineAfter(duration.plus(patience).toMillis(), TimeUnit.MILLISECONDS)
              .sample(request, answer);
        } catch (IllegalArgumentException malformed) {
          answer.obstacle.complete("its address is not valid.");
        }
      }
      answers.forEach((nodeId, answer) -> {
        String obstacle = answer.obstacle.join();
        if (obstacle.isEmpty()) {
          nodes.add(nodeId);
          calls.addAll(answer.calls);
        } else {
          missing.put(nodeId, "Node " + nodeId + " was not sampled: " + obstacle);
        }
      });
    } finally {
      channels.forEach(ManagedChannel::shutdownNow);
    }
    if (nodes.isEmpty()) {
      throw CliException.failed(
          missing.values().stream().findFirst().orElse("The cluster has no nodes yet."));
    }
    return new ClusterSample(duration, calls, nodes, missing);
  }

  /** The answers of one node. */
  private static final class NodeSample implements StreamObserver<SampleResponse> {
    private final String clusterId;
    private final NodeDescription node;
    private final List<SampledCall> calls = new ArrayList<>();

    /** Completes when the call has ended; with an empty text if it went well. */
    private final CompletableFuture<String> obstacle = new CompletableFuture<>();

    NodeSample(String clusterId, NodeDescription node) {
      this.clusterId = clusterId;
      this.node = node;
    }

    @Override
    public void onNext(SampleResponse answer) {
      if (answer.hasHeader()
          && !(answer.getHeader().getClusterId().equals(clusterId)
              && answer.getHeader().getNodeId().equals(Integer.toString(node.getNodeId())))) {
        obstacle.complete("another node answers at " + node.getClientAddress() + ".");
      }
      double seconds = answer.getNanos() / 1e9;
      for (SampledCall call : answer.getCallsList()) {
        calls.add(
            call.toBuilder()
                .setCalls(call.getCalls() / seconds)
                .setBytes(call.getBytes() / seconds)
                .build());
      }
    }

    @Override
    public void onError(Throwable failed) {
      Status status = Status.fromThrowable(failed);
      obstacle.complete(
          switch (status.getCode()) {
            case UNIMPLEMENTED -> "it runs an older release.";
            case DEADLINE_EXCEEDED, UNAVAILABLE, CANCELLED ->
                "it does not answer at " + node.getClientAddress() + ".";
            default -> FailureStatus.read(status, Status.trailersFromThrowable(failed)).message();
          });
    }

    @Override
    public void onCompleted() {
      obstacle.complete("");
    }
  }
}
