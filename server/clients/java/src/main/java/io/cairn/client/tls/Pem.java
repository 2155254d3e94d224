package io.cairn.client.tls;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.primitives.Bytes;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPublicKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Reads PEM files. The message of an exception continues a sentence that names the file. */
public final class Pem {
  private static final byte[] VERSION_0 = HexFormat.of().parseHex("020100");
  private static final byte[] RSA_ALGORITHM = HexFormat.of().parseHex("06092a864886f70d0101010500");
  private static final byte[] EC_ALGORITHM = HexFormat.of().parseHex("06072a8648ce3d0201");
  private static final int SEQUENCE = 0x30;
  private static final int OCTET_STRING = 0x04;

  private Pem() {}

  /** Returns at least one certificate. Also reads DER and PKCS#7, as gRPC does. */
  public static List<X509Certificate> certificates(byte[] file) throws GeneralSecurityException {
    List<X509Certificate> all = new ArrayList<>();
    CertificateFactory factory = CertificateFactory.getInstance("X.509");
    for (byte[] block : blocks(file, "CERTIFICATE")) {
      try {
        all.add((X509Certificate) factory.generateCertificate(new ByteArrayInputStream(block)));
      } catch (GeneralSecurityException damaged) {
        throw new GeneralSecurityException("has a damaged certificate", damaged);
      }
    }
    if (all.isEmpty()) {
      try {
        factory
            .generateCertificates(new ByteArrayInputStream(file))
            .forEach(certificate -> all.add((X509Certificate) certificate));
      } catch (GeneralSecurityException noOtherFormat) {
        // reported below
      }
    }
    if (all.isEmpty()) {
      throw new GeneralSecurityException("has no line -----BEGIN CERTIFICATE-----");
    }
    return List.copyOf(all);
  }

  /**
   * Reads the key of a certificate, as PKCS#8, PKCS#1 or SEC1.
   *
   * @param ownerName the certificate's name in a message
   */
  public static PrivateKey key(byte[] file, X509Certificate owner, String ownerName)
      throws GeneralSecurityException {
    String text = text(file);
    if (text.contains("-BEGIN ENCRYPTED") || text.contains("4,ENCRYPTED")) {
      throw new GeneralSecurityException("is encrypted (`openssl pkey` removes the password)");
    }
    List<byte[]> blocks = blocks(file, "PRIVATE KEY");
    if (blocks.isEmpty()) {
      throw new GeneralSecurityException("has no line -----BEGIN PRIVATE KEY-----");
    }
    PublicKey publicKey = owner.getPublicKey();
    if (!List.of("RSA", "EC").contains(publicKey.getAlgorithm())) {
      throw new GeneralSecurityException(
          "must be an RSA or EC key, but " + ownerName + " is for " + publicKey.getAlgorithm());
    }
    for (byte[] encoded : List.of(blocks.getFirst(), asPkcs8(blocks.getFirst(), publicKey))) {
      PrivateKey key = fittingKeyOrNull(encoded, publicKey);
      if (key != null) {
        return key;
      }
    }
    throw new GeneralSecurityException(
        "is not the key of " + ownerName + " (the first in its file; RSA, P-256 or P-384)");
  }

  /** Returns the private key if it belongs to the public key, which a test signature proves. */
  private static @Nullable PrivateKey fittingKeyOrNull(byte[] pkcs8, PublicKey publicKey) {
    String type = publicKey.getAlgorithm();
    try {
      PrivateKey key = KeyFactory.getInstance(type).generatePrivate(new PKCS8EncodedKeySpec(pkcs8));
      Signature signature =
          Signature.getInstance("SHA256with" + (type.equals("EC") ? "ECDSA" : type));
      signature.initSign(key);
      byte[] signed = signature.sign();
      signature.initVerify(publicKey);
      return signature.verify(signed) ? key : null;
    } catch (GeneralSecurityException | RuntimeException unfit) { // damaged numbers cause either
      return null;
    }
  }

  /** PKCS#8 is a PKCS#1 or SEC1 key behind the name of its algorithm, so the JDK can parse it. */
  private static byte[] asPkcs8(byte[] bare, PublicKey publicKey) throws GeneralSecurityException {
    byte[] algorithm = RSA_ALGORITHM;
    if (publicKey instanceof ECPublicKey ec) {
      AlgorithmParameters curve = AlgorithmParameters.getInstance("EC");
      curve.init(ec.getParams());
      try {
        algorithm = Bytes.concat(EC_ALGORITHM, curve.getEncoded());
      } catch (IOException unnamed) {
        throw new GeneralSecurityException("is for an unknown curve", unnamed);
      }
    }
    return der(
        SEQUENCE, Bytes.concat(VERSION_0, der(SEQUENCE, algorithm), der(OCTET_STRING, bare)));
  }

  private static byte[] der(int tag, byte[] body) {
    int size = body.length;
    String head = size < 0x80 ? "%02x%02x" : size < 0x100 ? "%02x81%02x" : "%02x82%04x";
    return Bytes.concat(HexFormat.of().parseHex(head.formatted(tag, size & 0xffff)), body);
  }

  /** Decodes UTF-8, or the UTF-16 that PowerShell writes. */
  static String text(byte[] file) {
    boolean isUtf16 = file.length > 1 && (file[0] & file[1] & 0xfe) == 0xfe;
    return new String(file, isUtf16 ? UTF_16 : UTF_8);
  }

  private static List<byte[]> blocks(byte[] file, String label) throws GeneralSecurityException {
    Matcher block =
        Pattern.compile("-BEGIN [A-Z0-9 ]*" + label + "-+([A-Za-z0-9+/=\\s]*)(-+END )?")
            .matcher(text(file));
    List<byte[]> blocks = new ArrayList<>();
    while (block.find()) {
      if (block.group(2) == null) {
        throw new GeneralSecurityException("has a " + label + " that is cut off or damaged");
      }
      try {
        blocks.add(Base64.getMimeDecoder().decode(block.group(1)));
      } catch (IllegalArgumentException damaged) {
        throw new GeneralSecurityException("has a damaged " + label, damaged);
      }
    }
    return blocks;
  }
}
