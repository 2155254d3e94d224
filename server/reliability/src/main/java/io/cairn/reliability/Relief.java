package io.cairn.reliability;

import io.cairn.client.CairnClient;
import io.cairn.rig.Waits;
import io.cairn.rig.load.Lanes;
import io.cairn.rig.load.Operations;
import io.cairn.rig.load.Spread;
import io.cairn.rig.load.Timeline;
import io.cairn.v1.ShardDescription;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;

/**
 * Measures what a split by load gains. STRONG gets keep the leader of the only shard busy, on three
 * machines with a fifth of a processor each. Nobody but the cluster splits or moves anything.
 */
final class Relief {
  private static final int PERCENT = 20;
  private static final int KEYS = 10_000;
  private static final int IN_FLIGHT = 1_024;
  private static final int SECONDS = 120;

  /** The first and the last seconds are compared. No split comes as early as this. */
  private static final int COMPARED_SECONDS = 15;

  private Relief() {}

  /** Returns true if the shard was split, more gets were answered afterwards, and none failed. */
  static boolean run(Experiment experiment) throws Exception {
    try (Machines machines = new Machines(experiment, "")) {
      while (machines.all().size() < 3) {
        machines.start("1G");
      }
      try (CairnClient client = machines.client(Duration.ofMinutes(1))) {
        return measure(experiment, machines, client);
      }
    }
  }

  private static boolean measure(Experiment experiment, Machines machines, CairnClient client)
      throws Exception {
    List<byte[]> keys =
        IntStream.range(0, KEYS)
            .mapToObj(number -> String.format(Locale.ROOT, "%016d", number))
            .map(key -> key.getBytes(StandardCharsets.US_ASCII))
            .toList();
    Lanes.run(
        IN_FLIGHT,
        KEYS,
        (number, answer) -> answer.from(client.async().put(keys.get((int) number), new byte[128])));
    // Pushes the keys from the write buffer into files. A split does so too, and files are slower.
    for (int mebibytes = 0; mebibytes < 24; mebibytes++) {
      client.put(new byte[] {'f'}, new byte[1 << 20]);
    }
    Operations gets =
        (number, answer) ->
            answer.from(
                client.async().get(keys.get(ThreadLocalRandom.current().nextInt(KEYS))),
                Objects::nonNull);
    Lanes lanes = new Lanes(IN_FLIGHT, number -> true, gets).start();
    Waits.pauseMillis(5_000); // warms up, too briefly to count as busy

    for (Machines.Machine machine : machines.all()) {
      machine.limitProcessor(PERCENT);
    }
    List<Long> rates = new ArrayList<>();
    for (int second = 1; second <= SECONDS; second++) {
      Timeline timeline = lanes.measure();
      Waits.pauseMillis(1_000);
      timeline.end(System.nanoTime());
      rates.add(Math.round(timeline.perSecond()));
      experiment
          .out()
          .printf(
              Locale.ROOT,
              "second %d: %d gets, %s%n",
              second,
              rates.get(second - 1),
              shards(client));
    }
    lanes.stop();
    lanes.awaitEnd();
    long before = Math.round(Spread.of(rates.subList(0, COMPARED_SECONDS)).median());
    long after = Math.round(Spread.of(rates.subList(SECONDS - COMPARED_SECONDS, SECONDS)).median());
    experiment
        .out()
        .printf(
            Locale.ROOT,
            "%d gets a second at first, %d at the end: %.2f times; %d failed%n",
            before,
            after,
            (double) after / before,
            lanes.failures());
    return client.describe().getShardsCount() > 1 && after > before && lanes.failures() == 0;
  }

  private static String shards(CairnClient client) {
    return "leaders "
        + client.describe().getShardsList().stream().map(ShardDescription::getLeader).toList();
  }
}
