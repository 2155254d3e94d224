package io.cairn.cli.cluster;

import io.cairn.cli.shell.DataOut;
import io.cairn.cli.shell.Table;
import io.cairn.cli.shell.Units;
import io.cairn.v1.BackupStatus;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.NodeDescription;
import io.cairn.v1.Setting;
import io.cairn.v1.ShardDescription;
import io.cairn.v1.ShardStatus;
import io.cairn.v1.StatusResponse;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Prints a cluster and its {@link Diagnosis} as text, with the verdict first. Unless the user asks
 * for all shards, the length does not depend on their number.
 */
record StatusScreen(DataOut out, boolean all) {
  /** A list of up to this many shards is shown whole. */
  static final int FEW_SHARDS = 8;

  private static final int SHARDS_WITH_FOLLOWERS = 3;
  private static final int MAX_PROBLEMS = 5;
  private static final int MAX_EFFECTS = 4;
  private static final int MAX_ADVICE = 3;
  private static final int MAX_NODES = 12;
  private static final int MAX_TROUBLED_SHARDS = 3;
  private static final String ALWAYS_SHOWN = "min-insync-replicas";

  /**
   * @param named the shards to list; if it is empty, the screen chooses
   */
  void print(ClusterView view, Diagnosis diagnosis, List<Integer> named) {
    DescribeResponse agreed = view.agreed();
    out.println(verdict(diagnosis, agreed.getShardsCount()));
    printProblems("", diagnosis);
    printSome("advice: ", diagnosis.advice(), MAX_ADVICE);
    out.println("");
    out.println(
        String.format(
            Locale.ROOT,
            "Cluster %s%s: %s, metadata version %d, feature level %d.",
            agreed.getHeader().getClusterId(),
            agreed.getRandomId().isEmpty() ? "" : " (random id " + agreed.getRandomId() + ")",
            content(view),
            agreed.getVersion(),
            agreed.getLevel()));
    agreed.getSettingsList().stream()
        .filter(setting -> setting.getName().equals(ALWAYS_SHOWN) || !isDefault(setting))
        .forEach(setting -> out.println(setting.getMeaning()));
    BackupStatus backups = BackupLines.merged(view);
    if (backups.hasLastCut()) {
      out.println("Last backup: " + BackupLines.lastCut(backups.getLastCut()) + ".");
    }
    out.println("");
    printNodes(view);
    List<ShardDescription> shards = shardsToList(agreed, diagnosis, named);
    printShards(view, shards);
    if (all || !named.isEmpty() || agreed.getShardsCount() <= SHARDS_WITH_FOLLOWERS) {
      printFollowers(view, shards);
    }
    LinkTable.print(out, view.links().all(), all);
    if (named.isEmpty() && shards.size() < agreed.getShardsCount()) {
      out.println("");
      out.println("--all lists every shard and its followers, --shards 0,3 only these.");
    }
  }

  /** Returns for example "3 shards with 2 GiB". */
  private static String content(ClusterView view) {
    if (!view.hasMetadata()) {
      return "shards unknown";
    }
    List<ShardDescription> shards = view.agreed().getShardsList();
    List<ShardStatus> known =
        shards.stream().map(view::withSizeOrNull).filter(Objects::nonNull).toList();
    String count = Units.count(shards.size(), "shard");
    String bytes = Units.bytes(known.stream().mapToLong(ShardStatus::getDataBytes).sum());
    if (known.size() == shards.size()) {
      return count + " with " + bytes;
    }
    return count + (known.isEmpty() ? " of unknown size" : " with at least " + bytes);
  }

  static String verdict(Diagnosis diagnosis, int shards) {
    String problems = Units.count(diagnosis.problems().size(), "problem") + ".";
    return switch (diagnosis.verdict(shards)) {
      case WELL -> "All is well.";
      case DEGRADED -> "Degraded: " + problems + " Every shard can be read and written.";
      case UNAVAILABLE ->
          "Unavailable: "
              + problems
              + share("Not served", diagnosis.unserved(), shards)
              + share("Not writable", diagnosis.unwritable(), shards);
    };
  }

  private static String share(String label, Set<Integer> some, int shards) {
    return some.isEmpty()
        ? ""
        : " "
            + label
            + ": "
            + Units.count(some.size())
            + " of "
            + Units.count(shards, "shard")
            + ".";
  }

  void printProblems(String indent, Diagnosis diagnosis) {
    List<Diagnosis.Problem> problems = diagnosis.problems();
    for (Diagnosis.Problem problem : some(problems, MAX_PROBLEMS)) {
      out.println(indent + "problem: " + problem.cause());
      printSome(indent + "         ", problem.effects(), MAX_EFFECTS);
      if (problem.kind().printsRemedy()) {
        out.println(indent + "         " + problem.kind().remedy);
      }
    }
    printRest(indent + "problem: ", problems, MAX_PROBLEMS);
  }

  private void printSome(String label, List<String> lines, int most) {
    some(lines, most).forEach(line -> out.println(label + line));
    printRest(label, lines, most);
  }

  /** Returns the items to print. If there are too many, leaves one line for "and N more". */
  private <T> List<T> some(List<T> items, int most) {
    return all || items.size() <= most ? items : items.subList(0, most - 1);
  }

  private void printRest(String label, List<?> items, int most) {
    int rest = items.size() - some(items, most).size();
    if (rest > 0) {
      out.println(label + "and " + Units.count(rest) + " more; --all lists them.");
    }
  }

  private static boolean isDefault(Setting setting) {
    return setting.getValue().equals("0") || setting.getValue().equals("off");
  }

  private void printNodes(ClusterView view) {
    Table table =
        new Table(
            "node",
            "state",
            "zone",
            "leads",
            "holds",
            "disk free",
            "clients",
            "other nodes",
            "start",
            "version",
            "up");
    List<NodeDescription> nodes = new ArrayList<>(view.nodes());
    if (some(nodes, MAX_NODES).size() < nodes.size()) {
      nodes.sort(
          Comparator.comparing(
              node -> node.getAlive() && view.statuses().containsKey(node.getNodeId())));
    }
    for (NodeDescription node : some(nodes, MAX_NODES)) {
      StatusResponse status = view.statuses().get(node.getNodeId());
      long led =
          view.agreed().getShardsList().stream()
              .filter(shard -> shard.getLeader() == node.getNodeId())
              .count();
      table.row(
          node.getNodeId(),
          view.state(node)
              + (view.controllerOrNone() == node.getNodeId() ? ", controller" : "")
              + (node.getLeaving() ? ", draining" : ""),
          node.getZone().isEmpty() ? "-" : node.getZone(),
          view.hasMetadata() ? led : "-",
          view.hasMetadata() ? view.held(node.getNodeId()) : "-",
          status == null ? "-" : Units.bytes(status.getDisk().getUsableBytes()),
          node.getClientAddress().isEmpty() ? "-" : node.getClientAddress(),
          node.getPeerAddress().isEmpty() ? "-" : node.getPeerAddress(),
          view.hasMetadata() ? node.getIncarnation() : "-",
          status == null ? "-" : status.getVersion(),
          status == null ? "-" : Units.millis(status.getUptimeMillis()));
    }
    table.print(out);
    printRest("  ", nodes, MAX_NODES);
  }

  /**
   * Returns the shards to list: the named ones, else all if they are few or {@code --all} is given,
   * else a few unserved ones. The problems sum up the others.
   */
  private List<ShardDescription> shardsToList(
      DescribeResponse agreed, Diagnosis diagnosis, List<Integer> named) {
    if (!named.isEmpty()) {
      return agreed.getShardsList().stream().filter(one -> named.contains(one.getShard())).toList();
    }
    if (all || agreed.getShardsCount() <= FEW_SHARDS) {
      return agreed.getShardsList();
    }
    return agreed.getShardsList().stream()
        .filter(shard -> diagnosis.unserved().contains(shard.getShard()))
        .limit(MAX_TROUBLED_SHARDS)
        .toList();
  }

  private void printShards(ClusterView view, List<ShardDescription> shards) {
    Table table =
        new Table(
            "shard",
            "from key",
            "leader",
            "epoch",
            "replicas",
            "in sync",
            "adding",
            "removing",
            "size");
    for (ShardDescription shard : shards) {
      List<Integer> unconfirmed = view.unconfirmedInSync(shard);
      ShardStatus sized = view.withSizeOrNull(shard);
      table.row(
          shard.getShard(),
          shard.getStart().isEmpty() ? "the first" : ClusterView.text(shard.getStart()),
          ClusterView.nodeOrDash(shard.getLeader())
              + (view.silent().containsKey(shard.getLeader()) ? " (no answer)" : ""),
          shard.getEpoch(),
          ClusterView.list(shard.getReplicasList()),
          ClusterView.list(view.confirmedInSync(shard))
              + (unconfirmed.isEmpty() ? "" : " (unknown: " + ClusterView.list(unconfirmed) + ")"),
          ClusterView.nodeOrDash(shard.getAdding()),
          ClusterView.nodeOrDash(shard.getRemoving()),
          sized == null ? "unknown" : Units.bytes(sized.getDataBytes()));
    }
    if (!shards.isEmpty()) {
      out.println("");
    }
    table.print(out);
  }

  private void printFollowers(ClusterView view, List<ShardDescription> shards) {
    Set<Integer> shown =
        shards.stream().map(ShardDescription::getShard).collect(Collectors.toSet());
    List<ClusterView.Follower> followers =
        view.followers().stream().filter(one -> shown.contains(one.shard())).toList();
    Table table = new Table("follower", "of shard", "in sync", "connected", "behind its leader");
    followers.forEach(follower -> follower.addTo(table));
    if (!followers.isEmpty()) {
      out.println("");
    }
    table.print(out);
  }
}
