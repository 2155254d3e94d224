package io.cairn.reliability.ordinary;

import io.cairn.reliability.network.HostedCluster;
import io.cairn.rig.Waits;
import io.cairn.v1.StatusResponse;
import java.util.ArrayList;
import java.util.List;

/** Polls all nodes, and reports one that stops, stands aside, or has a problem without a cause. */
final class Observer {
  private static final int POLL_MILLIS = 500;

  /**
   * The operator's current action.
   *
   * @param away the node that is being restarted; 0 for none
   * @param isCalm false while a problem may be true, because a node is starting
   */
  private record Situation(int away, boolean isCalm) {}

  private final HostedCluster cluster;
  private final Findings findings;
  private volatile Situation situation = new Situation(0, false);

  Observer(HostedCluster cluster, Findings findings) {
    this.cluster = cluster;
    this.findings = findings;
  }

  void start() {
    for (int id : cluster.ids()) {
      Runnable polls =
          () -> {
            while (true) {
              poll(id);
              Waits.pauseMillis(POLL_MILLIS);
            }
          };
      new Thread(polls, "observer of node " + id).start();
    }
  }

  void onRestart(int id) {
    situation = new Situation(id, false);
  }

  void onWell() {
    situation = new Situation(0, true);
  }

  private void poll(int id) {
    Situation before = situation;
    boolean hasEnded = cluster.node(id).hasEndedByItself();
    StatusResponse status = cluster.status(id).orElse(StatusResponse.getDefaultInstance());
    if (!before.equals(situation)) {
      return;
    }
    if (hasEnded && id != before.away()) {
      findings.add("node " + id + " has stopped");
    }
    status
        .getNetwork()
        .getAsideMap()
        .forEach(
            (node, reason) -> {
              if (node != before.away()) {
                findings.add("node " + node + " stands aside: " + reason);
              }
            });
    if (before.isCalm()) {
      status.getProblemsList().forEach(each -> findings.add("node " + id + " reports: " + each));
    }
  }

  /** Returns what keeps the cluster from being well; nothing if it is. */
  List<String> obstacles() {
    List<String> obstacles = new ArrayList<>();
    for (int id : cluster.ids()) {
      if (HostedCluster.probe(id, "/readyz?strict") != 200) {
        obstacles.add("node " + id + " is not ready");
      }
      obstacles.addAll(
          cluster
              .status(id)
              .<List<String>>map(StatusResponse::getProblemsList)
              .orElse(List.of("node " + id + " does not answer")));
    }
    return obstacles;
  }
}
