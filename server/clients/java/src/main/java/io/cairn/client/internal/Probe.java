package io.cairn.client.internal;

import io.cairn.api.FailureStatus;
import io.cairn.v1.ClusterGrpc;
import io.cairn.v1.DescribeRequest;
import io.cairn.v1.DescribeResponse;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One round trip to a node. It is a {@code Describe}, which every release answers from memory. */
public final class Probe extends ClientCall.Listener<DescribeResponse> {
  private final Node node;
  private final ConnectionLiveness liveness;
  private final Consumer<Probe> onEnd;
  private final long sentNanos = System.nanoTime();
  private long tookNanos;
  private boolean isInCluster;
  private boolean metOtherNode;
  private @Nullable FailureStatus loss;

  private Probe(Node node, Consumer<Probe> onEnd) {
    this.node = node;
    this.onEnd = onEnd;
    liveness = node.pulse();
  }

  /** Sends a probe. {@code onEnd} runs once, on any thread, and must not wait. */
  static void send(Node node, long timeoutNanos, Consumer<Probe> onEnd) {
    Probe probe = new Probe(node, onEnd);
    ClientCall<DescribeRequest, DescribeResponse> call =
        node.newCall(
            ClusterGrpc.getDescribeMethod(),
            Node.ON_EVENT_LOOP.withDeadlineAfter(timeoutNanos, TimeUnit.NANOSECONDS));
    call.start(probe, node.headers(""));
    call.request(2); // the second is for the end of the stream
    call.sendMessage(DescribeRequest.getDefaultInstance());
    call.halfClose();
  }

  @Override
  public void onMessage(DescribeResponse description) {
    isInCluster =
        description.getController() != 0
            || description.getNodesCount() == 1
            || ShardMap.standsAside(description);
    List<String> expected =
        description.getNodesList().stream()
            .filter(listed -> listed.getClientAddress().equals(node.name()))
            .map(listed -> Integer.toString(listed.getNodeId()))
            .toList();
    metOtherNode =
        description.getNodesCount() > 1
            && !expected.isEmpty()
            && !expected.contains(description.getHeader().getNodeId());
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    tookNanos = System.nanoTime() - sentNanos;
    FailureStatus failure = status.isOk() ? null : Failures.read(status, trailers, node.name());
    if (failure != null && Failures.isLost(failure)) {
      loss = failure;
    } else {
      liveness.onAnswer(this);
    }
    onEnd.accept(this);
  }

  /** Returns why the node counts as unreachable; null if it has answered. */
  public @Nullable FailureStatus lossOrNull() {
    return loss;
  }

  /** True if neither the probe nor any other call was answered meanwhile. */
  boolean metSilence() {
    return loss != null && !liveness.wasHeardSince(sentNanos);
  }

  /** True if the node has answered, and is not cut off from its cluster's controller. */
  boolean isInCluster() {
    return isInCluster;
  }

  /** True if the node's name still leads to an IP address that another node has taken over. */
  boolean metOtherNode() {
    return metOtherNode;
  }

  public Node node() {
    return node;
  }

  long tookNanos() {
    return tookNanos;
  }
}
