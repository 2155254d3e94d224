package io.cairn.reliability;

import io.cairn.reliability.Experiment.Report;
import io.cairn.reliability.size.Ageing;
import io.cairn.reliability.size.JobCosts;
import io.cairn.reliability.size.Overload;
import io.cairn.reliability.size.ScaleOut;
import io.cairn.reliability.sweep.Sweep;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The program behind {@code server/reliability/run}, which explains the experiments. */
@Command(name = "Driver")
public final class Driver {
  @Parameters(index = "0", paramLabel = "BIN/CAIRN")
  Path cairn;

  @Parameters(index = "1", paramLabel = "FOLDER")
  Path directory;

  @Spec CommandSpec spec;

  private Driver() {}

  public static void main(String[] args) {
    System.exit(new CommandLine(new Driver()).execute(args));
  }

  @Command(
      name = "kill",
      aliases = {"power-cut-ext4", "power-cut-xfs", "failed-sync", "restarts", "small-heaps"})
  int withRuns(
      @Parameters(paramLabel = "RUNS") int runs,
      @Parameters(paramLabel = "SEED", arity = "0..1") Optional<Long> givenSeed)
      throws Exception {
    String name = spec.commandLine().getParseResult().originalArgs().get(2);
    long seed = givenSeed.orElseGet(new Random()::nextLong);
    Experiment experiment = experiment(seed);
    System.out.printf("%s, %d runs, seed %d, in %s%n", name, runs, seed, experiment.directory());
    boolean good =
        switch (name) {
          case "kill" -> print(name, Kills.run(experiment, runs));
          case "power-cut-ext4" -> print(name, PowerCuts.run(experiment, "ext4", runs));
          case "power-cut-xfs" -> print(name, PowerCuts.run(experiment, "xfs", runs));
          case "failed-sync" -> print(name, FailedSyncs.run(experiment, runs));
          case "restarts" -> Restarts.run(experiment, runs);
          case "small-heaps" -> SmallHeaps.run(experiment, runs);
          default -> throw new IllegalArgumentException("unknown experiment " + name);
        };
    return good ? 0 : 1;
  }

  private static boolean print(String name, Report report) {
    System.out.println(name + ": " + report);
    return report.good();
  }

  @Command
  int overload(@Parameters(paramLabel = "CASES") Pattern cases) throws Exception {
    return Overload.run(cairn.toRealPath(), folder(), cases) ? 0 : 1;
  }

  @Command(name = "scale-out")
  int scaleOut() throws Exception {
    return ScaleOut.run(cairn.toRealPath(), folder()) ? 0 : 1;
  }

  @Command
  int ageing(
      @Parameters(paramLabel = "DURATION") String time,
      @Parameters(paramLabel = "MIB", arity = "0..1", defaultValue = "5120") int mib)
      throws Exception {
    return Ageing.run(cairn.toRealPath(), folder(), Duration.parse("PT" + time), mib) ? 0 : 1;
  }

  @Command
  void sizes(
      @Parameters(paramLabel = "SHARDS") int shards,
      @Parameters(paramLabel = "MIB", arity = "0..1", defaultValue = "5120") int mib)
      throws Exception {
    if (shards != 1 && shards != 64) {
      throw new IllegalArgumentException("SHARDS is " + shards + ": the cluster has 1 or 64.");
    }
    JobCosts.run(cairn.toRealPath(), folder(), mib, shards > 1);
  }

  @Command
  void sweep(
      @Parameters(paramLabel = "STRIDE PARTS [SEED]", hideParamSyntax = true, arity = "2..3")
          List<String> words)
      throws Exception {
    Sweep.main(
        Stream.concat(Stream.of(folder().toString()), words.stream()).toArray(String[]::new));
  }

  @Command
  int cluster(
      @Parameters(paramLabel = "DURATION") String time,
      @Parameters(paramLabel = "NODES") int nodes,
      @Parameters(paramLabel = "NEMESIS,...", arity = "0..1", defaultValue = "all") String faults,
      @Parameters(paramLabel = "SEED", arity = "0..1") Optional<Long> givenSeed)
      throws Exception {
    Duration duration = Duration.parse("PT" + time);
    if (nodes != 3 && nodes != 5) {
      throw new IllegalArgumentException("NODES is " + nodes + ": the cluster has 3 or 5.");
    }
    List<String> names = new ArrayList<>(List.of(faults.split(",", -1)));
    boolean all = names.remove("all");
    if (all) {
      names.addAll(Nemeses.possible());
    }
    boolean reshapes = names.remove(Reshaper.NAME);
    boolean backsUp = names.remove(Backups.NAME);
    if (all && reshapes) {
      // These wait for a shape of the cluster that the reshaper would undo.
      names.removeAll(List.of("split", "merge", "membership"));
    }
    if (names.isEmpty()) {
      throw new IllegalArgumentException("reshape and backup run beside faults: name one too.");
    }
    names.forEach(Nemeses::named);
    long seed = givenSeed.orElseGet(new Random()::nextLong);
    System.out.printf(
        "cluster of %d nodes, %s, %s, seed %d, in %s%n",
        nodes, time, String.join(",", names), seed, folder());
    if (all && !Disks.areAllowed()) {
      System.out.println(
          "Leaves out slow-disk, full-disk and power-cut: they mount file systems, which only root can do.");
    }
    try (ClusterRounds rounds =
        new ClusterRounds(experiment(seed), nodes, seed, Nemeses.needDisks(names))) {
      ClusterReport report = rounds.run(names, reshapes, backsUp, duration);
      System.out.println("cluster: " + report);
      return report.good() ? 0 : 1;
    }
  }

  private Experiment experiment(long seed) throws IOException {
    return new Experiment(cairn.toRealPath(), folder(), new Random(seed), System.out);
  }

  private Path folder() throws IOException {
    return Files.createDirectories(directory).toRealPath();
  }
}
