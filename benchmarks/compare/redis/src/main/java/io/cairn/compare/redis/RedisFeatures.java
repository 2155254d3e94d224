package io.cairn.compare.redis;

import io.cairn.compare.client.Entries;
import io.cairn.compare.client.Entry;
import io.cairn.compare.client.Feature;
import io.lettuce.core.RedisFuture;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.api.sync.RedisCommands;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.stream.Gatherers;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Jedis;

/**
 * The features of a single Redis, through Lettuce's blocking calls. Threads share one connection,
 * as Lettuce advises, except in transactions. Jedis does its I/O on the caller's thread, which
 * suits one call at a time best, so "jedis-get" and "jedis-put" show that too.
 */
final class RedisFeatures {
  private static final int MSET_KEYS = 1_000;

  private final Master master;
  private final String endpoint;
  private final List<StatefulRedisConnection<byte[], byte[]>> connections = new ArrayList<>();

  RedisFeatures(Master master, String endpoint) {
    this.master = master;
    this.endpoint = endpoint;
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
        List<IdentityHashMap<byte[], byte[]>> groups =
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
      case "jedis-get", "jedis-put" -> jedis(feature.equals("jedis-get"), entries);
      default -> throw new IllegalArgumentException("there is no feature " + feature);
    };
  }

  /** For one thread. */
  private Feature jedis(boolean isGet, Entries entries) {
    Jedis jedis = new Jedis(HostAndPort.from(endpoint));
    Feature calls =
        _ -> {
          Entry entry = entries.any();
          return isGet
              ? Arrays.equals(jedis.get(entry.key()), entry.value())
              : jedis.set(entry.key(), entry.value()).equals("OK");
        };
    return calls.closing(List.of(jedis));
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

  private static IdentityHashMap<byte[], byte[]> pairs(List<Entry> entries) {
    IdentityHashMap<byte[], byte[]> pairs = new IdentityHashMap<>();
    entries.forEach(entry -> pairs.put(entry.key(), entry.value()));
    return pairs;
  }
}
