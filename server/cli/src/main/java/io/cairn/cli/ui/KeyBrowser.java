package io.cairn.cli.ui;

import com.google.gson.stream.JsonWriter;
import io.cairn.api.KeyRanges;
import io.cairn.api.Positions;
import io.cairn.cli.rows.BadRowException;
import io.cairn.cli.rows.Notation;
import io.cairn.cli.shell.Json;
import io.cairn.client.CairnClient;
import io.cairn.client.CloseableIterator;
import io.cairn.client.KeyRange;
import io.cairn.client.KeyValue;
import io.cairn.client.ScanOptions;
import io.cairn.client.VersionedValue;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection.Range;
import io.cairn.v1.DescribeResponse;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;

/**
 * Reads keys and values as JSON for the web page of {@code cairn ui}. They are escaped as by {@code
 * cairn scan}, and long ones are truncated. The page therefore refers to a key by its id, which is
 * the whole key in Base64.
 */
record KeyBrowser(CairnClient client) {
  static final int PAGE_KEYS = 20;

  private static final int LISTED_BYTES = 256;
  private static final int OPENED_BYTES = 64 * 1024;

  /**
   * Returns one page of the keys that the user may read.
   *
   * @param query may have an escaped {@code prefix} or else the keys {@code from} and {@code
   *     before}, and the id {@code after} which the page begins
   */
  String list(Map<String, String> query) {
    byte[] prefix = unescape(query.getOrDefault("prefix", ""));
    byte[] start = prefix.length > 0 ? prefix : unescape(query.getOrDefault("from", ""));
    byte[] end =
        prefix.length > 0
            ? KeyRanges.endOfPrefix(prefix)
            : unescape(query.getOrDefault("before", ""));
    byte[] after = key(query, "after");
    List<KeyRange> parts = readableParts(start, end);
    List<KeyValue> entries = new ArrayList<>();
    for (int i = 0; i < parts.size() && entries.size() <= PAGE_KEYS; i++) {
      ScanOptions scan =
          ScanOptions.in(parts.get(i)).after(after).limit(PAGE_KEYS + 1 - entries.size());
      try (CloseableIterator<KeyValue> found = client.scan(scan)) {
        found.forEachRemaining(entries::add);
      }
    }
    return Json.object(json -> {
      json.name("entries").beginArray();
      for (KeyValue entry : entries.subList(0, Math.min(PAGE_KEYS, entries.size()))) {
        json.beginObject();
        write(json, entry.key(), entry.value(), LISTED_BYTES);
        json.endObject();
      }
      json.endArray();
      json.name("more").value(entries.size() > PAGE_KEYS);
      json.name("isNarrowed").value(!parts.equals(List.of(KeyRange.between(start, end))));
    });
  }

  /**
   * Returns the parts of a range that the user may read, because a node refuses a scan that reaches
   * beyond the user's permissions.
   */
  private List<KeyRange> readableParts(byte[] start, byte[] end) {
    DescribeResponse cluster = client.describe();
    if (!cluster.hasReadable()) {
      return List.of(KeyRange.between(start, end));
    }
    Range wanted = new Range(Key.of(start), Key.of(end));
    List<KeyRange> parts = new ArrayList<>();
    for (var right : cluster.getReadable().getRangesList()) {
      Range part = Positions.range(right.getStart(), right.getEnd()).and(wanted);
      if (!part.isEmpty()) {
        parts.add(KeyRange.between(part.start().toByteArray(), part.end().toByteArray()));
      }
    }
    return List.copyOf(parts);
  }

  /** Returns the entry with the {@code id} of the query; an empty object if there is none. */
  String value(Map<String, String> query) {
    byte[] key = key(query, "id");
    VersionedValue value = client.get(key);
    return value == null ? "{}" : Json.object(json -> write(json, key, value, OPENED_BYTES));
  }

  private static void write(JsonWriter json, byte[] key, VersionedValue value, int mostBytes)
      throws IOException {
    json.name("id").value(Base64.getUrlEncoder().withoutPadding().encodeToString(key));
    json.name("key").value(escape(key, mostBytes));
    json.name("keyIsCut").value(key.length > mostBytes);
    json.name("value").value(escape(value.value(), mostBytes));
    json.name("valueIsCut").value(value.value().length > mostBytes);
    json.name("bytes").value(value.value().length);
    json.name("version").value(Long.toUnsignedString(value.version())); // too large for JavaScript
    json.name("modifiedMillis").value(value.modifiedMillis());
    json.name("ttlMillis").value(value.ttlMillis());
  }

  private static String escape(byte[] bytes, int mostBytes) {
    int end = Math.min(bytes.length, mostBytes);
    // A cut inside a character would make all of the text look binary.
    while (end < bytes.length && end > mostBytes - 3 && (bytes[end] & 0xc0) == 0x80) {
      end--;
    }
    return Notation.ESCAPED.text(Arrays.copyOf(bytes, end));
  }

  private static byte[] unescape(String text) {
    try {
      return Notation.ESCAPED.read(text.getBytes(StandardCharsets.UTF_8));
    } catch (BadRowException e) {
      throw new IllegalArgumentException("This is no key: " + e.getMessage() + ".", e);
    }
  }

  private static byte[] key(Map<String, String> query, String name) {
    return Base64.getUrlDecoder().decode(query.getOrDefault(name, ""));
  }
}
