package io.cairn.compare.redis;

import io.cairn.compare.client.Call;
import io.cairn.compare.client.Client;
import io.cairn.compare.client.Operation;
import io.cairn.compare.client.Target;
import io.cairn.compare.client.Ycsb;
import io.cairn.rig.load.Answer;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisFuture;
import io.lettuce.core.RedisURI;
import io.lettuce.core.ScriptOutputType;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.api.async.RedisAsyncCommands;
import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.NettyCustomizer;
import io.netty.channel.Channel;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Redis with one connection to the master for writes, which WAIT blocks, and two for gets. Flushes
 * by hand, as Lettuce advises for many commands: all commands started while handling one batch of
 * answers go out in one write. A batch of puts is one MSET, so that the server forces its file only
 * once for it.
 */
public final class RedisTarget implements Target {
  /** Lua script that sets a key to the second argument if its value equals the first. */
  private static final String PUT_IF =
      "if redis.call('GET', KEYS[1]) == ARGV[1] then redis.call('SET', KEYS[1], ARGV[2]) return 1"
          + " else return 0 end";

  private final ClientResources resources;
  private final RedisClient client;
  private final List<Line> readers;
  private final AtomicInteger gets = new AtomicInteger();
  private final RedisAsyncCommands<byte[], byte[]> commands;
  private final Flush flush;
  private final int replicas;

  private record Line(RedisAsyncCommands<byte[], byte[]> commands, Flush flush) {}

  private RedisTarget(List<String> endpoints, String variant) {
    AtomicReference<@Nullable Channel> channel = new AtomicReference<>();
    this.resources =
        ClientResources.builder()
            .nettyCustomizer(
                new NettyCustomizer() {
                  @Override
                  public void afterChannelInitialized(Channel made) {
                    channel.set(made);
                  }
                })
            .build();
    this.client = RedisClient.create(resources, RedisURI.create("redis://" + endpoints.get(0)));
    this.replicas = endpoints.size() - 1;
    Line writer = connect(client, channel);
    this.commands = writer.commands;
    this.flush = writer.flush;
    this.readers = List.of(connect(client, channel), connect(client, channel));
  }

  private static Line connect(RedisClient client, AtomicReference<@Nullable Channel> channel) {
    StatefulRedisConnection<byte[], byte[]> connection = client.connect(ByteArrayCodec.INSTANCE);
    Channel connected = channel.get();
    if (connected == null) {
      throw new IllegalStateException("connected without a channel");
    }
    connection.setAutoFlushCommands(false);
    return new Line(
        connection.async(), new Flush(connected.eventLoop(), connection::flushCommands));
  }

  /** Runs the client's process. */
  public static void main(String[] args) throws Exception {
    Client.run(args, RedisTarget::new);
  }

  @Override
  public Call call(Operation operation) throws Exception {
    return switch (operation) {
      case YCSB_A, YCSB_B, YCSB_C -> Ycsb.mix(operation, this::get, call(Operation.STRONG_PUT));
      case STRONG_PUT -> puts(replicas);
      case CONDITIONAL_PUT -> {
        var loaded = commands.scriptLoad(PUT_IF);
        flush.soon();
        String script = loaded.get();
        yield waiting(
            (key, value) ->
                commands.<Long>evalsha(
                    script, ScriptOutputType.INTEGER, new byte[][] {key}, value, value),
            done -> done != null && done == 1);
      }
      case TRANSACT, TRANSFER, PUT_TWO ->
          throw new IllegalArgumentException(
              "a Redis transaction needs a connection for itself; see CONDITIONAL_PUT");
      case INCREMENT ->
          waiting((key, value) -> commands.incr(Operation.counter(key)), sum -> sum != null);
      case WATCHED_PUT -> throw new IllegalArgumentException("Redis has no durable watch");
      case EVENTUAL_PUT -> puts(0);
      case STRONG_GET -> {
        if (replicas > 0) {
          // A master that has not noticed that it was replaced would still answer.
          throw new IllegalArgumentException("Redis has no linearizable get with replicas");
        }
        yield this::get;
      }
      case EVENTUAL_GET -> this::get;
    };
  }

  private <T> Call waiting(
      BiFunction<byte[], byte[], RedisFuture<T>> command, Predicate<@Nullable T> asExpected) {
    return new WaitBatches<>(
        commands,
        flush,
        replicas,
        batch -> batch.stream().map(put -> command.apply(put.key(), put.value())).toList(),
        asExpected);
  }

  private void get(byte[] key, byte[] value, Answer answer) {
    Line line = readers.get(gets.getAndIncrement() & 1);
    answer.from(line.commands.get(key), found -> found != null);
    line.flush.soon();
  }

  private Call puts(int awaitedReplicas) {
    return new WaitBatches<>(commands, flush, awaitedReplicas, this::setAll, "OK"::equals);
  }

  private List<RedisFuture<String>> setAll(List<WaitBatches.Put> batch) {
    IdentityHashMap<byte[], byte[]> pairs = new IdentityHashMap<>();
    batch.forEach(put -> pairs.put(put.key().clone(), put.value())); // a repeated key is sent again
    return Collections.nCopies(batch.size(), commands.mset(pairs));
  }

  @Override
  public boolean isReady() throws Exception {
    var info = commands.info("replication");
    flush.soon();
    long online = info.get().lines().filter(line -> line.contains("state=online")).count();
    return online == replicas;
  }

  @Override
  public void close() {

    client.shutdown();
    resources.shutdown(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
  }
}
