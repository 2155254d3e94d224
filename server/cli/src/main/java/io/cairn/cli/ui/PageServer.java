package io.cairn.cli.ui;

import com.google.common.net.InetAddresses;
import io.cairn.api.Failure;
import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.ClientCommand;
import io.cairn.cli.shell.Json;
import io.cairn.cli.top.ClusterSample;
import io.cairn.cli.top.TopReport;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.client.UnavailableException;
import io.cairn.node.metrics.HttpPort;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The HTTP server of {@code cairn ui} and {@code cairn demo}. It serves a read-only web page and
 * the page's JSON data on loopback, and reads the cluster with the permissions of the given client.
 *
 * <p>Other users of the machine and any web site can reach loopback. So every path begins with a
 * random secret, and a request must name a loopback host.
 */
public final class PageServer implements AutoCloseable {
  private static final String HOST = "127.0.0.1";
  private static final int SECRET_BYTES = 16;
  private static final Duration SAMPLE_TIME = Duration.ofSeconds(3);
  private static final Duration SAMPLE_PATIENCE = Duration.ofSeconds(5);

  /**
   * Matches the allowed Host headers. Any port is allowed, because a tunnel may use another one.
   */
  private static final Pattern LOOPBACK =
      Pattern.compile("(127\\.0\\.0\\.1|localhost|\\[::1])(:\\d+)?");

  private static final Pattern FILE = Pattern.compile("[a-z]+\\.(html|css|js|svg)");
  private static final Map<String, String> TYPES =
      Map.of(
          "html", "text/html", "css", "text/css", "js", "text/javascript", "svg", "image/svg+xml");

  /**
   * The Content Security Policy: the browser loads nothing from elsewhere, and refuses to turn any
   * string into markup.
   */
  private static final String POLICY =
      "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self';"
          + " base-uri 'none'; form-action 'none'; frame-ancestors 'none';"
          + " require-trusted-types-for 'script'";

  private record Answer(int code, String type, String body) {
    static Answer json(String body) {
      return new Answer(200, "application/json", body);
    }

    /** For an address that a person may have typed. */
    static Answer text(int code, String sentence) {
      return new Answer(code, "text/plain", sentence + "\n");
    }

    static Answer error(int code, @Nullable String sentence) {
      return new Answer(
          code, "application/json", Json.object(json -> json.name("error").value(sentence)));
    }
  }

  private final HttpPort server;
  private final ClusterPoller cluster;
  private final KeyBrowser keys;
  private final Function<String, ManagedChannel> channels;
  private final String root;

  private PageServer(
      int port, ClusterPoller cluster, KeyBrowser keys, Function<String, ManagedChannel> channels)
      throws IOException {
    this.cluster = cluster;
    this.keys = keys;
    this.channels = channels;
    byte[] secret = new byte[SECRET_BYTES];
    new SecureRandom().nextBytes(secret);
    root = "/" + HexFormat.of().formatHex(secret) + "/";
    InetSocketAddress address = new InetSocketAddress(InetAddresses.forString(HOST), port);
    server = new HttpPort(address, Executors.defaultThreadFactory(), this::onRequest);
  }

  /**
   * Starts to serve. The cluster is asked only while a page is open.
   *
   * @param port 0 for any free one
   * @param connect returns a client that asks only the node with this address, and only once
   * @param channels opens a channel to the node with this address
   */
  public static PageServer start(
      int port,
      CairnClient client,
      Function<String, CairnClient> connect,
      Function<String, ManagedChannel> channels) {
    ClusterPoller cluster = new ClusterPoller(client, connect);
    try {
      PageServer page = new PageServer(port, cluster, new KeyBrowser(client), channels);
      page.server.start();
      return page;
    } catch (IOException e) {
      cluster.close();
      throw CliException.failed(
          "Port " + port + " cannot be used: " + e.getMessage() + ". Choose another one.", e);
    }
  }

  /** Returns the address of the page, with its secret. */
  public String address() {
    return "http://" + HOST + ":" + server.port() + root;
  }

  private void onRequest(HttpPort.Exchange exchange) throws IOException {
    Answer answer = answer(exchange);
    exchange.setHeader("Content-Security-Policy", POLICY);
    exchange.setHeader("X-Content-Type-Options", "nosniff");
    exchange.setHeader("Referrer-Policy", "no-referrer");
    exchange.setHeader("Cache-Control", "no-store");
    exchange.answer(answer.code, answer.type + "; charset=utf-8", answer.body);
  }

  private Answer answer(HttpPort.Exchange exchange) throws IOException {
    String path = exchange.uri().getRawPath();
    String host = exchange.hostOrNull();
    if (host == null || !LOOPBACK.matcher(host).matches() || !hasSecret(path + "/")) {
      return Answer.text(
          403, "Open the whole address that `cairn ui` has printed. Each start prints a new one.");
    }
    if (!exchange.method().equals("GET")) {
      return Answer.text(405, "The page only reads.");
    }
    if (path.length() < root.length()) { // the last slash is missing
      exchange.setHeader("Location", root);
      return Answer.text(307, root);
    }
    String name = path.substring(root.length());
    try {
      Map<String, String> query = parse(exchange.uri().getRawQuery());
      return switch (name) {
        case "cluster" -> Answer.json(cluster.report());
        case "ping" -> Answer.json("{}");
        case "keys" -> Answer.json(keys.list(query));
        case "value" -> Answer.json(keys.value(query));
        case "top" -> Answer.json(top());
        default -> file(name.isEmpty() ? "index.html" : name);
      };
    } catch (CairnException failed) {
      boolean isDenied = failed.reason() == Failure.PERMISSION_DENIED;
      return new Answer(
          502,
          "application/json",
          Json.object(
              json -> json.name("error").value(explain(failed)).name("isDenied").value(isDenied)));
    } catch (CliException failed) {
      return Answer.error(502, failed.sentence());
    } catch (IllegalArgumentException malformed) {
      return Answer.error(400, malformed.getMessage());
    }
  }

  private static String explain(CairnException failed) {
    return failed instanceof UnavailableException
        ? "The nodes with these keys do not serve them. See the top of this page for what to do,"
            + " and then try again. The last error: "
            + failed.getMessage()
        : ClientCommand.explain(failed);
  }

  private String top() {
    return new TopReport(
            ClusterSample.take(cluster.describe(), SAMPLE_TIME, SAMPLE_PATIENCE, channels))
        .json();
  }

  private boolean hasSecret(String path) {
    return path.length() >= root.length()
        && MessageDigest.isEqual(
            root.getBytes(StandardCharsets.UTF_8),
            path.substring(0, root.length()).getBytes(StandardCharsets.UTF_8));
  }

  private static Map<String, String> parse(@Nullable String query) {
    Map<String, String> values = new HashMap<>();
    for (String pair : query == null ? new String[0] : query.split("&", -1)) {
      String[] parts = pair.split("=", 2);
      if (parts.length == 2) {
        values.put(parts[0], URLDecoder.decode(parts[1], StandardCharsets.UTF_8));
      }
    }
    return values;
  }

  private static Answer file(String name) throws IOException {
    Matcher file = FILE.matcher(name);
    try (InputStream in = file.matches() ? PageServer.class.getResourceAsStream(name) : null) {
      return in == null
          ? Answer.text(
              404, "The page has no such file. Open the address that `cairn ui` has printed.")
          : new Answer(
              200,
              TYPES.getOrDefault(file.group(1), "text/plain"),
              new String(in.readAllBytes(), StandardCharsets.UTF_8));
    }
  }

  @Override
  public void close() {
    server.close();
    cluster.close();
  }
}
