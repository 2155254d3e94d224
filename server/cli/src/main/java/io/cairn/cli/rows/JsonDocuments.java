package io.cairn.cli.rows;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.stream.JsonReader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Takes JSON objects as values. The value is the file's own text, so no number is rounded and no
 * escape is rewritten. Only an object of several lines loses the space between its tokens.
 */
record JsonDocuments(DocumentKeys keys) implements JsonDecoder {

  private static final Pattern STRING_OR_SPACE =
      Pattern.compile("(\"[^\"\\\\]*+(?:\\\\.[^\"\\\\]*+)*+\")|[ \t\r\n]++");

  /** A message lists this many of an object's fields. */
  private static final int LISTED_FIELDS = 10;

  private record KeyField(String text, boolean isNumber) {}

  @Override
  public Row decode(String text, long line) throws BadRowException {
    KeyField key = JsonDecoder.readObject(text, this::readKeyField);
    boolean isIndented = text.indexOf('\n') >= 0 || text.indexOf('\r') >= 0;
    String value = isIndented ? STRING_OR_SPACE.matcher(text).replaceAll("$1") : text.strip();
    return new Row(keys.keyOf(key.text, key.isNumber, line), value.getBytes(UTF_8));
  }

  private KeyField readKeyField(JsonReader json) throws IOException, BadRowException {
    KeyField key = null;
    List<String> others = new ArrayList<>();
    while (json.hasNext()) {
      String name = json.nextName();
      if (!name.equals(keys.field())) {
        json.skipValue();
        if (others.size() < LISTED_FIELDS) {
          others.add(name);
        }
      } else if (key == null) {
        key = readKey(json);
      } else {
        throw keys.badField("occurs twice in the object");
      }
    }
    if (key == null) {
      throw keys.badField(
          "is missing; --key names a top-level field, and the object has "
              + (others.isEmpty()
                  ? "none"
                  : String.join(", ", others.stream().map(DocumentKeys::quoted).toList())));
    }
    return key;
  }

  private KeyField readKey(JsonReader json) throws IOException, BadRowException {
    return switch (json.peek()) {
      case STRING -> new KeyField(JsonLinesCodec.nextString(json), false);
      case NUMBER -> new KeyField(json.nextString(), true);
      case NULL -> throw keys.badField("is null");
      case BOOLEAN -> throw noKey("true or false");
      case BEGIN_ARRAY -> throw noKey("an array");
      default -> throw noKey("a nested object");
    };
  }

  private BadRowException noKey(String what) {
    return keys.badField("is " + what + ", but a key is a string or a number");
  }
}
