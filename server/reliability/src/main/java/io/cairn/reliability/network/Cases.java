package io.cairn.reliability.network;

import java.io.IOException;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ToIntFunction;

/** The names of all cases, in the order in which they run. */
final class Cases {
  /** Makes one fault in a healthy cluster, and judges it. The run heals it afterwards. */
  @FunctionalInterface
  interface Case {
    void run(Site site, Trial trial) throws IOException;
  }

  /** A case whose fault hits a given node. */
  @FunctionalInterface
  interface NodeCase {
    void run(Site site, Trial trial, int victim) throws IOException;
  }

  private final Map<String, Case> all = new LinkedHashMap<>();

  private Cases() {
    all.put("cold-start", HealthyLinks::coldStart);
    for (int millis : List.of(0, 2, 30, 60)) {
      all.put("latency-" + millis, HealthyLinks.latency(millis));
    }
    addBoth("paused", HealthyLinks::paused);
    addPort("peer", HostedCluster.PEER_PORT);
    addPort("metadata", HostedCluster.METADATA_PORT);
    addPort("client", HostedCluster.CLIENT_PORT);
    all.put(
        "peer-reject",
        atController(BrokenLinks.closedInbound(HostedCluster.PEER_PORT, "reject with tcp reset")));
    all.put("cut-controller", atController(BrokenLinks::cut));
    all.put("cut-others", atOther(BrokenLinks::cut));
    all.put("cut-controller-one-end", atController(BrokenLinks::cutWithClientAtOneEnd));
    all.put("cut-others-one-end", atOther(BrokenLinks::cutWithClientAtOneEnd));
    addBoth("isolated", BrokenLinks::isolated);
    addBoth("mtu", LargePackets::dropped);
    all.put("forgotten", atController(BrokenLinks::forgotten));
    all.put("blackhole", atOther(BrokenLinks::blackholeThenKill));
    all.put("slow", atOther(SlowLinks::delayed));
    all.put("lossy", atOther(SlowLinks::lossy));
    all.put("flapping", atOther(SlowLinks::flapping));
    CatchUp far = new CatchUp(5, 1_000, 6, 0.3); // TCP's slow start takes half of the time
    CatchUp near = new CatchUp(30, 2, 24, 0.7);
    all.put("records-5", far::byRecords);
    all.put("snapshot-5", far::bySnapshot);
    all.put("records-30", near::byRecords);
    all.put("snapshot-30", near::bySnapshot);
    all.put("bursts-far", atController(SlowLinks::burstsToFarFollowers));
    all.put("bursts-thin", SlowLinks::burstsOverThinLinks);
    all.put("leader-unreachable", atOther(ClientPaths::leaderUnreachable));
    all.put("nearest", atOther(ClientPaths::nearest));
    all.put("busy-2000", atOther(ClientPaths.busy(2_000)));
    all.put("busy-9000", atOther(ClientPaths.busy(9_000)));
    all.put("reused-address", atOther(ClientPaths::reusedAddress));
    all.put("full-load", HealthyLinks::fullLoad); // last, because it may split shards
  }

  /** Returns the cases that {@link Options#cases} names. */
  static Map<String, Case> matching(String names) {
    Map<String, Case> cases = new Cases().all;
    Set<String> chosen = new HashSet<>();
    for (String name : names.split(",", -1)) {
      List<String> found =
          cases.keySet().stream().filter(each -> each.matches(name.replace("*", ".*"))).toList();
      if (found.isEmpty()) {
        throw new IllegalArgumentException(
            "There is no case " + name + ", only " + cases.keySet() + ".");
      }
      chosen.addAll(found);
    }
    cases.keySet().retainAll(chosen);
    return cases;
  }

  private void addPort(String name, int port) {
    addBoth(name + "-in", BrokenLinks.closedInbound(port, "drop"));
    addBoth(name + "-out", BrokenLinks.closedOutbound(port));
  }

  private void addBoth(String name, NodeCase steps) {
    all.put(name + "-controller", atController(steps));
    all.put(name + "-other", atOther(steps));
  }

  private static Case atController(NodeCase steps) {
    return at(Roles::controller, steps);
  }

  private static Case atOther(NodeCase steps) {
    return at(Roles::nextVictim, steps);
  }

  private static Case at(ToIntFunction<Roles> choice, NodeCase steps) {
    return (site, trial) -> {
      int victim = choice.applyAsInt(site.roles());
      site.roles().lead(victim);
      steps.run(site, trial, victim);
    };
  }
}
