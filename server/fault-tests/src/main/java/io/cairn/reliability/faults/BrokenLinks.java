package io.cairn.reliability.faults;

import io.cairn.reliability.bed.Cluster;
import io.cairn.reliability.bed.Hosts;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.ToIntFunction;

/** Rows in which some packets never arrive. */
final class BrokenLinks {
  /** After 30 s without an answer, TCP's next retransmission is more than 20 s away. */
  private static final int BLACKHOLE_SECONDS = 30;

  private static final int FAILOVER_SECONDS = 5;

  private BrokenLinks() {}

  static Table.NodeSteps closedInbound(ToIntFunction<Cluster> portOf, String verdict) {
    return (site, trial, victim) -> {
      int port = portOf.applyAsInt(site.cluster());
      trial.begin(
          "nobody reaches port " + port + " of node " + victim + " (" + verdict + ")", victim);
      site.router()
          .filter(
              site.hosts().besides(victim), List.of(victim), "tcp dport " + port + " " + verdict);
      expectLastingService(trial);
    };
  }

  static Table.NodeSteps closedOutbound(ToIntFunction<Cluster> portOf) {
    return (site, trial, victim) -> {
      int port = portOf.applyAsInt(site.cluster());
      trial.begin("node " + victim + " reaches nobody's port " + port, victim);
      site.router()
          .filter(List.of(victim), site.cluster().besides(victim), "tcp dport " + port + " drop");
      expectLastingService(trial);
    };
  }

  static void cut(Site site, Trial trial, int victim) {
    int other = site.roles().follower(site.roles().lead(victim));
    trial.begin("the link between nodes " + victim + " and " + other + " is cut", victim);
    site.router().cut(victim, List.of(other));
    expectLastingService(trial);
  }

  /** Both ends belong to a healthy majority, so the one that stands aside must still forward. */
  static void cutWithClientAtOneEnd(Site site, Trial trial, int victim) {
    int other = site.roles().follower(site.roles().lead(victim));
    trial.begin(
        "node " + other + " is cut from node " + victim + ", and clients reach only node " + other,
        List.of(victim, other));
    site.router().cut(victim, List.of(other));
    site.router().cut(Hosts.CLIENT, site.cluster().besides(other));
    expectLastingService(trial);
  }

  static void isolated(Site site, Trial trial, int victim) {
    List<Integer> others = site.cluster().besides(victim);
    trial.begin("only clients reach node " + victim, victim);
    site.router().cut(victim, others);
    BooleanSupplier areProbesTrue =
        () ->
            site.cluster().member(victim).probe("/servez") == 503
                && site.cluster().member(victim).probe("/readyz") == 503
                && others.stream()
                    .allMatch(id -> site.cluster().member(id).probe("/servez") == 200);
    trial.expect(
        trial.within(Trial.TARGET_SECONDS, areProbesTrue),
        "the probes do not tell in time which nodes serve");
    expectLastingService(trial);
    trial.expect(
        trial.within(Trial.TARGET_SECONDS, areProbesTrue), "the probes are wrong at the end");
    for (String path : List.of("/servez", "/readyz")) {
      trial.figure(
          path
              + " "
              + site.cluster().ids().stream()
                  .map(id -> site.cluster().member(id).probe(path))
                  .toList());
    }
  }

  static void forgotten(Site site, Trial trial, int victim) {
    trial.begin("a firewall forgets the connections of node " + victim, victim);
    site.router().forgetConnections(victim);
    trial.allowChanges();
    expectLastingService(trial);
    trial.expect(
        trial.within(90, site.roles()::isWell), "the node does not return on new connections");
  }

  /** A node that is reported as well again must be able to take part in the next failover. */
  static void blackholeThenKill(Site site, Trial trial, int victim) {
    trial.begin("nobody reaches node " + victim, victim);
    site.router().cut(victim, site.hosts().besides(victim));
    trial.end(BLACKHOLE_SECONDS).await();
    expectLastingService(trial);
    site.router().heal();
    trial.tell("healed");
    site.roles().awaitWell();

    int killed =
        site.cluster().besides(victim).stream()
            .filter(id -> id != site.roles().controller())
            .findFirst()
            .orElseThrow();
    trial.begin("node " + killed + " is killed", killed);
    trial.figure("then the kill");
    site.cluster().member(killed).kill();
    trial.expectService(FAILOVER_SECONDS);
  }

  private static void expectLastingService(Trial trial) {
    trial.expectService();
    trial.expectNoRelapse();
  }
}
