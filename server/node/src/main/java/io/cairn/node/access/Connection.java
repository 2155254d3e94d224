package io.cairn.node.access;

import io.cairn.node.config.Address;
import io.cairn.node.tls.NodeCertificatePolicy;
import io.cairn.node.tls.TlsFiles;
import io.grpc.Attributes;
import io.grpc.Grpc;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * The remote end of a connection to the client port. Its certificate is checked only once, because
 * a connection outlives the renewal of certificates and CAs.
 *
 * @param commonName the name in the certificate of a client or node; null if it has shown none
 */
record Connection(String address, boolean isNode, @Nullable String commonName) {

  /**
   * @param tls null if certificates do not matter
   */
  static Connection of(Attributes transport, @Nullable TlsFiles tls) {
    String address =
        transport.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR) instanceof InetSocketAddress remote
            ? new Address(remote.getAddress().getHostAddress(), remote.getPort()).toString()
            : "this process";
    SSLSession session = transport.get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
    if (tls != null && session != null) {
      try {
        List<X509Certificate> chain =
            Stream.of(session.getPeerCertificates()).map(X509Certificate.class::cast).toList();
        return tls.isOfNode(chain)
            ? new Connection(
                address, true, NodeCertificatePolicy.commonNameOrNull(chain.getFirst()))
            : new Connection(
                address,
                false,
                tls.isOfClient(chain)
                    ? NodeCertificatePolicy.commonNameOrNull(chain.getFirst())
                    : null);
      } catch (SSLPeerUnverifiedException noCertificate) {
        // it may still send a token
      }
    }
    return new Connection(address, false, null);
  }
}
