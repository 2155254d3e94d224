package io.cairn.cli.cluster;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageOrBuilder;
import com.google.protobuf.util.JsonFormat;
import io.cairn.cli.shell.ClientCommand;
import io.cairn.cli.shell.DataOut;
import io.cairn.cli.shell.ExitCode;
import io.cairn.cli.shell.Json;
import io.cairn.cli.shell.Table;
import io.cairn.cli.shell.Units;
import io.cairn.client.CairnClient;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.NodeDescription;
import io.cairn.v1.Setting;
import io.cairn.v1.ShardDescription;
import io.cairn.v1.StatusResponse;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code cairn cluster status}. */
@Command(
    name = "status",
    aliases = "describe",
    description = {
      "Show the nodes of a cluster, who leads which shard, who is in sync, and how far the others"
          + " are behind.",
      "Ends with `All is well.`, or with a sentence for each problem and exit code 3."
          + " Problems are, for example, a node that does not answer, a shard without leader, and a"
          + " replica that is not in sync."
    },
    footer = {
      "  cairn cluster status",
      "  cairn cluster status --endpoints a:7400,b:7400",
      "  cairn cluster status --json | jq .agreed.shards",
      "  watch -n 1 cairn cluster status"
    })
final class ClusterStatusCommand extends ClientCommand {

  private static final String ALWAYS_SHOWN = "min-insync-replicas";

  @Option(
      names = "--json",
      order = 80,
      description =
          "One object: agreed (the Describe message of cairn.v1), nodes (the Status message of each"
              + " that answers), problems, advice.")
  boolean json;

  @Override
  protected int run(CairnClient client) throws InvalidProtocolBufferException {
    ClusterView view = ClusterView.ask(client.describe(), this::connectOnce);
    List<String> problems = ClusterProblems.of(view);
    List<String> advice = ClusterProblems.advice(view);
    if (json) {
      printJson(view, problems, advice);
    } else {
      printTables(view, problems, advice);
    }
    return problems.isEmpty() ? ExitCode.OK : ExitCode.UNHEALTHY;
  }

  private void printJson(ClusterView view, List<String> problems, List<String> advice)
      throws InvalidProtocolBufferException {
    String agreed = json(view.agreed());
    List<String> nodes = view.statuses().values().stream().map(this::json).toList();
    shell()
        .out()
        .println(
            Json.object(
                fields -> {
                  fields.name("agreed").jsonValue(agreed);
                  fields.name("nodes").beginArray();
                  for (String node : nodes) {
                    fields.jsonValue(node);
                  }
                  fields.endArray();
                  fields.name("problems").beginArray();
                  for (String problem : problems) {
                    fields.value(problem);
                  }
                  fields.endArray();
                  fields.name("advice").beginArray();
                  for (String sentence : advice) {
                    fields.value(sentence);
                  }
                  fields.endArray();
                }));
  }

  private String json(MessageOrBuilder message) {
    try {
      return JsonFormat.printer()
          .alwaysPrintFieldsWithNoPresence()
          .omittingInsignificantWhitespace()
          .print(message);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("cannot print the message as JSON", e);
    }
  }

  private void printTables(ClusterView view, List<String> problems, List<String> advice) {
    DataOut out = shell().out();
    DescribeResponse agreed = view.agreed();
    out.println(
        String.format(
            Locale.ROOT,
            "Cluster %s, metadata version %d, feature level %d.",
            agreed.getHeader().getClusterId(),
            agreed.getVersion(),
            agreed.getLevel()));
    agreed.getSettingsList().stream()
        .filter(setting -> setting.getName().equals(ALWAYS_SHOWN) || !isDefault(setting))
        .forEach(setting -> out.println(setting.getMeaning()));
    out.println("");
    printNodes(out, view);
    out.println("");
    printShards(out, view);
    printFollowers(out, view);
    out.println("");
    problems.forEach(problem -> out.println("problem: " + problem));
    advice.forEach(sentence -> out.println("advice: " + sentence));
    if (problems.isEmpty()) {
      out.println("All is well.");
    }
  }

  private static boolean isDefault(Setting setting) {
    return setting.getValue().equals("0") || setting.getValue().equals("off");
  }

  private static void printNodes(DataOut out, ClusterView view) {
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
    for (NodeDescription node : view.agreed().getNodesList()) {
      StatusResponse status = view.statuses().get(node.getNodeId());
      table.row(
          node.getNodeId(),
          state(view, node),
          node.getZone().isEmpty() ? "-" : node.getZone(),
          view.agreed().getShardsList().stream()
              .filter(shard -> shard.getLeader() == node.getNodeId())
              .count(),
          view.agreed().getShardsList().stream()
              .filter(shard -> shard.getReplicasList().contains(node.getNodeId()))
              .count(),
          status == null ? "-" : Units.bytes(status.getDisk().getUsableBytes()),
          node.getClientAddress().isEmpty() ? "-" : node.getClientAddress(),
          node.getPeerAddress().isEmpty() ? "-" : node.getPeerAddress(),
          node.getIncarnation(),
          status == null ? "-" : status.getVersion(),
          status == null ? "-" : Units.millis(status.getUptimeMillis()));
    }
    table.print(out);
  }

  private static String state(ClusterView view, NodeDescription node) {
    StatusResponse status = view.statuses().get(node.getNodeId());
    String answer = status == null ? "no answer" : ClusterProblems.word(status.getHealth());
    return (node.getAlive() ? "alive" : "not alive")
        + ", "
        + answer
        + (view.agreed().getController() == node.getNodeId() ? ", controller" : "")
        + (node.getLeaving() ? ", draining" : "");
  }

  private static void printShards(DataOut out, ClusterView view) {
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
    for (ShardDescription shard : view.agreed().getShardsList()) {
      table.row(
          shard.getShard(),
          shard.getStart().isEmpty() ? "the first" : ClusterView.text(shard.getStart()),
          ClusterView.nodeOrDash(shard.getLeader()),
          shard.getEpoch(),
          ClusterView.list(shard.getReplicasList()),
          ClusterView.list(shard.getInSyncReplicasList()),
          ClusterView.nodeOrDash(shard.getAdding()),
          ClusterView.nodeOrDash(shard.getRemoving()),
          view.size(shard));
    }
    table.print(out);
  }

  private static void printFollowers(DataOut out, ClusterView view) {
    Table table = new Table("follower", "of shard", "in sync", "connected", "behind its leader");
    for (ClusterView.Follower follower : view.followers()) {
      table.row(
          follower.status().getNodeId(),
          follower.shard(),
          follower.status().getInSync() ? "yes" : "no",
          follower.status().getConnected() ? "yes" : "no",
          follower.lag());
    }
    if (!view.followers().isEmpty()) {
      out.println("");
    }
    table.print(out);
  }
}
