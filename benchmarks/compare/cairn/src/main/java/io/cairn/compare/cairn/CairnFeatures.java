package io.cairn.compare.cairn;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.cairn.client.Bounds;
import io.cairn.client.CairnClient;
import io.cairn.client.CloseableIterator;
import io.cairn.client.KeyRange;
import io.cairn.client.KeyValue;
import io.cairn.client.Lock;
import io.cairn.client.ScanOptions;
import io.cairn.client.VersionedValue;
import io.cairn.client.Watch;
import io.cairn.client.WatchOptions;
import io.cairn.compare.client.Contention;
import io.cairn.compare.client.Entries;
import io.cairn.compare.client.Entry;
import io.cairn.compare.client.Feature;
import io.cairn.compare.client.Watchers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The features of Cairn's blocking client. */
final class CairnFeatures {
  private static final Duration LOCK_TTL = Duration.ofSeconds(10);

  private final CairnClient client;
  private final Supplier<CairnClient> connect;
  private final List<CairnClient> competitors = new ArrayList<>();

  CairnFeatures(CairnClient client, Supplier<CairnClient> connect) {
    this.client = client;
    this.connect = connect;
  }

  Feature open(String feature, int threads, Entries entries) {
    return switch (feature) {
      case "get" ->
          _ -> {
            Entry entry = entries.any();
            VersionedValue found = client.get(entry.key());
            return found != null && Arrays.equals(found.value(), entry.value());
          };
      case "put" ->
          _ -> {
            Entry entry = entries.any();
            return client.put(entry.key(), entry.value()) > 0;
          };
      case "multi-get" ->
          _ -> {
            List<Entry> some = entries.some(Entries.MULTI_GET_KEYS);
            return CairnTarget.hasValues(some, client.multiGet(Entries.keys(some)));
          };
      case "put-all" -> {
        List<Map.Entry<byte[], byte[]>> pairs =
            entries.all().stream().map(entry -> Map.entry(entry.key(), entry.value())).toList();
        yield _ -> {
          client.putAll(pairs);
          return true;
        };
      }
      case "transact" -> _ -> transact(entries.some(2));
      case "increment" -> _ -> client.increment(entries.anyCounter(), 1) > 0;
      case "bounded-increment" ->
          _ -> client.tryIncrement(entries.anyCounter(), 1, Bounds.atMost(1L << 30)).applied();
      case "page" -> _ -> scan(entries.neighbours(Entries.PAGE_KEYS));
      case "scan" -> _ -> scan(entries.neighbours(Entries.SCAN_KEYS));
      case "lock" -> lock(threads);
      case "watch", "watchers" -> watch(new Watchers(feature));
      default -> throw new IllegalArgumentException("there is no feature " + feature);
    };
  }

  private boolean transact(List<Entry> two) {
    return client.transact(tx -> {
      for (Entry entry : two) {
        entry.requireValue(tx.get(entry.key()));
        tx.put(entry.key(), entry.value());
      }
      return true;
    });
  }

  private boolean scan(List<Entry> expected) {
    List<Entry> found = new ArrayList<>();
    ScanOptions options =
        ScanOptions.in(KeyRange.from(expected.getFirst().key())).limit(expected.size());
    try (CloseableIterator<KeyValue> rows = client.scan(options)) {
      rows.forEachRemaining(row -> found.add(new Entry(row.key(), row.value().value())));
    }
    return Entry.match(expected, found);
  }

  private Feature lock(int threads) {
    byte[] key = Contention.KEY.getBytes(US_ASCII);
    while (competitors.size() < Math.min(threads, Contention.MAX_CLIENTS)) {
      competitors.add(connect.get());
    }
    Contention contention = new Contention();
    return thread -> {
      try (Lock lock = competitors.get(thread % competitors.size()).lock(key, LOCK_TTL)) {
        return contention.onAcquired(lock.token());
      }
    };
  }

  private Feature watch(Watchers watchers) {
    byte[] key = Watchers.KEY.getBytes(US_ASCII);
    List<Watch> watches =
        Stream.generate(() ->
                client.watch(
                    WatchOptions.key(key),
                    batch -> batch.changes().forEach(change -> watchers.onChange(change.value()))))
            .limit(watchers.count())
            .toList();
    return watchers.feature(value -> client.put(key, value)).closing(watches);
  }
}
