package io.cairn.cli.rows;

import com.google.common.hash.Hashing;
import io.cairn.api.Printable;
import io.cairn.api.StrictUtf8;
import io.cairn.client.Tuple;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Makes the keys of documents from their key field. A <i>document</i> is a JSON object or a table's
 * row that is imported as a whole. Two documents with one key usually mean that the wrong field was
 * chosen, so the second is a bad row. Only one thread may use it.
 */
final class DocumentKeys {

  /** Bounds the memory of {@link #lines} to about 200 MB. */
  private static final int MAX_REMEMBERED = 2_000_000;

  private final String field;
  private final boolean makesTuples;
  private final Consumer<String> notes;

  /** The line of each key, by a fingerprint, because keys may be long. */
  private final Map<Long, Long> lines = new HashMap<>();

  DocumentKeys(String field, boolean makesTuples, Consumer<String> notes) {
    this.field = field;
    this.makesTuples = makesTuples;
    this.notes = notes;
  }

  String field() {
    return field;
  }

  /** Returns the key of the document in a line, whose key field has this text. */
  byte[] keyOf(String text, boolean isNumber, long line) throws BadRowException {
    if (text.isBlank()) {
      throw badField("is empty");
    }
    byte[] key = StrictUtf8.encodeOrNull(text);
    if (key == null) {
      throw badField("holds half a surrogate pair");
    }
    if (makesTuples) {
      key = (isNumber ? Tuple.of(integer(text)) : Tuple.of(text)).pack();
    }
    long fingerprint = Hashing.farmHashFingerprint64().hashBytes(key).asLong();
    Long earlier = lines.get(fingerprint);
    if (earlier != null) {
      throw badField("repeats " + quoted(text) + " from line " + earlier);
    }
    remember(fingerprint, line);
    return key;
  }

  private long integer(String number) throws BadRowException {
    try {
      return Long.parseLong(number);
    } catch (NumberFormatException _) {
      throw badField("is not an integer of 64 bits, so a tuple cannot hold it");
    }
  }

  private void remember(long fingerprint, long line) {
    if (lines.size() == MAX_REMEMBERED) {
      return;
    }
    lines.put(fingerprint, line);
    if (lines.size() == MAX_REMEMBERED) {
      notes.accept(
          String.format(
              Locale.ROOT,
              "Only the first %,d keys are remembered. If a later key repeats, its last document"
                  + " wins.",
              MAX_REMEMBERED));
    }
  }

  /**
   * @param problem the rest of a sentence about the key field, such as "is null"
   */
  BadRowException badField(String problem) {
    return new BadRowException("the key field " + quoted(field) + " " + problem);
  }

  static String quoted(String text) {
    return "\"" + Printable.line(BadRowException.excerpt(text)) + "\"";
  }
}
