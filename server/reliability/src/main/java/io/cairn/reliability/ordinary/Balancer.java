package io.cairn.reliability.ordinary;

import io.cairn.reliability.network.HostedCluster;
import io.cairn.reliability.network.Router;
import io.cairn.rig.Waits;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Spreads calls over the nodes. With a probe, a node's advertised address accepts connections only
 * while that probe succeeds, from clients and from other nodes alike, as a Kubernetes Service for
 * one pod does.
 */
final class Balancer {
  /** The number of failed checks in a row that close an address; the default of Kubernetes. */
  private static final int FALL = 3;

  private final HostedCluster cluster;
  private final Router router;
  private final Installation installation;
  private final Set<Integer> open = ConcurrentHashMap.newKeySet();
  private final Map<Integer, ManagedChannel> channels = new ConcurrentHashMap<>();
  private final AtomicInteger turn = new AtomicInteger();

  Balancer(HostedCluster cluster, Router router, Installation installation) {
    this.cluster = cluster;
    this.router = router;
    this.installation = installation;
  }

  void start() {
    for (int id : cluster.ids()) {
      if (installation.probe().isEmpty()) {
        open.add(id);
      } else {
        router.close(id, HostedCluster.CLIENT_PORT);
        new Thread(() -> follow(id), "probe of node " + id).start();
      }
    }
  }

  private void follow(int id) {
    int successes = 0;
    for (int failures = 0; ; Waits.pauseMillis(1_000L * installation.probeSeconds())) {
      failures = HostedCluster.probe(id, installation.probe()) == 200 ? 0 : failures + 1;
      successes = failures == 0 ? successes + 1 : 0;
      if (successes >= installation.rise() && !open.contains(id)) {
        router.open(id, HostedCluster.CLIENT_PORT);
        open.add(id);
      } else if (failures >= FALL && open.remove(id)) {
        router.close(id, HostedCluster.CLIENT_PORT);
      }
    }
  }

  boolean isOpen(int id) {
    return open.contains(id);
  }

  /** Connects to a node, and sends it calls from now on. Returns false if it cannot connect. */
  boolean admit(int id) {
    ManagedChannel channel = cluster.connect(id);
    boolean isConnected =
        Waits.until(
            Duration.ofSeconds(30), 20, () -> channel.getState(true) == ConnectivityState.READY);
    channels.put(id, channel);
    return isConnected;
  }

  /** Sends a node no more calls, and waits for those that it has, as before a planned stop. */
  void drain(int id) {
    ManagedChannel channel = channels.remove(id);
    if (channel != null) {
      Waits.pauseMillis(1_000); // a caller may just have chosen it
      channel.shutdown();
      Waits.until(Duration.ofSeconds(70), 20, channel::isTerminated);
    }
  }

  /** Returns the connection to the next node in turn. */
  ManagedChannel next() {
    List<ManagedChannel> all = List.copyOf(channels.values());
    return all.get(Math.floorMod(turn.getAndIncrement(), all.size()));
  }
}
