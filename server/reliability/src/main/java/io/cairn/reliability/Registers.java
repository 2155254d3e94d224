package io.cairn.reliability;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.client.CairnClient;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.KeyRange;
import io.cairn.client.VersionedValue;
import io.cairn.reliability.Recorder.Told;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.simulator.history.Action;
import io.cairn.rig.Waits;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

/**
 * The keys of a round. Each is a register that many clients write and read; no value is written
 * twice.
 */
final class Registers {
  private static final int KEYS = 240;

  /** Keys that are often used by several clients at the same time. */
  private static final int HOT_KEYS = 8;

  private static final int KEYS_OF_A_CLEAR = 10;
  private static final int CALLS_PER_CLEAR = 1_500;
  private static final long PAUSE_MILLIS = 2;

  /**
   * The range from {@code FIRST} to {@code END} contains only the registers' keys, and covers part
   * of every initial shard.
   */
  static final String FIRST = "f";

  static final String END = "i";

  private final int round;
  private final Recorder recorder;
  private final AtomicLong values = new AtomicLong();

  Registers(int round, Recorder recorder) {
    this.round = round;
    this.recorder = recorder;
  }

  /** Returns the keys in their order. */
  List<String> keys() {
    return IntStream.range(0, KEYS).mapToObj(this::key).sorted().toList();
  }

  static KeyRange range() {
    return KeyRange.between(FIRST.getBytes(UTF_8), END.getBytes(UTF_8));
  }

  Recorder recorder() {
    return recorder;
  }

  private String key(int index) {
    return key(index, "");
  }

  /**
   * Returns the key of this round that has this number and name.
   *
   * @param number chooses the shard: keys with successive numbers are in different shards
   */
  String key(int number, String name) {
    char letter = (char) (FIRST.charAt(0) + number % FaultyCluster.SHARDS);
    return String.format(Locale.ROOT, "%c%03d%s-%05d", letter, number, name, round);
  }

  /** Returns a random key that sorts among the registers' keys and belongs to no round. */
  static String anyPlace(Random random) {
    char letter = (char) (FIRST.charAt(0) + random.nextInt(FaultyCluster.SHARDS));
    return String.format(Locale.ROOT, "%c%03d", letter, random.nextInt(KEYS));
  }

  /** Returns a key of that shard. */
  String keyOf(int shard) {
    return keys().stream()
        .filter(key -> FaultyCluster.shardOf(key) == shard)
        .findFirst()
        .orElseThrow();
  }

  String nextValue() {
    return "v" + values.incrementAndGet();
  }

  String anyKey(Random random) {
    return key(random.nextInt(random.nextInt(4) == 0 ? HOT_KEYS : KEYS));
  }

  boolean put(CairnClient client, long name, String key, boolean strong) {
    String value = nextValue();
    return recorder.record(
        name,
        key,
        Action.write(value),
        strong ? Consistency.STRONG : Consistency.EVENTUAL,
        () -> Told.done(client.put(key.getBytes(UTF_8), value.getBytes(UTF_8), level(strong))));
  }

  boolean get(CairnClient client, long name, String key, boolean strong) {
    return recorder.record(
        name,
        key,
        Action.read(),
        strong ? Consistency.STRONG : Consistency.EVENTUAL,
        () -> {
          VersionedValue value = client.get(key.getBytes(UTF_8), level(strong));
          return value == null
              ? Told.value(null, Told.NO_VERSION)
              : Told.value(value.text(), value.version());
        });
  }

  private void delete(CairnClient client, long name, String key) {
    recorder.record(
        name,
        key,
        Action.delete(),
        Consistency.STRONG,
        () -> Told.done(client.delete(key.getBytes(UTF_8), ConsistencyLevel.STRONG)));
  }

  private void clear(CairnClient client, long name, Random random) {
    int first = random.nextInt(KEYS - KEYS_OF_A_CLEAR);
    String start = keys().get(first);
    String end = keys().get(first + KEYS_OF_A_CLEAR);
    recorder.record(
        name,
        start,
        Action.clear(end),
        Consistency.STRONG,
        () -> {
          client.clear(
              KeyRange.between(start.getBytes(UTF_8), end.getBytes(UTF_8)),
              ConsistencyLevel.STRONG);
          return Told.done(Told.NO_VERSION);
        });
  }

  private static ConsistencyLevel level(boolean strong) {
    return strong ? ConsistencyLevel.STRONG : ConsistencyLevel.EVENTUAL;
  }

  /** Threads that use the registers until they are stopped. */
  final class Users {
    private final List<Thread> threads = new ArrayList<>();
    private volatile boolean stopping;

    /** Starts several threads for each client. */
    Users(Clients clients, int threadsOfEach, Random random) {
      for (CairnClient client : clients.all()) {
        for (int i = 0; i < threadsOfEach; i++) {
          int name = threads.size() + 1;
          Random own = new Random(random.nextLong());
          Thread thread =
              new Thread(() -> use(client, name, own, clients.pace()), "client-" + name);
          thread.setDaemon(true);
          threads.add(thread);
        }
      }
      threads.forEach(Thread::start);
    }

    private void use(CairnClient client, long name, Random random, Runnable pace) {
      while (!stopping) {
        once(client, name, random);
        Waits.pauseMillis(PAUSE_MILLIS);
        pace.run();
      }
    }

    private void once(CairnClient client, long name, Random random) {
      if (random.nextInt(CALLS_PER_CLEAR) == 0) {
        clear(client, name, random);
        return;
      }
      String key = anyKey(random);
      int percent = random.nextInt(100);
      if (percent < 35) {
        get(client, name, key, true);
      } else if (percent < 65) {
        put(client, name, key, true);
      } else if (percent < 72) {
        delete(client, name, key);
      } else if (percent < 85) {
        put(client, name, key, false);
      } else {
        get(client, name, key, false);
      }
    }

    /** Returns when all calls have been answered. */
    void stop() throws InterruptedException {
      stopping = true;
      for (Thread thread : threads) {
        thread.join(120_000);
        if (thread.isAlive()) {
          throw new IllegalStateException("a call of " + thread.getName() + " got no answer");
        }
      }
    }
  }
}
