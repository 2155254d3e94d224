package io.cairn.node.trace;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.cairn.api.Printable;

/** Shows keys in logs and errors. */
public final class KeyText {

  private KeyText() {}

  /** Returns the start of a key as one line of text. */
  public static String quoted(ByteString key, int maxBytes) {
    int end = Math.min(key.size(), maxBytes);
    if (key.isValidUtf8()) {
      while (end < key.size() && (key.byteAt(end) & 0xc0) == 0x80) {
        end--; // half a character would turn the whole text into escapes
      }
    }
    ByteString shown = key.substring(0, end);
    String text =
        shown.isValidUtf8()
            ? Printable.line(TextFormat.escapeDoubleQuotesAndBackslashes(shown.toStringUtf8()))
            : TextFormat.escapeBytes(shown);
    return '"' + text + (shown.size() < key.size() ? "\"..." : "\"");
  }
}
