package io.cairn.compare;

import io.cairn.compare.client.Dataset;
import io.cairn.compare.process.Limits;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/**
 * The options of the command line.
 *
 * @param only a regular expression for the sections that are measured
 * @param warmUpMillis the longest warm-up of all sides together
 * @param keyCount keys in each data set
 * @param sides what takes turns; see {@link Side#parse}
 * @param loads the loads of the turns; see {@link Workload#parse}
 * @param large null unless the command is {@code large}
 */
record Options(
    Set<String> stores,
    Set<Integer> nodes,
    Pattern only,
    int rounds,
    long windowMillis,
    long warmUpMillis,
    int keyCount,
    List<Work> works,
    List<String> sides,
    List<String> loads,
    Path directory,
    Path output,
    @Nullable Large large) {

  /** The commands that compare rates. The outages have the options of the plain one. */
  enum Command {
    PLAIN,
    TURNS,
    LARGE
  }

  /**
   * The options for data that is larger than memory, and stays between runs.
   *
   * @param age see {@link KeptData#prepare}
   * @param hasLongKeys see {@link Dataset}
   * @param stays true if the nodes keep running after the rounds, for the loads on standard input
   */
  record Large(int valueBytes, Limits limits, double age, boolean hasLongKeys, boolean stays) {}

  static final List<String> STORES =
      List.of(
          "cairn",
          "cairn-lease",
          "cairn-two-shards",
          "cairn-3-shards",
          "cairn-24-shards",
          "etcd",
          "redis",
          "valkey",
          "kvrocks",
          "echo");

  static final int SMALL_BYTES = 128;
  static final int LARGE_BYTES = 1024;

  /** A comma outside the brackets that quote a setting's value. */
  private static final Pattern BETWEEN_SIDES = Pattern.compile(",(?![^\\[]*])");

  /** The defaults of the options, except those of the folders. */
  private static final Map<String, String> DEFAULTS =
      Map.of(
          "--stores", String.join(",", STORES),
          "--nodes", "1,3",
          "--only", "",
          "--rounds", "3",
          "--seconds", "2.5",
          "--warm-up", "60",
          "--keys", "50000",
          "--in-flight", "1,16,64,256",
          "--in-flight-1k", "64");

  private static final Map<String, String> TURNS_DEFAULTS =
      Map.of("--nodes", "3", "--rounds", "15", "--seconds", "0.5", "--warm-up", "420");

  private static final Map<String, String> LARGE_DEFAULTS =
      Map.of(
          "--rounds", "3",
          "--seconds", "60",
          "--keys", "4000000",
          "--value-bytes", "1024",
          "--memory", "1024",
          "--disk", "20",
          "--age", "1",
          "--sides", "cairn,kvrocks,kvrocks-blob",
          "--loads",
              "strong-put,strong-get,eventual-get,multi-get:16,ycsb-a,ycsb-b,ycsb-c,ycsb-e,"
                  + "transact-two,transact-two:hot,strong-put:2000/s,strong-get:2000/s");

  private static final Map<String, String> QUICK_DEFAULTS =
      Map.of(
          "--rounds", "1",
          "--seconds", "1",
          "--warm-up", "4",
          "--keys", "10000",
          "--in-flight", "1,64",
          "--in-flight-1k", "none");

  /**
   * Parses the options.
   *
   * @param home default directory of the data and the report
   * @throws IllegalArgumentException with a sentence for the user
   */
  static Options parse(List<String> arguments, Path home, Command command) {
    boolean inTurns = command != Command.PLAIN;
    Map<String, String> defaults = new HashMap<>(DEFAULTS);
    defaults.put("--dir", home.resolve("target/data").toString());
    defaults.put("--output", home.resolve("target/report").toString());
    defaults.put("--sides", "cairn,cairn:24");
    defaults.put("--loads", "strong-put,strong-put:1,eventual-get,ycsb-a");
    if (inTurns) {
      defaults.putAll(TURNS_DEFAULTS);
    }
    if (command == Command.LARGE) {
      defaults.putAll(LARGE_DEFAULTS);
    }
    if (arguments.contains("--quick")) {
      defaults.putAll(QUICK_DEFAULTS);
    }
    CommandSpec given = read(arguments, defaults, command);
    for (String name :
        inTurns
            ? List.of("--stores", "--only", "--in-flight", "--in-flight-1k")
            : List.of("--sides", "--loads")) {
      if (!given.findOption(name).originalStringValues().isEmpty()) {
        throw new IllegalArgumentException(
            name + (inTurns ? " is not" : " is only") + " for turns");
      }
    }
    Set<Integer> nodes = new TreeSet<>(numbers(given, "--nodes"));
    if (!Set.of(1, 3).containsAll(nodes)) {
      throw new IllegalArgumentException("--nodes is 1, 3 or 1,3");
    }
    if (inTurns && nodes.size() > 1) {
      throw new IllegalArgumentException("--nodes is 1 or 3 for turns");
    }
    List<Work> works = new ArrayList<>();
    numbersOrNone(given, "--in-flight").forEach(count -> works.add(new Work(count, SMALL_BYTES)));
    numbersOrNone(given, "--in-flight-1k")
        .forEach(count -> works.add(new Work(count, LARGE_BYTES)));
    long windowMillis = Math.round(seconds(given, "--seconds") * 1_000);
    Set<String> stores = stores(text(given, "--stores"));
    return new Options(
        stores,
        nodes,
        Pattern.compile(text(given, "--only")),
        numbers(given, "--rounds").get(0),
        windowMillis,
        Math.round(seconds(given, "--warm-up") * 1_000) * (inTurns ? 1 : stores.size()),
        numbers(given, "--keys").get(0),
        works,
        inTurns ? List.of(BETWEEN_SIDES.split(text(given, "--sides"), -1)) : List.copyOf(stores),
        List.of(text(given, "--loads").split(",", -1)),
        Path.of(text(given, "--dir")).toAbsolutePath(),
        Path.of(text(given, "--output")).toAbsolutePath(),
        command == Command.LARGE ? large(given, nodes) : null);
  }

  private static Large large(CommandSpec given, Set<Integer> nodes) {
    if (!nodes.contains(3)) {
      throw new IllegalArgumentException("large runs three nodes");
    }
    if (!text(given, "--age").matches("\\d+(\\.\\d+)?")) {
      throw new IllegalArgumentException("--age takes a number from 0 on, such as 0.5");
    }
    return new Large(
        numbers(given, "--value-bytes").get(0),
        new Limits(numbers(given, "--memory").get(0), numbers(given, "--disk").get(0)),
        Double.parseDouble(text(given, "--age")),
        given.findOption("--long-keys").getValue(),
        given.findOption("--stay").getValue());
  }

  private static CommandSpec read(
      List<String> arguments, Map<String, String> defaults, Command command) {
    CommandSpec spec = CommandSpec.create();
    for (String flag :
        command == Command.LARGE
            ? List.of("--quick", "--long-keys", "--stay")
            : List.of("--quick")) {
      spec.addOption(OptionSpec.builder(flag).type(boolean.class).initialValue(false).build());
    }
    defaults.forEach((name, value) ->
        spec.addOption(OptionSpec.builder(name).type(String.class).initialValue(value).build()));
    try {
      new CommandLine(spec)
          .setOverwrittenOptionsAllowed(true)
          .parseArgs(arguments.toArray(String[]::new));
      return spec;
    } catch (MissingParameterException wrong) {
      throw new IllegalArgumentException(
          ((OptionSpec) wrong.getMissing().get(0)).longestName() + " needs a value", wrong);
    } catch (UnmatchedArgumentException wrong) {
      String word = wrong.getUnmatched().get(0);
      throw new IllegalArgumentException(
          word.startsWith("--") ? "there is no option " + word : "what is \"" + word + "\"?",
          wrong);
    } catch (ParameterException wrong) {
      throw new IllegalArgumentException(wrong.getMessage(), wrong);
    }
  }

  private static String text(CommandSpec given, String name) {
    return given.findOption(name).getValue();
  }

  private static Set<String> stores(String value) {
    Set<String> named = new LinkedHashSet<>(Arrays.asList(value.split(",", -1)));
    if (!STORES.containsAll(named)) {
      throw new IllegalArgumentException("--stores takes some of " + String.join(",", STORES));
    }
    return named;
  }

  private static List<Integer> numbersOrNone(CommandSpec given, String name) {
    return text(given, name).equals("none") ? List.of() : numbers(given, name);
  }

  private static List<Integer> numbers(CommandSpec given, String name) {
    List<Integer> numbers = new ArrayList<>();
    for (String text : text(given, name).split(",", -1)) {
      try {
        numbers.add(Integer.valueOf(text));
      } catch (NumberFormatException wrong) {
        throw new IllegalArgumentException(name + " takes numbers, not \"" + text + "\"", wrong);
      }
      if (numbers.get(numbers.size() - 1) < 1) {
        throw new IllegalArgumentException(name + " takes numbers from 1 on");
      }
    }
    return numbers;
  }

  private static double seconds(CommandSpec given, String name) {
    String value = text(given, name);
    try {
      double seconds = Double.parseDouble(value);
      if (seconds > 0 && seconds < 3_600) {
        return seconds;
      }
    } catch (NumberFormatException wrong) {
      throw new IllegalArgumentException(name + " takes seconds, not \"" + value + "\"", wrong);
    }
    throw new IllegalArgumentException(name + " takes seconds, more than 0, below 3600");
  }

  /** Returns the keys that divide the small values evenly among so many shards. */
  List<String> splitKeys(int shards) {
    Dataset data = dataset(large == null ? SMALL_BYTES : large.valueBytes());
    return IntStream.range(1, shards)
        .mapToObj(shard -> data.name((int) ((long) shard * keyCount / shards)))
        .toList();
  }

  Dataset dataset(int valueBytes) {
    return new Dataset(keyCount, valueBytes, large != null && large.hasLongKeys());
  }

  /** Parses the names of loads. On large data, "none" stands for no load. */
  List<Workload> workloads(List<String> names, int nodeCount) {
    return names.stream()
        .filter(name -> large == null || !name.equals("none"))
        .distinct()
        .map(name -> Workload.parse(name, nodeCount))
        .map(load -> large == null ? load : load.onLargeData(large.valueBytes()))
        .toList();
  }
}
