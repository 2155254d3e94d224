package io.cairn.node.tls;

import com.google.common.net.InetAddresses;
import io.cairn.node.config.Address;
import io.cairn.node.config.NodeConfig;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The default of {@code tls.peer-names} on a node that authenticates its clients: the hosts of the
 * members and of the nodes that have joined, and the node's own subject. Thread-safe.
 */
final class NodeHosts {
  private final List<Address> configured = new ArrayList<>();
  private volatile Supplier<List<String>> joined = List::of;

  NodeHosts(NodeConfig config) {
    NodeConfig.Cluster cluster = config.cluster();
    if (cluster != null) {
      cluster.members().forEach(member -> configured.add(member.peer()));
      configured.add(new Address(cluster.hostOf(config.nodeId()), 0));
    }
  }

  void setJoined(Supplier<List<String>> peerAddresses) {
    joined = peerAddresses;
  }

  /** True if the certificate, which {@code tls.peer-ca} accepts, names one of the nodes. */
  boolean isNamedBy(X509Certificate shown, Certificates own) {
    X509Certificate mine = own.chain.getFirst();
    boolean hasMySubject =
        NodeCertificatePolicy.commonNameOrNull(mine) != null
            && shown.getSubjectX500Principal().equals(mine.getSubjectX500Principal());
    if (hasMySubject && shown.getIssuerX500Principal().equals(mine.getIssuerX500Principal())) {
      return true;
    }
    List<String> myNames = names(mine);
    // A wildcard that this node lacks is more likely a web server's than a node's.
    List<String> names =
        names(shown).stream().filter(it -> !it.startsWith("*") || myNames.contains(it)).toList();
    return Stream.concat(
            configured.stream(),
            joined.get().stream().filter(address -> !address.isEmpty()).map(Address::parse))
        .filter(node ->
            names.stream()
                .anyMatch(name -> NodeCertificatePolicy.covers(name, normal(node.host()))))
        .anyMatch(node -> !node.isLoopback() || hasMySubject || hasIssuerOfNodes(shown, own));
  }

  /** All kinds of certificates have a loopback address, so any other issuer proves nothing. */
  private static boolean hasIssuerOfNodes(X509Certificate shown, Certificates own) {
    List<X509Certificate> issuers = new ArrayList<>(Certificates.all(own.peers));
    own.chain.stream().skip(1).limit(1).forEach(issuers::add);
    return !CertificateAuthorities.above(issuers, shown).isEmpty();
  }

  private static List<String> names(X509Certificate certificate) {
    return CertificateProblems.hostsIn(certificate).stream().map(NodeHosts::normal).toList();
  }

  private static String normal(String host) {
    return InetAddresses.isInetAddress(host)
        ? InetAddresses.toAddrString(InetAddresses.forString(host))
        : host.toLowerCase(Locale.ROOT);
  }
}
