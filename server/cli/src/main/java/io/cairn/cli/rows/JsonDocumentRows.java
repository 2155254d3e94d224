package io.cairn.cli.rows;

import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.gson.stream.MalformedJsonException;
import java.io.EOFException;
import java.io.IOException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Reads JSON that is not one object a line: an array of objects, or indented objects. */
final class JsonDocumentRows implements RowReader {

  private static final Pattern DOCUMENT = Pattern.compile("\\s*+(\\[|\\{[ \t]*+[\r\n])");
  private static final Pattern PLACE = Pattern.compile(" at line \\d+ column \\d+");

  private final RowInput text;
  private final int maxRowBytes;
  private final JsonReader json;
  private boolean inArray;
  private long number;

  JsonDocumentRows(RowInput text, int maxRowBytes) {
    this.text = text;
    this.maxRowBytes = maxRowBytes;
    this.json = new JsonReader(text);
  }

  static boolean isDocument(RowInput text) throws IOException {
    if (text.start().isBlank()) {
      text.readWholeStart();
    }
    return DOCUMENT.matcher(text.start()).lookingAt();
  }

  @Override
  public @Nullable Row nextOrNull() throws IOException, BadRowException {
    text.allow(maxRowBytes);
    try {
      if (!findObject()) {
        return null;
      }
      number++;
      return JsonLinesCodec.readObject(json);
    } catch (EOFException | MalformedJsonException e) {
      if (String.valueOf(e.getMessage()).startsWith("Nesting limit")) {
        throw new WrongFileException("is nested more than " + json.getNestingLimit() + " deep.");
      }
      Matcher place = PLACE.matcher(json.toString());
      throw new WrongFileException("is not valid JSON" + (place.find() ? place.group() : "") + ".");
    }
  }

  private boolean findObject() throws IOException {
    while (true) {
      // Only a lenient reader accepts a second value after the first.
      json.setStrictness(inArray ? Strictness.STRICT : Strictness.LENIENT);
      JsonToken next = json.peek();
      json.setStrictness(Strictness.STRICT);
      if (next == JsonToken.BEGIN_ARRAY && !inArray) {
        json.beginArray();
      } else if (next == JsonToken.END_ARRAY) {
        json.endArray();
      } else {
        return next != JsonToken.END_DOCUMENT;
      }
      inArray = !inArray;
    }
  }

  @Override
  public long number() {
    return number;
  }

  @Override
  public String unit() {
    return "object";
  }
}
