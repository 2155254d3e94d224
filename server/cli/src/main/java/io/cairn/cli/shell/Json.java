package io.cairn.cli.shell;

import com.google.gson.stream.JsonWriter;
import io.cairn.cli.rows.JsonLinesCodec;
import io.cairn.client.ScanEntry;
import io.cairn.client.VersionedValue;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.time.Instant;

/** One JSON object, on one line. */
public final class Json {

  /** Writes the fields of an object. */
  public interface Fields {
    void write(JsonWriter json) throws IOException;
  }

  private Json() {}

  public static String object(Fields fields) {
    StringWriter text = new StringWriter();
    try (JsonWriter json = new JsonWriter(text)) {
      json.beginObject();
      fields.write(json);
      json.endObject();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return text.toString();
  }

  /** Writes a field that is an array of texts or of numbers. */
  public static void array(JsonWriter json, String name, Iterable<?> items) throws IOException {
    json.name(name).beginArray();
    for (Object item : items) {
      if (item instanceof Number number) {
        json.value(number);
      } else {
        json.value(item.toString());
      }
    }
    json.endArray();
  }

  /** Returns a key with its value, version and time of change. */
  public static String entry(byte[] key, VersionedValue value, BytesOption notation) {
    return entry(key, value, 0, notation);
  }

  /**
   * Like {@link #entry(byte[], VersionedValue, BytesOption)}, for an entry that may have waited in
   * a buffer.
   */
  public static String entry(ScanEntry entry, BytesOption notation) {
    return entry(entry.key(), entry.value(), entry.expiresMillis(), notation);
  }

  private static String entry(
      byte[] key, VersionedValue value, long expiresMillis, BytesOption notation) {
    return object(json -> {
      JsonLinesCodec.writeKey(json, "key", key, notation.hasTuples());
      JsonLinesCodec.writeBytes(json, "value", value.value());
      json.name("version").value(value.version());
      JsonLinesCodec.writeExpiry(json, expiresMillis, value.ttlMillis());
      json.name("modified").value(Instant.ofEpochMilli(value.modifiedMillis()).toString());
    });
  }
}
