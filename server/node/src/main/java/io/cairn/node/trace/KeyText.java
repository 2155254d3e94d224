package io.cairn.node.trace;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.cairn.api.Printable;
import io.cairn.replication.core.record.Key;
import io.cairn.v1.KeyRange;

/**
 * Shows keys in logs and errors.
 *
 * @param shownBytes the bytes of a key that are shown in clear; negative to mask each key as {@link
 *     Key#toString} does
 */
public record KeyText(int shownBytes) {

  /** The form for error messages, which programs write to their own logs. */
  public static final KeyText MASKED = new KeyText(-1);

  /** Returns a key as one line of text. */
  public String of(ByteString key) {
    if (shownBytes < 0) {
      return '"' + Key.of(key.toByteArray()).toString().replace("\"", "\\\"") + '"';
    }
    return shownBytes == 0 ? "(hidden)" : quoted(key, shownBytes);
  }

  /** Returns words such as {@code all keys with the prefix "orders/"}. */
  public String of(KeyRange range) {
    if (!range.getPrefix().isEmpty()) {
      return "all keys with the prefix " + of(range.getPrefix());
    }
    return "all keys"
        + (range.getStart().isEmpty() ? "" : " from " + of(range.getStart()))
        + (range.getEnd().isEmpty() ? "" : " before " + of(range.getEnd()));
  }

  /** Returns the start of some bytes in clear, as one line of text. */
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
