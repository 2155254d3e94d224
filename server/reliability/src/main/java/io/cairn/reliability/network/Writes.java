package io.cairn.reliability.network;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.client.CairnClient;
import io.cairn.client.CloseableIterator;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.KeyRange;
import io.cairn.client.KeyValue;
import io.cairn.client.ScanOptions;
import io.cairn.client.Txn;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntPredicate;

/**
 * Writes new keys, and remembers which were confirmed. A value is derived from its key, and cannot
 * be compressed. Thread-safe.
 */
final class Writes {
  private final String name;
  private final AtomicLong lastNumber = new AtomicLong();
  private final Set<String> prefixes = ConcurrentHashMap.newKeySet();
  private final Map<String, Integer> confirmedSizes = new ConcurrentHashMap<>();

  /** The outcome of many puts. */
  record Batch(long confirmed, List<String> failures, double seconds) {}

  /** Creates a ledger of the keys that have this name after their shard's prefix. */
  Writes(String name) {
    this.name = name;
  }

  CompletableFuture<Void> put(CairnClient client, String shard, int bytes) {
    String key = newKey(shard);
    return client
        .async()
        .put(key.getBytes(UTF_8), value(key, bytes))
        .thenRun(() -> confirmedSizes.put(key, bytes));
  }

  /** Adds a put in each of the shards to the transaction, and commits it. */
  void commit(CairnClient client, Txn txn, List<String> shards, int bytes) {
    List<String> keys = shards.stream().map(this::newKey).toList();
    keys.forEach(key -> txn.put(key.getBytes(UTF_8), value(key, bytes)));
    client.txn(txn);
    keys.forEach(key -> confirmedSizes.put(key, bytes));
  }

  /**
   * Puts values into the shards in turn, and waits for all answers.
   *
   * @param continues gets the number of puts that were started
   */
  Batch putMany(
      CairnClient client, List<String> shards, int bytes, int inFlight, IntPredicate continues) {
    Moment start = Moment.now();
    Semaphore room = new Semaphore(inFlight);
    Queue<String> failures = new ConcurrentLinkedQueue<>();
    int started = 0;
    for (; continues.test(started); started++) {
      room.acquireUninterruptibly();
      var unused =
          put(client, shards.get(started % shards.size()), bytes)
              .whenComplete(
                  (done, failure) -> {
                    if (failure != null) {
                      failures.add(String.valueOf(failure.getMessage()));
                    }
                    room.release();
                  });
    }
    room.acquireUninterruptibly(inFlight);
    return new Batch((long) started - failures.size(), List.copyOf(failures), start.ageSeconds());
  }

  private String newKey(String shard) {
    prefixes.add(shard + name);
    return shard + name + lastNumber.incrementAndGet();
  }

  private static byte[] value(String key, int bytes) {
    byte[] value = new byte[bytes];
    new SplittableRandom(key.hashCode()).nextBytes(value);
    return value;
  }

  int count() {
    return confirmedSizes.size();
  }

  long bytesIn(String shard) {
    return confirmedSizes.entrySet().stream()
        .filter(entry -> entry.getKey().startsWith(shard))
        .mapToLong(Map.Entry::getValue)
        .sum();
  }

  /** Returns the confirmed keys that are absent, or have a wrong value. */
  Set<String> lost(CairnClient client) {
    Map<String, Integer> missing = new HashMap<>(confirmedSizes);
    for (String prefix : prefixes) {
      try (CloseableIterator<KeyValue> rows = client.scan(ScanOptions.in(range(prefix)))) {
        while (rows.hasNext()) {
          KeyValue row = rows.next();
          String key = new String(row.key(), UTF_8);
          if (Arrays.equals(row.value().value(), value(key, missing.getOrDefault(key, 0)))) {
            missing.remove(key);
          }
        }
      }
    }
    return missing.keySet();
  }

  void deleteAll(CairnClient client) {
    confirmedSizes.clear();
    prefixes.forEach(prefix -> client.clear(range(prefix), ConsistencyLevel.STRONG));
  }

  private static KeyRange range(String prefix) {
    return KeyRange.prefix(prefix.getBytes(UTF_8));
  }
}
