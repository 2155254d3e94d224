package io.cairn.cli.ui;

import com.google.gson.stream.JsonWriter;
import io.cairn.api.Positions;
import io.cairn.cli.rows.BadRowException;
import io.cairn.cli.rows.Notation;
import io.cairn.cli.rows.TupleKeys;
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
import java.util.function.UnaryOperator;

/**
 * Reads keys and values as JSON for the web page of {@code cairn ui}. They look as in a terminal's
 * {@code cairn scan}, and long values are truncated. The page refers to a key by its id, which is
 * the key in Base64.
 */
record KeyBrowser(CairnClient client) {
  static final int PAGE_KEYS = 20;

  private static final int LISTED_BYTES = 256;
  private static final int OPENED_BYTES = 64 * 1024;

  /**
   * Returns one page of the keys that the user may read.
   *
   * @param query may have a {@code prefix} and the keys {@code from} and {@code before}, written as
   *     the page shows keys; and the id {@code after} which the page begins, or else the id {@code
   *     upTo} which it reaches, exclusively
   */
  String list(Map<String, String> query) {
    String prefix = query.getOrDefault("prefix", "");
    Range wanted = rangeOf(prefix, query);
    List<Range> parts = wanted.isEmpty() ? List.of() : readableParts(wanted);
    byte[] upTo = key(query, "upTo");
    byte[] after = key(query, "after");
    boolean isBackwards = upTo.length > 0;
    List<KeyValue> found =
        isBackwards
            ? scan(parts.reversed(), part -> part.reversed().after(upTo))
            : scan(parts, part -> part.after(after));
    boolean goesOn = found.size() > PAGE_KEYS;
    List<KeyValue> page = goesOn ? found.subList(0, PAGE_KEYS) : found;
    return Json.object(json -> {
      json.name("entries").beginArray();
      for (KeyValue entry : isBackwards ? page.reversed() : page) {
        json.beginObject();
        write(json, entry.key(), entry.value(), LISTED_BYTES);
        json.endObject();
      }
      json.endArray();
      json.name("more").value(isBackwards || goesOn);
      json.name("hasPrevious").value(isBackwards ? goesOn : after.length > 0);
      json.name("isNarrowed").value(!wanted.isEmpty() && !parts.equals(List.of(wanted)));
      if (TupleKeys.isMeant(prefix) && !TupleKeys.isTuple(prefix)) {
        json.name("hint")
            .value("The prefix was read as text. A tuple looks like (\"user\", 7, 0x00ff).");
      }
    });
  }

  private static Range rangeOf(String prefix, Map<String, String> query) {
    byte[] start = parse(prefix);
    byte[] end = TupleKeys.endOfPrefix(start, TupleKeys.isTuple(prefix));
    Key from = Key.of(parse(query.getOrDefault("from", "")));
    Key before = Key.of(parse(query.getOrDefault("before", "")));
    return new Range(Key.of(start), Key.of(end)).and(new Range(from, before));
  }

  /** Returns the entries of a page, and one more if there is one. */
  private List<KeyValue> scan(List<Range> parts, UnaryOperator<ScanOptions> direction) {
    List<KeyValue> entries = new ArrayList<>();
    for (int i = 0; i < parts.size() && entries.size() <= PAGE_KEYS; i++) {
      Range part = parts.get(i);
      ScanOptions scan =
          ScanOptions.in(KeyRange.between(part.start().toByteArray(), part.end().toByteArray()))
              .limit(PAGE_KEYS + 1 - entries.size());
      try (CloseableIterator<KeyValue> found = client.scan(direction.apply(scan))) {
        found.forEachRemaining(entries::add);
      }
    }
    return entries;
  }

  /**
   * Returns the parts of a range that the user may read, because a node refuses a scan that reaches
   * beyond the user's permissions.
   */
  private List<Range> readableParts(Range wanted) {
    DescribeResponse cluster = client.describe();
    if (!cluster.hasReadable()) {
      return List.of(wanted);
    }
    List<Range> parts = new ArrayList<>();
    for (var right : cluster.getReadable().getRangesList()) {
      Range part = Positions.range(right.getStart(), right.getEnd()).and(wanted);
      if (!part.isEmpty()) {
        parts.add(part);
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
    json.name("key").value(TupleKeys.forPeople(key));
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

  private static byte[] parse(String text) {
    try {
      return TupleKeys.isTuple(text)
          ? TupleKeys.parse(text).pack()
          : Notation.ESCAPED.read(text.getBytes(StandardCharsets.UTF_8));
    } catch (BadRowException e) {
      throw new IllegalArgumentException("This is no key: " + e.getMessage() + ".", e);
    }
  }

  private static byte[] key(Map<String, String> query, String name) {
    try {
      return Base64.getUrlDecoder().decode(query.getOrDefault(name, ""));
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "The address is damaged. Remove its end, from the # on.", e);
    }
  }
}
