package io.cairn.benchmarks;

import io.cairn.benchmarks.SteadyPuts.Second;
import io.cairn.client.CairnClient;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Measures STRONG puts on three nodes with several shards, relative to three nodes with one. The
 * two clusters get the same keys, and take turns, so that both meet the same machine.
 */
final class SpreadPuts {
  private static final int TURNS = 3;
  private static final byte[][] KEYS =
      IntStream.range(0, Dataset.KEYS)
          .mapToObj(number -> key(number).getBytes(StandardCharsets.US_ASCII))
          .toArray(byte[][]::new);

  private final int warmUpSeconds;
  private final int turnSeconds;
  private final PrintStream out;

  SpreadPuts(int warmUpSeconds, int turnSeconds, PrintStream out) {
    this.warmUpSeconds = warmUpSeconds;
    this.turnSeconds = turnSeconds;
    this.out = out;
  }

  /** The sum of a cluster's turns. */
  private record Tally(long puts, long failed, long nanos, long workNanos) {
    static final Tally NONE = new Tally(0, 0, 0, 0);

    double perSecond() {
      return puts * 1e9 / nanos;
    }

    double workMicros() {
      return workNanos / 1e3 / puts;
    }
  }

  /** Returns true if no measured put has failed. */
  boolean run(List<Integer> shardCounts) throws IOException, InterruptedException {
    long failed = 0;
    try (LocalCluster one = start(1, true);
        CairnClient toOne = client(one)) {
      put(toOne, warmUpSeconds);
      for (int shards : shardCounts) {
        try (LocalCluster many = start(shards, true);
            CairnClient toMany = client(many)) {
          put(toMany, warmUpSeconds);
          Tally ofOne = Tally.NONE;
          Tally ofMany = Tally.NONE;
          for (int i = 0; i < TURNS; i++) {
            ofOne = turn(one, toOne, ofOne);
            ofMany = turn(many, toMany, ofMany);
          }
          print(shards, ofOne, ofMany);
          failed += ofOne.failed + ofMany.failed;
        }
      }
    }
    return failed == 0;
  }

  private static String key(int number) {
    return String.format(Locale.ROOT, "%016d", number);
  }

  static byte[] randomKey() {
    return KEYS[ThreadLocalRandom.current().nextInt(KEYS.length)];
  }

  static LocalCluster start(int shards, boolean inProcesses) throws IOException {
    String splitKeys =
        IntStream.range(1, shards)
            .mapToObj(shard -> key(shard * KEYS.length / shards))
            .collect(Collectors.joining(","));
    return LocalCluster.start(3, inProcesses, Map.of("split-keys", splitKeys));
  }

  private static CairnClient client(LocalCluster cluster) {
    return CairnClient.builder().endpoints(cluster.endpoints()).build();
  }

  private static List<Second> put(CairnClient client, int seconds) throws InterruptedException {
    byte[] value = new byte[Dataset.VALUE_BYTES];
    ThreadLocalRandom.current().nextBytes(value);
    return new SteadyPuts(Long.MAX_VALUE / 2, number -> client.async().put(randomKey(), value))
        .run(seconds, second -> {});
  }

  private Tally turn(LocalCluster cluster, CairnClient client, Tally before)
      throws IOException, InterruptedException {
    long workNanos = NodeUsage.workNanos(cluster.processes());
    List<Second> seconds = put(client, turnSeconds);
    workNanos = NodeUsage.workNanos(cluster.processes()) - workNanos;
    out.printf(
        Locale.ROOT,
        "  %4d shards, puts of each second: %s%n",
        cluster.describe().getShardsCount(),
        seconds.stream().limit(turnSeconds).map(Second::perSecond).toList());
    return new Tally(
        before.puts + seconds.stream().mapToLong(Second::confirmed).sum(),
        before.failed + seconds.stream().mapToLong(Second::failed).sum(),
        before.nanos + seconds.stream().mapToLong(Second::nanos).sum(),
        before.workNanos + workNanos);
  }

  private void print(int shards, Tally one, Tally many) {
    out.printf(
        Locale.ROOT,
        "%d shards: %.2f of one shard (%.0f and %.0f puts a second); processor time of the nodes"
            + " for a put: %.1f and %.1f us; %d failed%n",
        shards,
        many.perSecond() / one.perSecond(),
        many.perSecond(),
        one.perSecond(),
        many.workMicros(),
        one.workMicros(),
        one.failed + many.failed);
  }
}
