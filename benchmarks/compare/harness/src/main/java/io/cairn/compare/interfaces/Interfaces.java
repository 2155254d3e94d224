package io.cairn.compare.interfaces;

import io.cairn.compare.Directories;
import io.cairn.compare.interfaces.Row.Pace;
import io.cairn.compare.process.Children;
import io.cairn.compare.report.Machine;
import io.cairn.compare.servers.Installation;
import io.cairn.timing.Turn;
import io.cairn.timing.Turns;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Times the {@link Rows}, one group after the other. A group warms up once, and then each round
 * goes through all its rows. A row in which a call fails gets no figure, and the others go on.
 */
public final class Interfaces {
  private static final int WINDOWS_OF_A_LONG_TURN = 5;
  private static final int MAX_ROUNDS_OF_JOBS = 3;

  private final InterfaceOptions options;
  private final Stage stage;
  private final Map<Row, String> failures = new LinkedHashMap<>();

  private Interfaces(InterfaceOptions options, Stage stage) {
    this.options = options;
    this.stage = stage;
  }

  /**
   * Runs the command.
   *
   * @param home the folder {@code benchmarks/compare}
   * @param cairn the folder of Cairn's distribution
   */
  public static void run(Path home, Path cairn, List<String> arguments)
      throws IOException, InterruptedException {
    InterfaceOptions options = new InterfaceOptions(arguments, home);
    Map<String, List<Row>> groups =
        Rows.all(options).stream()
            .filter(row -> options.only.matcher(row.name()).find())
            .collect(Collectors.groupingBy(Row::group, LinkedHashMap::new, Collectors.toList()));
    if (groups.isEmpty()) {
      throw new IllegalArgumentException("no row matches " + options.only + "; see --list");
    }
    if (options.lists) {
      groups.values().forEach(rows -> rows.forEach(row -> System.out.println(row.name())));
      return;
    }
    Path directory = Directories.onDisk(options.directory.toAbsolutePath());
    Children children = Directories.childrenIn(directory);
    Interfaces run =
        new Interfaces(options, new Stage(new Installation(home, cairn, directory), children));
    String command = ("benchmarks/compare/run interfaces " + String.join(" ", arguments)).strip();
    List<String> about = List.of("`" + command + "` on:", Machine.describe(directory) + ".");
    Results results = new Results(options.output, command);
    for (Map.Entry<String, List<Row>> group : groups.entrySet()) {
      if (results.hasFinished(group.getKey())) {
        System.err.println(group.getKey() + ": kept from the unfinished run in " + options.output);
      } else {
        run.measure(group.getKey(), group.getValue(), results);
        results.write(about, groups.keySet());
      }
    }
    System.out.print(results.write(about, groups.keySet()));
    if (!run.failures.isEmpty()) {
      throw new IOException("rows have failed; the same command repeats only their groups");
    }
    results.finish();
  }

  private void measure(String group, List<Row> rows, Results results)
      throws IOException, InterruptedException {
    long beganNanos = System.nanoTime();
    System.err.println(group + ": warming up");
    String warmUp = warmUp(rows);
    System.err.println(group + ": " + warmUp);
    Map<Row, Turns> all = new LinkedHashMap<>();
    for (Row row : rows) {
      all.put(
          row,
          new Turns()
              .add(row.other().label(), () -> takeTurn(row, row.other()))
              .add(row.own().label(), () -> takeTurn(row, row.own())));
    }
    for (int round = 0; round < options.rounds; round++) {
      for (Map.Entry<Row, Turns> each : all.entrySet()) {
        if (each.getKey().pace() != Pace.JOB || round < MAX_ROUNDS_OF_JOBS) {
          attempt(each.getKey(), () -> each.getValue().run(1));
        }
      }
    }
    long seconds = (System.nanoTime() - beganNanos) / 1_000_000_000;
    List<String> lines = new ArrayList<>();
    StringBuilder details =
        new StringBuilder("## %s\n\nTook %d s, and %s.\n\n".formatted(group, seconds, warmUp));
    all.forEach((row, turns) -> {
      String failure = failures.get(row);
      lines.add(failure == null ? Results.line(row, turns) : Results.failedLine(row));
      String table = failure == null ? turns.report() : failure;
      details.append("### " + row.name() + "\n\n" + table.indent(4) + "\n");
    });
    boolean isFinished = rows.stream().noneMatch(failures::containsKey);
    results.put(group, lines, details.toString(), stage.versions(), isFinished);
    stage.clear();
  }

  /**
   * Gives Cairn and the other side all their rows, each until its compilers stay quiet through them
   * or the time ends. Returns what the report says about it.
   */
  private String warmUp(List<Row> rows) throws IOException, InterruptedException {
    Map<String, Function<Row, Contender>> cold = new LinkedHashMap<>();
    cold.put("Cairn", Row::own);
    cold.put("the other side", Row::other);
    int nodesBefore = stage.startedNodes();
    long beganNanos = System.nanoTime();
    double seconds = 0;
    double limitSeconds = 0;
    for (int pass = 0; !cold.isEmpty() && seconds <= limitSeconds; pass++) {
      for (String name : List.copyOf(cold.keySet())) {
        Function<Row, Contender> side = Objects.requireNonNull(cold.get(name));
        DoubleSummaryStatistics compilers = new DoubleSummaryStatistics();
        for (Row row : rows) {
          if (pass == 0 || row.pace() != Pace.JOB) {
            attempt(row, () -> compilers.accept(takeTurn(row, side.apply(row)).compilers()));
          }
        }
        // The second pass is for the compiler of Node.js, whose threads are not known by name.
        if (pass > 0 && compilers.getAverage() < Turn.QUIET_COMPILERS) {
          cold.remove(name);
        }
      }
      seconds = (System.nanoTime() - beganNanos) / 1e9;
      int newNodes = stage.startedNodes() - nodesBefore;
      limitSeconds = options.warmUpSeconds + options.nodeWarmUpSeconds() * newNodes;
    }
    return String.format(Locale.ROOT, "warmed up for %.0f s", seconds)
        + (cold.isEmpty() ? "" : "; may still be compiling: " + String.join(", ", cold.keySet()));
  }

  private Turn takeTurn(Row row, Contender contender) throws IOException, InterruptedException {
    int windows = row.pace() == Pace.LONG ? WINDOWS_OF_A_LONG_TURN : 1;
    return contender.takeTurn(stage, Math.round(options.seconds * 1_000 * windows));
  }

  /** Runs a step of a row, unless the row has failed. */
  private void attempt(Row row, Step step) throws IOException, InterruptedException {
    try {
      if (!failures.containsKey(row)) {
        step.run();
      }
    } catch (IOException | IllegalStateException failed) {
      if (stage.isShuttingDown()) {
        throw new IOException("stopped; the same command continues with this group", failed);
      }
      System.err.println(row.name() + " has failed: " + failed.getMessage());
      failures.put(row, String.valueOf(failed.getMessage()));
    }
  }
}
