package io.cairn.node.tls;

import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * The trust manager of the node's TLS handshakes. It verifies the other side's certificate chain
 * against the trusted CAs, and then asks whether there is an <i>objection</i>: a reason why that
 * certificate may not use the port. The CAs are looked up for each handshake, so they can change
 * without a restart.
 */
final class CurrentTrust extends X509ExtendedTrustManager {
  private final Supplier<CertificateAuthorities> authorities;
  private final Function<List<X509Certificate>, @Nullable String> objection;

  /** The CAs that a server names to the caller when it requests a certificate. */
  private final List<X509Certificate> announced;

  private final Consumer<CertificateException> onRefusedCaller;

  private CurrentTrust(
      Supplier<CertificateAuthorities> authorities,
      Function<List<X509Certificate>, @Nullable String> objection,
      List<X509Certificate> announced,
      Consumer<CertificateException> onRefusedCaller) {
    this.authorities = authorities;
    this.objection = objection;
    this.announced = announced;
    this.onRefusedCaller = onRefusedCaller;
  }

  /**
   * Admits only nodes, by the newest files and the {@link NodeCertificatePolicy}. Announces no CA,
   * because a server reads that list only once, and would keep announcing it after a renewal.
   */
  static CurrentTrust inNodes(
      Supplier<Certificates> current, Consumer<CertificateException> onRefusedCaller) {
    return new CurrentTrust(
        () -> Objects.requireNonNull(current.get().peers),
        chain -> {
          Certificates own = current.get();
          String why = own.rule.objectionOrNull(chain, own);
          return why == null ? null : "is not a node's: it " + why;
        },
        List.of(),
        onRefusedCaller);
  }

  /** Admits the chains that these CAs have signed, and to which there is no objection. */
  static CurrentTrust in(
      CertificateAuthorities fixed, Function<List<X509Certificate>, @Nullable String> objection) {
    return new CurrentTrust(() -> fixed, objection, fixed.certificates(), portReportsIt -> {});
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return announced.toArray(X509Certificate[]::new);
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
    signatures.by(authorities.get().trust());
    String why = objection.apply(List.of(chain));
    if (why != null) {
      throw new CertificateException("the certificate " + Certificates.name(chain[0]) + " " + why);
    }
  }
}
