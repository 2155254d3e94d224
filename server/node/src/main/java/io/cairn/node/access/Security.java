package io.cairn.node.access;

import io.cairn.node.config.ConfigException;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.data.NodeStartException;
import io.cairn.node.metrics.NodeMetrics;
import io.cairn.node.thread.FailStop;
import io.cairn.node.thread.NodeThread;
import io.cairn.node.tls.TlsFiles;
import io.cairn.node.trace.SlowCalls;
import io.cairn.v1.SecurityStatus;
import io.micrometer.core.instrument.Counter;
import java.nio.file.Files;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The node's TLS files and access file, and the thread that reloads them. Thread-safe. */
public final class Security implements AutoCloseable {
  private static final long RELOAD_MILLIS = 1_000;

  private final @Nullable TlsFiles tls;
  private final Access access;
  private final NodeThread thread;

  /**
   * @param shardOf finds the shard of a key; called only once the client port is open
   * @throws NodeStartException if a file cannot be used
   */
  public Security(
      NodeConfig config, ToIntFunction<byte[]> shardOf, NodeMetrics metrics, FailStop failStop) {
    NodeConfig.Network network = config.network();
    boolean hasUsers = network.accessFile() != null;
    Counter denied = metrics.counter("cairn.denied", "Calls rejected for lack of permission");
    try {
      tls = network.tls() == null ? null : new TlsFiles(config);
      access = new Access(network, tls, new SlowCalls(config, shardOf, metrics), denied::increment);
    } catch (ConfigException unusable) {
      throw new NodeStartException(String.valueOf(unusable.getMessage()), unusable);
    }
    metrics.gauge(
        "cairn.certificate.expiry",
        "seconds",
        "Time until the node's certificate or a required CA certificate expires; NaN without TLS",
        this::secondsLeft);
    metrics.gauge(
        "cairn.certificate.ending",
        "",
        "1 if a required certificate has expired, or is in both the last third and the"
            + " last 14 days of its lifetime",
        () -> endingOrNull() == null ? 0 : 1);
    metrics.counter(
        "cairn.tls.handshakes.failed",
        "TLS handshakes that failed at the node's ports",
        this,
        it -> it.tls == null ? 0 : it.tls.failedHandshakes());
    thread = new NodeThread("cairn-security", failStop);
    if (tls != null) {
      tls.setUsers(access::hasCertificate);
      thread.every(RELOAD_MILLIS, tls::maybeReload);
    }
    if (hasUsers) {
      thread.every(RELOAD_MILLIS, access::maybeReload);
    }
  }

  /**
   * Checks the TLS files and the access file as a start would. Skips those that this user cannot
   * read, as on another machine.
   *
   * @throws ConfigException if they cannot be used
   */
  public static void checkFiles(NodeConfig config) {
    NodeConfig.Network network = config.network();
    NodeConfig.Tls files = network.tls();
    if (files != null
        && Stream.of(files.certificate(), files.key(), files.clientCa(), files.peerCa())
            .allMatch(file -> file == null || Files.isReadable(file))) {
      var _ = new TlsFiles(config);
    }
    if (network.accessFile() != null && Files.isReadable(network.accessFile())) {
      Access.watch(network.accessFile(), network);
    }
  }

  /** Sets the source of the peer addresses of all nodes that the cluster has taken in. */
  public void setNodeAddresses(Supplier<List<String>> addresses) {
    if (tls != null) {
      tls.setNodeAddresses(addresses);
    }
  }

  public @Nullable TlsFiles tlsOrNull() {
    return tls;
  }

  public Access access() {
    return access;
  }

  private double secondsLeft() {
    return tls == null ? Double.NaN : (double) tls.timeLeft(Instant.now()).toSeconds();
  }

  /** Returns a message for each file that could not be loaded, and for an expired certificate. */
  public List<String> problems() {
    return Stream.of(
            access.problemOrNull(),
            tls != null && tls.namesUser()
                ? "The access file gives the name in this node's certificate to a user, so other nodes"
                    + " may refuse this one: give the user another name."
                : null,
            tls == null ? null : tls.problemOrNull(),
            secondsLeft() < 0 ? endingOrNull() : null)
        .filter(Objects::nonNull)
        .toList();
  }

  private @Nullable String endingOrNull() {
    return tls == null ? null : tls.endingOrNull(Instant.now());
  }

  public SecurityStatus status() {
    SecurityStatus.Builder status = SecurityStatus.newBuilder().setAccessDigest(access.digest());
    status.addAllAdvice(access.advice());
    String ending = endingOrNull();
    if (ending != null && secondsLeft() >= 0) {
      status.addAdvice(ending);
    }
    return (tls == null ? status : status.setTls(tls.status())).build();
  }

  @Override
  public void close() {
    thread.close();
  }
}
