package io.cairn.cli.cluster;

import io.cairn.cli.cluster.Diagnosis.Kind;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.NodeDescription;
import io.cairn.v1.NodeHealth;
import io.cairn.v1.ShardDescription;
import io.cairn.v1.StatusResponse;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Derives a {@link Diagnosis} from what a cluster's nodes report now, for the status commands and
 * {@code cairn ui}. If it has no problems, all nodes serve, every shard has a leader, and all
 * replicas are in sync.
 *
 * <p>Findings are grouped by root cause, so that one dead node is one problem. The nodes are
 * checked first. A later finding names a <i>suspect</i>, the node that may explain it. If the
 * suspect already has a problem, the finding is listed as an effect of that problem.
 */
final class ClusterProblems {

  /**
   * A problem while it is being built. Its first sentence is the cause, and the others are effects.
   */
  private static final class Cause {
    final Kind kind;
    final List<String> sentences = new ArrayList<>();
    final Set<Integer> shards = new TreeSet<>();

    Cause(Kind kind) {
      this.kind = kind;
    }
  }

  /**
   * Something that is wrong with any number of shards.
   *
   * @param suspect the node that may explain it; 0 for none
   */
  private record Finding(int suspect, Kind kind, String text) {
    Finding(int suspect, String text) {
      this(suspect, Kind.OTHER, text);
    }
  }

  private final ClusterView view;
  private final DescribeResponse agreed;
  private final boolean hasController;
  private final LinkProblems links;
  private final List<Cause> causes = new ArrayList<>();

  /** By node id, the problem that collects the findings in which that node is the suspect. */
  private final Map<Integer, Cause> causeByNode = new HashMap<>();

  /** The shards without a working leader. */
  private final Set<Integer> unserved = new TreeSet<>();

  /** The shards that have a leader, but refuse or stall writes. */
  private final Set<Integer> unwritable = new TreeSet<>();

  private ClusterProblems(ClusterView view) {
    this.view = view;
    agreed = view.agreed();
    links = new LinkProblems(view);
    hasController = view.controllerOrNone() != 0;
  }

  static Diagnosis of(ClusterView view) {
    return new ClusterProblems(view).find(nodeId -> "Node " + nodeId + ": ");
  }

  /** Returns the problems that a single node knows of: its own first, then its cluster's. */
  static Diagnosis of(DescribeResponse agreed, StatusResponse status) {
    int nodeId = Integer.parseInt(agreed.getHeader().getNodeId());
    return new ClusterProblems(new ClusterView(agreed, Map.of(nodeId, status), Map.of()))
        .find(_ -> "");
  }

  /**
   * @param prefix names the node that has reported a sentence
   */
  private Diagnosis find(Function<Integer, String> prefix) {
    Map<Integer, StatusResponse> statuses = new TreeMap<>(view.statuses());
    statuses.forEach((nodeId, status) -> reportOwnProblems(nodeId, status, prefix.apply(nodeId)));
    links.findings().forEach(this::report);
    agreed.getNodesList().forEach(this::checkNode);
    checkMembers();
    statuses.forEach((nodeId, status) -> checkLinks(nodeId, status, prefix.apply(nodeId)));
    checkController();
    checkShards();
    statuses.forEach((nodeId, status) ->
        status.getRisksList().forEach(risk -> report(0, prefix.apply(nodeId) + risk)));
    List<Diagnosis.Problem> problems =
        causes.stream()
            .map(cause ->
                new Diagnosis.Problem(
                    cause.kind,
                    cause.sentences.get(0),
                    cause.sentences.subList(1, cause.sentences.size()),
                    cause.shards))
            .toList();
    return new Diagnosis(problems, unserved, unwritable, ClusterAdvice.of(view));
  }

  private Cause report(int suspect, String sentence) {
    return report(suspect, Kind.OTHER, sentence);
  }

  private void report(LinkProblems.Finding finding) {
    Cause cause = new Cause(finding.kind());
    cause.sentences.addAll(finding.sentences());
    causes.add(cause);
    causeByNode.putIfAbsent(finding.nodeId(), cause);
  }

  /** Adds the sentence to the problem of the suspect, if it has one. Else it is a new problem. */
  private Cause report(int suspect, Kind kind, String sentence) {
    Cause cause = causeByNode.get(suspect);
    if (cause == null) {
      cause = new Cause(kind);
      causes.add(cause);
      if (suspect != 0) {
        causeByNode.put(suspect, cause);
      }
    }
    cause.sentences.add(sentence);
    return cause;
  }

  /** Returns the node that explains most: one that is gone, else a troubled one, else 0. */
  private int suspect(List<Integer> nodeIds) {
    return nodeIds.stream()
        .filter(causeByNode::containsKey)
        .sorted()
        .min(Comparator.comparing(view.statuses()::containsKey))
        .orElse(0);
  }

  private void reportOwnProblems(int nodeId, StatusResponse status, String prefix) {
    for (String problem : status.getProblemsList()) {
      if (!status.containsUnreachable(problem) && !status.getRisksList().contains(problem)) {
        causeByNode.putIfAbsent(nodeId, report(0, prefix + problem));
      }
    }
  }

  private void checkNode(NodeDescription node) {
    int nodeId = node.getNodeId();
    StatusResponse status = view.statuses().get(nodeId);
    String silence = view.silent().get(nodeId);
    String name = "Node " + nodeId;
    String aside = view.asideOrNull(node);
    if (aside != null && !view.links().isAsynchronous(nodeId)) {
      report(nodeId, Kind.STANDS_ASIDE, name + " stands aside because of a " + aside + ".");
    }
    if (status == null) {
      if (!node.getAlive() && aside == null) {
        report(nodeId, Kind.NOT_ALIVE, name + " is not alive.");
      } else if (silence != null) {
        report(nodeId, Kind.SILENT, name + " does not answer: " + silence);
      }
      return;
    }
    if (status.getHealth() != NodeHealth.NODE_HEALTH_SERVING) {
      report(
          nodeId,
          kindOf(status.getHealth()),
          name + " is " + ClusterView.word(status.getHealth()) + ".");
    } else if (!node.getAlive()
        && aside == null
        && status.getNetwork().getStalled()
        && ClusterAdvice.hasPaused(status.getNetwork())) {
      report(nodeId, ClusterAdvice.pause(nodeId, status.getNetwork()));
    }
    if (!node.getAlive() && aside == null) {
      report(
          nodeId,
          Kind.NOT_COUNTED_ALIVE,
          name + " runs, but its cluster does not count it as alive.");
    }
    long held = view.held(nodeId);
    if (status.getShardsCount() < held) {
      report(
          nodeId,
          String.format(
              Locale.ROOT,
              "%s serves only %d of its %d shards. It is opening the others, or its log says why not.",
              name,
              status.getShardsCount(),
              held));
    }
  }

  private static Kind kindOf(NodeHealth health) {
    return switch (health) {
      case NODE_HEALTH_READ_ONLY -> Kind.READ_ONLY;
      case NODE_HEALTH_FAILED -> Kind.FAILED;
      default -> Kind.OTHER;
    };
  }

  /** Checks the members of the metadata quorum. */
  private void checkMembers() {
    if (agreed.getNodesCount() == 0) {
      return; // without metadata, nothing is known about the other members
    }
    List<Integer> members = agreed.getMetadataMembersList();
    Set<Integer> known = new TreeSet<>(agreed.getForgottenNodesList());
    agreed.getNodesList().forEach(node -> known.add(node.getNodeId()));
    Set<Integer> configured = new TreeSet<>();
    int most = 0;
    for (StatusResponse status : view.statuses().values()) {
      configured.addAll(status.getConfiguredMembersList());
      most = Math.max(most, status.getConfiguredMembersCount());
    }
    for (int nodeId : configured) {
      if (!known.contains(nodeId)) {
        report(
            nodeId,
            String.format(
                Locale.ROOT,
                "Node %d is one of cluster.members, but has never joined. Start it; if it runs, its log says why it cannot join.",
                nodeId));
      }
    }
    if (!members.isEmpty() && members.size() < most) {
      configured.removeAll(members);
      report(
          configured.stream().findFirst().orElse(0),
          String.format(
              Locale.ROOT,
              "Only nodes %s agree on the metadata, but cluster.members names %d. Start the missing node, or name another one in its place.",
              ClusterView.list(members),
              most));
    }
  }

  /** Checks the links, except those to nodes that are known to be down. */
  private void checkLinks(int nodeId, StatusResponse status, String prefix) {
    new TreeMap<>(status.getUnreachableMap())
        .forEach((sentence, other) -> {
          if (links.covers(nodeId, other)) {
            return;
          }
          if (!causeByNode.containsKey(other)) {
            boolean isCutOff =
                causeByNode.containsKey(nodeId) && view.statuses().containsKey(other);
            report(isCutOff ? nodeId : other, prefix + sentence);
          } else if (view.statuses().containsKey(other)) {
            report(other, prefix + sentence);
          }
        });
  }

  private void checkController() {
    List<Integer> members = agreed.getMetadataMembersList();
    if (agreed.getNodesCount() == 0) {
      report(
          suspect(members),
          "The cluster's metadata is not available, so its nodes and shards are unknown. A majority of cluster.members must run and reach each other; a new cluster needs all of them.");
      return;
    }
    if (!hasController && (members.isEmpty() || agreed.getShardsCount() == 0)) {
      report(
          suspect(members),
          "There is no controller yet. A majority of cluster.members must run and reach each other.");
    } else if (!hasController) {
      report(
          suspect(members),
          "There is no controller, so nobody replaces a leader that fails. A majority of the nodes %s must run and reach each other. If they are lost for good, `cairn backup salvage` reads the others."
              .formatted(ClusterView.list(members)));
    }
    if (agreed.getShardsCount() == 0) {
      report(
          suspect(members),
          "There are no shards yet. They are created when all cluster.members run.");
    }
  }

  private void checkShards() {
    Map<Integer, List<Integer>> behind = new TreeMap<>();
    for (ShardDescription shard : agreed.getShardsList()) {
      for (int replica : shard.getReplicasList()) {
        if (shard.getLeader() != 0 && !shard.getInSyncReplicasList().contains(replica)) {
          behind.computeIfAbsent(replica, _ -> new ArrayList<>()).add(shard.getShard());
        }
      }
    }
    behind.keySet().removeIf(view.links()::isAsynchronous);
    behind.forEach((nodeId, shards) ->
        report(new Finding(nodeId, Kind.NOT_IN_SYNC, notInSync(nodeId, shards)), shards));

    Map<Finding, List<Integer>> findings = new LinkedHashMap<>();
    for (ShardDescription shard : agreed.getShardsList()) {
      for (Finding finding : findingsOf(shard)) {
        findings.computeIfAbsent(finding, _ -> new ArrayList<>()).add(shard.getShard());
      }
    }
    findings.forEach(this::report);
  }

  private void report(Finding finding, List<Integer> shards) {
    report(finding.suspect, finding.kind, ClusterView.shards(shards) + ": " + finding.text)
        .shards
        .addAll(shards);
  }

  private List<Finding> findingsOf(ShardDescription shard) {
    Finding outage = outageOrNull(shard);
    if (outage != null) {
      unserved.add(shard.getShard());
      return List.of(outage);
    }
    List<Finding> findings = new ArrayList<>();
    List<Integer> inSync = shard.getInSyncReplicasList();
    List<Integer> silent = inSync.stream().filter(view.silent()::containsKey).toList();
    int suspect =
        suspect(shard.getReplicasList().stream().filter(n -> !inSync.contains(n)).toList());
    if (inSync.size() < shard.getNeededInSync()) {
      findings.add(
          new Finding(
              suspect,
              Kind.TOO_FEW_IN_SYNC,
              String.format(
                  Locale.ROOT,
                  "STRONG writes are refused. They need %d in-sync replicas, not %d.",
                  shard.getNeededInSync(),
                  inSync.size())));
    } else if (!hasController && !silent.isEmpty()) {
      findings.add(new Finding(suspect(silent), "STRONG writes wait for a replica that is gone."));
    } else {
      inSync.stream()
          .filter(nodeId -> view.holdsUp(shard, nodeId))
          .findFirst()
          .ifPresent(
              nodeId -> findings.add(new Finding(nodeId, "writes wait for node " + nodeId + ".")));
    }
    StatusResponse leader = view.statuses().get(shard.getLeader());
    if (!findings.isEmpty()
        || (leader != null && leader.getHealth() != NodeHealth.NODE_HEALTH_SERVING)) {
      unwritable.add(shard.getShard());
    }
    if (view.replacementWaits(shard)) {
      findings.add(
          new Finding(
              suspect,
              String.format(
                  Locale.ROOT,
                  "node %d replaces node %d as soon as %d replicas are in sync (now %d).",
                  shard.getAdding(),
                  shard.getRemoving(),
                  shard.getNeededInSync(),
                  inSync.size())));
    }
    return List.copyOf(findings);
  }

  /** Returns why nobody serves the shard, or null. */
  private @Nullable Finding outageOrNull(ShardDescription shard) {
    int leader = shard.getLeader();
    List<Integer> inSync = shard.getInSyncReplicasList();
    List<Integer> running = inSync.stream().filter(view.statuses()::containsKey).toList();
    if (leader == 0 && !running.isEmpty()) {
      return new Finding(
          suspect(inSync),
          "no leader yet, although an in-sync replica runs ("
              + ClusterView.list(running)
              + "). Unless it has lost its disk, it is elected within ten failure timeouts.");
    }
    if (leader == 0) {
      return new Finding(
          suspect(inSync.isEmpty() ? shard.getReplicasList() : inSync),
          "no leader, because no in-sync replica runs"
              + (inSync.isEmpty() ? "" : " (" + ClusterView.list(inSync) + ")")
              + ": start one. Only if none comes back, see `cairn cluster force-leader --help`.");
    }
    if (view.silent().containsKey(leader)) {
      return new Finding(leader, "the leader is node " + leader + ", and no other has taken over.");
    }
    return view.isOpening(shard)
        ? new Finding(
            leader, Kind.LEADER_OPENING, "node " + leader + " leads, but does not serve yet.")
        : null;
  }

  private String notInSync(int nodeId, List<Integer> shards) {
    long copied = shards.stream().filter(shard -> view.isRebuilding(shard, nodeId)).count();
    String copies = shards.size() == 1 ? "the whole shard" : copied + " of them whole";
    return "node "
        + nodeId
        + " is not in sync"
        + (copied == 0 ? "" : " and is copying " + copies)
        + view.followers().stream()
            .filter(one -> one.status().getNodeId() == nodeId && shards.contains(one.shard()))
            .filter(one -> one.behindOperations() > 0 && !view.silent().containsKey(nodeId))
            .max(Comparator.comparingLong(ClusterView.Follower::behindOperations))
            .map(one -> (shards.size() == 1 ? ": " : ": up to ") + one.lag() + " behind")
            .orElse("")
        + ".";
  }
}
