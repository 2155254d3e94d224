package io.cairn.reliability.sweep;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.client.CloseableIterator;
import io.cairn.client.KeyRange;
import io.cairn.client.KeyValue;
import io.cairn.client.ScanOptions;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * Writes new keys on both sides of the key m, and checks that none that was confirmed is absent.
 */
final class ConfirmedWrites {
  private static final List<String> SIDES = List.of("a", "z");

  /** The size of each confirmed value. */
  private final Map<String, Integer> confirmed = new TreeMap<>();

  private int count;
  private String lastError = "";

  /** Puts pairs of keys at once, so that two shards share the journal. True if all succeed. */
  boolean add(CairnClient client, int pairs, int valueBytes) {
    Map<String, CompletableFuture<Long>> puts = new TreeMap<>();
    for (int i = 0; i < 2 * pairs; i++) {
      String key = SIDES.get(i % 2) + count++;
      puts.put(key, client.async().put(key.getBytes(UTF_8), valueOf(key, valueBytes)));
    }
    puts.forEach((key, put) -> {
      try {
        put.join();
        confirmed.put(key, valueBytes);
      } catch (CompletionException failed) {
        lastError = failed.toString();
      }
    });
    return confirmed.keySet().containsAll(puts.keySet());
  }

  private static byte[] valueOf(String key, int bytes) {
    byte[] value = new byte[bytes];
    new SplittableRandom(key.hashCode()).nextBytes(value);
    return value;
  }

  long bytes() {
    return confirmed.values().stream().mapToLong(Integer::longValue).sum();
  }

  /**
   * Reads all keys. Returns false if the store answers with an error.
   *
   * @throws Finding if it answers, but without an acknowledged write
   */
  boolean areServedBy(CairnClient client) {
    boolean areAll = true;
    for (String side : SIDES) {
      Map<String, byte[]> found = new HashMap<>();
      try (CloseableIterator<KeyValue> rows =
          client.scan(ScanOptions.in(KeyRange.prefix(side.getBytes(UTF_8))))) {
        rows.forEachRemaining(row -> found.put(new String(row.key(), UTF_8), row.value().value()));
      } catch (CairnException failed) {
        lastError = failed.toString();
        areAll = false;
        continue;
      }
      confirmed.forEach((key, bytes) ->
          Finding.unless(
              !key.startsWith(side) || Arrays.equals(found.get(key), valueOf(key, bytes)),
              "the confirmed key " + key + (found.containsKey(key) ? " is wrong" : " is absent")));
    }
    return areAll;
  }

  String lastError() {
    return lastError;
  }
}
