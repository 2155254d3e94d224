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
 * ports. A signature of {@code tls.peer-ca} is not enough, because that CA may sign for clients
 * too. So the names in the certificate are checked as well: see {@link #objectionOrNull}.
 * Thread-safe.
 */
public final class NodeCertificatePolicy {
  /** The names of {@code tls.peer-names}; empty if that is not set. */
  private final List<String> allowedNames;

  /**
   * Stands in for {@link #allowedNames}. Null if those are set, or if the node does not
   * authenticate clients and so admits everybody anyway.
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

  /** Returns a clause that says why the chain is not a node's, or null if it is. */
  @Nullable String objectionOrNull(List<X509Certificate> chain, Certificates own) {
    X509Certificate shown = chain.getFirst();
    if (own.peers == null || !own.peers.acceptNode(chain)) {
      return "is not signed for servers and clients by an authority of tls.peer-ca";
    }
    // A CA that has signed for this node too cannot tell clients from nodes.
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

  /** True if the signatures lead to a CA of clients before they reach one of nodes. */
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
