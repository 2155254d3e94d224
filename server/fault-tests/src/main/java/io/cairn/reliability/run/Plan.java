package io.cairn.reliability.run;

import com.google.common.collect.Maps;
import io.cairn.reliability.bed.Installation;
import io.cairn.reliability.faults.Row;
import io.cairn.reliability.faults.Table;
import io.cairn.reliability.faults.Trial;
import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;

/**
 * The arguments of a fault run, which {@code server/fault-tests/run} explains.
 *
 * @param duration no installation begins after this time, but the first one always runs
 * @param rows names of rows and groups; see {@link Table#matching}
 * @param words the options below, and the traits of the installation that are not drawn
 */
public record Plan(Duration duration, String rows, Map<String, String> words) {
  private static final Set<String> OPTIONS =
      Set.of("seed", "each", "rounds", "life", "beside", "hold", "timed", "grow-to");

  /** Parses {@code DURATION ROWS [NAME=VALUE...]}. A seed is drawn unless one is named. */
  public static Plan parse(List<String> arguments) {
    Map<String, String> words = new LinkedHashMap<>();
    words.put("seed", Integer.toString(ThreadLocalRandom.current().nextInt(1_000_000_000)));
    for (String word : arguments.subList(2, arguments.size())) {
      String[] halves = word.split("=", 2);
      if (halves.length < 2) {
        throw new IllegalArgumentException(
            "Expected NAME=VALUE, such as nodes=5, not " + word + ".");
      }
      words.put(halves[0], halves[1]);
    }
    return new Plan(time(arguments.get(0)), arguments.get(1), words);
  }

  private static Duration time(String text) {
    try {
      return Duration.parse("PT" + text);
    } catch (DateTimeParseException wrong) {
      throw new IllegalArgumentException(
          "Expected a time such as 90s, 10m or 2h, not " + text + ".", wrong);
    }
  }

  /** Returns the arguments from which {@link #parse} makes this plan. */
  List<String> arguments() {
    List<String> arguments = new ArrayList<>(List.of(duration.toSeconds() + "s", rows));
    words.forEach((name, value) -> arguments.add(name + "=" + value));
    return arguments;
  }

  Plan with(String name, Object value) {
    Map<String, String> more = new LinkedHashMap<>(words);
    more.put(name, value.toString());
    return new Plan(duration, rows, more);
  }

  Plan lasting(Duration time) {
    return new Plan(time, rows, words);
  }

  long seed() {
    return Long.parseLong(words.getOrDefault("seed", "0"));
  }

  /** How often each row runs alone; 0 if the seed draws mixtures instead. */
  int each() {
    return number("each", 0);
  }

  /** The number of rounds after which an installation ends; 0 if the time decides. */
  int rounds() {
    return number("rounds", 0);
  }

  /** The time after which an installation begins no further mixture. */
  Duration life() {
    return time(words.getOrDefault("life", "4m"));
  }

  Trial.Options options() {
    return new Trial.Options(
        (int) time(words.getOrDefault("hold", "0s")).toSeconds(),
        Boolean.parseBoolean(words.getOrDefault("timed", "true")),
        number("grow-to", 500));
  }

  private int number(String name, int otherwise) {
    return Integer.parseInt(words.getOrDefault(name, Integer.toString(otherwise)));
  }

  List<Row> named() {
    return Table.matching(rows);
  }

  /** The rows that are part of every round. */
  List<Row> beside() {
    String names = words.getOrDefault("beside", "");
    return names.isEmpty() ? List.of() : Table.matching(names);
  }

  /**
   * Returns the seed's installation. All rows fit it, except that "all" stands for those that do.
   */
  Installation installation() {
    List<Row> needed =
        Stream.concat(rows.equals("all") ? Stream.empty() : named().stream(), beside().stream())
            .toList();
    return Installation.of(
            seed(),
            Maps.filterKeys(words, name -> !OPTIONS.contains(name)),
            drawn -> needed.stream().allMatch(row -> row.fits().test(drawn)))
        .orElseThrow(() ->
            new IllegalArgumentException(
                "No installation with these traits suits all of the rows " + rows + "."));
  }
}
