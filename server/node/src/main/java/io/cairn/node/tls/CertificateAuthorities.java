package io.cairn.node.tls;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;

/** The CA certificates of one file, and the trust manager that accepts what they have signed. */
record CertificateAuthorities(List<X509Certificate> certificates, X509ExtendedTrustManager trust) {

  /** The key exchange of TLS 1.3, as Java names it. */
  private static final String ANY_EXCHANGE = "UNKNOWN";

  static CertificateAuthorities of(List<X509Certificate> certificates)
      throws GeneralSecurityException {
    KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
    try {
      store.load(null, null);
    } catch (IOException nothingIsRead) {
      throw new GeneralSecurityException(nothingIsRead);
    }
    for (X509Certificate certificate : certificates) {
      store.setCertificateEntry(Integer.toString(store.size()), certificate);
    }
    TrustManagerFactory factory =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init(store);
    return new CertificateAuthorities(
        certificates, (X509ExtendedTrustManager) factory.getTrustManagers()[0]);
  }

  boolean acceptCaller(List<X509Certificate> chain) {
    try {
      trust.checkClientTrusted(chain.toArray(X509Certificate[]::new), ANY_EXCHANGE);
      return true;
    } catch (CertificateException refused) {
      return false;
    }
  }

  /** True if a node can both call others and be called with this chain. */
  boolean acceptNode(List<X509Certificate> chain) {
    try {
      trust.checkServerTrusted(chain.toArray(X509Certificate[]::new), ANY_EXCHANGE);
      return acceptCaller(chain);
    } catch (CertificateException refused) {
      return false;
    }
  }

  /** Returns those that have signed the certificate, or have its key. */
  List<X509Certificate> above(X509Certificate certificate) {
    return above(certificates, certificate);
  }

  static List<X509Certificate> above(
      List<X509Certificate> certificates, X509Certificate certificate) {
    return certificates.stream().filter(authority -> isAbove(authority, certificate)).toList();
  }

  static boolean isAbove(X509Certificate authority, X509Certificate certificate) {
    try {
      certificate.verify(authority.getPublicKey());
      return true;
    } catch (GeneralSecurityException signedByAnother) {
      return authority.getPublicKey().equals(certificate.getPublicKey());
    }
  }
}
