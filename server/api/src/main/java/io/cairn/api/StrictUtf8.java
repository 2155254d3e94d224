package io.cairn.api;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Converts keys and values between UTF-8 and strings, where {@link String} would corrupt some. */
public final class StrictUtf8 {
  private static final char REPLACEMENT = '\uFFFD';

  private StrictUtf8() {}

  /** Returns null if the bytes are not UTF-8. */
  public static @Nullable String decodeOrNull(byte[] bytes) {
    String text = new String(bytes, UTF_8);
    return text.indexOf(REPLACEMENT) < 0 || Arrays.equals(text.getBytes(UTF_8), bytes)
        ? text
        : null;
  }

  /** Returns null if the text has half a surrogate pair, which UTF-8 cannot encode. */
  public static byte @Nullable [] encodeOrNull(String text) {
    return indexOfLoneSurrogate(text) < 0 ? text.getBytes(UTF_8) : null;
  }

  /** Returns -1 if all surrogates are in pairs. */
  public static int indexOfLoneSurrogate(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (Character.isSurrogate(text.charAt(i))) {
        if (Character.isBmpCodePoint(text.codePointAt(i))) {
          return i;
        }
        i++;
      }
    }
    return -1;
  }
}
