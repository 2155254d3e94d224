package io.cairn.reliability;

import io.cairn.client.CairnClient;
import io.cairn.rig.load.ConfirmedKeys;
import io.cairn.rig.load.LoopClock;
import io.cairn.rig.load.PacedLoop;
import io.cairn.rig.load.Schedule;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.SetSetting;
import io.cairn.v1.ShardDescription;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Machines come and go while keys are written. The cluster starts with five, one of them with a
 * much smaller disk. A sixth joins. Then one of the first five is cut off from the network, and
 * comes back after its replicas were rebuilt elsewhere. No write may fail, and every confirmed key
 * must be there at the end.
 */
final class SixMachines {
  private static final int ALL = 6;
  private static final int SMALL = 5;
  private static final int REPLICAS = 3;
  private static final int VALUE_BYTES = 8_000;
  private static final int UNDER_WAY = 64;
  private static final Schedule PACE = new Schedule.Ticks(1, TimeUnit.MILLISECONDS.toNanos(2));
  private static final Duration PATIENCE = Duration.ofMinutes(5);

  private final Experiment experiment;
  private final Machines machines;
  private final ConfirmedKeys keys = new ConfirmedKeys();
  private final long begunNanos = System.nanoTime();

  private SixMachines(Experiment experiment, Machines machines) {
    this.experiment = experiment;
    this.machines = machines;
  }

  /** Returns true if nothing has failed and nothing was lost. */
  static boolean run(Experiment experiment) throws Exception {
    try (Machines machines = new Machines(experiment, "")) {
      return new SixMachines(experiment, machines).run();
    }
  }

  private boolean run() throws Exception {
    for (int nodeId = 1; nodeId < ALL; nodeId++) {
      machines.start(nodeId == SMALL ? "700M" : "2G");
    }
    try (CairnClient client = machines.client(Duration.ofMinutes(1))) {
      client.exists(new byte[] {0}); // answered as soon as the cluster has a leader
      set(client, "split-size", "32MiB");
      set(client, "repair-after", "10s");
    }
    try (CairnClient client = machines.client(Duration.ofSeconds(10))) {
      PacedLoop writer = new PacedLoop(PACE, UNDER_WAY, LoopClock.real());
      writer.start("writer", NewKeys.puts(keys, client, VALUE_BYTES));
      try {
        comeAndGo();
      } finally {
        writer.finish();
      }
      await("writes have ended, and each shard has three replicas", this::isWhole);
      int missing = NewKeys.missing(keys, client);
      experiment
          .out()
          .printf(
              Locale.ROOT,
              "%d keys were confirmed, %d of them are missing, %d writes failed%s%n",
              keys.count(),
              missing,
              keys.failed(),
              keys.failed() == 0 ? "" : ", the last one: " + keys.lastFailureOrNull());
      return missing == 0 && keys.failed() == 0 && keys.count() > 0;
    }
  }

  private void comeAndGo() throws Exception {
    await("five machines have replicas", now -> isSpreadOver(now, ALL - 1));
    TimeUnit.SECONDS.sleep(30);
    machines.start("2G");
    await("machine 6 has joined", now -> isSpreadOver(now, ALL));
    TimeUnit.SECONDS.sleep(30);
    Machines.Machine gone = machines.all().get(experiment.random().nextInt(SMALL));
    gone.unplug();
    await(
        "others have the replicas of machine " + gone.nodeId() + ", which was cut off",
        now -> replicasOn(now, gone.nodeId()) == 0 && isWhole(now));
    gone.plugIn();
    await(
        "machine " + gone.nodeId() + " is back, and has new replicas",
        now -> isSpreadOver(now, ALL));
    TimeUnit.SECONDS.sleep(30);
  }

  private static void set(CairnClient client, String name, String value) {
    client.change(
        ChangeRequest.newBuilder()
            .setSetSetting(SetSetting.newBuilder().setName(name).setValue(value))
            .build());
  }

  private static long replicasOn(DescribeResponse now, int nodeId) {
    return now.getShardsList().stream()
        .filter(shard -> shard.getReplicasList().contains(nodeId))
        .count();
  }

  private static boolean isSpreadOver(DescribeResponse now, int nodes) {
    return IntStream.rangeClosed(1, nodes).allMatch(nodeId -> replicasOn(now, nodeId) > 0);
  }

  private boolean isWhole(DescribeResponse now) {
    return now.getShardsList().stream().allMatch(SixMachines::isWhole);
  }

  private static boolean isWhole(ShardDescription shard) {
    return shard.getLeader() > 0
        && shard.getAdding() == 0
        && shard.getReplicasCount() == REPLICAS
        && shard.getInSyncReplicasCount() == REPLICAS;
  }

  /** Waits for a condition, and then prints it. */
  private void await(String what, Predicate<DescribeResponse> reached) {
    DescribeResponse then = machines.cluster().awaitView(what, PATIENCE, reached);
    experiment
        .out()
        .printf(
            Locale.ROOT,
            "%4d s: %s; %d shards, replicas: %s; %s; %d keys, %d failed%n",
            TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - begunNanos),
            what,
            then.getShardsCount(),
            machines.all().stream()
                .map(machine -> Long.toString(replicasOn(then, machine.nodeId())))
                .collect(Collectors.joining(", ")),
            machines.disks(),
            keys.count(),
            keys.failed());
  }
}
