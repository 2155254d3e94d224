package io.cairn.node.transport;

import io.grpc.Server;
import java.util.concurrent.TimeUnit;

/** Stops gRPC servers. */
final class Servers {
  private static final long CUT_OFF_SECONDS = 5;

  private Servers() {}

  /** Waits for running calls until the timeout, then cuts off the rest. */
  static void stop(Server server, long timeoutMillis) {
    server.shutdown();
    try {
      if (!server.awaitTermination(timeoutMillis, TimeUnit.MILLISECONDS)) {
        server.shutdownNow();
        server.awaitTermination(CUT_OFF_SECONDS, TimeUnit.SECONDS);
      }
    } catch (InterruptedException interrupted) {
      server.shutdownNow();
      Thread.currentThread().interrupt();
    }
  }
}
