package io.cairn.compare.redis;

import io.cairn.compare.client.Call;
import io.cairn.compare.client.Client;
import io.cairn.compare.client.Entry;
import io.cairn.compare.client.GroupCall;
import io.cairn.compare.client.Operation;
import io.cairn.compare.client.Target;
import io.cairn.rig.load.Answer;
import io.lettuce.core.KeyValue;
import io.lettuce.core.ScanArgs;
import io.lettuce.core.ScanCursor;
import io.lettuce.core.ScriptOutputType;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.IntPredicate;
import java.util.stream.Stream;

/**
 * Kvrocks with several connections to the master, because one thread serves each of them. Puts are
 * gathered into MSETs, and gets into MGETs. The master checks nothing with its replicas before it
 * answers a get, so a STRONG get is the same as an EVENTUAL one, and is not linearizable.
 */
public final class KvrocksTarget implements Target {
  private static final int WRITERS = Integer.getInteger("kvrocks.writers", 4);
  private static final int MSET_KEYS = Integer.getInteger("kvrocks.mset", 256);
  private static final int READERS = Integer.getInteger("kvrocks.readers", 8);
  private static final int MGET_KEYS = Integer.getInteger("kvrocks.mget", 32);

  /** Lua script that sets two keys to the arguments 3 and 4 if their values equal 1 and 2. */
  private static final String PUT_BOTH_IF =
      "local found = redis.call('MGET', KEYS[1], KEYS[2])"
          + " if found[1] ~= ARGV[1] or found[2] ~= ARGV[2] then return 0 end"
          + " redis.call('MSET', KEYS[1], ARGV[3], KEYS[2], ARGV[4]) return 1";

  private final Master master;
  private final List<Connection> writers;
  private final List<Connection> readers;
  private final Batches puts;
  private final Batches gets;

  private KvrocksTarget(List<String> endpoints, String variant) {
    this.master = new Master(endpoints, variant);
    this.writers = master.connect(WRITERS);
    this.readers = master.connect(READERS);
    this.puts = new Batches(writers, MSET_KEYS, Master.setAll(master.replicas()));
    this.gets = new Batches(readers, MGET_KEYS, KvrocksTarget::getAll);
  }

  /** Runs the client's process. */
  public static void main(String[] args) throws Exception {
    Client.run(args, KvrocksTarget::new);
  }

  @Override
  public Call call(Operation operation) {
    return switch (operation) {
      case STRONG_PUT -> puts;
      case STRONG_GET, EVENTUAL_GET -> gets;
      default -> throw new IllegalArgumentException("there is no call for " + operation);
    };
  }

  @Override
  public GroupCall groupCall(Operation operation) throws Exception {
    return switch (operation) {
      case PUT_TWO, PUT_ALL -> puts;
      case MULTI_GET -> gets;
      case TRANSACT_TWO -> transactions();
      case YCSB_E -> new Batches(readers, 1, (connection, batch) -> scan(connection, batch.get(0)));
      default -> throw new IllegalArgumentException("there is no call for " + operation);
    };
  }

  private static CompletionStage<IntPredicate> getAll(
      Connection connection, List<List<Entry>> batch) {
    int[] starts = new int[batch.size() + 1];
    for (int i = 0; i < batch.size(); i++) {
      starts[i + 1] = starts[i] + batch.get(i).size();
    }
    return get(connection, batch.stream().flatMap(List::stream).map(Entry::key))
        .thenApply(
            found -> i -> Entry.match(batch.get(i), found.subList(starts[i], starts[i + 1])));
  }

  private static CompletionStage<List<Entry>> get(Connection connection, Stream<byte[]> keys) {
    CompletionStage<List<KeyValue<byte[], byte[]>>> rows =
        connection.commands().mget(keys.toArray(byte[][]::new));
    connection.flushSoon();
    return rows.thenApply(all ->
        all.stream().map(row -> new Entry(row.getKey(), row.getValueOrElse(new byte[0]))).toList());
  }

  /** SCAN returns the keys after its cursor, in order but without values, so an MGET follows. */
  private static CompletionStage<IntPredicate> scan(Connection connection, List<Entry> expected) {
    byte[] first = expected.get(0).key();
    CompletionStage<List<byte[]>> rest =
        expected.size() == 1
            ? CompletableFuture.completedFuture(new ArrayList<>())
            : connection
                .commands()
                .scan(
                    ScanCursor.of("_" + new String(first, StandardCharsets.US_ASCII)),
                    ScanArgs.Builder.limit(expected.size() - 1L))
                .thenApply(page -> page.getKeys());
    return rest.thenCompose(keys -> get(connection, Stream.concat(Stream.of(first), keys.stream())))
        .thenApply(found -> index -> Entry.match(expected, found));
  }

  /**
   * Reads both keys, and writes them with a script that compares their values. Kvrocks has no
   * versions, and the load never changes a value, so its transactions never have to be repeated.
   */
  private GroupCall transactions() throws Exception {
    String script = Master.load(writers.get(0), PUT_BOTH_IF);
    Batches commits =
        new Batches(
            writers,
            MSET_KEYS,
            master.<Long>each(
                (commands, two) -> {
                  byte[] one = two.get(0).value();
                  byte[] other = two.get(1).value();
                  byte[][] keys = {two.get(0).key(), two.get(1).key()};
                  return commands.evalsha(
                      script, ScriptOutputType.INTEGER, keys, one, other, one, other);
                },
                done -> done == 1));
    return (entries, answer) ->
        gets.start(
            entries,
            new Answer() {
              @Override
              public void succeeded() {
                commits.start(entries, answer);
              }

              @Override
              public void failed(Throwable cause) {
                answer.failed(cause);
              }
            });
  }

  @Override
  public boolean isReady() throws Exception {
    return master.listsAllReplicas(writers.get(0), ",lag=0");
  }

  @Override
  public void close() {
    master.close();
  }
}
