package io.cairn.reliability;

import io.cairn.reliability.Experiment.Report;
import io.cairn.reliability.sweep.Sweep;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;

/**
 * The program behind {@code server/reliability/run}: {@code Driver BIN/CAIRN FOLDER EXPERIMENT RUNS
 * [SEED]}, or {@code Driver BIN/CAIRN FOLDER cluster DURATION NODES [NEMESIS,... or all [SEED]]}.
 */
public final class Driver {
  private Driver() {}

  public static void main(String[] args) throws Exception {
    Path cairn = Path.of(args[0]).toRealPath();
    Path directory = Files.createDirectories(Path.of(args[1])).toRealPath();
    if (args[2].equals("cluster")) {
      System.exit(cluster(cairn, directory, args) ? 0 : 1);
    }
    if (args[2].equals("sweep")) {
      args[2] = directory.toString();
      Sweep.main(Arrays.copyOfRange(args, 2, args.length));
    }
    int runs = Integer.parseInt(args[3]);
    long seed = args.length > 4 ? Long.parseLong(args[4]) : new Random().nextLong();
    Experiment experiment = new Experiment(cairn, directory, new Random(seed), System.out);
    System.out.printf("%s, %d runs, seed %d, in %s%n", args[2], runs, seed, directory);
    switch (args[2]) {
      case "growth" -> System.exit(Growth.run(experiment) ? 0 : 1);
      case "small-heaps" -> System.exit(SmallHeaps.run(experiment, runs) ? 0 : 1);
      case "machines" -> System.exit(SixMachines.run(experiment) ? 0 : 1);
      case "scaling" -> System.exit(Scaling.run(experiment) ? 0 : 1);
      case "relief" -> System.exit(Relief.run(experiment) ? 0 : 1);
      default -> {
        // an experiment with runs
      }
    }
    Report report = run(experiment, args[2], runs);
    System.out.println(args[2] + ": " + report);
    System.exit(report.good() ? 0 : 1);
  }

  private static boolean cluster(Path cairn, Path directory, String[] args) throws Exception {
    Duration duration = Duration.parse("PT" + args[3]);
    int nodes = Integer.parseInt(args[4]);
    if (nodes != 3 && nodes != 5) {
      throw new IllegalArgumentException("NODES is " + nodes + ": the cluster has 3 or 5.");
    }
    List<String> names =
        new ArrayList<>(List.of((args.length < 6 ? "all" : args[5]).split(",", -1)));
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
    long seed = args.length > 6 ? Long.parseLong(args[6]) : new Random().nextLong();
    System.out.printf(
        "cluster of %d nodes, %s, %s, seed %d, in %s%n",
        nodes, args[3], String.join(",", names), seed, directory);
    if (all && !Disks.areAllowed()) {
      System.out.println(
          "Leaves out slow-disk, full-disk and power-cut: they mount file systems, which only root can do.");
    }
    Experiment experiment = new Experiment(cairn, directory, new Random(seed), System.out);
    try (ClusterRounds rounds =
        new ClusterRounds(experiment, nodes, seed, Nemeses.needDisks(names))) {
      ClusterReport report = rounds.run(names, reshapes, backsUp, duration);
      System.out.println("cluster: " + report);
      return report.good();
    }
  }

  private static Report run(Experiment experiment, String name, int runs) throws Exception {
    return switch (name) {
      case "kill" -> Kills.run(experiment, runs);
      case "power-cut-ext4" -> PowerCuts.run(experiment, "ext4", runs);
      case "power-cut-xfs" -> PowerCuts.run(experiment, "xfs", runs);
      case "failed-sync" -> FailedSyncs.run(experiment, runs);
      default -> throw new IllegalArgumentException("unknown experiment " + name);
    };
  }
}
