package io.cairn.reliability;

import io.cairn.client.CairnClient;
import io.cairn.rig.load.ConfirmedKeys;
import io.cairn.rig.load.Lanes;
import io.cairn.rig.load.Operations;
import java.io.IOException;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Fills three machines whose disks have 2 GB. Then starts three more, without any other command,
 * and writes the same amount again. At the end every confirmed key must be there.
 */
final class Growth {
  private static final String DISK_SIZE = "2G";
  private static final int VALUE_BYTES = 8_000;
  private static final int UNDER_WAY = 64;

  /** New lanes start after so many puts, because a lane that keeps failing gives up. */
  private static final int ROUND_PUTS = 100 * UNDER_WAY;

  /**
   * The cluster counts as full after this time without a confirmed write. Moving replicas takes
   * time.
   */
  private static final long FULL_AFTER_NANOS = TimeUnit.SECONDS.toNanos(60);

  private final Experiment experiment;
  private final Machines machines;
  private final ConfirmedKeys keys = new ConfirmedKeys();

  private Growth(Experiment experiment, Machines machines) {
    this.experiment = experiment;
    this.machines = machines;
  }

  /** Returns true if the larger cluster accepted the same amount again, and nothing was lost. */
  static boolean run(Experiment experiment) throws Exception {
    try (Machines machines = new Machines(experiment, "")) {
      return new Growth(experiment, machines).run();
    }
  }

  private boolean run() throws Exception {
    startThree();
    try (CairnClient client = machines.client(Duration.ofMinutes(1))) {
      client.exists(new byte[] {0}); // answered as soon as the cluster has a leader
    }
    try (CairnClient client = machines.client(Duration.ofSeconds(10))) {
      int first = write(client, Integer.MAX_VALUE);
      tell("three nodes are full", first);
      startThree();
      int second = write(client, first);
      tell(second == first ? "six nodes took as much again" : "six nodes are full", second);
      int lost = NewKeys.missing(keys, client);
      experiment.out().println(lost + " confirmed keys are missing");
      return second == first && lost == 0;
    }
  }

  private void startThree() throws IOException {
    for (int i = 0; i < 3; i++) {
      machines.start(DISK_SIZE);
    }
  }

  private void tell(String what, int count) {
    long megabytes = ((long) count * VALUE_BYTES) >> 20;
    experiment
        .out()
        .printf(Locale.ROOT, "%s: %d MiB written; %s%n", what, megabytes, machines.disks());
  }

  /** Writes new keys until the wanted number is confirmed, or the cluster is full. */
  private int write(CairnClient client, int wanted) throws InterruptedException {
    int before = keys.count();
    long begunNanos = System.nanoTime();
    BooleanSupplier isWanted = () -> keys.count() - before < wanted && !isFull(begunNanos);
    Operations puts = NewKeys.puts(keys, client, VALUE_BYTES);
    while (isWanted.getAsBoolean()) {
      Lanes.runWhile(UNDER_WAY, number -> number < ROUND_PUTS && isWanted.getAsBoolean(), puts);
    }
    if (keys.count() - before < wanted) {
      experiment.out().println("no more is taken: " + keys.lastFailureOrNull());
    }
    return Math.min(wanted, keys.count() - before);
  }

  private boolean isFull(long begunNanos) {
    return Math.min(keys.nanosSinceConfirmed(), System.nanoTime() - begunNanos) > FULL_AFTER_NANOS;
  }
}
