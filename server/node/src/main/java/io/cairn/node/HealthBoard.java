package io.cairn.node;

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
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The health of a node, for its status and its probes. grpc.health.v1 reports it for the whole node
 * (the empty name) and for each service.
 */
final class HealthBoard {
  private static final List<String> NAMES =
      List.of(
          HealthStatusManager.SERVICE_NAME_ALL_SERVICES,
          KvGrpc.SERVICE_NAME,
          ClusterGrpc.SERVICE_NAME);

  private final HealthStatusManager manager = new HealthStatusManager();
  private final AtomicBoolean isOver = new AtomicBoolean();
  private final FailStop failStop;
  private final Supplier<List<Shard>> held;
  private final Function<Boolean, List<String>> waitedForBecause;
  private volatile NodeHealth health = NodeHealth.NODE_HEALTH_STARTING;

  /** The suppliers are asked only after {@link #onServing}. */
  HealthBoard(
      FailStop failStop,
      Supplier<List<Shard>> held,
      Function<Boolean, List<String>> waitedForBecause) {
    this.failStop = failStop;
    this.held = held;
    this.waitedForBecause = waitedForBecause;
  }

  BindableService service() {
    return manager.getHealthService();
  }

  NodeHealth health() {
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

  List<String> deadBecause() {
    FailStop.Failure failure = failStop.failureOrNull();
    return failure == null ? List.of() : List.of(failure.reason());
  }

  List<String> unreadyBecause(boolean isStrict) {
    NodeHealth now = health();
    if (now != NodeHealth.NODE_HEALTH_SERVING && now != NodeHealth.NODE_HEALTH_READ_ONLY) {
      return List.of("The node is " + now.name().substring("NODE_HEALTH_".length()) + ".");
    }
    for (Shard shard : held.get()) {
      String stopped = shard.stoppedBecauseOrNull();
      if (stopped != null) {
        return List.of(stopped + ".");
      }
    }
    return waitedForBecause.apply(isStrict);
  }

  void onServing() {
    health = NodeHealth.NODE_HEALTH_SERVING;
    show();
  }

  void onStopping() {
    health = NodeHealth.NODE_HEALTH_STOPPING;
    notServing();
  }

  /** Brings grpc.health.v1 up to date. */
  void show() {
    boolean ready = unreadyBecause(false).isEmpty();
    ServingStatus status = ready ? ServingStatus.SERVING : ServingStatus.NOT_SERVING;
    NAMES.forEach(name -> manager.setStatus(name, status));
  }

  /** Reports NOT_SERVING permanently: later calls of {@link #show} have no effect. */
  void notServing() {
    if (!isOver.getAndSet(true)) { // gRPC logs a stack trace for a second call
      manager.enterTerminalState();
    }
  }
}
