package io.cairn.node.tls;

import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;

/** Checks each handshake between nodes against the newest authorities and the {@link NodeRule}. */
final class CurrentTrust extends X509ExtendedTrustManager {
  private final Supplier<Certificates> current;
  private final Consumer<CertificateException> onRefusedCaller;

  CurrentTrust(Supplier<Certificates> current, Consumer<CertificateException> onRefusedCaller) {
    this.onRefusedCaller = onRefusedCaller;
    this.current = current;
  }

  /** Names none: a server asks once, and would announce the list after it has changed. */
  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return new X509Certificate[0];
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
    check(chain, trust -> trust.checkClientTrusted(chain, type));
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    check(chain, trust -> trust.checkClientTrusted(chain, type, socket));
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws CertificateException {
    try {
      check(chain, trust -> trust.checkClientTrusted(chain, type, engine));
    } catch (CertificateException refusal) {
      onRefusedCaller.accept(refusal);
      throw refusal;
    }
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
    check(chain, trust -> trust.checkServerTrusted(chain, type));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    check(chain, trust -> trust.checkServerTrusted(chain, type, socket));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws CertificateException {
    check(chain, trust -> trust.checkServerTrusted(chain, type, engine));
  }

  private interface Check {
    void by(X509ExtendedTrustManager trust) throws CertificateException;
  }

  private void check(X509Certificate[] chain, Check signatures) throws CertificateException {
    Certificates own = current.get();
    signatures.by(Objects.requireNonNull(own.peers).trust());
    String objection = own.rule.objectionOrNull(List.of(chain), own);
    if (objection != null) {
      throw new CertificateException(
          "the certificate " + Certificates.name(chain[0]) + " is not a node's: it " + objection);
    }
  }
}
