package io.cairn.compare.interfaces;

import io.cairn.compare.Directories;
import io.cairn.timing.Spread;
import io.cairn.timing.Turn;
import io.cairn.timing.Turns;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.MathContext;
import java.nio.file.Files;
import java.nio.file.Path;
import java.text.DecimalFormat;
import java.text.DecimalFormatSymbols;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;

/**
 * The report of a run. Until the run has ended without a failure, the folder {@code unfinished}
 * keeps each group's part, so that the same command can continue after a break.
 */
final class Results {
  private static final String HEADING =
      """
      | row | Cairn, calls/s | CPU us | beside | calls/s | CPU us | ratio of | ratio | target |
      |---|--:|--:|---|--:|--:|---|--:|---|\
      """;

  private final Path folder;
  private final Path parts;

  /** Opens the folder, and forgets what another command has left unfinished there. */
  Results(Path folder, String command) throws IOException {
    this.folder = folder;
    this.parts = folder.resolve("unfinished");
    Path began = parts.resolve("command");
    if (!Files.exists(began) || !Files.readString(began).equals(command)) {
      Directories.delete(parts);
      Files.createDirectories(parts);
      Files.writeString(began, command);
    }
  }

  boolean hasFinished(String group) {
    return Files.exists(parts.resolve(group + ".finished"));
  }

  /** Returns the line of a row whose first side is the other one, and whose second is Cairn. */
  static String line(Row row, Turns turns) {
    Spread ratio = turns.ratio(1, row.figure().of);
    String target =
        row.target() == 0
            ? ""
            : (row.figure() == Row.Figure.RATE ? "at least " : "at most ")
                + number(row.target())
                + (row.isMetBy(ratio.median()) ? ": met" : ": MISSED");
    return "| %s | %s | %s | %s | %s | %s | %s | %s | %s |"
        .formatted(
            row.name(),
            cell(turns.spread(1, Turn::perSecond)),
            number(turns.spread(1, Row.Figure.CPU.of).median()),
            row.other().label(),
            cell(turns.spread(0, Turn::perSecond)),
            number(turns.spread(0, Row.Figure.CPU.of).median()),
            row.figure().label,
            cell(ratio),
            target);
  }

  static String failedLine(Row row) {
    return "| %s | FAILED | | %s | | | | | |".formatted(row.name(), row.other().label());
  }

  private static String cell(Spread spread) {
    return "%s (%s-%s)"
        .formatted(
            number(spread.median()),
            number(spread.lowerQuartile()),
            number(spread.upperQuartile()));
  }

  /** Rounds to three significant digits. */
  private static String number(double value) {
    return new DecimalFormat("#,##0.###", DecimalFormatSymbols.getInstance(Locale.ROOT))
        .format(BigDecimal.valueOf(value).round(new MathContext(3)));
  }

  /** Stores the part of a group. Only a group without a failed row counts as finished. */
  void put(
      String group,
      List<String> lines,
      String details,
      Collection<String> versions,
      boolean isFinished)
      throws IOException {
    Files.write(parts.resolve(group + ".rows"), lines);
    Files.writeString(parts.resolve(group + ".details"), details);
    Files.write(parts.resolve(group + ".versions"), versions);
    if (isFinished) {
      Files.createFile(parts.resolve(group + ".finished"));
    }
  }

  /** Writes report.md and details.md from the groups that have a part, and returns the report. */
  String write(List<String> about, Collection<String> groups) throws IOException {
    List<String> table = new ArrayList<>(List.of(HEADING));
    Set<String> versions = new TreeSet<>();
    StringBuilder details = new StringBuilder();
    for (String group : groups) {
      if (Files.exists(parts.resolve(group + ".versions"))) {
        table.addAll(Files.readAllLines(parts.resolve(group + ".rows")));
        versions.addAll(Files.readAllLines(parts.resolve(group + ".versions")));
        details.append(Files.readString(parts.resolve(group + ".details")));
      }
    }
    String report =
        """
        %s
        %s.

        Medians with their quartiles. A ratio is Cairn's figure over the other side's in the same round.
        CPU is the time of servers and client for one call. Bulk writes and jobs count keys as calls.

        %s
        """
            .formatted(
                String.join("\n", about), String.join("; ", versions), String.join("\n", table));
    Files.writeString(folder.resolve("report.md"), report);
    Files.writeString(folder.resolve("details.md"), details);
    return report;
  }

  /** Ends the run, so that the same command measures everything again. */
  void finish() {
    Directories.delete(parts);
  }
}
