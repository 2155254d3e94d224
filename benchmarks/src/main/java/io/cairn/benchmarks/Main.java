package io.cairn.benchmarks;

import io.cairn.benchmarks.compare.ComparisonReport;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.profile.GCProfiler;
import org.openjdk.jmh.runner.Runner;
import org.openjdk.jmh.runner.RunnerException;
import org.openjdk.jmh.runner.options.CommandLineOptionException;
import org.openjdk.jmh.runner.options.CommandLineOptions;
import org.openjdk.jmh.runner.options.OptionsBuilder;
import org.openjdk.jmh.runner.options.TimeValue;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;
import site.ycsb.DBException;

/**
 * The main class of {@code benchmarks.jar}. Runs the budget check, long runs of all benchmarks,
 * YCSB, JMH itself, or the report that compares two builds. All forks get the JVM flags that the
 * libraries need.
 */
@Command(
    name = "java -jar benchmarks.jar",
    synopsisSubcommandLabel = "COMMAND",
    usageHelpWidth = 120,
    footer = YcsbCommand.USAGE)
public final class Main {
  @Spec CommandSpec spec;

  private Main() {}

  /**
   * Exits with 1 if a budget is broken or a measured operation failed, and with 2 if it could not
   * measure.
   */
  public static void main(String[] args) throws IOException {
    JvmFlags.setProperties();
    System.exit(commandLine().execute(args));
  }

  /** No command has options here, so those of JMH and YCSB, and "--", reach it as they are. */
  static CommandLine commandLine() {
    return new CommandLine(new Main())
        .setUnmatchedOptionsArePositionalParams(true)
        .setEndOfOptionsDelimiter("\0")
        .setExpandAtFiles(false)
        .setExitCodeExceptionMapper(failure -> 2);
  }

  @Command(
      name = "budgets",
      description =
          "[NAME]: fail if a budget of budgets.txt (whose name holds NAME) is broken.%n"
              + "-Dshort=true: one round for each count that is kept in it")
  int budgets(@Parameters(paramLabel = "NAME", arity = "0..1", defaultValue = "") String part)
      throws Exception {
    return checkBudgets(false, part) ? 0 : 1;
  }

  @Command(
      name = "node-budgets",
      description =
          "[NAME]: like budgets, for the times of whole nodes, which take long.%n"
              + "-Dshort=true: one round for each budget that is kept in it")
  int nodeBudgets(@Parameters(paramLabel = "NAME", arity = "0..1", defaultValue = "") String part)
      throws Exception {
    return checkBudgets(true, part) ? 0 : 1;
  }

  private static boolean checkBudgets(boolean ofNodes, String part) throws Exception {
    boolean isPlanted = Planted.Kind.asked() != Planted.Kind.NONE;
    JmhMeasurer first = ofNodes ? JmhMeasurer.warm() : JmhMeasurer.brief();
    // Brief measurements alone must detect a deliberate slowdown.
    JmhMeasurer inDoubt = ofNodes || isPlanted ? first : JmhMeasurer.thorough();
    BudgetCheck check = new BudgetCheck(first, inDoubt, System.out);
    List<Budget> budgets = readBudgets(ofNodes, part);
    return Boolean.getBoolean("short") ? check.runShort(budgets) : check.run(budgets);
  }

  private static List<Budget> readBudgets(boolean ofNodes, String part) throws IOException {
    List<Budget> budgets =
        Budget.parseAll(Resources.read("budgets.txt")).stream()
            .filter(budget -> budget.isNodeTime() == ofNodes && budget.subject().contains(part))
            .toList();
    if (budgets.isEmpty()) {
      throw new IllegalArgumentException("no budget is about a benchmark named '" + part + "'");
    }
    return budgets;
  }

  @Command(
      name = "shards",
      description = "[1|3 [N...]]: measure what N shards (1 and 200) cost on one node or three.")
  void shards(
      @Parameters(paramLabel = "1|3", arity = "0..1", defaultValue = "1") int nodes,
      @Parameters(paramLabel = "N", arity = "0..*") @Nullable List<Integer> shards)
      throws IOException, InterruptedException {
    new ShardCosts(oneOrThree(nodes), System.out).run(shardCounts(shards, List.of(1, 200)));
  }

  @Command(
      name = "spread",
      description =
          "[N...]: measure puts over N shards (4, 24, 200) on three nodes, relative to one shard.%n"
              + "-Dwarm-up=SECONDS (90), -Dturn=SECONDS (10), -Drounds=N (3)")
  int spread(@Parameters(paramLabel = "N", arity = "0..*") @Nullable List<Integer> shards)
      throws IOException, InterruptedException {
    List<Integer> counts = shardCounts(shards, List.of(4, 24, 200));
    int rounds = within(Integer.getInteger("rounds", 3), 1, 9_999);
    return SpreadPuts.run(counts, seconds("warm-up", 90), seconds("turn", 10), rounds, System.out)
        ? 0
        : 1;
  }

  @Command(
      name = "forward",
      description =
          "Compare puts that a follower forwards with those sent to the leader.%n"
              + "-Dwarm-up=SECONDS (90), -Dseconds=SECONDS (60)")
  int forward() throws IOException, InterruptedException {
    return ForwardedPuts.run(seconds("warm-up", 90), seconds("seconds", 60), System.out) ? 0 : 1;
  }

  @Command(
      name = "lockstep",
      description =
          "put|get [CLASS.FIELD] [SETTING=VALUE...]: compare the processor time with a switch on and off.%n"
              + "-Dwarm-up=SECONDS (60), -Dseconds=SECONDS (30), -Dkeys=N (50000), -Dvalue-bytes=N (128),%n"
              + "-Dthreads=REGEX (those that serve requests)")
  void lockstep(@Parameters(paramLabel = "ARGUMENT", arity = "1..*") List<String> words)
      throws IOException, InterruptedException {
    require(words.getFirst().matches("put|get"), "The load is put or get.");
    Map<String, String> settings = new HashMap<>();
    Consumer<Boolean> setSwitch = isOn -> {};
    for (int i = 1; i < words.size(); i++) {
      String[] parts = words.get(i).split("=", 2);
      if (parts.length == 2) {
        settings.put(parts[0], parts[1]);
      } else {
        require(i == 1, "Unexpected argument: " + parts[0]);
        setSwitch = Lockstep.findSwitch(parts[0]);
      }
    }
    Lockstep.Load load =
        new Lockstep.Load(
            words.getFirst().equals("get"),
            within(Integer.getInteger("keys", 50_000), 1, 999_999_999),
            within(Integer.getInteger("value-bytes", 128), 1, 16_384),
            settings);
    String threads = System.getProperty("threads", Lockstep.REQUEST_THREADS);
    Lockstep.run(
        setSwitch, load, threads, seconds("warm-up", 60), seconds("seconds", 30), System.out);
  }

  @Command(
      name = "moment",
      description =
          "Compare scans of one moment with plain ones, and puts with and without them.%n"
              + "-Dwarm-up=SECONDS (60), -Dseconds=SECONDS (60)")
  int moment() throws IOException, InterruptedException {
    return SnapshotReads.run(seconds("warm-up", 60), seconds("seconds", 60), System.out) ? 0 : 1;
  }

  @Command(
      name = "load",
      description = "[1|3 [VALUES]] [SETTING=VALUE...]: load so many values of 1 KiB (7500000).")
  int load(@Parameters(paramLabel = "ARGUMENT", arity = "0..*") @Nullable List<String> words)
      throws IOException, InterruptedException {
    List<Long> numbers = new ArrayList<>();
    Map<String, String> settings = new HashMap<>();
    for (String word : orNone(words)) {
      int equals = word.indexOf('=');
      if (equals > 0) {
        settings.put(word.substring(0, equals), word.substring(equals + 1));
      } else {
        require(
            settings.isEmpty() && numbers.size() < 2 && word.matches("[1-9]\\d{0,9}"),
            "Unexpected argument: " + word);
        numbers.add(Long.valueOf(word));
      }
    }
    int nodes = numbers.isEmpty() ? 1 : oneOrThree(numbers.get(0));
    long values = numbers.size() < 2 ? 7_500_000 : numbers.get(1);
    return new BulkLoad(System.out).run(nodes, values, settings) ? 0 : 1;
  }

  @Command(
      name = "changes",
      description =
          "[MB [CALLS]]: measure what programs notice while nodes join, leave and restart.%n"
              + "A shard of MB (500) is divided first. The load is CALLS a second (1000).")
  void changes(
      @Parameters(paramLabel = "MB", arity = "0..1", defaultValue = "500") int megabytes,
      @Parameters(paramLabel = "CALLS", arity = "0..1", defaultValue = "1000") int calls)
      throws IOException, InterruptedException {
    new ClusterChanges(within(megabytes, 1, 99_999), within(calls, 1, 99_999), System.out).run();
  }

  @Command(
      name = "backup",
      description =
          "[MB]: compare backup with export and restore with import at so many MB (1000; 0: not).%n"
              + "Then puts with and without `backup follow`, in -Drounds=N (3) of -Dturn=SECONDS (10).%n"
              + "Runs server/cli/target/cairn.")
  void backup(@Parameters(paramLabel = "MB", arity = "0..1", defaultValue = "1000") int megabytes)
      throws IOException, InterruptedException {
    BackupCosts costs = new BackupCosts(System.out);
    int rounds = Integer.getInteger("rounds", 3);
    if (within(megabytes, 0, 999_999) > 0) {
      costs.runCommands(megabytes, Math.max(1, rounds));
    }
    if (rounds > 0) {
      costs.runFollow(rounds, seconds("turn", 10));
    }
  }

  @Command(
      name = "report",
      description =
          "BASE.json... -- HEAD.json...: compare JMH's -rf json of two builds, by rounds.")
  void report(@Parameters(paramLabel = "FILE", arity = "1..*") List<Path> files)
      throws IOException {
    int separator = files.indexOf(Path.of("--"));
    require(separator >= 0, "-- must separate the files of the two builds.");
    ComparisonReport.ofFiles(
            files.subList(0, separator), files.subList(separator + 1, files.size()))
        .print(System.out);
  }

  @Command(name = "ycsb", description = "Run YCSB, as follows.")
  int ycsb(@Parameters(paramLabel = "ARGUMENT", arity = "0..*") @Nullable List<String> words)
      throws Exception {
    try {
      return new YcsbCommand(orNone(words)).run(System.out) ? 0 : 1;
    } catch (YcsbCommand.UsageException | DBException e) {
      System.err.println(e.getMessage());
      return 2;
    }
  }

  @Command(name = "jmh", description = "[OPTION...]: run JMH itself; -h lists its options.")
  void jmh(@Parameters(paramLabel = "OPTION", arity = "0..*") @Nullable List<String> options)
      throws IOException {
    org.openjdk.jmh.Main.main(JvmFlags.asJmhOptions(orNone(options)).toArray(new String[0]));
  }

  @Command(
      name = "long",
      description = "[REGEX]: measure all benchmarks (or those that match) for long.")
  void longRun(@Parameters(paramLabel = "REGEX", arity = "0..1", defaultValue = ".*") String regex)
      throws IOException, RunnerException, CommandLineOptionException {
    new Runner(
            new OptionsBuilder()
                .parent(new CommandLineOptions())
                .include(regex)
                .forks(3)
                .warmupIterations(5)
                .warmupTime(TimeValue.seconds(2))
                .measurementIterations(5)
                .measurementTime(TimeValue.seconds(2))
                .addProfiler(GCProfiler.class)
                .jvmArgsAppend(JvmFlags.read().toArray(new String[0]))
                .build())
        .run();
  }

  private static Duration seconds(String property, int otherwise) {
    return Duration.ofSeconds(Integer.getInteger(property, otherwise));
  }

  private static List<String> orNone(@Nullable List<String> words) {
    return words == null ? List.of() : words;
  }

  private List<Integer> shardCounts(@Nullable List<Integer> given, List<Integer> otherwise) {
    return given == null ? otherwise : given.stream().map(n -> within(n, 1, 9_999)).toList();
  }

  private int oneOrThree(long nodes) {
    require(nodes == 1 || nodes == 3, "The number of nodes is 1 or 3.");
    return (int) nodes;
  }

  private int within(int number, int min, int max) {
    require(
        number >= min && number <= max, number + " is not between " + min + " and " + max + ".");
    return number;
  }

  private void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new ParameterException(spec.commandLine(), otherwise);
    }
  }
}
