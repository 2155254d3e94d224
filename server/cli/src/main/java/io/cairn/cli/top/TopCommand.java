package io.cairn.cli.top;

import io.cairn.api.Printable;
import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.ClientCommand;
import io.cairn.cli.shell.DurationConverter;
import io.cairn.cli.shell.ExitCode;
import io.cairn.cli.shell.OptionRange;
import io.cairn.cli.shell.OutputForm;
import io.cairn.client.CairnClient;
import java.time.Duration;
import java.util.Objects;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code cairn top}. */
@Command(
    name = "top",
    description = {
      "Show the busiest keys, prefixes and callers.",
      "Samples the calls at all nodes for a few seconds, and ranks them by calls and by bytes, for"
          + " reads and for writes. Needs the role admin. Exits with code 3 if a node could not be"
          + " sampled."
    },
    footer = {
      "  cairn top",
      "  cairn top --duration 30s --limit 20",
      "  cairn top --delimiters .        for keys such as eu.orders.17",
      "  cairn top -o json | jq '.writes.busiest[] | select(.kind == \"key\")'"
    })
public final class TopCommand extends ClientCommand {

  @Option(
      names = "--duration",
      order = 1,
      paramLabel = "DURATION",
      converter = DurationConverter.class,
      description = "How long to sample, from 100ms to 1m. Default: 3s.")
  Duration duration = Duration.ofSeconds(3);

  @Option(
      names = "--limit",
      order = 2,
      paramLabel = "N",
      description =
          "Of each kind, show the N with the most calls and the N with the most bytes. Default: "
              + TopReport.DEFAULT_LIMIT
              + ".")
  int limit = TopReport.DEFAULT_LIMIT;

  @Option(
      names = "--delimiters",
      order = 3,
      paramLabel = "CHARACTERS",
      description =
          "A prefix ends with one of these characters. Default: " + TopReport.DEFAULT_DELIMITERS)
  String delimiters = TopReport.DEFAULT_DELIMITERS;

  @Option(
      names = {"-o", "--output"},
      order = 80,
      paramLabel = "table|json",
      description =
          "table (default), or json: one object with millis, nodes, missing, reads and writes.")
  OutputForm form = OutputForm.TABLE;

  @Override
  protected void checkArguments() {
    if (duration.toMillis() < 100 || duration.toMillis() > 60_000) {
      throw CliException.usage("--duration must be between 100ms and 1m.");
    }
    OptionRange.check("--limit", limit, 1, 100);
    if (!delimiters.chars().allMatch(c -> c < 0x80)) {
      throw CliException.usage("--delimiters must be ASCII characters.");
    }
  }

  @Override
  protected int run(CairnClient client) {
    ClusterSample sample =
        ClusterSample.take(
            client.describe(),
            duration,
            Objects.requireNonNullElse(timeout, defaultTimeout()),
            this::channelTo);
    TopReport report = new TopReport(sample, delimiters, limit);
    if (form == OutputForm.JSON) {
      println(report.json());
    } else {
      report.print(shell().out());
    }
    shell().out().flush();
    sample.missing().values().forEach(reason -> say(Printable.line(reason)));
    return sample.missing().isEmpty() ? ExitCode.OK : ExitCode.UNHEALTHY;
  }
}
