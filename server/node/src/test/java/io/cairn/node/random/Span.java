package io.cairn.node.random;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.cairn.client.KeyRange;

/**
 * A range of keys. Keys and values of a script are texts with one character for each byte, which
 * compare as the store's keys do.
 *
 * @param end empty for none
 * @param isPrefix true for all keys that begin with {@code start}
 */
record Span(String start, String end, boolean isPrefix) {
  static final Span ALL = new Span("", "", false);

  static byte[] bytes(String text) {
    return text.getBytes(ISO_8859_1);
  }

  static String text(byte[] bytes) {
    return new String(bytes, ISO_8859_1);
  }

  boolean contains(String key) {
    return isPrefix
        ? key.startsWith(start)
        : start.compareTo(key) <= 0 && (end.isEmpty() || key.compareTo(end) < 0);
  }

  KeyRange toRange() {
    if (start.isEmpty() && (isPrefix || end.isEmpty())) {
      return KeyRange.all();
    }
    return isPrefix ? KeyRange.prefix(bytes(start)) : KeyRange.between(bytes(start), bytes(end));
  }

  @Override
  public String toString() {
    return isPrefix ? "prefix '" + start + "'" : "from '" + start + "' to '" + end + "'";
  }
}
