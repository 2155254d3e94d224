package io.cairn.benchmarks;

import io.cairn.benchmarks.compare.ComparisonReport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.openjdk.jmh.profile.GCProfiler;
import org.openjdk.jmh.runner.Runner;
import org.openjdk.jmh.runner.RunnerException;
import org.openjdk.jmh.runner.options.CommandLineOptionException;
import org.openjdk.jmh.runner.options.CommandLineOptions;
import org.openjdk.jmh.runner.options.OptionsBuilder;
import org.openjdk.jmh.runner.options.TimeValue;
import site.ycsb.DBException;

/**
 * The main class of {@code benchmarks.jar}. Runs the budget check, long runs of all benchmarks,
 * YCSB, JMH itself, or the report that compares two builds. All forks get the JVM flags that the
 * libraries need.
 */
public final class Main {
  private static final String USAGE =
      """
      usage: java -jar benchmarks.jar budgets [NAME]   measure the guarded set (or the benchmarks whose name holds NAME)
                                                       and fail when a budget of budgets.txt is broken
             java -jar benchmarks.jar node-budgets [NAME]
                                                       the same for the times of whole nodes, which take long
             java -jar benchmarks.jar long [REGEX]     measure all benchmarks (or those that match) for long
             java -jar benchmarks.jar jmh [OPTION...]  run JMH itself; -h lists its options
             java -jar benchmarks.jar shards [1|3 [N...]]
                                                       measure what N shards cost (1 and 200) on one node or on three
             java -jar benchmarks.jar spread [N...]    measure puts over N shards (4, 24, 200) on three nodes, relative to
                                                       one shard; -Dwarm-up=SECONDS (90), -Dturn=SECONDS (10)
             java -jar benchmarks.jar forward          compare puts that a follower forwards with those sent to the leader;
                                                       -Dwarm-up=SECONDS (90), -Dseconds=SECONDS (60)
             java -jar benchmarks.jar load [1|3 [VALUES]] [SETTING=VALUE...]
                                                       load so many values of 1 KiB (7500000), and report each second
             java -jar benchmarks.jar changes [MB [CALLS]]
                                                       measure what programs notice while a shard of so many MB (500) is
                                                       divided, nodes join and leave, and all are restarted, under so
                                                       many calls a second (1000)
             java -jar benchmarks.jar backup [MB]      compare backup with export and restore with import at so many MB
                                                       (1000; 0: not), then puts with and without `backup follow`, in
                                                       -Drounds=N (3) of -Dturn=SECONDS (10). Runs server/cli/target/cairn
             java -jar benchmarks.jar rights [SECONDS] measure puts and gets with rights, relative to those without (30)
             java -jar benchmarks.jar report BASE.json... -- HEAD.json...
                                                       compare what JMH wrote with -rf json of two builds, round by round
      """
          + YcsbCommand.USAGE;

  private Main() {}

  /**
   * Exits with 1 if a budget is broken or a measured operation failed, and with 2 if it could not
   * measure.
   */
  @SuppressWarnings("CatchAndPrintStackTrace") // The program ends here.
  public static void main(String[] args) {
    int exitCode = 2;
    try {
      exitCode = run(List.of(args));
    } catch (Exception e) {
      e.printStackTrace();
    }
    System.exit(exitCode);
  }

  private static int run(List<String> args) throws Exception {
    String command = args.isEmpty() ? "" : args.get(0);
    List<String> rest = args.subList(Math.min(1, args.size()), args.size());
    if (command.equals("jmh")) {
      org.openjdk.jmh.Main.main(JvmFlags.asJmhOptions(rest).toArray(new String[0]));
      return 0;
    }
    if (rest.size() <= 1 && command.matches("(node-)?budgets")) {
      return checkBudgets(command.equals("node-budgets"), rest.isEmpty() ? "" : rest.get(0))
          ? 0
          : 1;
    }
    if (rest.size() <= 1 && command.equals("long")) {
      runLong(rest.isEmpty() ? ".*" : rest.get(0));
      return 0;
    }
    if (command.equals("ycsb")) {
      return runYcsb(rest);
    }
    if (command.equals("shards") && rest.stream().allMatch(each -> each.matches("[1-9]\\d{0,3}"))) {
      List<Integer> numbers = rest.stream().map(Integer::valueOf).toList();
      int nodes = numbers.isEmpty() ? 1 : numbers.get(0);
      if (nodes == 1 || nodes == 3) {
        JvmFlags.setProperties();
        new ShardCosts(nodes, System.out)
            .run(numbers.size() < 2 ? List.of(1, 200) : numbers.subList(1, numbers.size()));
        return 0;
      }
    }
    if (command.equals("spread") && rest.stream().allMatch(each -> each.matches("[1-9]\\d{0,3}"))) {
      JvmFlags.setProperties();
      List<Integer> shards =
          rest.isEmpty() ? List.of(4, 24, 200) : rest.stream().map(Integer::valueOf).toList();
      SpreadPuts puts =
          new SpreadPuts(
              Integer.getInteger("warm-up", 90), Integer.getInteger("turn", 10), System.out);
      return puts.run(shards) ? 0 : 1;
    }
    if (command.equals("forward") && rest.isEmpty()) {
      JvmFlags.setProperties();
      new ForwardedPuts()
          .run(Integer.getInteger("warm-up", 90), Integer.getInteger("seconds", 60), System.out);
      return 0;
    }
    if (command.equals("load")
        && (String.join(" ", rest) + " ").matches("([13] ([1-9]\\d{0,9} )?)?(\\S+=\\S* )* ?")) {
      return runLoad(rest);
    }
    if (command.equals("changes")
        && rest.size() <= 2
        && rest.stream().allMatch(each -> each.matches("[1-9]\\d{0,4}"))) {
      JvmFlags.setProperties();
      int megabytes = rest.isEmpty() ? 500 : Integer.parseInt(rest.get(0));
      int calls = rest.size() < 2 ? 1_000 : Integer.parseInt(rest.get(1));
      new ClusterChanges(megabytes, calls, System.out).run();
      return 0;
    }
    if (command.equals("backup") && String.join(" ", rest).matches("\\d{0,6}")) {
      return runBackup(rest.isEmpty() ? 1000 : Integer.parseInt(rest.get(0)));
    }
    if (command.equals("rights") && String.join(" ", rest).matches("([1-9]\\d{0,3})?")) {
      RightsCost.run(rest.isEmpty() ? 30 : Integer.parseInt(rest.get(0)), System.out);
      return 0;
    }
    int separator = rest.indexOf("--");
    if (command.equals("report") && separator >= 0) {
      ComparisonReport.ofFiles(
              paths(rest.subList(0, separator)), paths(rest.subList(separator + 1, rest.size())))
          .print(System.out);
      return 0;
    }
    System.err.print(USAGE);
    return 2;
  }

  private static boolean checkBudgets(boolean ofNodes, String part) throws Exception {
    boolean isPlanted = Planted.Kind.asked() != Planted.Kind.NONE;
    JvmFlags.setProperties();
    JmhMeasurer first = ofNodes ? JmhMeasurer.warm() : JmhMeasurer.brief();
    // Brief measurements alone must detect a deliberate slowdown.
    JmhMeasurer inDoubt = ofNodes || isPlanted ? first : JmhMeasurer.thorough();
    return new BudgetCheck(first, inDoubt, System.out).run(readBudgets(ofNodes, part));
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

  private static List<Path> paths(List<String> names) {
    return names.stream().map(Path::of).toList();
  }

  private static int runLoad(List<String> args) throws IOException, InterruptedException {
    JvmFlags.setProperties();
    List<Long> numbers = new ArrayList<>();
    Map<String, String> settings = new HashMap<>();
    for (String arg : args) {
      int equals = arg.indexOf('=');
      if (equals < 0) {
        numbers.add(Long.valueOf(arg));
      } else {
        settings.put(arg.substring(0, equals), arg.substring(equals + 1));
      }
    }
    int nodes = numbers.isEmpty() ? 1 : numbers.get(0).intValue();
    long values = numbers.size() < 2 ? 7_500_000 : numbers.get(1);
    return new BulkLoad(System.out).run(nodes, values, settings) ? 0 : 1;
  }

  private static int runBackup(int megabytes) throws IOException, InterruptedException {
    JvmFlags.setProperties();
    BackupCosts costs = new BackupCosts(System.out);
    int rounds = Integer.getInteger("rounds", 3);
    if (megabytes > 0) {
      costs.runCommands(megabytes, Math.max(1, rounds));
    }
    if (rounds > 0) {
      costs.runFollow(rounds, Integer.getInteger("turn", 10));
    }
    return 0;
  }

  private static int runYcsb(List<String> args) throws Exception {
    JvmFlags.setProperties();
    try {
      return new YcsbCommand(args).run(System.out) ? 0 : 1;
    } catch (YcsbCommand.UsageException | DBException e) {
      System.err.println(e.getMessage());
      return 2;
    }
  }

  private static void runLong(String regex)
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
}
