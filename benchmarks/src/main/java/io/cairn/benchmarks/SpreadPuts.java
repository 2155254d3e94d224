package io.cairn.benchmarks;

import io.cairn.client.CairnClient;
import io.cairn.rig.load.Operations;
import io.cairn.rig.load.Timeline;
import io.cairn.timing.Lanes;
import io.cairn.timing.Turn;
import io.cairn.timing.Turns;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;

/**
 * Measures STRONG puts on three nodes with several shards, relative to three nodes with one. The
 * two clusters get the same keys, and take turns, so that both meet the same machine.
 */
final class SpreadPuts {
  private static final int IN_FLIGHT = 256;
  private static final byte[][] KEYS =
      IntStream.range(0, Dataset.KEYS)
          .mapToObj(number -> key(number).getBytes(StandardCharsets.US_ASCII))
          .toArray(byte[][]::new);

  private SpreadPuts() {}

  /** Returns true if no measured put has failed. */
  static boolean run(
      List<Integer> shardCounts, Duration warmUp, Duration turn, int rounds, PrintStream out)
      throws IOException, InterruptedException {
    long failed = 0;
    try (Testbed one = start(1, true);
        CairnClient toOne = one.client().build()) {
      Lanes.runFor(IN_FLIGHT, warmUp, puts(toOne));
      for (int shards : shardCounts) {
        try (Testbed many = start(shards, true);
            CairnClient toMany = many.client().build()) {
          Lanes.runFor(IN_FLIGHT, warmUp, puts(toMany));
          Turns turns =
              new Turns()
                  .add("1 shard", side(one, toOne, turn, out))
                  .add(shards + " shards", side(many, toMany, turn, out));
          out.print(turns.run(rounds).report());
          failed += turns.failed();
        }
      }
    }
    return failed == 0;
  }

  /** Each turn prints the current number of shards, because load may split one. */
  private static Turns.Side side(
      Testbed cluster, CairnClient client, Duration turn, PrintStream out) {
    return () -> {
      int shards = client.describe().getShardsCount();
      return Turn.measure(
          cluster.handles(),
          () -> {
            Timeline puts = Lanes.runFor(IN_FLIGHT, turn, puts(client));
            out.printf(
                Locale.ROOT,
                "  %4d shards, puts of each second: %s%n",
                shards,
                puts.answersBySecond());
            return puts;
          });
    };
  }

  private static String key(int number) {
    return String.format(Locale.ROOT, "%016d", number);
  }

  static byte[] randomKey() {
    return KEYS[ThreadLocalRandom.current().nextInt(KEYS.length)];
  }

  static Testbed start(int shards, boolean inProcesses) throws IOException {
    return Testbed.start(
        3, inProcesses, Testbed.shards(shards, shard -> key(shard * KEYS.length / shards)));
  }

  private static Operations puts(CairnClient client) {
    byte[] value = new byte[Dataset.VALUE_BYTES];
    ThreadLocalRandom.current().nextBytes(value);
    return (number, answer) -> answer.from(client.async().put(randomKey(), value));
  }
}
