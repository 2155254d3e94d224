package io.cairn.cli.cluster;

import io.cairn.cli.shell.Units;
import io.cairn.v1.NetworkStatus;
import io.cairn.v1.NodeHealth;
import io.cairn.v1.SecurityStatus;
import io.cairn.v1.ShardDescription;
import io.cairn.v1.StatusResponse;
import io.cairn.v1.TlsStatus;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Builds the advice of {@code cairn cluster status}: things that an operator should know or
 * correct, but not urgently. Unlike a problem, advice does not affect the exit code.
 *
 * <p>An outdated cluster.members is advice and not a problem. It is corrected by restarting the
 * nodes one after the other, and an operator must be able to wait for "no problems" between two
 * restarts.
 */
final class ClusterAdvice {

  /** A pause of this length can cause a failover. */
  private static final long LONG_PAUSE_MILLIS = 1_000;

  private static final long LONG_WAIT_MICROS = 50_000;

  private ClusterAdvice() {}

  static List<String> of(ClusterView view) {
    List<Integer> members = view.agreed().getMetadataMembersList();
    List<String> advice = new ArrayList<>(BackupLines.advice(BackupLines.merged(view)));
    if (view.links().areAllCutOff() && !view.silent().isEmpty()) {
      advice.add(
          0,
          "No node that answers reaches a majority, so this view may be outdated. If the others run, ask from their side of the network.");
    } else if (!view.statuses().isEmpty()
        && view.statuses().values().stream().allMatch(view::lacksMetadata)) {
      advice.add(0, "No node that answers has the metadata, so this view may be outdated.");
    }
    view.statuses()
        .forEach((nodeId, status) -> {
          status
              .getSecurity()
              .getAdviceList()
              .forEach(one -> advice.add("Node " + nodeId + ": " + one));
          status.getRepairsList().forEach(repair -> advice.add("Node " + nodeId + ": " + repair));
          List<Integer> configured = status.getConfiguredMembersList();
          if (!configured.isEmpty()
              && !members.isEmpty()
              && !Set.copyOf(members).equals(Set.copyOf(configured))) {
            advice.add(
                String.format(
                    Locale.ROOT,
                    "Node %d is configured with the cluster.members %s, but nodes %s agree on the metadata. Correct its file, and restart it when convenient.",
                    nodeId,
                    ClusterView.list(configured),
                    ClusterView.list(members)));
          }
        });
    compare(view, advice, "use different access files", ClusterAdvice::accessFile);
    if (view.statuses().values().stream().allMatch(status -> status.getSecurity().hasTls())) {
      boolean byFingerprint =
          view.statuses().values().stream()
              .allMatch(status -> Fingerprints.areIn(status.getSecurity().getTls()));
      compare(
          view,
          advice,
          "trust different authorities",
          status -> authorities(status.getTls(), byFingerprint));
    }
    if (ClusterUpgradeCommand.isUnderWay(view.agreed())) {
      advice.add(ClusterUpgradeCommand.state(view.agreed()));
    }
    Map<String, List<Integer>> changes = new LinkedHashMap<>();
    for (ShardDescription shard : view.agreed().getShardsList()) {
      for (String change : changes(shard)) {
        changes.computeIfAbsent(change, _ -> new ArrayList<>()).add(shard.getShard());
      }
    }
    changes.forEach((change, shards) -> advice.add(ClusterView.shards(shards) + ": " + change));
    view.statuses().values().stream()
        .map(StatusResponse::getPlacementObstaclesList)
        .forEach(advice::addAll);
    new TreeMap<>(view.statuses())
        .forEach((nodeId, status) -> adviseOnDelays(view, nodeId, status, advice));
    return advice;
  }

  private static void adviseOnDelays(
      ClusterView view, int nodeId, StatusResponse status, List<String> advice) {
    NetworkStatus network = status.getNetwork();
    if (status.getHealth() == NodeHealth.NODE_HEALTH_FAILED) {
      return; // it has stopped measuring
    }
    if (hasPaused(network)) {
      advice.add(pause(nodeId, network));
    }
    if (network.getThreadWaitMicros() >= LONG_WAIT_MICROS) {
      advice.add(
          String.format(
              Locale.ROOT,
              "Node %d is short of CPU: work often waits %d ms for a thread. Check its CPU limit and the load of its machine.",
              nodeId,
              network.getThreadWaitMicros() / 1_000));
    }
    if (view.links().isAsynchronous(nodeId)) {
      advice.add(
          "Node "
              + nodeId
              + " replicates asynchronously, because it is far away and has cluster.distant: false. It may lack the newest STRONG writes.");
    }
  }

  static boolean hasPaused(NetworkStatus network) {
    return network.getPauseMillis() >= LONG_PAUSE_MILLIS;
  }

  static String pause(int nodeId, NetworkStatus network) {
    return String.format(
        Locale.ROOT,
        "Node %d was paused for %s within the last minute. Look for long garbage collections, a CPU limit, swapping or a suspended VM.",
        nodeId,
        Units.millis(network.getPauseMillis()));
  }

  /**
   * Adds advice if the nodes differ in a security setting. It is no problem, because they differ
   * for a while whenever a file is replaced on one node after the other.
   */
  private static void compare(
      ClusterView view,
      List<String> advice,
      String difference,
      Function<SecurityStatus, String> of) {
    Map<String, List<Integer>> groups = new LinkedHashMap<>();
    new TreeMap<>(view.statuses())
        .forEach((nodeId, status) ->
            groups
                .computeIfAbsent(of.apply(status.getSecurity()), _ -> new ArrayList<>())
                .add(nodeId));
    if (groups.size() > 1) {
      advice.add(
          groups.entrySet().stream()
              .map(group -> group.getKey() + " on " + ClusterView.list(group.getValue()))
              .collect(Collectors.joining("; ", "The nodes " + difference + ": ", ".")));
    }
  }

  private static String accessFile(SecurityStatus status) {
    return status.getAccessDigest().isEmpty() ? "none (open to all)" : status.getAccessDigest();
  }

  private static String authorities(TlsStatus tls, boolean byFingerprint) {
    List<String> names = byFingerprint ? Fingerprints.authorities(tls) : tls.getAuthoritiesList();
    return names.stream().sorted().toList().toString();
  }

  private static List<String> changes(ShardDescription shard) {
    List<String> changes = new ArrayList<>();
    if (shard.getAdding() != 0) {
      changes.add(
          "node "
              + shard.getAdding()
              + " is making a copy"
              + (shard.getRemoving() == 0
                  ? "."
                  : ", to replace node " + shard.getRemoving() + "."));
    }
    if (shard.hasMergingInto()) {
      changes.add("small and not used, so being merged into shard " + shard.getMergingInto() + ".");
    }
    if (!shard.getSplitAt().isEmpty()) {
      changes.add(
          "to be split at "
              + ClusterView.text(shard.getSplitAt())
              + " when no write is under way. To take that back: cairn cluster split --cancel");
    }
    return changes;
  }
}
