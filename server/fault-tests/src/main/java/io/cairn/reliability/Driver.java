package io.cairn.reliability;

import io.cairn.reliability.bed.Installation;
import io.cairn.reliability.bed.Keys;
import io.cairn.reliability.faults.Table;
import io.cairn.reliability.run.Plan;
import io.cairn.reliability.run.Run;
import io.cairn.reliability.size.Overload;
import io.cairn.reliability.size.ScaleOut;
import io.cairn.reliability.sweep.Sweep;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * The program behind {@code server/fault-tests/run}, which explains the commands. Most are short
 * for a {@link Plan}.
 */
@Command(name = "Driver")
public final class Driver {
  private static final String STANDALONE = "plain=true nodes=1 shards=8 small=true";
  private static final String LITTLE_MEMORY = "each=1 plain=true memory=512 cold=true";

  @Parameters(index = "0", paramLabel = "BIN/CAIRN")
  Path cairn;

  @Parameters(index = "1", paramLabel = "FOLDER")
  Path directory;

  @Spec CommandSpec spec;

  private Driver() {}

  public static void main(String[] args) {
    CommandLine driver = new CommandLine(new Driver());
    driver.setExecutionExceptionHandler((failure, command, parsed) -> {
      if (!(failure instanceof IllegalArgumentException)) {
        throw failure;
      }
      System.err.println(failure.getMessage());
      return 2;
    });
    System.exit(driver.execute(args));
  }

  @Command
  int faults(
      @Parameters(index = "0", paramLabel = "DURATION", defaultValue = "10m") String time,
      @Parameters(index = "1", paramLabel = "ROWS", defaultValue = "all") String rows,
      @Parameters(index = "2..*", paramLabel = "NAME=VALUE") @Nullable List<String> words)
      throws IOException, InterruptedException {
    return run(
        time + " " + rows + " " + String.join(" ", words == null ? List.of() : words),
        Optional.empty());
  }

  @Command(
      name = "kill",
      aliases = {"power-cut-ext4", "power-cut-xfs", "failed-sync", "restarts"})
  int withRuns(
      @Parameters(paramLabel = "RUNS") int runs,
      @Parameters(paramLabel = "SEED", arity = "0..1") Optional<Long> seed)
      throws IOException, InterruptedException {
    String name = spec.commandLine().getParseResult().originalArgs().get(2);
    String plan =
        switch (name) {
          case "power-cut-ext4" -> "power-cut " + STANDALONE + " disk=ext4";
          case "power-cut-xfs" -> "power-cut " + STANDALONE + " disk=xfs";
          case "restarts" -> "restarts plain=true shards=1";
          default -> name + " " + STANDALONE;
        };
    return run("0s " + plan + " each=" + runs, seed);
  }

  @Command(name = "small-heaps")
  int smallHeaps(@Parameters(paramLabel = "SHARDS", defaultValue = "500") int shards)
      throws IOException, InterruptedException {
    return Math.max(
        run(
            "0s small-heaps each=1 plain=true shards=1 heap=256 grow-to=" + shards,
            Optional.empty()),
        run("0s crowded-heap each=1 plain=true shards=100 heap=128", Optional.empty()));
  }

  @Command
  int cluster(
      @Parameters(paramLabel = "DURATION", defaultValue = "10m") String time,
      @Parameters(paramLabel = "NODES", defaultValue = "3") int nodes,
      @Parameters(paramLabel = "ROWS", defaultValue = "all") String rows,
      @Parameters(paramLabel = "SEED", arity = "0..1") Optional<Long> seed)
      throws IOException, InterruptedException {
    Map<Boolean, String> names =
        Stream.of(rows.split(",", -1))
            .map(name -> name.equals("all") ? "cluster,rolling-restart" : name)
            .collect(
                Collectors.partitioningBy(
                    name -> Table.matching(name).getFirst().isCompanion(),
                    Collectors.joining(",")));
    if ("".equals(names.get(false))) {
      throw new IllegalArgumentException("reshape and backup run beside faults: name one too.");
    }
    return run(
        time
            + " "
            + names.get(false)
            + " beside="
            + names.get(true)
            + " life="
            + time
            + " plain=true small=true disk=ext4 nodes="
            + nodes,
        seed);
  }

  @Command
  int network(
      @Parameters(index = "0", paramLabel = "ROWS", defaultValue = "all") String rows,
      @Parameters(index = "1..*", paramLabel = "NODES tls HOLD untimed")
          @Nullable List<String> words)
      throws IOException, InterruptedException {
    StringBuilder plan =
        new StringBuilder(
            "0s " + (rows.equals("all") ? "network" : rows) + " each=1 plain=true disk=memory");
    for (String word : words == null ? List.<String>of() : words) {
      plan.append(
          switch (word) {
            case "3", "5" -> " nodes=" + word;
            case "tls" -> " tls=true";
            case "untimed" -> " timed=false";
            default -> " hold=" + word;
          });
    }
    return run(plan.toString(), Optional.empty());
  }

  @Command
  int ordinary(
      @Parameters(paramLabel = "DURATION", defaultValue = "1h") String time,
      @Parameters(paramLabel = "SEED", arity = "0..1") Optional<Long> seed,
      @Parameters(paramLabel = "ROWS", defaultValue = "ordinary") String rows)
      throws IOException, InterruptedException {
    return run(
        time
            + " "
            + rows.replace("restarts", "rolling-restart")
            + " each=1 disk=machine small=false level="
            + Installation.NEWEST_LEVEL,
        seed);
  }

  private int run(String plan, Optional<Long> seed) throws IOException, InterruptedException {
    String words = plan + seed.map(given -> " seed=" + given).orElse("");
    return Run.run(cairn, folder(), Plan.parse(List.of(words.split(" +"))), System.out::println)
        ? 0
        : 1;
  }

  @Command
  int overload(@Parameters(paramLabel = "CASES", defaultValue = ".") Pattern cases)
      throws Exception {
    return Overload.run(cairn.toRealPath(), folder(), cases) ? 0 : 1;
  }

  @Command(name = "scale-out")
  int scaleOut() throws Exception {
    return ScaleOut.run(cairn.toRealPath(), folder()) ? 0 : 1;
  }

  @Command
  int ageing(
      @Parameters(paramLabel = "DURATION", defaultValue = "1h") String time,
      @Parameters(paramLabel = "MIB", arity = "0..1", defaultValue = "5120") int mib)
      throws IOException, InterruptedException {
    return run("0s ageing " + LITTLE_MEMORY + " data=" + mib + " hold=" + time, Optional.empty());
  }

  @Command
  int sizes(
      @Parameters(paramLabel = "SHARDS", defaultValue = "64") int shards,
      @Parameters(paramLabel = "MIB", arity = "0..1", defaultValue = "5120") int mib)
      throws IOException, InterruptedException {
    if (shards != 1 && shards != Keys.DOCUMENT_PARTS) {
      throw new IllegalArgumentException("SHARDS is " + shards + ": the data has 1 or 64.");
    }
    return run(
        "0s sizes " + LITTLE_MEMORY + " data=" + mib + (shards == 1 ? " shards=1" : ""),
        Optional.empty());
  }

  @Command
  void sweep(
      @Parameters(paramLabel = "STRIDE PARTS [SEED]", hideParamSyntax = true, arity = "2..3")
          List<String> words)
      throws Exception {
    Sweep.main(
        Stream.concat(Stream.of(folder().toString()), words.stream()).toArray(String[]::new));
  }

  private Path folder() throws IOException {
    return Files.createDirectories(directory).toRealPath();
  }
}
