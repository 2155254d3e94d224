package io.cairn.node.tls;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.ByteArrayInputStream;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads PEM files. The message of an exception continues a sentence that names the file. */
final class Pem {

  private Pem() {}

  static List<X509Certificate> certificates(byte[] file) throws GeneralSecurityException {
    List<X509Certificate> all = new ArrayList<>();
    CertificateFactory factory = CertificateFactory.getInstance("X.509");
    for (byte[] block : blocks(file, "CERTIFICATE")) {
      try {
        all.add((X509Certificate) factory.generateCertificate(new ByteArrayInputStream(block)));
      } catch (GeneralSecurityException damaged) {
        throw new GeneralSecurityException("has a damaged certificate", damaged);
      }
    }
    return List.copyOf(all);
  }

  /** Reads the key of a certificate, and signs with it to prove that the two belong together. */
  static PrivateKey key(byte[] file, X509Certificate owner) throws GeneralSecurityException {
    byte[] block = blocks(file, "PRIVATE KEY").get(0);
    String type = owner.getPublicKey().getAlgorithm();
    try {
      PrivateKey key = KeyFactory.getInstance(type).generatePrivate(new PKCS8EncodedKeySpec(block));
      Signature signature =
          Signature.getInstance("SHA256with" + (type.equals("EC") ? "ECDSA" : type));
      signature.initSign(key);
      byte[] signed = signature.sign();
      signature.initVerify(owner.getPublicKey());
      if (signature.verify(signed)) {
        return key;
      }
    } catch (GeneralSecurityException unfit) {
      throw new GeneralSecurityException(
          "is not the key of tls.certificate, as RSA or EC in PKCS#8 without a password"
              + " (`openssl pkcs8 -topk8 -nocrypt` converts a key)",
          unfit);
    }
    throw new GeneralSecurityException("is not the key of tls.certificate");
  }

  private static List<byte[]> blocks(byte[] file, String label) throws GeneralSecurityException {
    Matcher block =
        Pattern.compile("-BEGIN [A-Z0-9 ]*" + label + "-+([A-Za-z0-9+/=\\s]*)(-+END )?")
            .matcher(new String(file, ISO_8859_1));
    List<byte[]> blocks = new ArrayList<>();
    while (block.find()) {
      if (block.group(2) == null) {
        throw new GeneralSecurityException("has a " + label + " that is cut off or encrypted");
      }
      try {
        blocks.add(Base64.getMimeDecoder().decode(block.group(1)));
      } catch (IllegalArgumentException damaged) {
        throw new GeneralSecurityException("has a damaged " + label, damaged);
      }
    }
    if (blocks.isEmpty()) {
      throw new GeneralSecurityException("has no line -----BEGIN " + label + "-----");
    }
    return blocks;
  }
}
