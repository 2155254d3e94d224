package io.cairn.cli.backup;

import com.google.gson.stream.JsonWriter;
import io.cairn.api.Printable;
import io.cairn.backup.BackupDirectory;
import io.cairn.backup.Catalog;
import io.cairn.backup.Times;
import io.cairn.backup.files.Gap;
import io.cairn.backup.files.Run;
import io.cairn.backup.files.Run.CutFile;
import io.cairn.backup.files.StoredCut;
import io.cairn.cli.rows.JsonLinesCodec;
import io.cairn.cli.rows.TupleKeys;
import io.cairn.cli.shell.BaseCommand;
import io.cairn.cli.shell.DurationConverter;
import io.cairn.cli.shell.ExitCode;
import io.cairn.cli.shell.Json;
import io.cairn.cli.shell.OutputForm;
import io.cairn.cli.shell.Table;
import io.cairn.cli.shell.Units;
import io.cairn.replication.core.record.Key;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code cairn backup list}. */
@Command(
    name = "list",
    description = {
      "List the backups in a directory or bucket. Needs no running node.",
      "A run is a full backup with the changes after it, and a cut is a restore point."
          + " Exit code 3 if there is no restore point, a file is damaged, or the newest"
          + " restore point has gaps or is too old."
    },
    footer = {
      "  cairn backup list /backups",
      "  cairn backup list /backups --all               every restore point",
      "  cairn backup list /backups --max-age 2h        for monitoring",
      "  cairn backup list /backups --verify"
    })
final class ListCommand extends BaseCommand {

  @Mixin TargetArgument directory;

  @Option(
      names = "--all",
      order = 1,
      description = "Print the time and the run of each restore point.")
  boolean all;

  @Option(names = "--verify", order = 2, description = "Read every file and verify its checksum.")
  boolean verify;

  @Option(
      names = "--max-age",
      order = 3,
      paramLabel = "DURATION",
      converter = DurationConverter.TimeToLive.class,
      description = "Maximum age of the newest restore point: 90s, 2h, 7d.")
  @Nullable Duration maxAge;

  @Option(
      names = {"-o", "--output"},
      order = 80,
      paramLabel = "table|json",
      defaultValue = "table",
      description = "table (default), or json: one object with runs, warnings and problems.")
  OutputForm form;

  @Override
  public Integer call() throws IOException {
    try (BackupDirectory backups = directory.open(shell())) {
      Catalog catalog = backups.catalog();
      Set<String> problems = new LinkedHashSet<>(backups.problems(catalog.runs(), verify));
      List<String> warnings = new ArrayList<>();
      checkCuts(catalog, problems, warnings);
      if (form == OutputForm.JSON) {
        println(Json.object(json -> write(json, catalog, problems, warnings)));
      } else if (all) {
        catalog
            .cuts()
            .forEach(cut -> println(Times.text(cut.timeMillis()) + "\t" + cut.run().name()));
      } else {
        printRuns(catalog);
      }
      shell().out().flush();
      warnings.forEach(warning -> say("Warning: " + warning));
      problems.forEach(problem -> say("cairn: " + problem + "."));
      if (verify && problems.isEmpty()) {
        say("All files are intact.");
      }
      return problems.isEmpty() ? ExitCode.OK : ExitCode.UNHEALTHY;
    }
  }

  /**
   * Adds findings about clocks, gaps and age. A gap is a problem, which sets the exit code, only in
   * the newest restore point. In an older one it is a warning.
   */
  private void checkCuts(Catalog catalog, Set<String> problems, List<String> warnings)
      throws IOException {
    for (CutFile last : catalog.lastCuts()) {
      last.run().cuts().stream()
          .flatMap(cut -> catalog.clockDoubt(cut).stream())
          .limit(1)
          .forEach(warnings::add);
      for (Gap gap : catalog.describe(last).map(StoredCut::gaps).orElse(List.of())) {
        String sentence =
            "The cut of " + Times.text(last.timeMillis()) + " has a gap: " + text(gap);
        if (last.equals(catalog.cuts().get(catalog.cuts().size() - 1))) {
          problems.add(sentence);
        } else {
          warnings.add(sentence + ".");
        }
      }
    }
    if (maxAge != null && !catalog.cuts().isEmpty()) {
      Duration age = catalog.age().orElse(null);
      if (age == null) {
        problems.add("No restore point is complete and has a plausible time");
      } else if (age.compareTo(maxAge) > 0) {
        problems.add("The newest cut is " + Units.duration(age) + " old");
      }
    }
    problems.addAll(catalog.unreadable());
  }

  private static String text(Gap gap) {
    return gap.kind().name().replace('_', ' ')
        + " from "
        + text(gap.keys().start(), "the first key")
        + " up to "
        + text(gap.keys().end(), "the end");
  }

  private static String text(Key key, String unbounded) {
    String escaped = TupleKeys.forPeople(key.toByteArray());
    return key.length() == 0 ? unbounded : "'" + Printable.line(escaped) + "'";
  }

  private void printRuns(Catalog catalog) throws IOException {
    Table table =
        new Table("run", "size", "cuts", "first cut", "last cut", "number", "cluster", "gaps");
    for (Run run : catalog.runs()) {
      CutFile last = run.lastCutOrNull();
      StoredCut cut = last == null ? null : catalog.describe(last).orElse(null);
      table.row(
          run.name(),
          Units.bytes(run.bytes()),
          Units.count(run.cuts().size()),
          last == null ? "-" : Times.text(run.cuts().get(0).timeMillis()),
          last == null ? "-" : Times.text(last.timeMillis()),
          cut == null || cut.number() == 0 ? "-" : Long.toString(cut.number()),
          cut == null ? "-" : cut.origin().shownId(),
          cut == null || cut.number() == 0 ? "-" : Units.count(cut.gaps().size()));
    }
    table.print(shell().out());
  }

  private void write(JsonWriter json, Catalog catalog, Set<String> problems, List<String> warnings)
      throws IOException {
    json.name("runs").beginArray();
    for (Run run : catalog.runs()) {
      int count = run.cuts().size();
      json.beginObject().name("run").value(run.name()).name("bytes").value(run.bytes());
      json.name("cut_count").value(count).name("cuts").beginArray();
      for (CutFile cut : run.cuts().subList(all ? 0 : Math.max(0, count - 1), count)) {
        writeCut(json, catalog, cut);
      }
      json.endArray().endObject();
    }
    problems.addAll(catalog.unreadable());
    json.endArray();
    Json.array(json, "warnings", warnings);
    Json.array(json, "problems", problems.stream().map(problem -> problem + ".").toList());
  }

  private static void writeCut(JsonWriter json, Catalog catalog, CutFile file) throws IOException {
    json.beginObject().name("time").value(Times.text(file.timeMillis()));
    json.name("doubtful_clock").value(catalog.clockDoubt(file).isPresent());
    StoredCut cut = catalog.describe(file).orElse(null);
    if (cut != null) {
      json.name("number").value(cut.number());
      json.name("cluster_id").value(cut.origin().clusterId());
      json.name("random_id").value(cut.origin().randomId());
      json.name("gaps").beginArray();
      for (Gap gap : cut.gaps()) {
        json.beginObject().name("kind").value(gap.kind().name());
        JsonLinesCodec.writeBytes(json, "from", gap.keys().start().toByteArray());
        JsonLinesCodec.writeBytes(json, "to", gap.keys().end().toByteArray());
        json.endObject();
      }
      json.endArray();
    }
    json.endObject();
  }
}
