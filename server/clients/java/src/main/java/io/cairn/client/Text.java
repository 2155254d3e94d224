package io.cairn.client;

import io.cairn.api.Failure;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;

/** Converts strings to UTF-8 and back. Refuses input that the conversion would corrupt. */
final class Text {

  private static final char REPLACEMENT = '\uFFFD';

  private Text() {}

  /**
   * Returns a string as UTF-8.
   *
   * @param what "key" or "value", for the message
   * @throws InvalidRequestException if the string has half a surrogate pair
   */
  static byte[] encode(String what, String text) {
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (Character.isSurrogate(c)) {
        if (Character.isLowSurrogate(c)
            || i + 1 == text.length()
            || !Character.isLowSurrogate(text.charAt(i + 1))) {
          throw notText(
              "The " + what + " has half a surrogate pair at position " + i + ": it is not text.");
        }
        i++;
      }
    }
    return text.getBytes(StandardCharsets.UTF_8);
  }

  /**
   * Returns UTF-8 bytes as a string.
   *
   * @param what "key" or "value", for the message
   * @throws InvalidRequestException if the bytes are not UTF-8
   */
  static String decode(String what, byte[] bytes) {
    String text = new String(bytes, StandardCharsets.UTF_8);
    if (text.indexOf(REPLACEMENT) < 0) {
      return text;
    }
    try { // the character may be part of the text
      return StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
    } catch (CharacterCodingException e) {
      throw notText("The store holds a " + what + " that is not UTF-8 text: read it as bytes.");
    }
  }

  private static CairnException notText(String message) {
    return CairnException.of(Failure.NOT_TEXT, message);
  }
}
