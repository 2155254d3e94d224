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
  private static final int CHECK_MILLIS = 1_000;

  /** The number of failed checks in a row that close an address; the default of Kubernetes. */
  private static final int FALL = 3;

  private final HostedCluster cluster;
  private final Router router;
  private final String probe;
  private final Set<Integer> open = ConcurrentHashMap.newKeySet();
  private final Map<Integer, ManagedChannel> channels = new ConcurrentHashMap<>();
  private final AtomicInteger turn = new AtomicInteger();

  Balancer(HostedCluster cluster, Router router, String probe) {
    this.cluster = cluster;
    this.router = router;
    this.probe = probe;
  }

  void start() {
    for (int id : cluster.ids()) {
      if (probe.isEmpty()) {
        open.add(id);
      } else {
        router.close(id, HostedCluster.CLIENT_PORT);
        new Thread(() -> follow(id), "probe of node " + id).start();
      }
    }
  }

  private void follow(int id) {
    for (int failures = 0; ; Waits.pauseMillis(CHECK_MILLIS)) {
      failures = HostedCluster.probe(id, probe) == 200 ? 0 : failures + 1;
      if (failures == 0 && !open.contains(id)) {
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
      Waits.pauseMillis(CHECK_MILLIS); // a caller may just have chosen it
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
