package io.cairn.compare.redis;

import io.cairn.compare.client.Entries;
import io.cairn.compare.client.Entry;
import io.cairn.compare.client.Feature;
import io.lettuce.core.RedisFuture;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.api.sync.RedisCommands;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;

/**
 * The features of a single Redis, through Lettuce's blocking calls. Threads share one connection,
 * as Lettuce advises, except in transactions.
 */
final class RedisFeatures {
  private static final int MSET_KEYS = 1_000;

  private final Master master;
  private final List<StatefulRedisConnection<byte[], byte[]>> connections = new ArrayList<>();

  RedisFeatures(Master master) {
    this.master = master;
  }

  Feature open(String feature, int threads, Entries entries) {
    while (connections.size() < (feature.equals("transact") ? threads : 1)) {
      connections.add(master.connectPlain());
    }
    RedisCommands<byte[], byte[]> shared = connections.getFirst().sync();
    return switch (feature) {
      case "get" ->
          _ -> {
            Entry entry = entries.any();
            return Arrays.equals(shared.get(entry.key()), entry.value());
          };
      case "put" ->
          _ -> {
            Entry entry = entries.any();
            return shared.set(entry.key(), entry.value()).equals("OK");
          };
      case "multi-get" -> _ -> hasValues(shared, entries.some(Entries.MULTI_GET_KEYS));
      case "put-all" -> {
        List<Map<byte[], byte[]>> groups =
            entries.all().stream()
                .gather(Gatherers.windowFixed(MSET_KEYS))
                .map(RedisFeatures::pairs)
                .toList();
        yield _ -> {
          List<RedisFuture<String>> sent =
              groups.stream().map(connections.getFirst().async()::mset).toList();
          return sent.stream().allMatch(said -> said.toCompletableFuture().join().equals("OK"));
        };
      }
      case "transact" -> thread -> transact(connections.get(thread), entries.some(2));
      case "increment" -> _ -> shared.incr(entries.anyCounter()) > 0;
      default -> throw new IllegalArgumentException("there is no feature " + feature);
    };
  }

  private static boolean hasValues(RedisCommands<byte[], byte[]> commands, List<Entry> expected) {
    return Entries.haveValues(
        expected,
        commands.mget(Entries.keys(expected).toArray(byte[][]::new)).stream()
            .map(found -> found.getValueOrElse(null))
            .toList());
  }

  /** Takes two round trips: WATCH with MGET, and MULTI with MSET and EXEC. */
  private static boolean transact(
      StatefulRedisConnection<byte[], byte[]> connection, List<Entry> two) throws Exception {
    while (true) {
      var _ = connection.async().watch(Entries.keys(two).toArray(byte[][]::new));
      if (!hasValues(connection.sync(), two)) {
        return false;
      }
      var _ = connection.async().multi();
      var _ = connection.async().mset(pairs(two));
      if (!connection.async().exec().get().wasDiscarded()) {
        return true;
      }
    }
  }

  private static Map<byte[], byte[]> pairs(List<Entry> entries) {
    return entries.stream().collect(Collectors.toMap(Entry::key, Entry::value));
  }
}
