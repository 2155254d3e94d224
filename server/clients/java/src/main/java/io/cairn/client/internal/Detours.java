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
 * applied. The forwarding node need not count as alive, because a node with a bad link or disk is
 * listed as failed although it still runs ({@link ShardMap#standsAside}).
 *
 * <p>A client that runs inside a node takes detours too. It marks such calls as being on their
 * {@linkplain CallState#isLastHop last hop}, so that the forwarding node takes no further detour.
 *
 * <p>A node is <i>lost</i> when a call finds it unreachable, silent, or unable to serve any shard.
 * Its <i>outage</i> lasts from then until it answers again. Once the outage has lasted for a
 * second, the node is <i>cut off</i> from this client.
 */
public final class Detours {
  /** How long a lost node must stay silent to count as cut off; also the period of its probes. */
  private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** An outage is forgotten, and its node no longer probed, after this time without a detour. */
  private static final long UNUSED_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final CallState client;

  /** The current outage of each lost node. */
  private final Map<Node, Outage> outages = new ConcurrentHashMap<>();

  Detours(CallState client) {
    this.client = client;
  }

  /**
   * Learns from a failed attempt of a call or a scan.
   *
   * <p>The node also counts as lost if the answer redirects the call to the very address that was
   * called. The leader's host name then still resolves to its former IP address, which another node
   * has taken over and answers at. A DNS cache may keep that stale address for a while.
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

  /**
   * Notes that a call found a node unreachable or silent, and starts an outage unless the node has
   * one. A node without a network address gets none, and neither does an endpoint that the user has
   * named as the way to all nodes.
   */
  public void onLost(Node node) {
    node.pulse().check();
    Node origin = node.origin(); // if the call took a detour, the node that was to forward it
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

    /** When the outage began. */
    private final long lostNanos = client.timer().nanoTime();

    /** When a call last asked for a detour to the node; at first, when the outage began. */
    private volatile long usedNanos = lostNanos;

    /** True once the node has been silent for long enough that its calls take a detour. */
    private volatile boolean isCutOff;

    /** The nodes that have failed to forward calls in this outage, the most recent last. */
    private final List<Node> tried = new ArrayList<>(); // guarded by this

    /** The node that forwards the calls; null until one is chosen. */
    private @Nullable Node via; // guarded by this

    Outage(Node node) {
      this.node = node;
    }

    /**
     * Returns the node that forwards the calls; null if there is none. The choice stays until that
     * node fails or is cut off itself. A new choice prefers, in this order: nodes that have
     * answered during this outage; those that have not failed as a detour, or did so longest ago;
     * those without an outage of their own; and those that the controller counts as alive.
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
     * Probes the other nodes that have not answered since the outage began. The client needs to
     * know which of them answer, because choosing a silent one would cost seconds, whether it is
     * asked to forward calls or to send a newer shard map.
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

    /** Stops forwarding through this node, if it is the chosen one. */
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
