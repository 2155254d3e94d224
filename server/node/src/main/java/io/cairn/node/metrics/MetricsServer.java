package io.cairn.node.metrics;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.cairn.node.config.Address;
import io.cairn.node.data.AddressAdvice;
import io.cairn.node.data.NodeStartException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadFactory;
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

  /** More than one, so that a slow client does not delay the others. */
  private static final int THREADS = 4;

  private final HttpServer server;
  private final ExecutorService executor;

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
    try {
      server = HttpServer.create(address.resolve(), 16);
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
    server.createContext("/metrics", exchange -> answer(exchange, 200, PROMETHEUS, metrics.get()));
    server.createContext("/livez", exchange -> answer(exchange, dead.get()));
    server.createContext("/servez", exchange -> answer(exchange, notServing.get()));
    server.createContext(
        "/readyz",
        exchange ->
            answer(exchange, unready.apply("strict".equals(exchange.getRequestURI().getQuery()))));
    executor = Executors.newFixedThreadPool(THREADS, threads);
    server.setExecutor(executor);
    server.start();
  }

  private static void answer(HttpExchange exchange, List<String> problems) throws IOException {
    if (problems.isEmpty()) {
      answer(exchange, 200, TEXT, "ok\n");
    } else {
      answer(exchange, 503, TEXT, String.join("\n", problems) + "\n");
    }
  }

  private static void answer(HttpExchange exchange, int code, String type, String text)
      throws IOException {
    try (exchange) {
      byte[] body = text.getBytes(StandardCharsets.UTF_8);
      exchange.getResponseHeaders().set("Content-Type", type);
      exchange.sendResponseHeaders(code, body.length);
      exchange.getResponseBody().write(body);
    }
  }

  public int port() {
    return server.getAddress().getPort();
  }

  @Override
  public void close() {
    server.stop(0);
    executor.shutdown();
  }
}
