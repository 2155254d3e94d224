package io.cairn.node.tls;

import io.cairn.api.Printable;
import io.cairn.node.config.ConfigException;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.config.Setting;
import io.cairn.node.config.Settings;
import io.cairn.node.config.WatchedFiles;
import io.cairn.v1.TlsStatus;
import io.grpc.ChannelCredentials;
import io.grpc.InsecureChannelCredentials;
import io.grpc.InsecureServerCredentials;
import io.grpc.ServerCredentials;
import io.grpc.TlsChannelCredentials;
import io.grpc.netty.shaded.io.grpc.netty.NettySslContextServerCredentials;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import javax.net.ssl.KeyManager;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The TLS files of a node, for all of its ports and calls. New connections use the newest usable
 * files; open ones continue. One thread calls {@link #look}; any thread may call the rest.
 */
public final class TlsFiles {
  private static final Logger LOG = LoggerFactory.getLogger(TlsFiles.class);
  private static final Duration WARNING = Duration.ofDays(14);

  private final WatchedFiles<Certificates> files;
  private Instant nextWarning = Instant.MIN;

  /**
   * @param hasUsers true if the node has an access file
   * @throws ConfigException if the files cannot be used
   */
  public TlsFiles(NodeConfig.Tls tls, boolean hasUsers) {
    Map<Setting, Path> paths = new LinkedHashMap<>();
    paths.put(Settings.TLS_CERTIFICATE, tls.certificate());
    paths.put(Settings.TLS_KEY, tls.key());
    if (tls.clientCa() != null) {
      paths.put(Settings.TLS_CLIENT_CA, tls.clientCa());
    }
    if (tls.peerCa() != null) {
      paths.put(Settings.TLS_PEER_CA, tls.peerCa());
    }
    NodeRule rule = new NodeRule(tls.peerNames());
    files =
        new WatchedFiles<>(
            "The TLS files",
            paths,
            (contents, former) -> new Certificates(paths, contents, hasUsers, rule, former));
  }

  /** Takes files that have changed, and logs once a day if a certificate ends soon. */
  public void look() {
    if (files.look()) {
      TlsStatus status = status();
      LOG.info(
          "The node uses new TLS files: {}, signed by {}, until {}; it trusts {}",
          status.getSubject(),
          status.getIssuer(),
          Instant.ofEpochMilli(status.getEndMillis()),
          status.getAuthoritiesList());
    }
    Instant now = Instant.now();
    String ending = endingOrNull(now);
    if (ending != null && now.isAfter(nextWarning)) {
      LOG.warn("{}", ending);
      nextWarning = now.plus(Duration.ofDays(1));
    }
  }

  // Connections

  public static ServerCredentials ofClientPort(@Nullable TlsFiles tls) {
    return tls == null
        ? InsecureServerCredentials.create()
        : NettySslContextServerCredentials.create(
            new CurrentContext(() -> tls.files.value().clientPort));
  }

  public static ServerCredentials ofPeerPort(@Nullable TlsFiles tls) {
    return tls == null
        ? InsecureServerCredentials.create()
        : NettySslContextServerCredentials.create(
            new CurrentContext(() -> tls.files.value().peerPort));
  }

  /** Returns the credentials with which a node calls other nodes, on any of their ports. */
  public static ChannelCredentials ofCalls(@Nullable TlsFiles tls) {
    return tls == null || tls.files.value().peers == null
        ? InsecureChannelCredentials.create()
        : TlsChannelCredentials.newBuilder()
            .keyManager(tls.ownKey())
            .trustManager(tls.trustInNodes())
            .build();
  }

  public KeyManager ownKey() {
    return new CurrentKey(files::value);
  }

  /** Only for a node of a cluster. */
  public TrustManager trustInNodes() {
    return new CurrentTrust(files::value);
  }

  /** Sets the test for the common names of users, whose certificates are not those of nodes. */
  public void setUsers(Predicate<String> isUser) {
    files.value().rule.exclude(isUser);
  }

  /** True if other nodes may take this node's certificate for that of a user. */
  public boolean namesUser() {
    Certificates now = files.value();
    return now.peers != null && now.rule.namesUser(now.chain.get(0));
  }

  /** True if the chain meets the {@link NodeRule}. */
  public boolean isOfNode(List<X509Certificate> chain) {
    Certificates now = files.value();
    return now.rule.objectionOrNull(chain, now) == null;
  }

  /** True if an authority of {@code tls.client-ca} has signed the chain. */
  public boolean isOfClient(List<X509Certificate> chain) {
    Authorities clients = files.value().clients;
    return clients != null && clients.acceptCaller(chain);
  }

  // Reports

  /** Returns why the files on disk are not in use, or null. */
  public @Nullable String problemOrNull() {
    return files.problemOrNull();
  }

  /** Returns the time until the first needed certificate ends; negative after that. */
  public Duration timeLeft(Instant now) {
    return Duration.between(now, Certificates.end(files.value().firstToEnd));
  }

  /** Returns a sentence if a needed certificate ends within 14 days or has ended, else null. */
  public @Nullable String endingOrNull(Instant now) {
    X509Certificate first = files.value().firstToEnd;
    Instant end = Certificates.end(first);
    return now.plus(WARNING).isBefore(end)
        ? null
        : "The certificate %s %s at %s: replace its file, which needs no restart."
            .formatted(Certificates.name(first), now.isAfter(end) ? "ended" : "ends", end);
  }

  public TlsStatus status() {
    Certificates now = files.value();
    X509Certificate own = now.chain.get(0);
    return TlsStatus.newBuilder()
        .setSubject(Certificates.name(own))
        .setIssuer(Printable.line(own.getIssuerX500Principal().getName()))
        .setEndMillis(Certificates.end(own).toEpochMilli())
        .addAllAuthorities(
            Certificates.all(now.peers, now.clients).stream().map(Certificates::name).toList())
        .build();
  }
}
