package io.cairn.cli.rows;

import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.gson.stream.MalformedJsonException;
import java.io.EOFException;
import java.io.IOException;
import java.io.Reader;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Reads JSON that is not one object a line: an array of objects, or indented objects. */
final class JsonStreamRows implements RowReader {

  private static final Pattern STREAM = Pattern.compile("\\s*+(\\[|\\{[ \t]*+[\r\n])");

  private final RowInput text;
  private final int maxRowBytes;
  private final JsonDecoder decoder;
  private final Recorder recorder;
  private final JsonReader json;
  private boolean hasBegun;
  private boolean inArray;
  private long number;

  JsonStreamRows(RowInput text, int maxRowBytes, JsonDecoder decoder) {
    this.text = text;
    this.maxRowBytes = maxRowBytes;
    this.decoder = decoder;
    this.recorder = new Recorder(text);
    this.json = new JsonReader(recorder);
  }

  static boolean isNeededFor(RowInput text) throws IOException {
    if (text.start().isBlank()) {
      text.readWholeStart();
    }
    return STREAM.matcher(text.start()).lookingAt();
  }

  @Override
  public @Nullable Row nextOrNull() throws IOException, BadRowException {
    text.allow(maxRowBytes);
    try {
      JsonToken next = findValue();
      if (next == JsonToken.END_DOCUMENT) {
        return null;
      }
      number++;
      return decodeValue(next);
    } catch (EOFException | MalformedJsonException e) {
      if (String.valueOf(e.getMessage()).startsWith("Nesting limit")) {
        throw new WrongFileException("is nested more than " + json.getNestingLimit() + " deep.");
      }
      throw new WrongFileException("is not valid JSON" + JsonDecoder.placeOf(json) + ".");
    }
  }

  private JsonToken findValue() throws IOException {
    while (true) {
      // Only a lenient reader accepts a second value after the first. At the start it reads ahead.
      json.setStrictness(inArray || !hasBegun ? Strictness.STRICT : Strictness.LENIENT);
      JsonToken next = json.peek();
      hasBegun = true;
      json.setStrictness(Strictness.STRICT);
      if (next == JsonToken.BEGIN_ARRAY && !inArray) {
        json.beginArray();
      } else if (next == JsonToken.END_ARRAY) {
        json.endArray();
      } else {
        return next;
      }
      inArray = !inArray;
    }
  }

  private Row decodeValue(JsonToken first) throws IOException, BadRowException {
    long line = recorder.line;
    recorder.recorded.setLength(0);
    json.skipValue();
    try {
      if (first != JsonToken.BEGIN_OBJECT) {
        throw new BadRowException("not a JSON object");
      }
      return decoder.decode("{" + recorder.recorded, line);
    } catch (BadRowException bad) {
      throw new BadRowException(bad.getMessage() + " (the object begins in line " + line + ")");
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

  /**
   * Keeps the text that the parser reads, because the parser tells neither that nor its position.
   * Each read ends at a brace, so the parser is never ahead when an object begins or ends.
   */
  private static final class Recorder extends Reader {
    private final RowInput in;
    private final char[] buffer = new char[8192];
    private int position;
    private int limit;
    private final StringBuilder recorded = new StringBuilder();
    private long line = 1;

    Recorder(RowInput in) {
      this.in = in;
    }

    @Override
    public int read(char[] target, int offset, int wanted) throws IOException {
      if (position >= limit) {
        position = 0;
        limit = in.read(buffer);
        if (limit < 0) {
          return -1;
        }
      }
      int count = 0;
      for (char c = 0; c != '{' && c != '}' && count < wanted && position < limit; count++) {
        c = buffer[position++];
        target[offset + count] = c;
        line += c == '\n' ? 1 : 0;
      }
      recorded.append(target, offset, count);
      return count;
    }

    @Override
    public void close() {}
  }
}
