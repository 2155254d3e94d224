package io.cairn.cli.cluster;

import com.google.protobuf.util.JsonFormat;
import io.cairn.cli.shell.ClientCommand;
import io.cairn.cli.shell.ExitCode;
import io.cairn.cli.shell.Json;
import io.cairn.cli.shell.OutputForm;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.StatusResponse;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code cairn cluster status}. */
@Command(
    name = "status",
    description = {
      "Show a cluster's health, problems and nodes.",
      "Begins with `All is well.`, or with one problem for each cause and exit code 3."
          + " Problems are, for example, a node that does not answer, a broken link, a shard without leader, and a"
          + " replica that is not in sync."
    },
    footer = {
      "  cairn cluster status",
      "  cairn cluster status --all",
      "  cairn cluster status --endpoints a:7400,b:7400",
      "  cairn cluster status --json | jq .agreed.shards",
      "  watch -n 1 cairn cluster status"
    })
final class ClusterStatusCommand extends ClientCommand {

  @Option(
      names = "--all",
      order = 1,
      description =
          "List every problem and link, who leads each shard, and how far each follower is behind.")
  boolean all;

  @Option(
      names = "--shards",
      order = 2,
      split = ",",
      paramLabel = "SHARD",
      description = "List these shards and their followers.")
  final List<Integer> shards = new ArrayList<>();

  @Option(
      names = {"-o", "--output"},
      order = 80,
      paramLabel = "table|json",
      defaultValue = "table",
      description =
          "table (default), or json: one object with verdict, problems, advice, backups, agreed (the Describe"
              + " message of cairn.v1) and nodes (the Status message of each that answers).")
  OutputForm form;

  @Option(names = "--json", order = 81, description = "The same as -o json.")
  boolean json;

  @Override
  protected int run(CairnClient client) {
    DescribeResponse agreed = describe(client);
    shards.forEach(shard -> ShardsOption.known(agreed, shard));
    ClusterView view = ClusterView.ask(agreed, this::connectOnce).withUnregistered(client);
    Diagnosis diagnosis = ClusterProblems.of(view);
    if (json || form == OutputForm.JSON) {
      println(json(view, diagnosis));
    } else {
      new StatusScreen(shell().out(), all).print(view, diagnosis, shards);
    }
    return diagnosis.problems().isEmpty() ? ExitCode.OK : ExitCode.UNHEALTHY;
  }

  /**
   * Prefers an endpoint that has metadata. A node on a new disk has none until it has joined, and
   * would report that the healthy nodes have never run.
   */
  private DescribeResponse describe(CairnClient client) {
    DescribeResponse first = client.describe();
    if (first.getNodesCount() > 0) {
      return first;
    }
    for (String endpoint : endpoints().split(",", -1)) {
      try (CairnClient one = connectOnce(endpoint.trim())) {
        DescribeResponse other = one.describe();
        if (other.getNodesCount() > 0
            && other.getHeader().getClusterId().equals(first.getHeader().getClusterId())) {
          return other;
        }
      } catch (CairnException silent) {
        // The first answer's diagnosis names the members that are missing.
      }
    }
    return first;
  }

  private static String json(ClusterView view, Diagnosis diagnosis) {
    JsonFormat.Printer printer =
        JsonFormat.printer().alwaysPrintFieldsWithNoPresence().omittingInsignificantWhitespace();
    return Json.object(json -> {
      json.name("verdict").value(diagnosis.verdict(view.agreed().getShardsCount()).name());
      json.name("backups").jsonValue(printer.print(BackupLines.merged(view)));
      json.name("agreed").jsonValue(printer.print(view.agreed()));
      json.name("nodes").beginArray();
      for (StatusResponse status : view.statuses().values()) {
        json.jsonValue(printer.print(status));
      }
      json.endArray();
      Json.array(json, "problems", diagnosis.sentences());
      Json.array(json, "advice", diagnosis.advice());
    });
  }
}
