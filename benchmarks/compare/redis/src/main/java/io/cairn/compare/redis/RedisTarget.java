package io.cairn.compare.redis;

import io.cairn.compare.client.Call;
import io.cairn.compare.client.Client;
import io.cairn.compare.client.Entries;
import io.cairn.compare.client.Entry;
import io.cairn.compare.client.Feature;
import io.cairn.compare.client.GroupCall;
import io.cairn.compare.client.Operation;
import io.cairn.compare.client.Target;
import io.cairn.rig.load.Answer;
import io.lettuce.core.ScriptOutputType;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import redis.clients.jedis.Jedis;

/**
 * Redis with one connection to the master for writes, which WAIT blocks, and two for gets. Redis
 * has no linearizable get with replicas, so the master's get stands in for it in YCSB's workloads.
 */
public final class RedisTarget implements Target {
  /** Lua script that sets a key to the second argument if its value equals the first. */
  private static final String PUT_IF =
      "if redis.call('GET', KEYS[1]) == ARGV[1] then redis.call('SET', KEYS[1], ARGV[2]) return 1"
          + " else return 0 end";

  private final Master master;
  private final RedisFeatures features;
  private final Connection writer;
  private final List<Connection> readers;
  private final AtomicInteger gets = new AtomicInteger();

  private RedisTarget(List<String> endpoints, String variant) {
    this.master = new Master(endpoints, variant);
    this.features = new RedisFeatures(master, endpoints.getFirst());
    this.writer = master.connect(1).get(0);
    this.readers = master.connect(2);
  }

  /** Runs the client's process. */
  public static void main(String[] args) throws Exception {
    Client.run(args, RedisTarget::new);
  }

  @Override
  public Call call(Operation operation) throws Exception {
    return switch (operation) {
      case STRONG_PUT -> writes(Master.setAll(master.replicas()));
      case EVENTUAL_PUT -> writes(Master.setAll(0));
      case CONDITIONAL_PUT -> {
        String script = Master.load(writer, PUT_IF);
        yield writes(
            master.<Long>each(
                (commands, entries) -> {
                  Entry put = entries.get(0);
                  return commands.evalsha(
                      script,
                      ScriptOutputType.INTEGER,
                      new byte[][] {put.key()},
                      put.value(),
                      put.value());
                },
                done -> done == 1));
      }
      case INCREMENT ->
          writes(
              master.<Long>each(
                  (commands, entries) -> commands.incr(Operation.counter(entries.get(0).key())),
                  sum -> sum > 0));
      case STRONG_GET, EVENTUAL_GET -> this::get;
      default -> throw new IllegalArgumentException("there is no call for " + operation);
    };
  }

  @Override
  public GroupCall groupCall(Operation operation) {
    return switch (operation) {
      case PUT_TWO, PUT_ALL -> writes(Master.setAll(master.replicas()));
      default -> throw new IllegalArgumentException("there is no call for " + operation);
    };
  }

  @Override
  public Feature open(String feature, int threads, Entries entries) {
    return features.open(feature, threads, entries);
  }

  private Batches writes(Batches.Command command) {
    return new Batches(List.of(writer), Integer.MAX_VALUE, command);
  }

  private void get(byte[] key, byte[] value, Answer answer) {
    Connection reader = readers.get(gets.getAndIncrement() & 1);
    answer.from(reader.commands().get(key), found -> Arrays.equals(found, value));
    reader.flushSoon();
  }

  @Override
  public String version() {
    return "Jedis " + Target.jarVersion(Jedis.class);
  }

  @Override
  public boolean isReady() throws Exception {
    return master.listsAllReplicas(writer, "state=online");
  }

  @Override
  public void close() {
    master.close();
  }
}
