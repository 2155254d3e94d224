package io.cairn.benchmarks;

import com.sun.management.ThreadMXBean;
import io.cairn.timing.Spread;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Measures an experiment of a few percent. A developer puts it behind a static switch, which is
 * never committed. Three nodes run in this process, and get one batch at a time, with the switch on
 * or off. Both variants therefore have equal batches, the same compiled code and the same noise.
 */
final class Lockstep {
  /**
   * The threads whose work for a batch is done when it is answered. Appliers are not among them.
   */
  static final String REQUEST_THREADS = "cairn-(io|peer|replicas|read)-.*|cairn-log";

  private static final int SLICES = 5;

  /** Sends one batch, and waits for its answers. */
  interface Batch {
    void run() throws InterruptedException;
  }

  /** The CPU time of two successive batches, one of each variant. */
  record Pair(long offNanos, long onNanos) {}

  /** The load: gets or puts of random keys, and further settings of the nodes. */
  record Load(boolean isGet, int keys, int valueBytes, Map<String, String> settings) {}

  private final Consumer<Boolean> setSwitch;
  private final Batch batch;
  private final Random random = new Random(1);

  Lockstep(Consumer<Boolean> setSwitch, Batch batch) {
    this.setSwitch = setSwitch;
    this.batch = batch;
  }

  /**
   * Prints the result.
   *
   * @param threads a regular expression for the names of the threads that count
   */
  static void run(
      Consumer<Boolean> setSwitch,
      Load load,
      String threads,
      Duration warmUp,
      Duration time,
      PrintStream out)
      throws IOException, InterruptedException {
    try (Testbed cluster = Testbed.start(3, false, load.settings());
        BatchStream stream =
            new BatchStream(cluster.leaderPort(), load.keys(), load.valueBytes())) {
      stream.preload();
      Lockstep lockstep = new Lockstep(setSwitch, load.isGet() ? stream::get : stream::put);
      lockstep.runFor(warmUp, () -> 0);
      out.print(report(lockstep.runFor(time, processorNanos(Pattern.compile(threads)))));
    }
  }

  /**
   * Finds a switch by its name, such as {@code io.cairn.node.Experiment.isOn}.
   *
   * @throws IllegalArgumentException if it is no static volatile boolean
   */
  static Consumer<Boolean> findSwitch(String name) {
    try {
      int dot = Math.max(0, name.lastIndexOf('.'));
      Field field = Class.forName(name.substring(0, dot)).getDeclaredField(name.substring(dot + 1));
      int modifiers = field.getModifiers();
      if (field.getType() != boolean.class
          || !Modifier.isStatic(modifiers)
          || !Modifier.isVolatile(modifiers)) {
        throw new IllegalArgumentException(name + " must be a static volatile boolean");
      }
      field.setAccessible(true);
      return isOn -> {
        try {
          field.setBoolean(null, isOn);
        } catch (IllegalAccessException impossible) {
          throw new IllegalStateException(impossible);
        }
      };
    } catch (ClassNotFoundException | NoSuchFieldException missing) {
      throw new IllegalArgumentException("there is no field " + name, missing);
    }
  }

  /** Returns the clock of the threads that run now and have such a name. */
  private static LongSupplier processorNanos(Pattern names) {
    long[] ids =
        Thread.getAllStackTraces().keySet().stream()
            .filter(thread -> names.matcher(thread.getName()).matches())
            .mapToLong(Thread::threadId)
            .toArray();
    if (ids.length == 0) {
      throw new IllegalArgumentException("no thread is named like " + names);
    }
    ThreadMXBean bean = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long[] latest = new long[ids.length];
    return () -> {
      long[] now = bean.getThreadCpuTime(ids);
      Arrays.setAll(latest, i -> Math.max(latest[i], now[i])); // an ended thread has -1
      return Arrays.stream(latest).sum();
    };
  }

  private List<Pair> runFor(Duration time, LongSupplier clock) throws InterruptedException {
    List<Pair> pairs = new ArrayList<>();
    long began = System.nanoTime();
    while (pairs.size() < SLICES || System.nanoTime() - began < time.toNanos()) {
      pairs.add(pair(clock));
    }
    return pairs;
  }

  /** The order is random, so that neither variant always inherits what the other has left over. */
  Pair pair(LongSupplier clock) throws InterruptedException {
    boolean isOnFirst = random.nextBoolean();
    long first = turn(isOnFirst, clock);
    long second = turn(!isOnFirst, clock);
    return isOnFirst ? new Pair(second, first) : new Pair(first, second);
  }

  private long turn(boolean isOn, LongSupplier clock) throws InterruptedException {
    setSwitch.accept(isOn);
    long before = clock.getAsLong();
    batch.run();
    return clock.getAsLong() - before;
  }

  /** The median ignores rare events, and the ratio of the sums includes them. */
  static String report(List<Pair> pairs) {
    double off = pairs.stream().mapToLong(Pair::offNanos).average().orElseThrow();
    double on = pairs.stream().mapToLong(Pair::onNanos).average().orElseThrow();
    Spread slices =
        Spread.of(
            IntStream.range(0, SLICES)
                .mapToObj(
                    i -> pairs.subList(i * pairs.size() / SLICES, (i + 1) * pairs.size() / SLICES))
                .map(Lockstep::medianRatio)
                .toList());
    return String.format(
        Locale.ROOT,
        "%d pairs; median processor time of a batch: off %.0f us, on %+.0f us%n"
            + "on/off: median %.3f (%.3f to %.3f in the fifths of the run), sums %.3f%n",
        pairs.size(),
        median(pairs, pair -> (double) pair.offNanos) / 1e3,
        median(pairs, pair -> (double) pair.onNanos - pair.offNanos) / 1e3,
        medianRatio(pairs),
        slices.min(),
        slices.max(),
        on / off);
  }

  private static double medianRatio(List<Pair> pairs) {
    return median(pairs, pair -> (double) pair.onNanos / pair.offNanos);
  }

  private static double median(List<Pair> pairs, Function<Pair, Double> figure) {
    return Spread.of(pairs.stream().map(figure).toList()).median();
  }
}
