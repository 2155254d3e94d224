package io.cairn.node.tls;

import io.cairn.api.Printable;
import io.cairn.node.config.Address;
import io.cairn.node.config.NodeConfig;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAKey;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Finds the reasons why callers would refuse the node's certificate, such as its expiry or a
 * missing host name. Each reason is a clause that follows the file's name in a message: "lacks the
 * node's host ...".
 *
 * <p>{@code TlsFiles} rejects renewed files if they would add a reason. At startup there are no
 * older files to fall back on, so the reasons are only reported.
 */
final class CertificateProblems {
  /** The extended key usages serverAuth and anyExtendedKeyUsage. */
  private static final Set<String> FOR_SERVERS = Set.of("1.3.6.1.5.5.7.3.1", "2.5.29.37.0");

  /** The tags of DNS names and IP addresses among alternative names. */
  private static final Set<Object> HOST_TAGS = Set.of(2, 7);

  /**
   * The host names or addresses by which clients and other nodes call this node, and which its
   * certificate must therefore have. Empty for a single node without {@code advertise}.
   */
  private final Set<String> hosts = new TreeSet<>();

  private final Address listen;
  private final boolean hasPeers;

  CertificateProblems(NodeConfig config) {
    listen = config.network().listen();
    NodeConfig.Cluster cluster = config.cluster();
    hasPeers = cluster != null;
    Address forClients =
        cluster == null ? config.network().advertise() : config.clientAddressOrNull(listen.port());
    if (forClients != null) {
      hosts.add(forClients.host());
    }
    if (cluster != null) {
      hosts.add(cluster.hostOf(config.nodeId()));
    }
  }

  /** Returns the reasons that these files have by themselves, whatever files came before. */
  List<String> of(Certificates files) {
    List<String> flaws = new ArrayList<>();
    Instant now = Instant.now();
    for (X509Certificate link : files.chain) {
      Instant from = link.getNotBefore().toInstant();
      if (now.isBefore(from) || now.isAfter(Certificates.end(link))) {
        flaws.add(
            "has %s, which is valid only from %s to %s"
                .formatted(Certificates.name(link), from, Certificates.end(link)));
      }
    }
    for (int i = 1; i < files.chain.size(); i++) {
      if (!CertificateAuthorities.isAbove(files.chain.get(i), files.chain.get(i - 1))
          && !isRoot(files.chain.get(i))) {
        flaws.add(
            "has an intermediate certificate %s that has not signed the one before it"
                .formatted(Certificates.name(files.chain.get(i))));
      }
    }
    if (!isForServers(files.chain.get(0))) {
      flaws.add("is not for servers: its usages need serverAuth and digitalSignature");
    }
    if (!serves(files, null)) {
      flaws.add("has a key that clients refuse; use RSA, P-256 or P-384");
    } else {
      hosts.stream()
          .filter(host -> !serves(files, host))
          .forEach(host -> flaws.add("lacks the node's host " + host));
    }
    if (files.peers != null && !files.peers.acceptNode(files.chain)) {
      flaws.add(
          "is not signed for servers and clients by an authority of tls.peer-ca, or lacks an"
              + " intermediate certificate; add a new authority on all nodes first, and remove the"
              + " old one last");
    }
    return flaws;
  }

  /**
   * Returns a problem that the renewal would add, or null. A reason that the files in use have too
   * does not count. Some changes are suspicious only in comparison with those files, such as a
   * certificate that is suddenly self-signed.
   *
   * @param former the files in use
   * @param next the renewed files
   */
  @Nullable String addedOrNull(Certificates former, Certificates next) {
    List<String> added = of(next);
    if (!added.isEmpty()) {
      added.removeAll(of(former));
    }
    if (!added.isEmpty()) {
      return added.getFirst();
    }
    // The other nodes still use the CAs that this node had before. So the former files stand in for
    // them, and judge whether the renewed certificate is a node's. An objection is why it is not.
    String objection = !hasPeers ? null : former.rule.objectionOrNull(next.chain, former);
    if (objection != null && former.peers != null && former.peers.acceptNode(next.chain)) {
      return objection + ", so other nodes would refuse it";
    }
    if (hasShortKey(next) && !hasShortKey(former)) {
      return "has an RSA key of less than 2048 bits, which many clients refuse";
    }
    if (next.peers == null && isSelfSigned(next) && !isSelfSigned(former)) {
      return "is self-signed, unlike the one in use; if clients trust it, restart the node";
    }
    if (!isSelfSigned(former) && lacksIssuer(former, next)) {
      return "lacks the certificate of its issuer %s; append that to the file"
          .formatted(Printable.line(next.top().getIssuerX500Principal().getName()));
    }
    return hosts.isEmpty() ? droppedHostOrNull(former, next) : null;
  }

  /**
   * True if the renewed chain seems to lack an intermediate certificate. This is a guess: the node
   * does not know whom its clients trust, only that the former chain satisfied them.
   *
   * <p>The guess looks at the <i>top</i>, the last certificate of the renewed chain. A certificate
   * is <i>above</i> another if it has signed that one, or has the same key. The first rule that
   * applies decides:
   *
   * <ul>
   *   <li>Nothing is missing if the top is a root, or has the same issuer as the former top.
   *   <li>An issuer is missing if the former chain had the certificate that has signed the top,
   *       which the renewal has left out.
   *   <li>If none of the node's trusted CAs is above the top, an issuer is missing only if the
   *       chain is a single certificate.
   *   <li>Otherwise an issuer is missing if each of those CAs is an intermediate with a further
   *       trusted CA above it. Clients may trust only that higher CA.
   * </ul>
   */
  private static boolean lacksIssuer(Certificates former, Certificates next) {
    X509Certificate top = next.top();
    if (isRoot(top) || top.getIssuerX500Principal().equals(former.top().getIssuerX500Principal())) {
      return false;
    }
    List<X509Certificate> known = Certificates.all(next.peers, next.clients);
    List<X509Certificate> issuers = CertificateAuthorities.above(known, top);
    if (CertificateAuthorities.above(former.chain, top).stream()
        .anyMatch(signer -> !signer.getPublicKey().equals(top.getPublicKey()))) {
      return true;
    }
    // Each CA counts as above itself, so a size above 1 means that there is a further one.
    return issuers.isEmpty()
        ? next.chain.size() == 1
        : issuers.stream()
            .allMatch(ca -> !isRoot(ca) && CertificateAuthorities.above(known, ca).size() > 1);
  }

  private static boolean hasShortKey(Certificates files) {
    return files.key instanceof RSAKey rsa && rsa.getModulus().bitLength() < 2048;
  }

  private static boolean isSelfSigned(Certificates files) {
    return isRoot(files.chain.get(0));
  }

  private static boolean isRoot(X509Certificate certificate) {
    return certificate.getSubjectX500Principal().equals(certificate.getIssuerX500Principal());
  }

  /**
   * Returns a reason if the renewal lacks a host that clients may use, or null. This is for a node
   * whose settings name no such host. If the former certificate was valid for the host of {@code
   * listen}, clients are assumed to use that one. Otherwise they may use any host that the former
   * certificate had.
   */
  private @Nullable String droppedHostOrNull(Certificates former, Certificates next) {
    List<String> used =
        !listen.isWildcard() && serves(former, listen.host())
            ? List.of(listen.host())
            : hostsIn(former.chain.get(0));
    for (String host : used) {
      String example = host.replace("*", "any");
      if (!serves(next, example) && serves(former, example)) {
        return "lacks the node's host %s; if no client uses that, restart the node"
            .formatted(Printable.line(host));
      }
    }
    return null;
  }

  /** Returns the alternative names, or else the common name. */
  static List<String> hostsIn(X509Certificate certificate) {
    try {
      Collection<List<?>> names = certificate.getSubjectAlternativeNames();
      return names == null
          ? List.of(Certificates.name(certificate).replaceFirst(".*?CN=([^,]*).*", "$1"))
          : names.stream()
              .filter(name -> HOST_TAGS.contains(name.get(0)))
              .map(name -> String.valueOf(name.get(1)))
              .toList();
    } catch (CertificateParsingException damaged) {
      return List.of();
    }
  }

  private static boolean isForServers(X509Certificate certificate) {
    try {
      List<String> purposes = certificate.getExtendedKeyUsage();
      boolean[] usages = certificate.getKeyUsage();
      return (purposes == null || !Collections.disjoint(purposes, FOR_SERVERS))
          && (usages == null || usages[0]);
    } catch (CertificateParsingException damaged) {
      return false;
    }
  }

  /**
   * True if a trial handshake with these files succeeds, and verifies the host unless it is null.
   */
  private static boolean serves(Certificates files, @Nullable String host) {
    return TrialHandshake.succeeds(files.clientPort, files.chain.get(0), host);
  }
}
