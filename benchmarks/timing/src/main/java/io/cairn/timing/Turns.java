package io.cairn.timing;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.function.BiPredicate;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;

/**
 * Compares builds, settings or systems on a machine whose speed drifts. In each round every side
 * has one turn, in a shuffled order. A ratio compares the turns of the same round, so the drift
 * cancels out. The first side is the baseline.
 */
public final class Turns {
  /** One of the things that are compared. It may prepare and clean up around its measurement. */
  public interface Side {
    Turn takeTurn() throws IOException, InterruptedException;
  }

  private record Series(String name, Side side, List<Turn> turns) {}

  private final List<Series> sides = new ArrayList<>();
  private final Random random = new Random(1);

  /** Adds a side. All must be added before the first round. */
  public Turns add(String name, Side side) {
    sides.add(new Series(name, side, new ArrayList<>()));
    return this;
  }

  /** Runs rounds for this time, and then forgets all rounds. */
  public Turns warmUp(Duration time) throws IOException, InterruptedException {
    runFor(time);
    sides.forEach(series -> series.turns.clear());
    return this;
  }

  /** Runs rounds for this time, but at least one. */
  public Turns runFor(Duration time) throws IOException, InterruptedException {
    long began = System.nanoTime();
    do {
      run(1);
    } while (System.nanoTime() - began < time.toNanos());
    return this;
  }

  public Turns run(int rounds) throws IOException, InterruptedException {
    List<Series> order = new ArrayList<>(sides);
    for (int round = 0; round < rounds; round++) {
      Collections.shuffle(order, random);
      for (Series series : order) {
        series.turns.add(series.side.takeTurn());
      }
    }
    return this;
  }

  /** Returns a figure of the side with this index, over all rounds. */
  public Spread spread(int side, ToDoubleFunction<Turn> figure) {
    return Spread.of(sides.get(side).turns.stream().map(figure::applyAsDouble).toList());
  }

  /** Like {@link #spread}, but relative to the baseline in the same round. */
  public Spread ratio(int side, ToDoubleFunction<Turn> figure) {
    return ratio(side, 0, figure);
  }

  private Spread ratio(int side, int other, ToDoubleFunction<Turn> figure) {
    List<Turn> own = sides.get(side).turns;
    List<Turn> base = sides.get(other).turns;
    return Spread.of(
        IntStream.range(0, own.size())
            .mapToObj(i -> figure.applyAsDouble(own.get(i)) / figure.applyAsDouble(base.get(i)))
            .toList());
  }

  /** Returns the number of failed operations of all sides. */
  public long failed() {
    return IntStream.range(0, sides.size()).mapToLong(this::failed).sum();
  }

  private long failed(int side) {
    return sides.get(side).turns.stream().mapToLong(Turn::failed).sum();
  }

  /** Returns a table with a row for each side, and one for each ratio to the baseline. */
  public String report() {
    return report((side, other) -> side > 0 && other == 0);
  }

  /** Like {@link #report()}, with a ratio for each pair of indexes that the predicate accepts. */
  public String report(BiPredicate<Integer, Integer> isCompared) {
    String heading = "median (quartiles), rounds: " + sides.getFirst().turns.size();
    StringBuilder table =
        new StringBuilder(
            row(
                heading,
                "operations/s",
                "nodes us/op",
                "client us/op",
                "median us",
                "compilers",
                "failed"));
    for (int side = 0; side < sides.size(); side++) {
      table.append(
          row(
              sides.get(side).name,
              cell(spread(side, Turn::perSecond), 0),
              cell(spread(side, Turn::nodesMicros), 1),
              cell(spread(side, Turn::clientMicros), 1),
              number(spread(side, Turn::medianMicros).median(), 0),
              number(spread(side, Turn::compilers).median(), 2),
              failed(side)));
      for (int other = 0; other < sides.size(); other++) {
        if (isCompared.test(side, other)) {
          table.append(
              row(
                  "  to " + sides.get(other).name,
                  cell(ratio(side, other, Turn::perSecond), 3),
                  cell(ratio(side, other, Turn::nodesMicros), 3),
                  cell(ratio(side, other, Turn::clientMicros), 3),
                  number(ratio(side, other, Turn::medianMicros).median(), 2),
                  "",
                  ""));
        }
      }
    }
    return table.toString();
  }

  private static String row(Object... cells) {
    return String.format(Locale.ROOT, "%-31s %26s %21s %21s %9s %9s %6s", cells).stripTrailing()
        + "\n";
  }

  private static String cell(Spread spread, int decimals) {
    return "%s (%s-%s)"
        .formatted(
            number(spread.median(), decimals),
            number(spread.lowerQuartile(), decimals),
            number(spread.upperQuartile(), decimals));
  }

  private static String number(double value, int decimals) {
    return Double.isNaN(value) ? "-" : String.format(Locale.ROOT, "%,." + decimals + "f", value);
  }
}
