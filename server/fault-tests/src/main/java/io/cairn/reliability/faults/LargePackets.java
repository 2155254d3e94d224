package io.cairn.reliability.faults;

import io.cairn.client.CairnClient;
import io.cairn.reliability.load.Ledger;
import java.util.List;

/** An MTU black hole, which passes handshakes and heartbeats but no large record. */
final class LargePackets {
  private static final String RULE = "meta length > 1400 drop";
  private static final int VALUE_BYTES = 6_000;

  private LargePackets() {}

  static void dropped(Site site, Trial trial, int victim) {
    List<Integer> others = site.cluster().besides(victim);
    List<String> shards = site.homes();
    try (CairnClient client = site.cluster().client().build()) {
      trial.begin("the links of node " + victim + " drop large packets", victim);
      site.router().filter(List.of(victim), others, RULE);
      site.router().filter(others, List.of(victim), RULE);
      Ledger.Batch large =
          trial
              .bulk()
              .putMany(
                  client,
                  shards,
                  VALUE_BYTES,
                  shards.size(),
                  started -> started < 100 && trial.start().ageSeconds() < 60);
      trial.expectNone("large puts that failed", large.failures());
    }
    trial.expectService();
    trial.expectNoRelapse();
  }
}
