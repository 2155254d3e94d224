package io.cairn.replication.core;

import io.cairn.replication.core.record.Key;
import java.nio.charset.StandardCharsets;

/** Converts between text and the keys and values of tests. */
public final class Utf8 {
  private Utf8() {}

  public static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  public static Key key(String text) {
    return Key.of(bytes(text));
  }

  public static String text(byte[] bytes) {
    return new String(bytes, StandardCharsets.UTF_8);
  }
}
