package io.cairn.node.metrics;

import io.cairn.node.config.Address;
import io.cairn.node.data.AddressAdvice;
import io.cairn.node.data.NodeStartException;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Serves {@code /metrics} for Prometheus, {@code /livez} (the process should not be restarted),
 * {@code /servez} (it can serve calls) and {@code /readyz} (the next node may be restarted) over
 * plain HTTP.
 */
public final class MetricsServer implements AutoCloseable {
  private static final String TEXT = "text/plain; charset=utf-8";
  private static final String PROMETHEUS = "text/plain; version=0.0.4; charset=utf-8";

  /** An answer with the metrics may take megabytes. Probes never wait for a scrape. */
  private static final int MAX_SCRAPES = 4;

  private static final long SCRAPE_WAIT_SECONDS = 2;

  private final Semaphore scrapes = new Semaphore(MAX_SCRAPES, true);
  private final HttpPort server;

  /**
   * @param dead reasons why the process needs a restart; empty if it needs none
   * @param notServing reasons why it should get no traffic; empty if it should
   * @param unready reasons why a rolling restart must wait for it. It gets true for {@code
   *     /readyz?strict}.
   */
  public MetricsServer(
      Address address,
      ThreadFactory threads,
      Supplier<String> metrics,
      Supplier<List<String>> dead,
      Supplier<List<String>> notServing,
      Function<Boolean, List<String>> unready) {
    HttpPort.Handler handler =
        exchange -> {
          String path = exchange.uri().getPath();
          if (path.startsWith("/metrics")) {
            scrape(exchange, metrics);
          } else if (path.startsWith("/livez")) {
            answer(exchange, dead.get());
          } else if (path.startsWith("/servez")) {
            answer(exchange, notServing.get());
          } else if (path.startsWith("/readyz")) {
            answer(exchange, unready.apply("strict".equals(exchange.uri().getQuery())));
          } else {
            exchange.answer(404, TEXT, "The paths are /metrics, /livez, /servez and /readyz.\n");
          }
        };
    try {
      server = new HttpPort(address.resolve(), threads, handler);
    } catch (IOException | RuntimeException failed) {
      throw new NodeStartException(
          "The address metrics-listen ("
              + address
              + ") cannot be used: "
              + failed.getMessage()
              + ". "
              + AddressAdvice.cure("metrics-listen", address, "Choose another one, or off."),
          failed);
    }
    server.start();
  }

  private void scrape(HttpPort.Exchange exchange, Supplier<String> metrics)
      throws IOException, InterruptedException {
    if (!scrapes.tryAcquire(SCRAPE_WAIT_SECONDS, TimeUnit.SECONDS)) {
      exchange.answer(503, TEXT, "Too many scrapes run at once.\n");
      return;
    }
    try {
      exchange.answer(200, PROMETHEUS, metrics.get());
    } finally {
      scrapes.release();
    }
  }

  private static void answer(HttpPort.Exchange exchange, List<String> problems) throws IOException {
    if (problems.isEmpty()) {
      exchange.answer(200, TEXT, "ok\n");
    } else {
      exchange.answer(503, TEXT, String.join("\n", problems) + "\n");
    }
  }

  public int port() {
    return server.port();
  }

  @Override
  public void close() {
    server.close();
  }
}
