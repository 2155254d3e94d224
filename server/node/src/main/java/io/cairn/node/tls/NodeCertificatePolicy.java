package io.cairn.node.tls;

import io.cairn.node.config.NodeConfig;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.function.Supplier;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a certificate belongs to a node of the cluster, for the client, peer and metadata
 * ports. Thread-safe.
 *
 * <p>A signature of {@code tls.peer-ca} is not enough, because that CA may sign for clients too. So
 * all of this must hold ({@link #objectionOrNull}):
 *
 * <ul>
 *   <li>A CA of {@code tls.peer-ca} has signed the chain, for use by both servers and clients.
 *   <li>The chain does not come from a CA of {@code tls.client-ca}, unless this node's own does
 *       too.
 *   <li>If {@code tls.peer-names} is set, the certificate has one of those names.
 *   <li>Its common name is not that of a user in the access file, unless {@code tls.peer-names}
 *       lists that name, or the certificate has this node's own subject.
 *   <li>If {@code tls.peer-names} is not set and the node authenticates clients, the certificate
 *       names the host of a known node, or has this node's own subject and issuer.
 * </ul>
 */
public final class NodeCertificatePolicy {
  /** The names of {@code tls.peer-names}; empty if that is not set. */
  private final List<String> allowedNames;

  /**
   * The hosts of the known nodes, which are checked instead of {@link #allowedNames}. Null if those
   * are set, or if the node does not authenticate clients and so admits everybody anyway.
   */
  private final @Nullable NodeHosts hosts;

  private volatile Predicate<String> isUser = name -> false;

  NodeCertificatePolicy(NodeConfig config) {
    allowedNames = Objects.requireNonNull(config.network().tls()).peerNames();
    hosts =
        allowedNames.isEmpty() && config.network().authenticatesClients()
            ? new NodeHosts(config)
            : null;
  }

  /** Sets the source of the peer addresses of the nodes that have joined. */
  void include(Supplier<List<String>> peerAddresses) {
    if (hosts != null) {
      hosts.setJoined(peerAddresses);
    }
  }

  /** Sets the test for the common names that the access file gives to users. */
  void exclude(Predicate<String> users) {
    isUser = users;
  }

  /**
   * Returns a clause that says why the chain is not a node's, or null if it is.
   *
   * @param chain the other side's certificate, followed by those of its issuers
   * @param own this node's TLS files: its own chain, and the CAs of peers and of clients
   */
  @Nullable String objectionOrNull(List<X509Certificate> chain, Certificates own) {
    X509Certificate shown = chain.getFirst();
    if (own.peers == null || !own.peers.acceptNode(chain)) {
      return "is not signed for servers and clients by an authority of tls.peer-ca";
    }
    // If this node's own certificate comes from a client CA, those of other nodes may too, so that
    // origin does not prove that the caller is a client.
    if (isBelowClientAuthority(chain, own) && !isBelowClientAuthority(own.chain, own)) {
      return "comes from an authority of tls.client-ca";
    }
    if (!hasAllowedName(shown)) {
      return "has none of the names in tls.peer-names";
    }
    // A mistake in the access file must not lock out a name that is known to be a node's.
    if (namesUser(shown)
        && !shown.getSubjectX500Principal().equals(own.chain.get(0).getSubjectX500Principal())) {
      return "names a user of the access file";
    }
    return hosts == null || hosts.isNamedBy(shown, own)
        ? null
        : "has neither a node's host nor this node's subject and issuer (to add a node, list the"
            + " names of all nodes in tls.peer-names everywhere)";
  }

  /**
   * True if the chain comes from a CA of clients. Follows the signatures upwards from the first
   * certificate, and checks whether they lead to a CA of {@code tls.client-ca} before they reach
   * one of {@code tls.peer-ca}. For example, the peer CA may be a company's root, and the client CA
   * an intermediate that this root has signed. A client's chain is then valid under both, but
   * reaches the client CA first.
   */
  static boolean isBelowClientAuthority(List<X509Certificate> chain, Certificates own) {
    if (own.clients == null || own.peers == null) {
      return false;
    }
    List<X509Certificate> rest = new ArrayList<>(chain); // the caller chooses their order
    List<X509Certificate> path = new ArrayList<>(List.of(rest.remove(0)));
    for (int i = 0; i < path.size(); i++) {
      X509Certificate signed = path.get(i);
      if (own.peers.above(signed).isEmpty()) {
        if (!own.clients.above(signed).isEmpty()) {
          return true;
        }
        rest.stream()
            .filter(signer -> CertificateAuthorities.isAbove(signer, signed))
            .forEach(path::add);
        rest.removeAll(path);
      }
    }
    return false;
  }

  /** True if the common name is a user's in the access file, and not in {@code tls.peer-names}. */
  boolean namesUser(X509Certificate certificate) {
    String name = commonNameOrNull(certificate);
    return name != null && isUser.test(name) && !isListed(name);
  }

  boolean listsNoNames() {
    return allowedNames.isEmpty();
  }

  boolean hasAllowedName(X509Certificate certificate) {
    if (listsNoNames() || isListed(commonNameOrNull(certificate))) {
      return true;
    }
    try {
      Collection<List<?>> others = certificate.getSubjectAlternativeNames();
      return others != null
          && others.stream().anyMatch(it -> it.get(1) instanceof String name && isListed(name));
    } catch (CertificateParsingException malformed) {
      return false;
    }
  }

  private boolean isListed(@Nullable String name) {
    return name != null && allowedNames.stream().anyMatch(allowed -> covers(allowed, name));
  }

  /** True if the pattern is the name, or a wildcard for its first label. */
  static boolean covers(String pattern, String name) {
    return pattern.equalsIgnoreCase(name)
        || pattern.equalsIgnoreCase(name.replaceFirst("^[\\w-]+\\.", "*."));
  }

  /** Returns null unless the certificate has exactly one common name. */
  @SuppressWarnings("BanJNDI") // only parses text
  public static @Nullable String commonNameOrNull(X509Certificate certificate) {
    List<Object> names = new ArrayList<>();
    try {
      for (Rdn part : new LdapName(certificate.getSubjectX500Principal().getName()).getRdns()) {
        Attribute found = part.toAttributes().get("CN");
        for (int i = 0; found != null && i < found.size(); i++) {
          names.add(found.get(i));
        }
      }
    } catch (NamingException malformed) {
      return null;
    }
    return names.size() == 1 && names.getFirst() instanceof String name ? name : null;
  }
}
