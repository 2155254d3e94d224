package io.cairn.reliability.faults;

import io.cairn.client.CairnClient;
import io.cairn.reliability.bed.Moment;
import io.cairn.reliability.load.Ledger;
import io.cairn.rig.Waits;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Rows in which links work, but badly. */
final class SlowLinks {
  private static final int MEASURED_SECONDS = 5;
  private static final int BURST_VALUES = 24;
  private static final int BURST_VALUE_BYTES = 1_000_000;

  private SlowLinks() {}

  static void delayed(Site site, Trial trial, int victim) throws IOException {
    trial.measureBaseline();
    trial.begin("the link of node " + victim + " has 100 ms more", victim);
    site.router().delay(List.of(victim), site.hosts().besides(victim), 100);
    expectFullSpeed(trial);
  }

  static void lossy(Site site, Trial trial, int victim) {
    trial.measureBaseline();
    trial.begin("the link of node " + victim + " loses 5 % of its packets", victim);
    site.router().lose(victim, 5);
    expectFullSpeed(trial);
  }

  static void flapping(Site site, Trial trial, int victim) {
    trial.measureBaseline();
    trial.begin("the link of node " + victim + " flaps", victim);
    site.router().flap(victim);
    expectFullSpeed(trial);
  }

  private static void expectFullSpeed(Trial trial) {
    trial.end(Trial.TARGET_SECONDS + MEASURED_SECONDS).await();
    trial.expectService();
    trial.expectNoRelapse();
    trial.expectSpeed();
  }

  static void burstsToFarFollowers(Site site, Trial trial, int leader) throws IOException {
    String shard = site.roles().lead(leader);
    int farthest = site.roles().follower(shard);
    List<Integer> nearer = site.cluster().besides(farthest);
    trial.begin(
        "node " + farthest + " is 60 ms away, and the others are 30 ms apart",
        site.cluster().ids());
    site.router().delay(nearer, nearer, 30);
    site.router().delay(List.of(farthest), nearer, 60);
    writeBursts(site, trial, List.of(shard));
  }

  static void burstsOverThinLinks(Site site, Trial trial) throws IOException {
    trial.begin("each node gets 30 Mbit/s from the others", site.cluster().ids());
    for (int id : site.cluster().ids()) {
      site.router().throttle(site.cluster().besides(id), id, 30, 0);
    }
    writeBursts(site, trial, site.homes());
    trial.expectNoLinkBlamed();
  }

  private static void writeBursts(Site site, Trial trial, List<String> shards) {
    List<Ledger.Batch> bursts = new ArrayList<>();
    try (CairnClient client = site.cluster().client().build()) {
      while (bursts.size() < 2 || trial.end(Trial.TARGET_SECONDS).isAfter(Moment.now())) {
        bursts.add(
            trial
                .bulk()
                .putMany(
                    client,
                    shards,
                    BURST_VALUE_BYTES,
                    BURST_VALUES,
                    started -> started < BURST_VALUES));
        Waits.pauseMillis(2_000); // an idle TCP connection shrinks its window again
      }
    }
    double slowest = bursts.stream().mapToDouble(Ledger.Batch::seconds).max().orElseThrow();
    trial.figure(
        bursts.size()
            + " bursts of "
            + BURST_VALUES
            + " MB in up to "
            + Trial.number(slowest)
            + " s");
    trial.expectNone(
        "failed large puts", bursts.stream().flatMap(burst -> burst.failures().stream()).toList());
    trial.expectService();
    trial.expectNone("failed calls", site.pulse().failures().since(trial.start()));
  }
}
