package io.cairn.reliability.bed;

import io.cairn.rig.Waits;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Spreads the calls of plain stubs over the nodes. With a probe, a node's advertised address
 * accepts connections only while that probe succeeds, from clients and from other nodes alike, as a
 * Kubernetes Service for one pod does.
 */
public final class Balancer {
  /** The number of failed checks in a row that close an address; the default of Kubernetes. */
  private static final int FALL = 3;

  private final Cluster cluster;
  private final Installation installation;
  private final Set<Integer> open = ConcurrentHashMap.newKeySet();
  private final Map<Integer, ManagedChannel> channels = new ConcurrentHashMap<>();
  private final AtomicInteger turn = new AtomicInteger();

  public Balancer(Cluster cluster) {
    this.cluster = cluster;
    installation = cluster.installation();
  }

  public void start() {
    for (int id : cluster.ids()) {
      if (installation.probe().isEmpty()) {
        open.add(id);
      } else {
        cluster.router().close(id, Member.CLIENT_PORT);
        new Thread(() -> follow(id), "probe of node " + id).start();
      }
    }
  }

  private void follow(int id) {
    int successes = 0;
    for (int failures = 0; ; Waits.pauseMillis(1_000L * installation.probeSeconds())) {
      failures = cluster.member(id).probe(installation.probe()) == 200 ? 0 : failures + 1;
      successes = failures == 0 ? successes + 1 : 0;
      if (successes >= installation.rise() && !open.contains(id)) {
        cluster.router().open(id, Member.CLIENT_PORT);
        open.add(id);
      } else if (failures >= FALL && open.remove(id)) {
        cluster.router().close(id, Member.CLIENT_PORT);
      }
    }
  }

  /** Connects to a node anew, once its address is open, and sends it calls from then on. */
  public void admit(int id) {
    cluster.await("an open address of node " + id, 120, () -> open.contains(id));
    ManagedChannel channel = cluster.connect(id);
    cluster.await(
        "a connection to node " + id, 60, () -> channel.getState(true) == ConnectivityState.READY);
    ManagedChannel old = channels.put(id, channel);
    if (old != null) {
      old.shutdown();
    }
  }

  /** Sends a node no more calls, and waits for those that it has, as before a planned stop. */
  public void drain(int id) {
    ManagedChannel channel = channels.remove(id);
    if (channel != null) {
      Waits.pauseMillis(1_000); // a caller may just have chosen it
      channel.shutdown();
      Waits.until(Duration.ofSeconds(70), 20, channel::isTerminated);
    }
  }

  /**
   * Waits until the address of a stopped node is closed, as a pod's is before its successor starts.
   */
  public void awaitClosed(int id) {
    cluster.await(
        "a closed address of node " + id,
        120,
        () -> installation.probe().isEmpty() || !open.contains(id));
  }

  /** Returns the connection to a node; none while it is drained. */
  public Optional<ManagedChannel> channel(int id) {
    return Optional.ofNullable(channels.get(id));
  }

  /** Returns the connection to the next node in turn. If all are drained, its calls fail. */
  public ManagedChannel next() {
    List<ManagedChannel> all = List.copyOf(channels.values());
    return all.isEmpty()
        ? cluster.member(1).channel()
        : all.get(Math.floorMod(turn.getAndIncrement(), all.size()));
  }
}
