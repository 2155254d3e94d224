package io.cairn.cli.rows;

import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.gson.stream.JsonWriter;
import io.cairn.api.Printable;
import io.cairn.api.StrictUtf8;
import java.io.IOException;
import java.io.StringWriter;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes the rows of the JSON Lines format, for import and export. There is one object
 * per line: {@code {"key": "a", "value": "b"}}. Bytes that are not well-formed UTF-8 are in {@code
 * key_base64} and {@code value_base64} instead, and a tuple may be in {@code key_tuple}. A key that
 * expires has that time in {@code expires}, and the time that it had left in {@code ttl_millis}. An
 * import ignores {@code ttl_millis} if {@code expires} is present, which stays correct however old
 * the file is.
 */
public final class JsonLinesCodec {

  private JsonLinesCodec() {}

  static Row decode(String text) throws BadRowException {
    return JsonDecoder.readObject(text, JsonLinesCodec::readFields);
  }

  private static Row readFields(JsonReader json) throws IOException, BadRowException {
    byte[] key = null;
    byte[] value = null;
    long ttlMillis = 0;
    long expiresMillis = 0;
    while (json.hasNext()) {
      String name = json.nextName();
      switch (name) {
        case "key", "key_base64", "key_tuple" -> key = readBytes(json, name, "key", key);
        case "value", "value_base64" -> value = readBytes(json, name, "value", value);
        case "ttl_millis" -> ttlMillis = readTtl(json);
        case "expires" -> expiresMillis = readExpiry(json);
        case "version", "modified" -> json.skipValue(); // `scan -o json` prints them
        default ->
            throw new BadRowException(
                "unknown field "
                    + DocumentKeys.quoted(name)
                    + "; a row has \"key\" and \"value\", or else --key FIELD imports whole objects");
      }
    }
    if (key == null || value == null) {
      throw new BadRowException("no \"" + (key == null ? "key" : "value") + "\"");
    }
    return new Row(key, value, expiresMillis, ttlMillis);
  }

  private static long readExpiry(JsonReader json) throws IOException, BadRowException {
    if (json.peek() == JsonToken.NULL) {
      json.nextNull();
      return 0;
    }
    try {
      return Math.max(1, Timestamps.parse(json.nextString()).toEpochMilli());
    } catch (DateTimeException | ArithmeticException | IllegalStateException e) {
      throw new BadRowException(
          "\"expires\" is not a time with its zone, such as \"2026-12-24T17:30:00Z\"");
    }
  }

  private static long readTtl(JsonReader json) throws IOException, BadRowException {
    if (json.peek() == JsonToken.NULL) {
      json.nextNull();
      return 0;
    }
    try {
      long millis = json.nextLong();
      if (millis > 0) {
        return millis;
      }
    } catch (NumberFormatException | IllegalStateException e) {
      // Reported below, like a number that is out of range.
    }
    throw new BadRowException("\"ttl_millis\" is not a whole number above 0");
  }

  private static byte[] readBytes(
      JsonReader json, String name, String what, byte @Nullable [] earlier)
      throws IOException, BadRowException {
    if (earlier != null) {
      throw new BadRowException("two fields give the " + what);
    }
    if (json.peek() != JsonToken.STRING) {
      throw new BadRowException("\"" + name + "\" is not a string; write it in quotes");
    }
    String text = nextString(json);
    if (name.endsWith("_tuple")) {
      return TupleKeys.parse(text).pack();
    }
    if (name.endsWith("_base64")) {
      try {
        return Base64.getDecoder().decode(text);
      } catch (IllegalArgumentException e) {
        throw new BadRowException("\"" + name + "\" is not base64");
      }
    }
    byte[] bytes = StrictUtf8.encodeOrNull(text);
    if (bytes == null) {
      throw new BadRowException("\"" + name + "\" holds half a surrogate pair");
    }
    return bytes;
  }

  static String nextString(JsonReader json) throws IOException {
    // A strict reader gives up the whole input at half a surrogate pair, which is only a bad row.
    json.setStrictness(Strictness.LEGACY_STRICT);
    String text = json.nextString();
    json.setStrictness(Strictness.STRICT);
    return text;
  }

  static String encode(Row row, boolean hasTuples) throws IOException {
    StringWriter line = new StringWriter();
    try (JsonWriter json = new JsonWriter(line)) {
      json.beginObject();
      writeKey(json, "key", row.key(), hasTuples);
      writeBytes(json, "value", row.value());
      writeExpiry(json, row.expiresMillis(), row.ttlMillis());
      json.endObject();
    }
    return Printable.line(line.toString());
  }

  /**
   * Writes nothing for a key that does not expire.
   *
   * @param expiresMillis 0 if the node has told only the time left, which then counts from now
   */
  public static void writeExpiry(JsonWriter json, long expiresMillis, long ttlMillis)
      throws IOException {
    if (ttlMillis != 0) {
      long expires = expiresMillis == 0 ? Row.expiryOf(ttlMillis) : expiresMillis;
      json.name("ttl_millis").value(ttlMillis);
      json.name("expires").value(Instant.ofEpochMilli(expires).toString());
    }
  }

  /**
   * Like {@link #writeBytes}; but if the user has asked for tuples, they get a name of their own.
   */
  public static void writeKey(JsonWriter json, String name, byte[] key, boolean hasTuples)
      throws IOException {
    String tuple = hasTuples ? TupleKeys.textOrNull(key) : null;
    if (tuple != null) {
      json.name(name + "_tuple").value(tuple);
    } else {
      writeBytes(json, name, key);
    }
  }

  /** Writes a field as text, or under its base64 name when the bytes are not valid UTF-8. */
  public static void writeBytes(JsonWriter json, String name, byte[] bytes) throws IOException {
    String text = StrictUtf8.decodeOrNull(bytes);
    if (text != null) {
      json.name(name).value(text);
    } else {
      json.name(name + "_base64").value(Base64.getEncoder().encodeToString(bytes));
    }
  }
}
