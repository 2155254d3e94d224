package io.cairn.compare;

import io.cairn.compare.client.Measured;
import io.cairn.compare.process.Children;
import io.cairn.compare.process.Forces;
import io.cairn.compare.report.Samples;
import io.cairn.compare.servers.CairnStore;
import io.cairn.rig.load.ProcessorTime;
import io.cairn.rig.load.Turn;
import io.cairn.rig.load.Turns;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;

/**
 * Compares clusters that all run at once, and get their load in {@link Turns}. Each round goes
 * through all loads, so one warm-up serves them all.
 */
final class SideBySide {
  /** The processors that the compilers of a warm side use at most. */
  private static final double QUIET_COMPILERS = 0.05;

  private static final int MOST_TURNS_IN_A_ROW = 8;

  private static final long SLOW_DISK_MICROS = 1_000;

  private final Options options;
  private final List<Side> sides;
  private final List<Workload> loads;
  private final Forces forces;
  private final int nodes;
  private final Map<Side, Session> sessions = new HashMap<>();
  private final List<Sample> samples = new ArrayList<>();

  /** From 1 on while the turns count; otherwise 0. */
  private int round;

  SideBySide(Options options, List<Side> sides, List<Workload> loads, Forces forces) {
    this.options = options;
    this.sides = sides;
    this.loads = loads;
    this.forces = forces;
    this.nodes = options.nodes().iterator().next();
    for (Workload load : loads) {
      if (sidesOf(load).isEmpty()) {
        throw new IllegalArgumentException("no side can run " + load.name());
      }
    }
  }

  /**
   * Measures, and writes the report after each round. The caller ends the children.
   *
   * @throws IOException also if a measured call has failed
   */
  void run(Children children, Path directory, List<String> about)
      throws IOException, InterruptedException {
    for (Side side : sides) {
      System.err.println("starting " + side.name());
      sessions.put(
          side,
          new Session(children, side.store(), directory.resolve("side-" + sessions.size()), nodes));
      session(side).fill("", options.keyCount(), Options.SMALL_BYTES);
    }
    warmUp();
    Map<Workload, Turns> all = new LinkedHashMap<>();
    for (Workload load : loads) {
      Turns turns = new Turns();
      sidesOf(load).forEach(side -> turns.add(side.name(), () -> turn(side, load)));
      all.put(load, turns);
    }
    Path report = Files.createDirectories(options.output()).resolve("report.md");
    for (round = 1; round <= options.rounds(); round++) {
      List<String> lines = new ArrayList<>(about);
      for (Map.Entry<Workload, Turns> each : all.entrySet()) {
        lines.add(table(each.getKey(), each.getValue().run(1)));
      }
      Files.write(report, lines);
      Files.write(options.output().resolve("samples.csv"), new Samples(samples).csv());
    }
    round = 0;
    System.out.print(Files.readString(report));
    String counts = "\n" + count().indent(4);
    Files.writeString(report, counts, StandardOpenOption.APPEND);
    System.out.print(counts);
    if (all.values().stream().anyMatch(turns -> turns.failed() > 0)) {
      throw new IOException("calls have failed; see " + report);
    }
  }

  /**
   * Gives each side all its loads, until its compilers stay quiet through them or the time ends.
   */
  private void warmUp() throws IOException, InterruptedException {
    long began = System.nanoTime();
    Map<Side, Double> cold = new LinkedHashMap<>();
    long millis = 0;
    sides.forEach(side -> cold.put(side, 1.0));
    while (!cold.isEmpty() && millis < options.warmUpMillis()) {
      for (Map.Entry<Side, Double> each : cold.entrySet()) {
        DoubleSummaryStatistics compilers = new DoubleSummaryStatistics();
        for (Workload load : loads) {
          if (load.label(each.getKey()).isPresent()) {
            compilers.accept(warm(each.getKey(), load));
          }
        }
        each.setValue(compilers.getAverage());
      }
      cold.values().removeIf(compilers -> compilers < QUIET_COMPILERS);
      millis = (System.nanoTime() - began) / 1_000_000;
    }
    System.err.println("warmed up for " + millis / 1_000 + " s");
    cold.forEach(
        (side, compilers) ->
            System.err.printf(
                Locale.ROOT,
                "%s is not warm: its compilers use %.2f processors%n",
                side.name(),
                compilers));
  }

  /**
   * Repeats a load while it is cold, because a slow one needs more turns to be compiled. Returns
   * the processors that the compilers used in its first turn.
   */
  private double warm(Side side, Workload load) throws IOException, InterruptedException {
    double first = turn(side, load).compilers();
    double last = first;
    for (int turns = 1; turns < MOST_TURNS_IN_A_ROW && last >= 2 * QUIET_COMPILERS; turns++) {
      last = turn(side, load).compilers();
    }
    return first;
  }

  private Turn turn(Side side, Workload load) throws IOException, InterruptedException {
    ProcessorTime ofClient = new ProcessorTime(List.of(client(side, load)));
    ProcessorTime ofNodes = new ProcessorTime(servers(side));
    Measured result = runLoad(side, load);
    Turn turn =
        new Turn(
            result.operations(),
            result.failed(),
            Math.round(result.seconds() * 1e9),
            result.p50Micros(),
            ofNodes.usedSince(),
            ofClient.usedSince());
    if (round > 0) {
      double seconds = (turn.nodes().workNanos() + turn.client().workNanos()) / 1e9;
      samples.add(
          new Sample(
              load.section().id(),
              load.label(side).orElseThrow(),
              load.work(),
              round,
              result,
              seconds));
    }
    return turn;
  }

  private Measured runLoad(Side side, Workload load) throws IOException, InterruptedException {
    forces.delayEach(load.hasSlowDisk() ? SLOW_DISK_MICROS : 0);
    return session(side)
        .run(
            load.variant(),
            load.section().operation(),
            load.work(),
            options.keyCount(),
            0,
            options.windowMillis())
        .measured();
  }

  /** Relates each side of this build to the earlier ones, and to all other builds and stores. */
  private String table(Workload load, Turns turns) {
    List<Side> here = sidesOf(load);
    String table =
        turns.report(
            (side, other) ->
                here.get(side).isThisBuild() && (other < side || !here.get(other).isThisBuild()));
    return "\n### " + load.name() + "\n\n" + table.indent(4).stripTrailing();
  }

  /** Counts in turns of their own, because reading the metrics would wake the compilers. */
  private String count() throws IOException, InterruptedException {
    List<String> lines = new ArrayList<>(List.of(Counts.HEADING));
    for (Workload load : loads) {
      for (Side side : sidesOf(load)) {
        if (side.store() instanceof CairnStore) {
          List<ProcessHandle> processes = new ArrayList<>(servers(side));
          processes.add(client(side, load));
          Counts before = Counts.read(session(side).servers(), processes, forces);
          double calls = (double) runLoad(side, load).operations();
          Counts after = Counts.read(session(side).servers(), processes, forces);
          lines.add(after.since(before, load.name() + " " + side.name(), calls, nodes));
        }
      }
    }
    return String.join("\n", lines);
  }

  private List<Side> sidesOf(Workload load) {
    return sides.stream().filter(side -> load.label(side).isPresent()).toList();
  }

  private Session session(Side side) {
    return Objects.requireNonNull(sessions.get(side));
  }

  private List<ProcessHandle> servers(Side side) {
    return session(side).servers().stream().map(server -> server.child().handle()).toList();
  }

  private ProcessHandle client(Side side, Workload load) throws IOException, InterruptedException {
    return session(side).client(load.variant()).child().handle();
  }
}
