package io.cairn.compare.redis;

import io.cairn.compare.client.Entry;
import io.cairn.compare.client.Target;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisFuture;
import io.lettuce.core.RedisURI;
import io.lettuce.core.SslOptions;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.api.async.RedisAsyncCommands;
import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.NettyCustomizer;
import io.netty.channel.Channel;
import java.nio.file.Path;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiFunction;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The master of a store with Redis' protocol, and its replicated writes. A batch of writes is
 * followed by one WAIT, because a WAIT for each would cost a round trip to the replicas each time.
 */
final class Master implements AutoCloseable {
  /** The timeout that makes WAIT block indefinitely. */
  private static final long FOR_EVER = 0;

  private final AtomicReference<@Nullable Channel> newestChannel = new AtomicReference<>();
  private final ClientResources resources;
  private final RedisClient client;
  private final int replicas;

  /** The first endpoint is the master's. */
  Master(List<String> endpoints, String variant) {
    this.resources =
        ClientResources.builder()
            .nettyCustomizer(
                new NettyCustomizer() {
                  @Override
                  public void afterChannelInitialized(Channel made) {
                    newestChannel.set(made);
                  }
                })
            .build();
    Path authority = Target.authorityOrNull(variant);
    String scheme = authority == null ? "redis://" : "rediss://";
    this.client = RedisClient.create(resources, RedisURI.create(scheme + endpoints.get(0)));
    if (authority != null) {
      SslOptions trust = SslOptions.builder().trustManager(authority.toFile()).build();
      client.setOptions(ClientOptions.builder().sslOptions(trust).build());
    }
    this.replicas = endpoints.size() - 1;
  }

  int replicas() {
    return replicas;
  }

  List<Connection> connect(int count) {
    return Stream.generate(this::connect).limit(count).toList();
  }

  /** Returns a connection that sends each command at once. */
  StatefulRedisConnection<byte[], byte[]> connectPlain() {
    return client.connect(ByteArrayCodec.INSTANCE);
  }

  private Connection connect() {
    StatefulRedisConnection<byte[], byte[]> connection = connectPlain();
    return new Connection(connection, Objects.requireNonNull(newestChannel.get()).eventLoop());
  }

  /** Sends a batch of puts as one MSET, so that the server fsyncs only once for it. */
  static Batches.Command setAll(int awaitedReplicas) {
    return (connection, batch) -> {
      IdentityHashMap<byte[], byte[]> pairs =
          new IdentityHashMap<>(); // a repeated key is sent again
      batch.forEach(entries -> entries.forEach(entry -> pairs.put(entry.key(), entry.value())));
      RedisFuture<String> set = connection.commands().mset(pairs);
      return set.thenCombine(
          await(connection, awaitedReplicas),
          (said, reached) -> index -> reached && said.equals("OK"));
    };
  }

  /** Sends a command for each operation of a batch. */
  <T> Batches.Command each(
      BiFunction<RedisAsyncCommands<byte[], byte[]>, List<Entry>, RedisFuture<T>> command,
      Predicate<T> isRight) {
    return (connection, batch) -> {
      List<CompletionStage<Boolean>> results =
          batch.stream()
              .map(entries -> command.apply(connection.commands(), entries))
              .map(result -> result.handle((said, failure) -> said != null && isRight.test(said)))
              .toList();
      // The commands are answered before the WAIT.
      return await(connection, replicas)
          .<IntPredicate>thenApply(
              reached -> index -> reached && results.get(index).toCompletableFuture().join());
    };
  }

  private static CompletionStage<Boolean> await(Connection connection, int replicas) {
    if (replicas == 0) { // Kvrocks refuses WAIT 0
      return connection.commands().ping().thenApply(_ -> true);
    }
    return connection
        .commands()
        .waitForReplication(replicas, FOR_EVER)
        .thenApply(reached -> reached >= replicas);
  }

  /** Loads a Lua script, and returns its hash. */
  static String load(Connection connection, String script) throws Exception {
    RedisFuture<String> hash = connection.commands().scriptLoad(script);
    connection.flushSoon();
    return hash.get();
  }

  /** True if the master lists all replicas with this text. */
  boolean listsAllReplicas(Connection connection, String text) throws Exception {
    RedisFuture<String> info = connection.commands().info("replication");
    connection.flushSoon();
    return info.get()
            .lines()
            .filter(line -> line.startsWith("slave") && line.contains(text))
            .count()
        == replicas;
  }

  @Override
  public void close() {
    client.shutdown();
    resources.shutdown(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
  }
}
