package io.cairn.backup;

import io.cairn.api.Positions;
import io.cairn.replication.core.position.Cut;
import io.cairn.replication.core.position.Frontier;
import io.cairn.replication.core.position.Frontier.Span;
import io.cairn.v1.ClusterGrpc;
import io.cairn.v1.CutRequest;
import io.cairn.v1.CutResponse;
import io.cairn.v1.CutStep;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.NodeDescription;
import io.cairn.v1.ShardDescription;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Takes {@linkplain Cut cuts}, the consistent restore points of a cluster, for a backup. Not
 * thread-safe.
 *
 * <p>It opens a {@code Cluster/Cut} stream to each node that leads a shard. No write is paused
 * until all these nodes have answered once. It then tells them to pause writes, collects the ends
 * of their logs (the <i>bounds</i>), and tells them to resume.
 */
public final class CutCoordinator implements AutoCloseable {
  private static final long DEADLINE_SECONDS = 10;

  private final Function<String, ManagedChannel> channelTo;
  private final Map<String, ManagedChannel> channels = new HashMap<>();
  private boolean sawRestore;

  /**
   * @param channelTo opens a channel to a node's client address
   */
  public CutCoordinator(Function<String, ManagedChannel> channelTo) {
    this.channelTo = channelTo;
  }

  /**
   * Makes one attempt. It may fail whenever a shard is split or merged, or gets another leader.
   *
   * @param cluster the description that lists the leaders. If it is outdated, the attempt fails.
   */
  public Cut take(DescribeResponse cluster) throws CutDroppedException, InterruptedException {
    Set<Integer> leaders = new HashSet<>();
    for (ShardDescription shard : cluster.getShardsList()) {
      if (shard.getLeader() == 0) {
        throw new CutDroppedException("Shard " + shard.getShard() + " has no leader.", false);
      }
      leaders.add(shard.getLeader());
    }
    Attempt attempt = new Attempt(cluster.getHeader().getClusterId());
    try {
      cluster.getNodesList().stream()
          .filter(node -> leaders.contains(node.getNodeId()))
          .forEach(attempt::open);
      attempt.answers();
      attempt.send(CutStep.CUT_STEP_PAUSE);
      List<CutResponse> paused = attempt.answers();
      attempt.send(CutStep.CUT_STEP_RESUME);
      attempt.answers();
      sawRestore = paused.stream().anyMatch(CutResponse::getRestoreUnfinished);
      return toCut(paused);
    } catch (CutDroppedException dropped) {
      channels.values().forEach(ManagedChannel::resetConnectBackoff);
      throw dropped;
    } finally {
      attempt.context.cancel(null); // the nodes then resume at once
    }
  }

  /**
   * True if a leader knew of an unfinished restore at the last cut. The cut may then contain only
   * part of the restored data.
   */
  boolean sawRestore() {
    return sawRestore;
  }

  /** Combines the nodes' bounds. Fails unless they cover every key exactly once. */
  private static Cut toCut(List<CutResponse> paused) throws CutDroppedException {
    List<Span> spans = new ArrayList<>();
    paused.forEach(node -> node.getBoundsList().forEach(end -> spans.add(Positions.span(end))));
    try {
      return new Cut(Frontier.of(spans));
    } catch (IllegalArgumentException gapOrOverlap) {
      throw new CutDroppedException(
          "The shards or their leaders have changed: " + gapOrOverlap.getMessage() + ".", false);
    }
  }

  /** The calls of one cut. */
  private final class Attempt {
    final Context.CancellableContext context = Context.ROOT.withCancellation();
    private final String clusterId;
    private final List<StreamObserver<CutRequest>> calls = new ArrayList<>();
    private final BlockingQueue<Answer> arrived = new LinkedBlockingQueue<>();

    Attempt(String clusterId) {
      this.clusterId = clusterId;
    }

    void open(NodeDescription node) {
      String name = "Node " + node.getNodeId();
      StreamObserver<CutResponse> listener =
          new StreamObserver<>() {
            @Override
            public void onNext(CutResponse response) {
              arrived.add(() -> checked(name, response));
            }

            @Override
            public void onError(Throwable failed) {
              arrived.add(() -> {
                throw dropped(node.getNodeId(), Status.fromThrowable(failed));
              });
            }

            @Override
            public void onCompleted() {}
          };
      ClusterGrpc.ClusterStub stub =
          ClusterGrpc.newStub(channels.computeIfAbsent(node.getClientAddress(), channelTo))
              .withExecutor(Runnable::run)
              .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS);
      context.run(() -> calls.add(stub.cut(listener)));
    }

    void send(CutStep step) {
      CutRequest request = CutRequest.newBuilder().setStep(step).build();
      calls.forEach(call -> call.onNext(request));
    }

    /** Waits for the next answer of each node, or for the first failure. */
    List<CutResponse> answers() throws CutDroppedException, InterruptedException {
      List<CutResponse> answers = new ArrayList<>();
      while (answers.size() < calls.size()) {
        Answer next = arrived.poll(2 * DEADLINE_SECONDS, TimeUnit.SECONDS);
        if (next == null) {
          throw new CutDroppedException("A node has ended the call without an answer.", false);
        }
        answers.add(next.get());
      }
      return answers;
    }

    private CutResponse checked(String node, CutResponse response) throws CutDroppedException {
      if (!response.getHeader().getClusterId().equals(clusterId)) {
        throw new CutDroppedException(node + " belongs to another cluster.", false);
      }
      if (!response.getObstacle().isEmpty()) {
        throw new CutDroppedException(response.getObstacle(), false);
      }
      return response;
    }
  }

  /** A node's response or failure. A gRPC thread queues it, and the caller's thread unpacks it. */
  private interface Answer {
    CutResponse get() throws CutDroppedException;
  }

  private static CutDroppedException dropped(int nodeId, Status status) {
    String node = "node " + nodeId;
    return switch (status.getCode()) {
      case UNAUTHENTICATED, PERMISSION_DENIED ->
          new CutDroppedException(String.valueOf(status.getDescription()), true);
      default ->
          new CutDroppedException(
              "There is no answer from " + node + " (" + status.getCode() + ").", false);
    };
  }

  @Override
  public void close() {
    channels.values().forEach(ManagedChannel::shutdownNow);
  }
}
