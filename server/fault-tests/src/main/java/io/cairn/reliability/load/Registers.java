package io.cairn.reliability.load;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.client.CairnClient;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.KeyRange;
import io.cairn.client.VersionedValue;
import io.cairn.reliability.load.Recorder.Told;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.simulator.history.Action;
import io.cairn.rig.Waits;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

/**
 * The keys of a round. Each is a register that many clients write and read; no value is written
 * twice.
 */
public final class Registers {
  private static final int KEYS = 240;

  /** Keys that are often used by several clients at the same time. */
  private static final int HOT_KEYS = 8;

  private static final int KEYS_OF_A_CLEAR = 10;
  private static final int CALLS_PER_CLEAR = 1_500;
  private static final long PAUSE_MILLIS = 2;

  private final int round;
  private final int homes;
  private final Recorder recorder;
  private final AtomicLong values = new AtomicLong();

  /** A range that contains only registers, on both sides of the border between two homes. */
  record Range(String start, String end) {
    KeyRange keys() {
      return KeyRange.between(start.getBytes(UTF_8), end.getBytes(UTF_8));
    }

    boolean has(String key) {
      return start.compareTo(key) <= 0 && key.compareTo(end) < 0;
    }
  }

  Registers(int round, int homes, Recorder recorder) {
    this.round = round;
    this.homes = homes;
    this.recorder = recorder;
  }

  /** Returns the keys in their order. */
  List<String> keys() {
    return IntStream.range(0, KEYS).mapToObj(this::key).sorted().toList();
  }

  List<Range> ranges() {
    return IntStream.range(1, homes)
        .mapToObj(home -> new Range(home + "~", (home + 1) + "#"))
        .toList();
  }

  Recorder recorder() {
    return recorder;
  }

  private String key(int index) {
    return key(index, "");
  }

  /** Returns the key of this round that has this number and name. */
  String key(int number, String name) {
    return String.format(Locale.ROOT, "%s%s-%05d", place(homes, number), name, round);
  }

  /** Successive numbers lie on different sides of the borders. */
  private static String place(int homes, int number) {
    int side = number % (2 * (homes - 1));
    return String.format(
        Locale.ROOT, "%d%s%03d", (side + 1) / 2 + 1, side % 2 == 0 ? "~" : "!", number);
  }

  /** Returns a random key that sorts among the registers' keys and belongs to no round. */
  public static String anyPlace(int homes, SplittableRandom random) {
    return place(homes, random.nextInt(KEYS));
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
    Range range = ranges().get(random.nextInt(homes - 1));
    List<String> keys = keys().stream().filter(range::has).toList();
    int first = random.nextInt(keys.size() - KEYS_OF_A_CLEAR);
    String start = keys.get(first);
    String end = keys.get(first + KEYS_OF_A_CLEAR);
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
