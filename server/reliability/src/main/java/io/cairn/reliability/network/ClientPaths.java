package io.cairn.reliability.network;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.client.CairnClient;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.Lock;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Cases in which the nodes reach each other well, and the client has the problem. */
final class ClientPaths {
  private static final int BUSY_MEGABITS = 100;
  private static final int BUSY_VALUE_BYTES = 20_000;

  /** The JVM remembers the address of a name for this long. */
  private static final int DNS_CACHE_SECONDS = 30;

  private ClientPaths() {}

  static void leaderUnreachable(Site site, Trial trial, int leader) {
    trial.begin("clients do not reach node " + leader);
    site.router().cut(Hosts.CLIENT, List.of(leader));
    trial.end(Trial.TARGET_SECONDS + 1).await(); // a lock that is not renewed has expired
    trial.expectService();
    trial.expectNoRelapse();
    trial.expectNobodyAside();
  }

  /** The farthest node is both the leader and the client's only endpoint. */
  static void nearest(Site site, Trial trial, int leader) throws IOException {
    String shard = site.roles().lead(leader);
    int near = site.roles().follower(shard);
    trial.begin(
        "clients are 1 ms from node " + near + ", 60 from node " + leader + ", and 30 from others");
    for (int id : site.cluster().ids()) {
      site.router()
          .delay(List.of(Hosts.CLIENT), List.of(id), id == near ? 1 : id == leader ? 60 : 30);
    }
    try (CairnClient client = site.cluster().client(List.of(leader)).build()) {
      trial.within(Trial.TARGET_SECONDS, () -> sessionReadMillis(client, shard) < 15);
      double worst = 0;
      do {
        worst = Math.max(worst, sessionReadMillis(client, shard));
      } while (trial.end(3).isAfter(Moment.now()));
      trial.figure("SESSION get " + Trial.number(worst) + " ms");
      trial.expect(worst < 15, "the reads do not stay at the nearest replica");
    }
  }

  private static double sessionReadMillis(CairnClient client, String key) {
    int reads = 50;
    Moment start = Moment.now();
    for (int read = 0; read < reads; read++) {
      client.get(key.getBytes(UTF_8), ConsistencyLevel.SESSION);
    }
    return 1_000 * start.ageSeconds() / reads;
  }

  /** A client holds a lock while its own puts fill its link for longer than the lock lives. */
  static Cases.NodeCase busy(int inFlight) {
    return (site, trial, leader) -> {
      String shard = site.roles().lead(leader);
      int puts = inFlight + 5_000;
      trial.begin("a client queues " + inFlight + " puts for node " + leader);
      Router.Bottleneck link =
          site.router().throttle(List.of(Hosts.CLIENT), leader, BUSY_MEGABITS, 0);
      // The link needs 15 s for 9,000 puts, which is all of the default deadline.
      try (CairnClient client = site.cluster().client().deadline(Duration.ofSeconds(30)).build();
          Lock lock = SteadyLoad.lock(client, shard)) {
        Writes.Batch batch =
            trial
                .bulk()
                .putMany(
                    client, List.of(shard), BUSY_VALUE_BYTES, inFlight, started -> started < puts);
        double bytes = (double) batch.confirmed() * BUSY_VALUE_BYTES;
        double share = bytes * 8 / (BUSY_MEGABITS * 1e6) / batch.seconds();
        trial.figure("share of the link " + Trial.number(share));
        trial.figure("sent / confirmed " + Trial.number(link.sentBytes() / bytes));
        trial.expect(lock.isHeld(), "the client has lost its lock");
        trial.expect(share >= 0.8, "the share of the link is below 0.8");
        trial.expectNone("failed puts", batch.failures());
      }
      trial.expectNobodyAside();
    };
  }

  /** In a rolling restart, a node gets another's old address while a client makes no calls. */
  static void reusedAddress(Site site, Trial trial, int first) throws IOException {
    int second = site.roles().nextVictim();
    String reused = site.hosts().address(first);
    try (CairnClient quiet = site.cluster().client().build()) {
      trial.expect(writesEverywhere(site, trial, quiet), "a put fails before the fault");
      trial.begin("node " + second + " gets the old address of node " + first);
      restartAt(site, first, "10.9.0.50");
      restartAt(site, second, reused);
      site.cluster().ids().forEach(site.roles()::lead);
      site.roles().lead(first);
      Moment moved = Moment.now();
      int limitSeconds = DNS_CACHE_SECONDS + Trial.TARGET_SECONDS;
      trial.expect(
          trial.within(
              trial.start().ageSeconds() + limitSeconds,
              () -> writesEverywhere(site, trial, quiet)),
          "the quiet client stays at the wrong node");
      trial.figure("the quiet client took " + Trial.number(moved.ageSeconds()) + " s");
      trial.figure(
          "longest stop "
              + Trial.number(site.load().longestStopSince(trial.start()).seconds())
              + " s");
    }
  }

  private static void restartAt(Site site, int id, String address) throws IOException {
    site.cluster().node(id).stop();
    site.hosts().move(id, address);
    site.cluster().node(id).start();
    site.roles().awaitWell();
  }

  private static boolean writesEverywhere(Site site, Trial trial, CairnClient client) {
    List<String> shards = site.roles().prefixes();
    return trial
        .bulk()
        .putMany(client, shards, 100, shards.size(), started -> started < shards.size())
        .failures()
        .isEmpty();
  }
}
