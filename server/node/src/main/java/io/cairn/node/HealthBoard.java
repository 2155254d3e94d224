package io.cairn.node;

import io.cairn.v1.ClusterGrpc;
import io.cairn.v1.KvGrpc;
import io.grpc.BindableService;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.protobuf.services.HealthStatusManager;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The status that grpc.health.v1 reports for the whole node (the empty name) and for each service.
 */
final class HealthBoard {
  private static final List<String> NAMES =
      List.of(
          HealthStatusManager.SERVICE_NAME_ALL_SERVICES,
          KvGrpc.SERVICE_NAME,
          ClusterGrpc.SERVICE_NAME);

  private final HealthStatusManager manager = new HealthStatusManager();
  private final AtomicBoolean isOver = new AtomicBoolean();

  BindableService service() {
    return manager.getHealthService();
  }

  void serving(boolean ready) {
    ServingStatus status = ready ? ServingStatus.SERVING : ServingStatus.NOT_SERVING;
    NAMES.forEach(name -> manager.setStatus(name, status));
  }

  /** Reports NOT_SERVING permanently: later calls of {@link #serving} have no effect. */
  void notServing() {
    if (!isOver.getAndSet(true)) { // gRPC logs a stack trace for a second call
      manager.enterTerminalState();
    }
  }
}
