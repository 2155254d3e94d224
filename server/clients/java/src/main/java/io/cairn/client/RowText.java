package io.cairn.client;

import io.cairn.api.Failure;
import io.cairn.api.StrictUtf8;

/** {@link StrictUtf8} with the client's exceptions. */
final class RowText {

  private RowText() {}

  /**
   * Returns a string as UTF-8.
   *
   * @param what "key" or "value", for the message
   * @throws InvalidRequestException if the string has half a surrogate pair
   */
  static byte[] encode(String what, String text) {
    byte[] bytes = StrictUtf8.encodeOrNull(text);
    if (bytes == null) {
      throw notText(
          "The %s has half a surrogate pair at position %s: it is not text."
              .formatted(what, StrictUtf8.indexOfLoneSurrogate(text)));
    }
    return bytes;
  }

  /**
   * Returns UTF-8 bytes as a string.
   *
   * @param what "key" or "value", for the message
   * @throws InvalidRequestException if the bytes are not UTF-8
   */
  static String decode(String what, byte[] bytes) {
    String text = StrictUtf8.decodeOrNull(bytes);
    if (text == null) {
      throw notText("The store holds a " + what + " that is not UTF-8 text: read it as bytes.");
    }
    return text;
  }

  private static CairnException notText(String message) {
    return CairnException.of(Failure.NOT_TEXT, message);
  }
}
