package io.cairn.replication.core.record;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Masks a key for logs and error messages, because a key may be a secret such as a session id. The
 * result has the key's first part and a hash of the rest, as in {@code sessions/#9f86d081}.
 */
final class KeyMask {

  /**
   * Matches a prefix that is safe to show: a short word and a separator. An id has digits or
   * capitals, or is longer.
   */
  private static final Pattern FIRST_PART = Pattern.compile("[A-Za-z][a-z_-]{0,15}[/:]");

  /** A remainder this short is not hashed, because its hash could be reversed by brute force. */
  private static final int MAX_CLEAR_BYTES = 3;

  private static final int HASH_BYTES = 4;

  private KeyMask() {}

  static String of(Key key) {
    Matcher first =
        FIRST_PART.matcher(
            new String(key.array(), key.position(), key.length(), StandardCharsets.ISO_8859_1));
    String shown = first.lookingAt() ? first.group() : "";
    Key rest = new Key(key.array(), key.position() + shown.length(), key.length() - shown.length());
    return shown + (rest.length() <= MAX_CLEAR_BYTES ? rest.toEscapedText() : "#" + hash(rest));
  }

  private static String hash(Key rest) {
    try {
      byte[] hash = MessageDigest.getInstance("SHA-256").digest(rest.toByteArray());
      return HexFormat.of().formatHex(hash, 0, HASH_BYTES);
    } catch (NoSuchAlgorithmException impossible) {
      throw new IllegalStateException("every JDK has SHA-256", impossible);
    }
  }
}
