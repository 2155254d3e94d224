package io.cairn.client;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A type of key in the text API, which turns the results of the byte API into maps of text. */
record TextKeys<K>(Codec<K> codec) {

  static final TextKeys<String> TEXT =
      new TextKeys<>(
          Codec.of(key -> RowText.encode("key", key), key -> RowText.decode("key", key)));

  static final TextKeys<Tuple> TUPLES = new TextKeys<>(Codec.TUPLE);

  static @Nullable String valueOrNull(byte @Nullable [] value) {
    return value == null ? null : RowText.decode("value", value);
  }

  Map.Entry<K, String> decode(Map.Entry<byte[], byte[]> row) {
    return Map.entry(codec.decode(row.getKey()), RowText.decode("value", row.getValue()));
  }

  /** Returns the rows in their order, and closes the stream. */
  SequencedMap<K, String> collect(Stream<Map.Entry<byte[], byte[]>> rows) {
    SequencedMap<K, String> entries = new LinkedHashMap<>();
    try (rows) {
      rows.map(this::decode).forEachOrdered(entry -> entries.put(entry.getKey(), entry.getValue()));
    }
    return entries;
  }

  /**
   * Returns those of the keys that exist with their values, in the order given.
   *
   * @param read returns the value of each key, or null
   */
  SequencedMap<K, String> multiGet(
      Collection<K> keys, Function<List<byte[]>, List<byte @Nullable []>> read) {
    List<K> asked = List.copyOf(keys);
    List<byte @Nullable []> values = read.apply(asked.stream().map(codec::encode).toList());
    SequencedMap<K, String> found = new LinkedHashMap<>();
    for (int i = 0; i < asked.size(); i++) {
      String value = valueOrNull(values.get(i));
      if (value != null) {
        found.put(asked.get(i), value);
      }
    }
    return found;
  }
}
