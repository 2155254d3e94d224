package io.cairn.reliability;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.client.CairnClient;
import io.cairn.client.CloseableIterator;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.KeyRange;
import io.cairn.client.KeyValue;
import io.cairn.client.ScanOptions;
import io.cairn.client.VersionedValue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Keys that are written only once and sort after all other keys. A shard with only these keys is
 * idle, so it gets merged. The keys must survive that unchanged.
 */
final class ColdKeys {
  static final String PREFIX = "~";
  private static final int KEYS = 100;

  private final CairnClient client;
  private final Map<String, Long> versions = new TreeMap<>();

  ColdKeys(CairnClient client) {
    this.client = client;
  }

  static String any(Random random) {
    return PREFIX + random.nextInt(KEYS);
  }

  void write() {
    for (int i = 0; i < KEYS; i++) {
      byte[] key = (PREFIX + i).getBytes(UTF_8);
      versions.put(PREFIX + i, client.put(key, key));
    }
  }

  /** Returns a sentence for each key that a restored copy lacks. Its versions are new. */
  List<String> lackingIn(CairnClient copy) {
    List<byte[]> keys = versions.keySet().stream().map(key -> key.getBytes(UTF_8)).toList();
    List<@Nullable VersionedValue> found = copy.multiGet(keys);
    List<String> lacking = new ArrayList<>();
    for (int i = 0; i < keys.size(); i++) {
      VersionedValue value = found.get(i);
      if (value == null || !Arrays.equals(value.value(), keys.get(i))) {
        lacking.add(new String(keys.get(i), UTF_8) + " is lost or has changed");
      }
    }
    return lacking;
  }

  /** Returns a sentence for each key that is gone, or has another value or version. */
  List<String> lost() {
    Map<String, Long> missing = new TreeMap<>(versions);
    ScanOptions all =
        ScanOptions.in(KeyRange.prefix(PREFIX.getBytes(UTF_8))).at(ConsistencyLevel.STRONG);
    try (CloseableIterator<KeyValue> found = client.scan(all)) {
      found.forEachRemaining(
          entry -> {
            if (Arrays.equals(entry.key(), entry.value().value())) {
              missing.remove(entry.value().text(), entry.value().version());
            }
          });
    }
    return missing.keySet().stream().map(key -> key + " is lost or has changed").toList();
  }
}
