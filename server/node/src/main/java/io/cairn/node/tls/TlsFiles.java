package io.cairn.node.tls;

import io.cairn.api.Printable;
import io.cairn.client.tls.CurrentContext;
import io.cairn.node.config.ConfigException;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.config.Setting;
import io.cairn.node.config.Settings;
import io.cairn.node.config.WatchedFiles;
import io.cairn.node.thread.EventLoops;
import io.cairn.v1.TlsStatus;
import io.grpc.ChannelCredentials;
import io.grpc.InsecureChannelCredentials;
import io.grpc.InsecureServerCredentials;
import io.grpc.ServerCredentials;
import io.grpc.TlsChannelCredentials;
import io.grpc.netty.shaded.io.grpc.netty.NettySslContextServerCredentials;
import io.grpc.netty.shaded.io.netty.channel.ChannelFactory;
import io.grpc.netty.shaded.io.netty.channel.ReflectiveChannelFactory;
import io.grpc.netty.shaded.io.netty.channel.ServerChannel;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.function.Supplier;
import javax.net.ssl.KeyManager;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads the node's certificate, key and trusted CAs, and provides the TLS credentials of all its
 * ports and outgoing calls. It also reports certificates that are flawed or expire soon.
 * Thread-safe.
 *
 * <p>{@link #maybeReload} picks up changed files without a restart, and keeps the old ones if the
 * new ones are unusable. New connections use the newest usable files. Open ones continue, unless
 * the client port no longer trusts their certificate.
 */
public final class TlsFiles {
  private static final Logger LOG = LoggerFactory.getLogger(TlsFiles.class);
  private static final Duration EXPIRY_WARNING = Duration.ofDays(14);

  private final WatchedFiles<Certificates> files;
  private final CertificateProblems certificateProblems;
  private final ClientConnections clients = new ClientConnections();
  private final FailedHandshakes failures = new FailedHandshakes();

  /** Why callers refuse the files in use, or null. A renewal can inherit a flaw. */
  private volatile @Nullable String flaw;

  private Instant nextWarning = Instant.MIN;

  /**
   * @param config of a node with TLS
   * @throws ConfigException if the files cannot be used
   */
  public TlsFiles(NodeConfig config) {
    NodeConfig.Tls tls = Objects.requireNonNull(config.network().tls());
    boolean hasUsers = config.network().accessFile() != null;
    certificateProblems = new CertificateProblems(config);
    Map<Setting, Path> paths = new LinkedHashMap<>();
    paths.put(Settings.TLS_CERTIFICATE, tls.certificate());
    paths.put(Settings.TLS_KEY, tls.key());
    if (tls.clientCa() != null) {
      paths.put(Settings.TLS_CLIENT_CA, tls.clientCa());
    }
    if (tls.peerCa() != null) {
      paths.put(Settings.TLS_PEER_CA, tls.peerCa());
    }
    NodeCertificatePolicy rule = new NodeCertificatePolicy(config);
    files =
        new WatchedFiles<>(
            "The TLS files",
            paths,
            (contents, former) ->
                checked(
                    new Certificates(
                        paths, contents, hasUsers, tls.isClientOptional(), rule, former),
                    former));
    findFlaw();
  }

  private Certificates checked(Certificates next, @Nullable Certificates former) {
    String added = former == null ? null : certificateProblems.addedOrNull(former, next);
    if (added != null) {
      throw next.refusal(Settings.TLS_CERTIFICATE, added);
    }
    return next;
  }

  private void findFlaw() {
    String before = flaw;
    List<String> found = certificateProblems.of(files.value());
    flaw =
        found.isEmpty()
            ? null
            : "Callers may refuse this node: tls.certificate " + found.getFirst() + ".";
    if (flaw != null && !Objects.equals(flaw, before)) {
      LOG.warn("{}", flaw);
    }
  }

  /** Reloads the files if they have changed, and logs once a day if a certificate expires soon. */
  public synchronized void maybeReload() {
    Certificates former = files.value();
    boolean isNew = files.maybeReload();
    if (isNew) {
      if (!files.value().hasAuthoritiesOf(former)) {
        clients.closeUnless(chain -> isOfClient(chain) || isOfNode(chain));
      }
      TlsStatus status = status();
      LOG.info(
          "The node uses new TLS files: {}, signed by {}, until {}; it trusts {}",
          status.getSubject(),
          status.getIssuer(),
          Instant.ofEpochMilli(status.getEndMillis()),
          status.getAuthoritiesList());
    }
    if (isNew || flaw != null) {
      findFlaw();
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

  /** Returns the channels for the "client" or "peer" port, which report failed handshakes. */
  public static ChannelFactory<ServerChannel> listening(@Nullable TlsFiles tls, String port) {
    ChannelFactory<ServerChannel> plain =
        new ReflectiveChannelFactory<>(EventLoops.serverChannel());
    if (tls == null) {
      return plain;
    }
    return () -> {
      ServerChannel listening = tls.failures.watch(plain.newChannel(), port);
      return port.equals("client") ? tls.clients.watch(listening) : listening;
    };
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

  /** Only for a node of a cluster: for its calls, and for its metadata port. */
  public TrustManager trustInNodes() {
    return CurrentTrust.inNodes(
        files::value, refusal -> failures.onFailure("a caller", "metadata", refusal));
  }

  /** Sets the test for the common names of users, whose certificates are not those of nodes. */
  public void setUsers(Predicate<String> isUser) {
    files.value().rule.exclude(isUser);
  }

  /** Sets the source of the peer addresses of the nodes that have joined the cluster. */
  public void setNodeAddresses(Supplier<List<String>> peerAddresses) {
    files.value().rule.include(peerAddresses);
  }

  /** True if other nodes may take this node's certificate for that of a user. */
  public boolean namesUser() {
    Certificates now = files.value();
    return now.peers != null && now.rule.namesUser(now.chain.get(0));
  }

  /** True if the chain meets the {@link NodeCertificatePolicy}. */
  public boolean isOfNode(List<X509Certificate> chain) {
    Certificates now = files.value();
    return now.rule.objectionOrNull(chain, now) == null;
  }

  /** True if a CA of {@code tls.client-ca} has signed the chain, which is no node's. */
  public boolean isOfClient(List<X509Certificate> chain) {
    return files.value().isOfClient(chain);
  }

  // Reports

  public long failedHandshakes() {
    return failures.count();
  }

  /** Returns why the files on disk are not in use, or why callers refuse them, or null. */
  public @Nullable String problemOrNull() {
    String refused = files.problemOrNull();
    return refused == null ? flaw : refused;
  }

  /** Returns the time until the first needed certificate expires; negative after that. */
  public Duration timeLeft(Instant now) {
    return Duration.between(now, Certificates.end(files.value().needed.get(0)));
  }

  /** Returns a sentence if a needed certificate expires soon or has expired, else null. */
  public @Nullable String endingOrNull(Instant now) {
    for (X509Certificate needed : files.value().needed) {
      Instant end = Certificates.end(needed);
      Duration third = Duration.between(needed.getNotBefore().toInstant(), end).dividedBy(3);
      if (now.plus(EXPIRY_WARNING).isAfter(end) && now.plus(third).isAfter(end)) {
        return "The certificate %s %s at %s: replace its file, which needs no restart."
            .formatted(Certificates.name(needed), now.isAfter(end) ? "ended" : "ends", end);
      }
    }
    return null;
  }

  public TlsStatus status() {
    Certificates now = files.value();
    X509Certificate own = now.chain.get(0);
    List<X509Certificate> trusted = Certificates.all(now.peers, now.clients);
    List<X509Certificate> issuers =
        now.chain.size() > 1 ? now.chain.subList(1, 2) : CertificateAuthorities.above(trusted, own);
    return TlsStatus.newBuilder()
        .setFingerprint(Certificates.fingerprint(own))
        .setIssuerFingerprint(issuers.isEmpty() ? "" : Certificates.fingerprint(issuers.getFirst()))
        .addAllAuthorityFingerprints(trusted.stream().map(Certificates::fingerprint).toList())
        .setSubject(Certificates.name(own))
        .setIssuer(Printable.line(own.getIssuerX500Principal().getName()))
        .setEndMillis(Certificates.end(own).toEpochMilli())
        .addAllAuthorities(trusted.stream().map(Certificates::name).toList())
        .build();
  }
}
