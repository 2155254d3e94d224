package io.cairn.benchmarks;

import io.cairn.benchmarks.SteadyPuts.Second;
import io.cairn.client.CairnClient;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Loads new keys in random order, with values of 1 KiB that cannot be compressed. Nodes and client
 * have their default settings. Prints each second, and then how steady the load was.
 */
final class BulkLoad {
  private static final int VALUE_BYTES = 1_024;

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
    try (LocalCluster cluster = LocalCluster.start(nodes, true, settings);
        CairnClient client = CairnClient.builder().endpoints(cluster.endpoints()).build()) {
      out.printf(
          "%6s %9s %7s %16s %11s%n", "second", "puts", "failed", "longest stop ms", "memory MiB");
      SteadyPuts load = new SteadyPuts(values, number -> client.async().put(key(number), value()));
      List<Second> seconds = load.run(Integer.MAX_VALUE, second -> print(second, cluster));
      summarize(seconds);
      out.println("shards at the end: " + cluster.describe().getShardsCount());
      out.println("most memory of a node, without mapped files: " + mostMemoryMib + " MiB");
      out.println("the node prints: " + cluster.firstLine("Memory"));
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

  private void print(Second second, LocalCluster cluster) {
    long memoryMib =
        cluster.processes().stream()
            .mapToLong(node -> NodeUsage.status(node, "RssAnon") >> 10)
            .max()
            .orElse(0);
    mostMemoryMib = Math.max(mostMemoryMib, memoryMib);
    out.printf(
        Locale.ROOT,
        "%6d %9d %7d %16d %11d%n",
        second.number(),
        second.confirmed(),
        second.failed(),
        second.longestStopNanos() / 1_000_000,
        memoryMib);
  }

  private void summarize(List<Second> seconds) {
    long confirmed = seconds.stream().mapToLong(Second::confirmed).sum();
    double took = seconds.stream().mapToLong(Second::nanos).sum() / 1e9;
    long slowest =
        seconds.subList(0, Math.max(1, seconds.size() - 1)).stream() // the last one is not whole
            .mapToLong(Second::perSecond)
            .min()
            .orElse(0);
    out.printf(
        Locale.ROOT,
        "%d puts in %.0f s: %.0f a second%nfailed calls: %d%nlongest stop: %.2f s%n"
            + "slowest second, relative to the mean: %.2f%n",
        confirmed,
        took,
        confirmed / took,
        seconds.stream().mapToLong(Second::failed).sum(),
        seconds.stream().mapToLong(Second::longestStopNanos).max().orElse(0) / 1e9,
        slowest * took / confirmed);
  }
}
