package io.cairn.benchmarks;

import io.cairn.client.CairnClient;
import io.cairn.rig.LocalNode;
import io.cairn.rig.load.Timeline;
import io.cairn.timing.Lanes;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;

/**
 * Loads new keys in random order, with values of 1 KiB that cannot be compressed. Nodes and client
 * have their default settings. Prints each second, and then how steady the load was.
 */
final class BulkLoad {
  private static final int VALUE_BYTES = 1_024;
  private static final int IN_FLIGHT = 256;

  /** Odd, so that multiplying by it gives each number another key. */
  private static final long SCATTER = 0x9E3779B97F4A7C15L;

  private final PrintStream out;
  private long mostMemoryMib;

  BulkLoad(PrintStream out) {
    this.out = out;
  }

  /**
   * @param settings of the nodes, if they are not to have their defaults
   * @return true if no put has failed
   */
  boolean run(int nodes, long values, Map<String, String> settings)
      throws IOException, InterruptedException {
    try (Testbed cluster = Testbed.start(nodes, true, settings);
        CairnClient client = cluster.client().build()) {
      out.printf(
          "%6s %9s %7s %16s %11s%n", "second", "puts", "failed", "longest stop ms", "memory MiB");
      Lanes load =
          new Lanes(
              IN_FLIGHT,
              number -> number < values,
              (number, answer) -> answer.from(client.async().put(key(number), value())));
      Timeline puts = load.measure();
      long began = System.nanoTime();
      load.start();
      boolean ended = false;
      for (int second = 1; !ended; second++) {
        ended = load.awaitEnd(Duration.ofSeconds(second).minusNanos(System.nanoTime() - began));
        print(second, puts.second(second - 1), cluster);
      }
      puts.end(System.nanoTime());
      summarize(puts);
      out.println("shards at the end: " + client.describe().getShardsCount());
      out.println("most memory of a node, without mapped files: " + mostMemoryMib + " MiB");
      out.println("the node prints: " + memoryLine(cluster.processes().node(1)));
      Throwable failure = load.firstFailureOrNull();
      if (failure != null) {
        out.println("first failure: " + failure);
      }
      return failure == null;
    }
  }

  private static byte[] key(long number) {
    return ByteBuffer.allocate(2 * Long.BYTES).putLong(number * SCATTER).putLong(number).array();
  }

  private static byte[] value() {
    ByteBuffer value = ByteBuffer.allocate(VALUE_BYTES);
    while (value.hasRemaining()) {
      value.putLong(ThreadLocalRandom.current().nextLong());
    }
    return value.array();
  }

  private void print(int number, Timeline.Second second, Testbed cluster) {
    long memoryMib =
        cluster.handles().stream()
            .mapToLong(node -> Testbed.status(node, "RssAnon") >> 10)
            .max()
            .orElse(0);
    mostMemoryMib = Math.max(mostMemoryMib, memoryMib);
    out.printf(
        Locale.ROOT,
        "%6d %9d %7d %16d %11d%n",
        number,
        second.answered(),
        second.failed(),
        second.longestStopNanos() / 1_000_000,
        memoryMib);
  }

  private static String memoryLine(LocalNode node) {
    return IntStream.iterate(0, i -> i + 1)
        .mapToObj(node::awaitLine)
        .filter(line -> line.startsWith("Memory"))
        .findFirst()
        .orElseThrow();
  }

  private void summarize(Timeline puts) {
    double slowest =
        puts.answersBySecond().stream()
            .mapToDouble(Long::doubleValue)
            .min()
            .orElse(puts.perSecond());
    out.printf(
        Locale.ROOT,
        "%d puts in %.0f s: %.0f a second%nfailed calls: %d%nlongest stop: %.2f s%n"
            + "slowest second, relative to the mean: %.2f%n",
        puts.answered(),
        puts.nanos() / 1e9,
        puts.perSecond(),
        puts.failed(),
        puts.longestStopNanos() / 1e9,
        slowest / puts.perSecond());
  }
}
