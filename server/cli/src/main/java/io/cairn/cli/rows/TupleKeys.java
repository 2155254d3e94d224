package io.cairn.cli.rows;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.primitives.Bytes;
import io.cairn.api.KeyRanges;
import io.cairn.client.Tuple;
import org.jspecify.annotations.Nullable;

/**
 * Writes and reads keys among which some are tuples, such as {@code ("user", 7)}. Text may look
 * like that too, so its opening parenthesis is then escaped.
 */
public final class TupleKeys {
  private static final String ESCAPED_PARENTHESIS = "\\x28";

  private TupleKeys() {}

  /** Returns the text of a key that is a tuple; else null. */
  static @Nullable String textOrNull(byte[] key) {
    Tuple tuple = key.length == 0 ? null : Tuple.unpackOrNull(key);
    return tuple == null ? null : tuple.toString();
  }

  /**
   * Returns a key as {@link #read} takes it: only a tuple begins with a parenthesis.
   *
   * @param others the notation of keys that are not tuples; not {@link Notation#PLAIN}
   */
  public static String write(byte[] key, Notation others) {
    String tuple = textOrNull(key);
    return tuple != null ? tuple : unlikeTuple(others.text(key));
  }

  static String unlikeTuple(String escaped) {
    return isMeant(escaped) ? ESCAPED_PARENTHESIS + escaped.substring(1) : escaped;
  }

  /** True if a text is to be read as a tuple, given that the user has asked for tuples. */
  public static boolean isMeant(String text) {
    return text.startsWith("(");
  }

  /** Returns the key of a tuple's text, or of any other text in a notation. */
  public static byte[] read(String text, Notation others) throws BadRowException {
    return isMeant(text) ? parse(text).pack() : others.read(text.getBytes(UTF_8));
  }

  /** Returns the first key after all keys with a prefix. A tuple matches whole parts only. */
  public static byte[] endOfPrefix(byte[] prefix, boolean isTuple) {
    return isTuple ? Bytes.concat(prefix, new byte[] {(byte) 0xff}) : KeyRanges.endOfPrefix(prefix);
  }

  public static Tuple parse(String text) throws BadRowException {
    Tuple tuple;
    try {
      tuple = Tuple.parse(text);
    } catch (IllegalArgumentException e) {
      throw new BadRowException(String.valueOf(e.getMessage()).replaceAll("^That is |\\.$", ""));
    }
    if (tuple.size() == 0) {
      throw new BadRowException("a tuple needs at least one part");
    }
    return tuple;
  }

  /**
   * Returns a key for a person who has not asked for tuples. Unlike {@link #write}, this leaves
   * text such as {@code (draft)} alone, which nobody can take for a tuple.
   */
  public static String forPeople(byte[] key) {
    String tuple = textOrNull(key);
    if (tuple != null) {
      return tuple;
    }
    String text = Notation.ESCAPED.text(key);
    return isTuple(text) ? unlikeTuple(text) : text;
  }

  /** True if a text is a whole and valid tuple. */
  public static boolean isTuple(String text) {
    try {
      return isMeant(text) && parse(text).size() > 0;
    } catch (BadRowException _) {
      return false;
    }
  }
}
