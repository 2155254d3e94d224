package io.cairn.client;

import com.google.common.util.concurrent.MoreExecutors;
import io.cairn.v1.ClusterGrpc;
import io.cairn.v1.DescribeRequest;
import io.cairn.v1.DescribeResponse;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The ways around nodes that the cluster reaches, but this client does not. After a call has failed
 * at a node, the node is probed until it answers. If it stays silent for a second, other nodes
 * forward its calls meanwhile. Thread-safe.
 *
 * <p>This holds only for a node that a controller counts as alive. A write that is forwarded to a
 * dead node would end with an unknown outcome, whereas a refused connection proves that it was not
 * applied.
 */
final class Detours {
  private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** A node for which there was no call for this long is no longer probed. */
  private static final long UNUSED_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final ClientState client;
  private final Map<Node, Probe> probes = new ConcurrentHashMap<>();

  Detours(ClientState client) {
    this.client = client;
  }

  /** Notes that a call found a node unreachable or silent. */
  void onLost(Node node) {
    // A member's calls take the cluster's own links, and no call may be forwarded twice.
    if (isAlive(node) && node.hasForwarder() && !client.nodes().hasEmbedded()) {
      Probe probe = new Probe(node);
      if (probes.putIfAbsent(node, probe) == null) {
        probe.send();
      }
    }
  }

  private boolean isAlive(Node node) {
    ShardMap map = client.cluster().mapOrNull();
    return map != null && map.aliveNodes().contains(node);
  }

  /**
   * Returns the node to call: this one, or another that forwards to it.
   *
   * @param failures how often the request has failed, so that it tries the other nodes in turn
   */
  Node to(Node node, int failures) {
    Probe probe = probes.isEmpty() ? null : probes.get(node);
    ShardMap map = client.cluster().mapOrNull();
    if (probe == null || map == null || !probe.isCutOff || !isAlive(node)) {
      return node;
    }
    probe.usedNanos = client.timer().nanoTime();
    List<Node> others =
        map.aliveNodes().stream()
            .filter(other -> other.hasForwarder() && !probes.containsKey(other))
            .toList();
    if (others.isEmpty()) {
      return node;
    }
    int first = Math.max(0, others.indexOf(client.nodes().preferred()));
    return others.get((first + failures) % others.size()).forwarder();
  }

  /** Asks a node to describe its cluster, at most once a second, until it answers. */
  private final class Probe extends ClientCall.Listener<DescribeResponse> {
    private final Node node;
    private final long lostNanos = client.timer().nanoTime();
    private volatile long sentNanos;
    private volatile long usedNanos = lostNanos;
    private volatile boolean isCutOff;

    Probe(Node node) {
      this.node = node;
    }

    void send() {
      sentNanos = client.timer().nanoTime();
      if (client.isClosed() || !isAlive(node) || sentNanos - usedNanos > UNUSED_NANOS) {
        probes.remove(node);
        return;
      }
      node.reconnect();
      long timeoutNanos = isCutOff ? client.options().requestTimeout().toNanos() : SILENCE_NANOS;
      ClientCall<DescribeRequest, DescribeResponse> call =
          node.newCall(
              ClusterGrpc.getDescribeMethod(),
              CallOptions.DEFAULT
                  .withExecutor(MoreExecutors.directExecutor())
                  .withDeadlineAfter(timeoutNanos, TimeUnit.NANOSECONDS));
      call.start(this, node.headers(""));
      call.request(1);
      call.sendMessage(DescribeRequest.getDefaultInstance());
      call.halfClose();
    }

    @Override
    public void onClose(Status status, @Nullable Metadata trailers) {
      if (status.isOk() || !Failures.isLost(Failures.read(status, trailers, node.name()))) {
        probes.remove(node);
        return;
      }
      node.onLost();
      long nowNanos = client.timer().nanoTime();
      isCutOff = nowNanos - lostNanos >= SILENCE_NANOS;
      client.timer().schedule(this::send, Math.max(0, sentNanos + SILENCE_NANOS - nowNanos));
    }
  }
}
