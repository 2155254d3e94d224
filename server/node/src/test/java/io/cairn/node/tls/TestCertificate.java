package io.cairn.node.tls;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.common.primitives.Bytes;
import io.cairn.client.tls.Pem;
import io.grpc.ChannelCredentials;
import io.grpc.TlsChannelCredentials;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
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
import java.util.Arrays;
import java.util.Base64;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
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
public record TestCertificate(String name, KeyPair keys, String pem, String keyPem) {
  private static final Duration YEAR = Duration.ofDays(365);
  private static final AtomicLong SERIALS = new AtomicLong();
  private static final byte[] VERSION_3 = hex("a003020102");
  private static final byte[] SHA256_WITH_ECDSA = hex("300a06082a8648ce3d040302");
  private static final byte[] IS_FOR_LOOPBACK = hex("300f0603551d110408300687047f000001");

  /** A difference from a P-256 key in PKCS#8, for 127.0.0.1 and any use. */
  public enum Trait {
    AUTHORITY("300f0603551d130101ff040530030101ff"),
    SERVER_ONLY("30130603551d25040c300a06082b06010505070301"),
    CLIENT_ONLY("30130603551d25040c300a06082b06010505070302"),
    BOTH_USES("301d0603551d250416301406082b0601050507030106082b06010505070302"),
    OTHER_HOST("300f0603551d110408300687047f000002"),
    /** 10.0.0.2. */
    REMOTE_HOST("300f0603551d110408300687040a000002"),
    /** *.a.test. */
    WILDCARD("30130603551d11040c300a82082a2e612e74657374"),
    NO_HOST("30090603551d1304023000"),
    RSA(""),
    SHORT_RSA(""),
    P384(""),
    /** PKCS#1 or SEC1. */
    BARE_KEY(""),
    ONE_DAY(""),
    NOT_YET_VALID("");

    private final String extension;

    Trait(String extension) {
      this.extension = extension;
    }
  }

  public static TestCertificate authority(String name) throws GeneralSecurityException {
    return make(name, null, YEAR, Trait.AUTHORITY);
  }

  public static TestCertificate selfSigned(String name) throws GeneralSecurityException {
    return make(name, null, YEAR);
  }

  public TestCertificate signAuthority(String newName) throws GeneralSecurityException {
    return make(newName, this, YEAR, Trait.AUTHORITY);
  }

  public TestCertificate sign(String newName, Trait... traits) throws GeneralSecurityException {
    return make(newName, this, YEAR, traits);
  }

  /**
   * @param left negative for a certificate that has ended
   */
  public TestCertificate sign(String newName, Duration left) throws GeneralSecurityException {
    return make(newName, this, left);
  }

  /** Signs a new certificate for the key of an earlier one. */
  public TestCertificate renew(String newName, TestCertificate earlier)
      throws GeneralSecurityException {
    return make(newName, earlier.keys, this, YEAR, List.of());
  }

  /** Appends a certificate to the chain. */
  public TestCertificate with(TestCertificate issuer) {
    return new TestCertificate(name, keys, pem + issuer.pem, keyPem);
  }

  public void writeTo(Path chain, Path key) throws IOException {
    Files.writeString(chain, pem);
    Files.writeString(key, keyPem);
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
    KeyStore store = KeyStore.getInstance("JKS"); // PKCS12 spends 10,000 hashes on each key
    store.load(null, null);
    store.setKeyEntry("own", keys.getPrivate(), new char[0], chain().toArray(Certificate[]::new));
    KeyManagerFactory own = KeyManagerFactory.getInstance("SunX509");
    own.init(store, new char[0]);
    SSLContext context = SSLContext.getInstance("TLS");
    TrustManager[] trust = {CertificateAuthorities.of(trusted.chain().subList(0, 1)).trust()};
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

  private List<X509Certificate> chain() throws GeneralSecurityException {
    return Pem.certificates(pem.getBytes(US_ASCII));
  }

  private static ByteArrayInputStream stream(String text) {
    return new ByteArrayInputStream(text.getBytes(US_ASCII));
  }

  private static TestCertificate make(
      String name, @Nullable TestCertificate issuer, Duration left, Trait... traits)
      throws GeneralSecurityException {
    List<Trait> has = List.of(traits);
    String type = has.contains(Trait.RSA) || has.contains(Trait.SHORT_RSA) ? "RSA" : "EC";
    KeyPairGenerator generator = KeyPairGenerator.getInstance(type);
    int bits = has.contains(Trait.RSA) ? 2048 : has.contains(Trait.P384) ? 384 : 256;
    generator.initialize(has.contains(Trait.SHORT_RSA) ? 1024 : bits);
    return make(name, generator.generateKeyPair(), issuer, left, has);
  }

  private static TestCertificate make(
      String name, KeyPair keys, @Nullable TestCertificate issuer, Duration left, List<Trait> has)
      throws GeneralSecurityException {
    byte[] extension =
        hex(has.stream().map(trait -> trait.extension).collect(Collectors.joining()));
    if (Collections.disjoint(
        has,
        List.of(
            Trait.AUTHORITY, Trait.OTHER_HOST, Trait.REMOTE_HOST, Trait.WILDCARD, Trait.NO_HOST))) {
      extension = Bytes.concat(extension, IS_FOR_LOOPBACK);
    }
    Duration day = Duration.ofDays(1);
    byte[] dates =
        has.contains(Trait.ONE_DAY)
            ? der(0x30, time(Duration.ZERO), time(day))
            : der(0x30, time(has.contains(Trait.NOT_YET_VALID) ? day : YEAR.negated()), time(left));
    byte[] signed =
        der(
            0x30,
            VERSION_3,
            der(0x02, BigInteger.valueOf(SERIALS.incrementAndGet()).toByteArray()),
            SHA256_WITH_ECDSA,
            new X500Principal("CN=" + (issuer == null ? name : issuer.name)).getEncoded(),
            dates,
            new X500Principal("CN=" + name).getEncoded(),
            keys.getPublic().getEncoded(),
            der(0xa3, der(0x30, extension)));
    Signature signature = Signature.getInstance("SHA256withECDSA");
    signature.initSign((issuer == null ? keys : issuer.keys).getPrivate());
    signature.update(signed);
    byte[] whole = der(0x30, signed, SHA256_WITH_ECDSA, der(0x03, new byte[1], signature.sign()));
    byte[] key = keys.getPrivate().getEncoded();
    int headBytes = has.contains(Trait.RSA) ? 26 : has.contains(Trait.P384) ? 25 : 28;
    return new TestCertificate(
        name,
        keys,
        pem("CERTIFICATE", whole),
        has.contains(Trait.BARE_KEY)
            ? pem(
                keys.getPrivate().getAlgorithm() + " PRIVATE KEY",
                Arrays.copyOfRange(key, headBytes, key.length))
            : pem("PRIVATE KEY", key));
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
