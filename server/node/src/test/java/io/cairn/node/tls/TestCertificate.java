package io.cairn.node.tls;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.common.primitives.Bytes;
import io.grpc.ChannelCredentials;
import io.grpc.TlsChannelCredentials;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.Signature;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;

/**
 * A certificate for 127.0.0.1 with its key. The JDK has no API that makes one, and its keytool
 * takes a second for each, so this class writes the DER itself.
 */
public record TestCertificate(String name, KeyPair keys, String pem) {
  private static final Duration YEAR = Duration.ofDays(365);
  private static final AtomicLong SERIALS = new AtomicLong();
  private static final byte[] VERSION_3 = hex("a003020102");
  private static final byte[] SHA256_WITH_ECDSA = hex("300a06082a8648ce3d040302");
  private static final byte[] IS_AUTHORITY = hex("300f0603551d130101ff040530030101ff");
  private static final byte[] IS_FOR_LOOPBACK = hex("300f0603551d110408300687047f000001");

  public static TestCertificate authority(String name) throws GeneralSecurityException {
    return make(name, null, YEAR, IS_AUTHORITY);
  }

  public TestCertificate signAuthority(String newName) throws GeneralSecurityException {
    return make(newName, this, YEAR, IS_AUTHORITY);
  }

  public TestCertificate sign(String newName) throws GeneralSecurityException {
    return sign(newName, YEAR);
  }

  /**
   * @param left negative for a certificate that has ended
   */
  public TestCertificate sign(String newName, Duration left) throws GeneralSecurityException {
    return make(newName, this, left, IS_FOR_LOOPBACK);
  }

  public String keyPem() {
    return pem("PRIVATE KEY", keys.getPrivate().getEncoded());
  }

  /**
   * Returns the credentials of a client that trusts these authorities, and may show a certificate.
   */
  public static ChannelCredentials client(String authorities, @Nullable TestCertificate shown)
      throws IOException {
    TlsChannelCredentials.Builder tls =
        TlsChannelCredentials.newBuilder().trustManager(stream(authorities));
    return (shown == null ? tls : tls.keyManager(stream(shown.pem), stream(shown.keyPem())))
        .build();
  }

  /**
   * Shows this certificate to a port of this machine, and returns who signed that of the server.
   *
   * @throws IOException if one side refuses the other
   */
  public String issuerAt(int port, TestCertificate trusted)
      throws IOException, GeneralSecurityException {
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    store.setKeyEntry("own", keys.getPrivate(), new char[0], new Certificate[] {parsed()});
    KeyManagerFactory own = KeyManagerFactory.getInstance("SunX509");
    own.init(store, new char[0]);
    SSLContext context = SSLContext.getInstance("TLS");
    TrustManager[] trust = {Authorities.of(List.of(trusted.parsed())).trust()};
    context.init(own.getKeyManagers(), trust, null);
    try (SSLSocket socket =
        (SSLSocket) context.getSocketFactory().createSocket("127.0.0.1", port)) {
      SSLParameters parameters = socket.getSSLParameters();
      parameters.setApplicationProtocols(new String[] {"h2"});
      socket.setSSLParameters(parameters);
      if (socket.getInputStream().read() < 0) { // a server that accepts sends its settings
        throw new EOFException();
      }
      return ((X509Certificate) socket.getSession().getPeerCertificates()[0])
          .getIssuerX500Principal()
          .getName();
    }
  }

  private X509Certificate parsed() throws GeneralSecurityException {
    return Pem.certificates(pem.getBytes(US_ASCII)).get(0);
  }

  private static ByteArrayInputStream stream(String text) {
    return new ByteArrayInputStream(text.getBytes(US_ASCII));
  }

  private static TestCertificate make(
      String name, @Nullable TestCertificate issuer, Duration left, byte[] extension)
      throws GeneralSecurityException {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
    generator.initialize(256);
    KeyPair keys = generator.generateKeyPair();
    byte[] signed =
        der(
            0x30,
            VERSION_3,
            der(0x02, BigInteger.valueOf(SERIALS.incrementAndGet()).toByteArray()),
            SHA256_WITH_ECDSA,
            new X500Principal("CN=" + (issuer == null ? name : issuer.name)).getEncoded(),
            der(0x30, time(YEAR.negated()), time(left)),
            new X500Principal("CN=" + name).getEncoded(),
            keys.getPublic().getEncoded(),
            der(0xa3, der(0x30, extension)));
    Signature signature = Signature.getInstance("SHA256withECDSA");
    signature.initSign((issuer == null ? keys : issuer.keys).getPrivate());
    signature.update(signed);
    byte[] whole = der(0x30, signed, SHA256_WITH_ECDSA, der(0x03, new byte[1], signature.sign()));
    return new TestCertificate(name, keys, pem("CERTIFICATE", whole));
  }

  private static byte[] time(Duration fromNow) {
    DateTimeFormatter form =
        DateTimeFormatter.ofPattern("yyyyMMddHHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);
    return der(0x18, form.format(Instant.now().plus(fromNow)).getBytes(US_ASCII));
  }

  private static byte[] der(int tag, byte[]... parts) {
    byte[] body = Bytes.concat(parts);
    int size = body.length;
    String length = size < 0x80 ? "%02x" : size < 0x100 ? "81%02x" : "82%04x";
    return Bytes.concat(new byte[] {(byte) tag}, hex(length.formatted(size)), body);
  }

  private static byte[] hex(String digits) {
    return HexFormat.of().parseHex(digits);
  }

  private static String pem(String label, byte[] der) {
    return "-----BEGIN %s-----\n%s\n-----END %s-----\n"
        .formatted(label, Base64.getMimeEncoder().encodeToString(der), label);
  }
}
