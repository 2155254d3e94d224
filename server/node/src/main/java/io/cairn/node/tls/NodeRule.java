package io.cairn.node.tls;

import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Predicate;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;
import org.jspecify.annotations.Nullable;

/**
 * Decides for all three ports whether a certificate is a node's. A signature of {@code tls.peer-ca}
 * is not enough, because that authority may sign for clients too. Thread-safe.
 */
public final class NodeRule {
  private final List<String> allowedNames;
  private volatile Predicate<String> isUser = name -> false;

  /**
   * @param allowedNames empty to allow any name
   */
  NodeRule(List<String> allowedNames) {
    this.allowedNames = allowedNames;
  }

  /** Sets the test for the common names that the access file gives to users. */
  void exclude(Predicate<String> users) {
    isUser = users;
  }

  /** Returns a clause that says why the chain is not a node's, or null if it is. */
  @Nullable String objectionOrNull(List<X509Certificate> chain, Certificates own) {
    X509Certificate shown = chain.get(0);
    if (own.peers == null || !own.peers.acceptNode(chain)) {
      return "is not signed for servers and clients by an authority of tls.peer-ca";
    }
    // An authority that has signed for this node too cannot tell clients from nodes.
    if (isBelowClientAuthority(chain, own) && !isBelowClientAuthority(own.chain, own)) {
      return "comes from an authority of tls.client-ca";
    }
    if (!hasAllowedName(shown)) {
      return "has none of the names in tls.peer-names";
    }
    // A mistake in the access file must not lock out a name that is known to be a node's.
    return namesUser(shown)
            && !shown.getSubjectX500Principal().equals(own.chain.get(0).getSubjectX500Principal())
        ? "names a user of the access file"
        : null;
  }

  /** True if the signatures lead to an authority of clients before they reach one of nodes. */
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
        rest.stream().filter(signer -> Authorities.isAbove(signer, signed)).forEach(path::add);
        rest.removeAll(path);
      }
    }
    return false;
  }

  boolean namesUser(X509Certificate certificate) {
    String name = commonNameOrNull(certificate);
    return name != null && isUser.test(name) && !isListed(name);
  }

  boolean allowsAnyName() {
    return allowedNames.isEmpty();
  }

  boolean hasAllowedName(X509Certificate certificate) {
    if (allowsAnyName() || isListed(commonNameOrNull(certificate))) {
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
    if (name == null) {
      return false;
    }
    String wildcard = name.replaceFirst("^[\\w-]+\\.", "*.");
    return allowedNames.stream()
        .anyMatch(allowed -> allowed.equalsIgnoreCase(name) || allowed.equalsIgnoreCase(wildcard));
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
    return names.size() == 1 && names.get(0) instanceof String name ? name : null;
  }
}
