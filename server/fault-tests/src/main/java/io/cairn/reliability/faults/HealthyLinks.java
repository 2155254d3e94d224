package io.cairn.reliability.faults;

import io.cairn.client.CairnClient;
import io.cairn.reliability.bed.Moment;
import io.cairn.reliability.load.Ledger;
import java.util.List;

/** Rows in which no link is worse than another, so no node may stand aside. */
final class HealthyLinks {
  private static final int PAUSE_SECONDS = 3;

  private HealthyLinks() {}

  /** In the first round, it judges the nodes' logs from their first line. */
  static void coldStart(Site site, Trial trial) {
    trial.end(Trial.TARGET_SECONDS).await();
    trial.expectService();
    trial.expectNobodyAside();
  }

  /** Measures the mean times of calls for a client that is next to each leader. */
  static Row.Steps latency(int roundTripMillis) {
    return (site, trial) -> {
      trial.begin("all nodes are " + roundTripMillis + " ms apart", List.of());
      if (roundTripMillis > 0) {
        site.router().delay(site.cluster().ids(), site.cluster().ids(), roundTripMillis);
      }
      Moment delayed = Moment.now();
      trial.expectService();
      for (String kind : List.of("put", "get", "txn")) {
        trial.figure(
            kind + " " + Trial.number(site.pulse().meanMillisSince(kind, delayed)) + " ms");
      }
      trial.expectNobodyAside();
    };
  }

  /** The node counts as failed while it is silent, but its links are not to blame. */
  static void paused(Site site, Trial trial, int victim) {
    trial.begin("node " + victim + " pauses for " + PAUSE_SECONDS + " s", victim);
    site.cluster().member(victim).node().pause();
    trial.start().plus(PAUSE_SECONDS).await();
    site.cluster().member(victim).node().resume();
    trial.expectService();
    trial.expectNoLinkBlamed();
  }

  static void fullLoad(Site site, Trial trial) {
    trial.begin("a client writes as fast as it can", site.cluster().ids());
    Moment end = trial.end(15);
    try (CairnClient client = site.cluster().client().build()) {
      Ledger.Batch batch =
          trial
              .bulk()
              .putMany(client, site.homes(), 100, 1_000, started -> end.isAfter(Moment.now()));
      trial.figure(Math.round(batch.confirmed() / batch.seconds()) + " puts a second");
      trial.expectNone("failed puts", batch.failures());
    }
    trial.allowChanges(); // the load may split shards
    trial.expectService();
    trial.expectNobodyAside();
  }
}
