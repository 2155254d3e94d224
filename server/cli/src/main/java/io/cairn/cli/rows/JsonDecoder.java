package io.cairn.cli.rows;

import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import java.io.EOFException;
import java.io.IOException;
import java.io.StringReader;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Turns one JSON object of a file into a row. */
interface JsonDecoder {
  Pattern PLACE = Pattern.compile(" at line \\d+ column \\d+");

  /**
   * @param text the object, as the file has it
   * @param line where it begins
   */
  Row decode(String text, long line) throws BadRowException;

  /** Reads all fields of an object. */
  interface Fields<T> {
    T read(JsonReader json) throws IOException, BadRowException;
  }

  /** Reads a text that must be exactly one object. */
  static <T> T readObject(String text, Fields<T> fields) throws BadRowException {
    JsonReader json = new JsonReader(new StringReader(text));
    json.setStrictness(Strictness.STRICT);
    try {
      if (json.peek() != JsonToken.BEGIN_OBJECT) {
        throw new BadRowException("not a JSON object");
      }
      json.beginObject();
      T result = fields.read(json);
      json.endObject();
      var _ = json.peek(); // throws if more follows
      return result;
    } catch (EOFException e) {
      throw new BadRowException("the JSON object does not end");
    } catch (IOException e) {
      throw new BadRowException(
          "not a JSON object: it is malformed"
              + placeOf(json).replace("line 1 ", "")
              + "; JSON has no NaN, comments or trailing commas");
    }
  }

  /** Returns where a parser is, as " at line 1 column 7". It tells that only in its description. */
  static String placeOf(JsonReader json) {
    Matcher place = PLACE.matcher(json.toString());
    return place.find() ? place.group() : "";
  }
}
