package io.cairn.client.internal;

import io.cairn.api.FailureStatus;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Routes calls around nodes that the cluster can reach but this client cannot. After a call has
 * failed at a node, the node is probed until it answers. If it stays silent for a second, its calls
 * take a <i>detour</i> meanwhile: other nodes forward them. Thread-safe.
 *
 * <p>Detours lead only to nodes that a controller counts as alive. A write that is forwarded to a
 * dead node would end with an unknown outcome, whereas a refused connection proves that it was not
 * applied. The forwarding node need not count as alive, because it may be listed as failed although
 * it still runs ({@link ShardMap#standsAside}).
 *
 * <p>A member of the cluster takes detours too, as the {@linkplain CallState#isLastHop last hop}.
 */
public final class Detours {
  private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** A node for which there was no call for this long is no longer probed. */
  private static final long UNUSED_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final CallState client;
  private final Map<Node, Outage> outages = new ConcurrentHashMap<>();

  Detours(CallState client) {
    this.client = client;
  }

  /**
   * Learns from a failed attempt of a call or a scan. An answer that names the called address as
   * the leader's comes from another node, which has got the leader's former IP address. That counts
   * as a loss too, because a cache may keep the address for a while.
   */
  void onFailure(Node node, FailureStatus failure) {
    if (Failures.isLost(failure)
        || (!node.forwards() && node.name().equals(failure.metadata().get("leader")))) {
      node.onLost();
      onLost(node);
    }
    if (Failures.isTheNodes(failure)) {
      onFailed(node);
    }
  }

  /** Notes that a call found a node unreachable or silent. */
  public void onLost(Node node) {
    node.pulse().check();
    Node origin = node.origin();
    if (origin.hasForwarder() && !outages.containsKey(origin)) {
      Outage outage = new Outage(origin);
      if (outages.putIfAbsent(origin, outage) == null) {
        outage.probe();
        client.timer().schedule(outage::probeOthers, SILENCE_NANOS / 2);
      }
    }
  }

  /** Notes that a call failed at this node. Detours through it now try the other nodes. */
  public void onFailed(Node forwarder) {
    if (forwarder.forwards()) {
      outages.values().forEach(outage -> outage.leave(forwarder.origin()));
      outages.values().forEach(Outage::probeOthers);
    }
  }

  public boolean isCutOff(Node node) {
    Outage outage = outages.get(node);
    return outage != null && outage.isCutOff;
  }

  /** Adds the nodes that have not answered since a call failed at them. */
  void addLost(Set<Node> nodes) {
    nodes.addAll(outages.keySet());
  }

  /** Returns the node to call: this one, or another that forwards to it. */
  Node to(Node node) {
    Outage outage = outages.isEmpty() ? null : outages.get(node);
    ShardMap map = client.cluster().mapOrNull();
    if (outage == null || map == null || !outage.isCutOff || !map.aliveNodes().contains(node)) {
      return node;
    }
    outage.usedNanos = client.timer().nanoTime();
    Node via = outage.viaOrNull(map);
    return via == null ? node : via.forwarder(client.nodes().hasEmbedded());
  }

  /** A node that has failed. It is probed at most once a second, until it answers. */
  private final class Outage {
    private final Node node;
    private final long lostNanos = client.timer().nanoTime();
    private volatile long usedNanos = lostNanos;

    /** True once the node has been silent for long enough that its calls take a detour. */
    private volatile boolean isCutOff;

    /** The nodes whose detours have failed, the most recent last. */
    private final List<Node> tried = new ArrayList<>(); // guarded by this

    /** The node that forwards the calls; null until one is chosen. */
    private @Nullable Node via; // guarded by this

    Outage(Node node) {
      this.node = node;
    }

    /**
     * Returns the node that forwards the calls; null if there is none. A new choice prefers nodes
     * that were heard during this outage, and among them those that have not failed as a detour.
     */
    synchronized @Nullable Node viaOrNull(ShardMap map) {
      if (via == null || isCutOff(via)) {
        via =
            client.nodes().all().stream()
                .filter(other -> other.hasForwarder() && !other.equals(node) && !isCutOff(other))
                .min(
                    Comparator.comparing((Node other) -> !other.pulse().wasHeardSince(lostNanos))
                        .thenComparingInt(tried::indexOf)
                        .thenComparing(outages::containsKey)
                        .thenComparing(other -> !map.aliveNodes().contains(other)))
                .orElse(null);
      }
      return via;
    }

    /**
     * Finds out which other nodes answer, because a silent one costs seconds, whether it is asked
     * for a detour or for a newer map.
     */
    void probeOthers() {
      if (!client.isClosed() && equals(outages.get(node))) {
        client.nodes().all().stream()
            .filter(other -> other.hasForwarder() && !other.equals(node))
            .map(Node::pulse)
            .filter(pulse -> !pulse.wasHeardSince(lostNanos))
            .forEach(ConnectionLiveness::check);
      }
    }

    synchronized void leave(Node failed) {
      if (failed.equals(via)) {
        tried.remove(failed);
        tried.add(failed);
        via = null;
      }
    }

    void probe() {
      long sentNanos = client.timer().nanoTime();
      if (client.isClosed()
          || !client.nodes().all().contains(node)
          || sentNanos - usedNanos > UNUSED_NANOS) {
        outages.remove(node);
        return;
      }
      node.reconnect();
      long timeoutNanos = isCutOff ? client.options().requestTimeout().toNanos() : SILENCE_NANOS;
      Probe.send(node, timeoutNanos, probe -> onProbed(probe, sentNanos));
    }

    private void onProbed(Probe probe, long sentNanos) {
      if (!probe.metSilence() && !probe.metOtherNode()) {
        outages.remove(node);
        return;
      }
      node.onLost();
      node.pulse().check();
      long nowNanos = client.timer().nanoTime();
      isCutOff = nowNanos - lostNanos >= SILENCE_NANOS;
      client.nodes().leaveAsReplica(node);
      client.waiting().takeDetours();
      client.timer().schedule(this::probe, Math.max(0, sentNanos + SILENCE_NANOS - nowNanos));
    }
  }
}
