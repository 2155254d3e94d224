package io.cairn.reliability;

import io.cairn.client.CairnClient;
import io.cairn.rig.load.ConfirmedKeys;
import io.cairn.rig.load.Lanes;
import io.cairn.rig.load.Operations;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.ShardDescription;
import java.io.IOException;
import java.time.Duration;
import java.util.Locale;
import java.util.stream.IntStream;

/**
 * Compares the write throughput of six machines with that of three. Each has a fifth of a
 * processor, so that this computer has enough for all of them and for the client.
 */
final class Scaling {
  private static final int SHARDS = 24;
  private static final int PERCENT = 20;
  private static final int VALUE_BYTES = 128;
  private static final int UNDER_WAY = 1_024;
  private static final int WARM_UP_SECONDS = 30;
  private static final int LOAD_SECONDS = 30;
  private static final Duration PATIENCE = Duration.ofMinutes(5);

  private final Experiment experiment;
  private final Machines machines;
  private final ConfirmedKeys keys = new ConfirmedKeys();

  private Scaling(Experiment experiment, Machines machines) {
    this.experiment = experiment;
    this.machines = machines;
  }

  /** Returns true if no write has failed. */
  static boolean run(Experiment experiment) throws Exception {
    try (Machines machines = new Machines(experiment, NewKeys.splitKeys(SHARDS))) {
      return new Scaling(experiment, machines).run();
    }
  }

  private boolean run() throws Exception {
    long three = measure(3);
    long six = measure(6);
    experiment
        .out()
        .printf(
            Locale.ROOT,
            "6 machines do %.2f times what 3 do; %d writes failed%n",
            (double) six / three,
            keys.failed());
    return keys.failed() == 0;
  }

  /** Returns the puts per second with this number of machines. */
  private long measure(int nodes) throws IOException, InterruptedException {
    for (Machines.Machine machine : machines.all()) {
      machine.limitProcessor(100);
    }
    while (machines.all().size() < nodes) {
      machines.start("2G");
    }
    try (CairnClient client = machines.client(Duration.ofMinutes(1))) {
      client.exists(new byte[] {0}); // answered as soon as the cluster has a leader
      write(client, WARM_UP_SECONDS);
      machines.cluster().awaitView("an even spread", PATIENCE, now -> isSpread(now, nodes));
      write(client, WARM_UP_SECONDS);
      for (Machines.Machine machine : machines.all()) {
        machine.limitProcessor(PERCENT);
      }
      write(client, LOAD_SECONDS / 3);
      long rate = write(client, LOAD_SECONDS);
      experiment
          .out()
          .printf(
              Locale.ROOT,
              "%d machines with %d %% of a processor each: %d puts a second%n",
              nodes,
              PERCENT,
              rate);
      return rate;
    }
  }

  /** Returns how many writes a second were confirmed. */
  private long write(CairnClient client, int seconds) throws InterruptedException {
    Operations puts = NewKeys.puts(keys, client, VALUE_BYTES);
    return Math.round(Lanes.runFor(UNDER_WAY, Duration.ofSeconds(seconds), puts).perSecond());
  }

  /** True if replicas and leaders are spread about evenly over the machines. */
  private static boolean isSpread(DescribeResponse now, int nodes) {
    return IntStream.rangeClosed(1, nodes).allMatch(nodeId -> hasItsShare(now, nodeId, nodes));
  }

  private static boolean hasItsShare(DescribeResponse now, int nodeId, int nodes) {
    long replicas =
        now.getShardsList().stream()
            .filter(shard -> shard.getReplicasList().contains(nodeId))
            .count();
    long led =
        now.getShardsList().stream()
            .map(ShardDescription::getLeader)
            .filter(l -> l == nodeId)
            .count();
    return now.getShardsCount() >= SHARDS
        && replicas >= 3 * SHARDS / nodes - 1
        && led >= SHARDS / nodes - 1;
  }
}
