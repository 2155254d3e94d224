package io.cairn.node.tls;

import io.cairn.api.Printable;
import io.cairn.client.tls.Pem;
import io.cairn.node.config.ConfigException;
import io.cairn.node.config.Setting;
import io.cairn.node.config.Settings;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.netty.handler.ssl.ClientAuth;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * One version of the node's TLS files, parsed and checked against each other, and the TLS contexts
 * of the client and peer ports that are built from them. Immutable: {@code TlsFiles} makes a new
 * instance for each renewal.
 *
 * <p>There are two files of CAs: {@code tls.client-ca} for the certificates of clients, and {@code
 * tls.peer-ca} for those of nodes. A node has all rights, so a client must never pass as one. A CA
 * is <i>above</i> a certificate if it has signed that certificate, or has the same key.
 */
final class Certificates {
  private static final Comparator<X509Certificate> BY_END =
      Comparator.comparing(X509Certificate::getNotAfter);

  // Finding an issuer checks a signature for each candidate.
  private static final int MAX_CHAIN = 20;
  private static final int MAX_AUTHORITIES = 500;

  /** Counts the renewals since the start. */
  final int number;

  /** The node's own certificate, followed by those of its issuers. */
  final List<X509Certificate> chain;

  final PrivateKey key;

  /** The CAs of {@code tls.client-ca}; null if that is not set. */
  final @Nullable CertificateAuthorities clients;

  /** The CAs of {@code tls.peer-ca}; null if that is not set. */
  final @Nullable CertificateAuthorities peers;

  /** Decides whether a caller's certificate is a node's. All versions share one instance. */
  final NodeCertificatePolicy rule;

  final SslContext clientPort;
  final SslContext peerPort;

  /** The certificates that the node cannot do without, in the order of their expiry. */
  final List<X509Certificate> needed;

  private final Map<Setting, Path> files;

  /**
   * @param hasUsers true if the node has an access file
   * @param isClientOptional true if a client may connect without a certificate
   * @param former the version in use; null at the start
   * @throws ConfigException if the files cannot be used
   */
  Certificates(
      Map<Setting, Path> files,
      Map<Setting, byte[]> contents,
      boolean hasUsers,
      boolean isClientOptional,
      NodeCertificatePolicy rule,
      @Nullable Certificates former) {
    this.files = files;
    this.rule = rule;
    number = former == null ? 0 : former.number + 1;
    chain = read(Settings.TLS_CERTIFICATE, contents, file -> certificates(file, MAX_CHAIN));
    X509Certificate own = chain.getFirst();
    key = read(Settings.TLS_KEY, contents, file -> Pem.key(file, own, "tls.certificate"));
    clients = authoritiesOrNull(Settings.TLS_CLIENT_CA, contents);
    peers = authoritiesOrNull(Settings.TLS_PEER_CA, contents);
    if (!rule.hasAllowedName(own)) {
      throw refusal(Settings.TLS_CERTIFICATE, "has none of the names in tls.peer-names");
    }
    if (hasUsers && rule.listsNoNames()) {
      checkClientsAreNoNodes();
    }
    // Nodes also call each other's client port. With an access file they must prove there that they
    // are nodes, so the port asks for a certificate even without tls.client-ca.
    ClientAuth withoutClientCa = hasUsers && peers != null ? ClientAuth.OPTIONAL : ClientAuth.NONE;
    ClientAuth ofClients = isClientOptional ? ClientAuth.OPTIONAL : ClientAuth.REQUIRE;
    clientPort = context(clients != null ? ofClients : withoutClientCa, false);
    peerPort = peers == null ? clientPort : context(ClientAuth.REQUIRE, true);
    needed = needed().stream().sorted(BY_END).toList();
  }

  private interface Reader<T> {
    T read(byte[] file) throws GeneralSecurityException;
  }

  private <T> T read(Setting setting, Map<Setting, byte[]> contents, Reader<T> reader) {
    try {
      return reader.read(Objects.requireNonNull(contents.get(setting)));
    } catch (GeneralSecurityException unusable) {
      throw refusal(setting, String.valueOf(unusable.getMessage()));
    }
  }

  private static List<X509Certificate> certificates(byte[] file, int limit)
      throws GeneralSecurityException {
    List<X509Certificate> all = Pem.certificates(file);
    if (all.size() > limit) {
      throw new GeneralSecurityException("has more than the limit of " + limit + " certificates");
    }
    return all;
  }

  private @Nullable CertificateAuthorities authoritiesOrNull(
      Setting setting, Map<Setting, byte[]> contents) {
    return files.containsKey(setting)
        ? read(
            setting,
            contents,
            file -> CertificateAuthorities.of(certificates(file, MAX_AUTHORITIES)))
        : null;
  }

  /**
   * Refuses CA files with which a client's certificate could pass as a node's. That is so if a CA
   * is in both files, if a peer CA is above every client CA, or if the node's own certificate comes
   * from a client CA. The check is needed only if there is an access file, and {@code
   * tls.peer-names} does not tell the nodes apart by name.
   */
  private void checkClientsAreNoNodes() {
    CertificateAuthorities ofNodes = peers;
    if (clients != null
        && ofNodes != null
        && (!Collections.disjoint(clients.certificates(), ofNodes.certificates())
            || clients.certificates().stream().noneMatch(ca -> ofNodes.above(ca).isEmpty()))) {
      throw refusal(
          Settings.TLS_CLIENT_CA,
          "has authorities of tls.peer-ca, so their clients could pass as nodes and have all"
              + " rights; with access.file, clients need an authority of their own, or set tls.peer-names");
    }
    if (NodeCertificatePolicy.isBelowClientAuthority(chain, this)) {
      throw refusal(
          Settings.TLS_CLIENT_CA,
          "has the authority of this node's certificate, so its clients would be nodes; with"
              + " access.file, clients need an authority of their own, or set tls.peer-names");
    }
  }

  /**
   * Builds the TLS context of a port.
   *
   * @param asked whether the port asks callers for a certificate, and whether they must have one
   * @param onlyNodes true for the peer port, which admits no clients
   */
  private SslContext context(ClientAuth asked, boolean onlyNodes) {
    SslContextBuilder builder = SslContextBuilder.forServer(key, chain);
    try {
      if (onlyNodes) {
        builder.trustManager(CurrentTrust.inNodes(() -> this, portReportsIt -> {}));
      } else if (asked != ClientAuth.NONE) {
        builder.trustManager(
            CurrentTrust.in(
                CertificateAuthorities.of(all(clients, peers)),
                caller -> objectionOrNull(caller, asked)));
      }
      return GrpcSslContexts.configure(builder).clientAuth(asked).build();
    } catch (GeneralSecurityException | SSLException | IllegalArgumentException unusable) {
      throw refusal(
          Settings.TLS_CERTIFICATE,
          "is refused by the TLS library ("
              + unusable
              + "); check that each certificate is followed by its issuer's");
    }
  }

  /** True if no CA has been removed since those files. */
  boolean hasAuthoritiesOf(Certificates former) {
    return all(clients).containsAll(all(former.clients))
        && all(peers).containsAll(all(former.peers));
  }

  boolean isOfClient(List<X509Certificate> caller) {
    return clients != null && clients.acceptCaller(caller);
  }

  /**
   * Returns why the client port refuses a caller's certificate, or null. That port trusts {@code
   * tls.peer-ca} only for the sake of nodes. A certificate from those CAs that is not a node's
   * counts as no certificate, so it is refused where a certificate is required.
   *
   * <p>There is one exception where certificates are optional. Without {@code tls.peer-names},
   * nodes are recognised by their hosts, and this node may not have heard of a new node yet. A
   * connection is judged only once, so the new node would stay an anonymous caller on it. A
   * certificate that may later turn out to be a node's is therefore refused too.
   */
  private @Nullable String objectionOrNull(List<X509Certificate> caller, ClientAuth asked) {
    String why = isOfClient(caller) ? null : rule.objectionOrNull(caller, this);
    boolean mayBecomeNode = rule.listsNoNames() && peers != null && peers.acceptNode(caller);
    return why != null && (asked == ClientAuth.REQUIRE || mayBecomeNode)
        ? "is not from tls.client-ca, and not a node's: it " + why
        : null;
  }

  static List<X509Certificate> all(@Nullable CertificateAuthorities... files) {
    return Stream.of(files)
        .filter(Objects::nonNull)
        .flatMap(file -> file.certificates().stream())
        .distinct()
        .toList();
  }

  /**
   * Returns the node's chain, and the CAs that expire last: one of the peer CAs that have signed
   * the chain, and one of the client CAs. A CA that has a successor in its file is not needed.
   */
  private List<X509Certificate> needed() {
    List<X509Certificate> needed = new ArrayList<>(chain);
    if (peers != null) {
      peers.above(top()).stream().max(BY_END).ifPresent(needed::add);
    }
    all(clients).stream().max(BY_END).ifPresent(needed::add);
    return needed;
  }

  /** Returns the last certificate of the chain, which is the closest to the root. */
  X509Certificate top() {
    return chain.getLast();
  }

  static String fingerprint(X509Certificate certificate) {
    try {
      byte[] hash = MessageDigest.getInstance("SHA-256").digest(certificate.getEncoded());
      return HexFormat.ofDelimiter(":").withUpperCase().formatHex(hash);
    } catch (GeneralSecurityException wasParsedFromBytes) {
      throw new IllegalStateException(wasParsedFromBytes);
    }
  }

  static Instant end(X509Certificate certificate) {
    return certificate.getNotAfter().toInstant();
  }

  static String name(X509Certificate certificate) {
    return Printable.line(certificate.getSubjectX500Principal().getName());
  }

  ConfigException refusal(Setting setting, String why) {
    return new ConfigException(List.of(setting.key() + " " + files.get(setting) + " " + why));
  }
}
