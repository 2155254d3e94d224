package io.cairn.node.status;

import io.cairn.node.cluster.ClusterNode;
import io.cairn.node.shard.Shard;
import io.cairn.node.thread.FailStop;
import io.cairn.replication.core.log.LogSpace;
import io.cairn.v1.ClusterGrpc;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.NodeHealth;
import io.grpc.BindableService;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.protobuf.services.HealthStatusManager;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * Computes a node's health for its status and its HTTP probes, and publishes it through gRPC's
 * health service. Each probe has a method that lists its problems, and passes if the list is empty.
 *
 * <p>grpc.health.v1 reports readiness for the whole node (the empty name) and for each service.
 * Under the name {@code servez} it reports whether the node can serve calls.
 */
public final class HealthReporter {
  private static final String SERVEZ = "servez";
  private static final List<String> NAMES =
      List.of(
          HealthStatusManager.SERVICE_NAME_ALL_SERVICES,
          KvGrpc.SERVICE_NAME,
          ClusterGrpc.SERVICE_NAME);

  private final HealthStatusManager manager = new HealthStatusManager();
  private final AtomicBoolean isOver = new AtomicBoolean();
  private final FailStop failStop;
  private final Supplier<List<Shard>> held;
  private final Supplier<ClusterNode> cluster;
  private volatile NodeHealth health = NodeHealth.NODE_HEALTH_STARTING;

  /** The suppliers are asked only after {@link #onServing}. */
  public HealthReporter(
      FailStop failStop, Supplier<List<Shard>> held, Supplier<ClusterNode> cluster) {
    this.failStop = failStop;
    this.held = held;
    this.cluster = cluster;
    manager.setStatus(SERVEZ, ServingStatus.NOT_SERVING);
  }

  public BindableService service() {
    return manager.getHealthService();
  }

  public NodeHealth health() {
    if (failStop.hasFailed()) {
      return NodeHealth.NODE_HEALTH_FAILED;
    }
    if (health == NodeHealth.NODE_HEALTH_SERVING) {
      for (Shard shard : held.get()) {
        if (shard.log().space() != LogSpace.AVAILABLE) {
          return NodeHealth.NODE_HEALTH_READ_ONLY;
        }
      }
    }
    return health;
  }

  /** Returns why the process must be restarted, for {@code /livez}. */
  public List<String> livenessProblems() {
    FailStop.Failure failure = failStop.failureOrNull();
    return failure == null ? List.of() : List.of(failure.reason());
  }

  /** Returns why a rolling restart must wait for this node, for {@code /readyz}. */
  public List<String> readinessProblems(boolean isStrict) {
    List<String> reasons = lifecycleProblems();
    if (reasons.isEmpty()) {
      reasons = storeProblems();
    }
    return reasons.isEmpty() ? cluster.get().readinessProblems(isStrict) : reasons;
  }

  /**
   * Returns why this node should get no calls, for {@code /servez}. A node in a cluster can serve
   * without a working replica, because it forwards calls.
   */
  public List<String> servingProblems() {
    List<String> reasons = lifecycleProblems();
    if (!reasons.isEmpty()) {
      return reasons;
    }
    return cluster.get().isAlone() ? storeProblems() : cluster.get().servingProblems();
  }

  private List<String> lifecycleProblems() {
    NodeHealth now = health();
    return now == NodeHealth.NODE_HEALTH_SERVING || now == NodeHealth.NODE_HEALTH_READ_ONLY
        ? List.of()
        : List.of("The node is " + now.name().substring("NODE_HEALTH_".length()) + ".");
  }

  private List<String> storeProblems() {
    for (Shard shard : held.get()) {
      String stopped = shard.stopReasonOrNull();
      if (stopped != null) {
        return List.of(stopped + ".");
      }
    }
    return List.of();
  }

  public void onServing() {
    health = NodeHealth.NODE_HEALTH_SERVING;
    publish();
  }

  public void onStopping() {
    health = NodeHealth.NODE_HEALTH_STOPPING;
    notServing();
  }

  /** Brings grpc.health.v1 up to date. */
  public void publish() {
    ServingStatus ready = status(readinessProblems(false));
    NAMES.forEach(name -> manager.setStatus(name, ready));
    manager.setStatus(SERVEZ, status(servingProblems()));
  }

  private static ServingStatus status(List<String> obstacles) {
    return obstacles.isEmpty() ? ServingStatus.SERVING : ServingStatus.NOT_SERVING;
  }

  /** Reports NOT_SERVING permanently: later calls of {@link #publish} have no effect. */
  public void notServing() {
    if (!isOver.getAndSet(true)) { // gRPC logs a stack trace for a second call
      manager.enterTerminalState();
    }
  }
}
