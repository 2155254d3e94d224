package io.cairn.reliability.faults;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.Lock;
import io.cairn.reliability.bed.Hosts;
import io.cairn.reliability.bed.Keys;
import io.cairn.reliability.bed.Moment;
import io.cairn.reliability.bed.Router;
import io.cairn.reliability.load.Ledger;
import io.cairn.reliability.load.Pulse;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Rows in which the nodes reach each other well, and the client has the problem. */
final class ClientPaths {
  private static final int MAX_MEGABITS = 100;
  private static final int CONTROL_SECONDS = 3;
  private static final int BUSY_VALUE_BYTES = 20_000;

  /** The JVM remembers the address of a name for this long. */
  private static final int DNS_CACHE_SECONDS = 30;

  private ClientPaths() {}

  static void leaderUnreachable(Site site, Trial trial, int leader) {
    trial.begin("clients do not reach node " + leader, leader);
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
        "clients are 1 ms from node " + near + ", 60 from node " + leader + ", and 30 from others",
        List.of());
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
      try {
        client.get(key.getBytes(UTF_8), ConsistencyLevel.SESSION);
      } catch (CairnException failed) {
        return Double.POSITIVE_INFINITY;
      }
    }
    return 1_000 * start.ageSeconds() / reads;
  }

  /**
   * A client holds a lock while its own puts fill its link for longer than the lock lives. The link
   * has at most half of the speed at which the same puts run without it, so that it is the limit on
   * any machine.
   */
  static Table.NodeSteps busy(int inFlight) {
    return (site, trial, leader) -> {
      String shard = site.roles().lead(leader);
      trial.begin("a client queues puts for node " + leader, leader);
      // The link needs 15 s for 9,000 puts, which is all of the default deadline.
      try (CairnClient client = site.cluster().client().deadline(Duration.ofSeconds(30)).build()) {
        Moment end = Moment.now().plus(CONTROL_SECONDS);
        Ledger.Batch control =
            trial
                .bulk()
                .putMany(
                    client,
                    List.of(shard),
                    BUSY_VALUE_BYTES,
                    64,
                    started -> end.isAfter(Moment.now()));
        int megabits = (int) Math.max(1, Math.min(MAX_MEGABITS, megabits(control) / 2));
        trial.figure("a link of " + megabits + " Mbit/s");
        fillLink(site, trial, client, leader, megabits, inFlight * megabits / MAX_MEGABITS);
      } catch (CairnException failed) {
        trial.expect(false, "the client gets no lock: " + failed);
      }
      trial.expectNobodyAside();
    };
  }

  private static void fillLink(
      Site site, Trial trial, CairnClient client, int leader, int megabits, int inFlight)
      throws IOException {
    String shard =
        site.homes().stream()
            .filter(home -> site.roles().shard(home).getLeader() == leader)
            .findFirst()
            .orElse(Keys.home(1));
    Router.Bottleneck link = site.router().throttle(List.of(Hosts.CLIENT), leader, megabits, 0);
    int puts = inFlight + 50 * megabits; // 8 s more
    try (Lock lock = Pulse.lock(client, shard)) {
      Ledger.Batch batch =
          trial
              .bulk()
              .putMany(
                  client, List.of(shard), BUSY_VALUE_BYTES, inFlight, started -> started < puts);
      double share = megabits(batch) / megabits;
      trial.figure("share of the link " + Trial.number(share));
      trial.figure(
          "sent / confirmed "
              + Trial.number((double) link.sentBytes() / batch.confirmed() / BUSY_VALUE_BYTES));
      trial.expect(lock.isHeld(), "the client has lost its lock");
      trial.expect(share >= 0.8, "the share of the link is below 0.8");
      trial.expectNone("failed puts", batch.failures());
    }
  }

  private static double megabits(Ledger.Batch batch) {
    return batch.confirmed() * BUSY_VALUE_BYTES * 8 / 1e6 / batch.seconds();
  }

  /** In a rolling restart, a node gets another's old address while a client makes no calls. */
  static void reusedAddress(Site site, Trial trial, int first) throws IOException {
    trial.awaitRecovery();
    int second = site.roles().nextVictim();
    String reused = site.hosts().address(first);
    try (CairnClient quiet = site.cluster().client().build()) {
      trial.expect(writesEverywhere(site, trial, quiet), "a put fails before the fault");
      trial.begin(
          "node " + second + " gets the old address of node " + first, List.of(first, second));
      restartAt(site, first, site.hosts().unusedAddress());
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
              + Trial.number(site.pulse().longestStopSince(trial.start()).seconds())
              + " s");
    }
  }

  private static void restartAt(Site site, int id, String address) throws IOException {
    site.cluster().member(id).stop();
    site.hosts().move(id, address);
    site.cluster().member(id).start();
    site.roles().awaitWell();
  }

  private static boolean writesEverywhere(Site site, Trial trial, CairnClient client) {
    List<String> shards = site.homes();
    return trial
        .bulk()
        .putMany(client, shards, 100, shards.size(), started -> started < shards.size())
        .failures()
        .isEmpty();
  }
}
