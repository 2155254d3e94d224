package io.cairn.compare.client;

import io.cairn.compare.Work;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The process of one client. Reads one command a line from its input, and answers each with a line
 * that begins with {@link #MARK}. Ends when its input ends.
 *
 * <p>The drivers for Node.js and Python obey these of its commands too:
 *
 * <ul>
 *   <li>{@code ready SECONDS} waits for the servers.
 *   <li>{@code version} names the libraries.
 *   <li>{@code open FEATURE IN_FLIGHT DATASET} prepares one of the features of {@link Target#open}.
 *   <li>{@code time MILLIS} repeats its call, and answers with a {@link Measured}.
 *   <li>{@code close} ends what {@code open} has set up.
 * </ul>
 */
public final class Client {
  /** Marks an answer to a command, because libraries may print other lines. */
  public static final String MARK = "@ ";

  private static final long POLL_NANOS = 20_000_000;

  private final Target.Factory factory;
  private final List<String> endpoints;
  private final String variant;
  private final Map<String, IntSupplier> keys = new HashMap<>();
  private final Map<Dataset, Entries> entries = new HashMap<>();

  /** Keeps its threads between two turns, so that the harness can read their CPU time. */
  private final ExecutorService pool = Executors.newCachedThreadPool();

  private Target target;
  private @Nullable Opened opened;

  /** The arguments of {@code open}. An asynchronous load needs no feature. */
  private record Opened(String name, int inFlight, Dataset data, @Nullable Feature feature) {}

  private Client(Target.Factory factory, List<String> endpoints, String variant) throws Exception {
    this.factory = factory;
    this.endpoints = endpoints;
    this.variant = variant;
    this.target = factory.connect(endpoints, variant);
  }

  /**
   * Runs until the input ends, then ends the process.
   *
   * @param args the client's variant (see {@link Target.Factory}), then a comma-separated list of
   *     endpoints
   */
  public static void run(String[] args, Target.Factory factory) throws Exception {
    Client client = new Client(factory, List.of(args[1].split(",", -1)), args[0]);
    BufferedReader input =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    @Nullable String line;
    // Some clients leave threads behind that would keep the process alive, also after a failure.
    Thread.currentThread()
        .setUncaughtExceptionHandler((_, failure) -> {
          failure.printStackTrace(System.err);
          Runtime.getRuntime().halt(1);
        });
    while ((line = input.readLine()) != null) {
      String answer = client.obey(line.split(" ", -1));
      client.target.endLoad();
      say(answer);
    }
    Runtime.getRuntime().halt(0);
  }

  private static void say(String line) {
    System.out.println(MARK + line);
    System.out.flush();
  }

  private String obey(String[] words) throws Exception {
    switch (words[0]) {
      case "ready" -> awaitReady(Integer.parseInt(words[1]));
      case "fill" -> Load.fill(target.call(Operation.STRONG_PUT), data(words[1], words[2]));
      case "load" ->
          Load.fill(
              target.groupCall(Operation.PUT_TWO),
              Dataset.parse(words[1]),
              Integer.parseInt(words[2]),
              Integer.parseInt(words[3]));
      case "run" -> {
        Operation operation = Operation.valueOf(words[1]);
        Dataset data = Dataset.parse(words[3]);
        Work work =
            new Work(
                Integer.parseInt(words[2]),
                data.valueBytes(),
                Integer.parseInt(words[4]),
                Integer.parseInt(words[5]));
        int count = work.keysOf(data.size());
        int step = data.size() / count;
        IntSupplier drawn =
            keys.computeIfAbsent(operation + "/" + count, name -> Ycsb.keys(operation, count));
        return Load.measure(
                target,
                operation,
                data,
                () -> drawn.getAsInt() * step,
                work,
                Long.parseLong(words[6]))
            .toLine();
      }
      case "version" -> {
        return target.version();
      }
      case "open" -> open(words[1], Integer.parseInt(words[2]), Dataset.parse(words[3]));
      case "time" -> {
        return time(Objects.requireNonNull(opened), Long.parseLong(words[1])).toLine();
      }
      case "close" -> {
        Feature feature = Objects.requireNonNull(opened).feature;
        if (feature != null) {
          feature.close();
        }
      }
      case "connect" -> {
        target.close();
        target = factory.connect(List.of(words[1]), variant);
      }
      case "failover" -> {
        return Long.toString(new Failover(target, data("1000", "128")).killLeader(words[1]));
      }
      case "answer" ->
          new FirstAnswer(factory, endpoints, variant, data(words[1], words[2])).await();
      default -> throw new IllegalArgumentException("unknown command: " + words[0]);
    }
    return "done";
  }

  private void open(String name, int inFlight, Dataset data) throws Exception {
    Feature feature =
        name.startsWith("async-")
            ? null
            : target.open(name, inFlight, entries.computeIfAbsent(data, Entries::of));
    opened = new Opened(name, inFlight, data, feature);
  }

  private Measured time(Opened load, long millis) throws Exception {
    if (load.feature != null) {
      return Load.measure(load.feature, pool, load.inFlight, millis);
    }
    Call call =
        target.call(load.name.equals("async-get") ? Operation.STRONG_GET : Operation.STRONG_PUT);
    Entries all = entries.computeIfAbsent(load.data, Entries::of);
    return Load.measure(
        (_, answer) -> {
          Entry entry = all.any();
          call.start(entry.key(), entry.value(), answer);
        },
        load.inFlight,
        0,
        millis);
  }

  private static Dataset data(String keyCount, String valueBytes) {
    return new Dataset(Integer.parseInt(keyCount), Integer.parseInt(valueBytes));
  }

  private void awaitReady(int seconds) throws Exception {
    long deadline = System.nanoTime() + seconds * 1_000_000_000L;
    while (true) {
      try {
        if (target.isReady()) {
          return;
        }
      } catch (Exception notYet) {
        if (System.nanoTime() - deadline > 0) {
          throw notYet;
        }
      }
      if (System.nanoTime() - deadline > 0) {
        throw new IllegalStateException("not ready after " + seconds + " s");
      }
      LockSupport.parkNanos(POLL_NANOS);
    }
  }
}
