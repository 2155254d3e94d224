package io.cairn.api;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.grpc.ChannelCredentials;
import io.grpc.Metadata;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.HexFormat;
import java.util.regex.Pattern;

/**
 * Creates, hashes and sends the tokens that authenticate users. Internal: for Cairn's own modules
 * only.
 */
public final class Tokens {
  public static final Metadata.Key<String> HEADER =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

  /** The header in which a node names the caller of a call that it forwards. */
  public static final Metadata.Key<String> PRINCIPAL =
      Metadata.Key.of("cairn-principal", Metadata.ASCII_STRING_MARSHALLER);

  /** The start of the value of {@link #HEADER}. */
  public static final String SCHEME = "Bearer ";

  /** The start of a hash in the access file. */
  public static final String HASH = "sha256:";

  /** The syntax of RFC 6750. */
  private static final Pattern TOKEN = Pattern.compile("[A-Za-z0-9._~+/=-]{1,1024}");

  private Tokens() {}

  /** Returns a new token. It has 256 random bits, so its hash needs no salt. */
  public static String create() {
    byte[] random = new byte[32];
    new SecureRandom().nextBytes(random);
    return "cairn_" + Base64.getUrlEncoder().withoutPadding().encodeToString(random);
  }

  /** Returns the token's entry in the access file. */
  public static String hash(String token) {
    try {
      byte[] hash = MessageDigest.getInstance("SHA-256").digest(token.getBytes(US_ASCII));
      return HASH + HexFormat.of().formatHex(hash);
    } catch (NoSuchAlgorithmException everyJavaHasIt) {
      throw new IllegalStateException(everyJavaHasIt);
    }
  }

  /**
   * Returns credentials that also send the token with each call; without TLS, only to loopback.
   *
   * @param token may have white space around it, as the contents of a file do
   * @throws IllegalArgumentException if this is no token; the message does not quote it
   */
  public static ChannelCredentials add(ChannelCredentials credentials, String token) {
    String value = header(token);
    return new TokenCredentials(_ -> value, false).addTo(credentials);
  }

  /** Returns the value of {@link #HEADER} for a token. Checks it as {@link #add} does. */
  public static String header(String token) {
    String bare = token.replace("\ufeff", "").strip();
    if (!TOKEN.matcher(bare).matches()) {
      throw new IllegalArgumentException(
          bare.startsWith(HASH)
              ? "This is the hash of a token, which belongs in the access file. Give the token."
              : "A token is one word of letters, digits, - and _, as `cairn token new` makes it.");
    }
    return SCHEME + bare;
  }
}
