package io.cairn.reliability.run;

import io.cairn.reliability.bed.Equipment;
import io.cairn.reliability.bed.Moment;
import io.cairn.reliability.bed.Namespaces;
import io.cairn.rig.LocalNodes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * The fault run: the {@link Life} of one installation after the other, each with the next seed.
 * Needs root.
 */
public final class Run {
  private Run() {}

  /**
   * Returns true if all installations have passed. Those that have not keep their files.
   *
   * @param cairn the {@code bin/cairn} of a distribution
   */
  public static boolean run(Path cairn, Path folder, Plan plan, Consumer<String> lines)
      throws IOException, InterruptedException {
    List<Long> failed = new ArrayList<>();
    Moment end = Moment.now().plus((double) plan.duration().toSeconds());
    long seed = plan.seed();
    do {
      long seconds = Math.min(plan.life().toSeconds(), (long) -end.ageSeconds());
      Plan own = plan.with("seed", seed).lasting(Duration.ofSeconds(Math.max(0, seconds)));
      if (!live(
          cairn.toRealPath(),
          Files.createDirectories(folder.resolve("seed-" + seed)).toRealPath(),
          own,
          lines)) {
        failed.add(seed);
      }
      seed++;
    } while (end.isAfter(Moment.now()));
    lines.accept(
        (seed - plan.seed() - failed.size())
            + " installations passed, "
            + failed.size()
            + " failed "
            + failed);
    return failed.isEmpty();
  }

  private static boolean live(Path cairn, Path folder, Plan plan, Consumer<String> lines)
      throws IOException, InterruptedException {
    Equipment equipment =
        new Equipment(plan.installation(), cairn, folder, "cairn-" + UUID.randomUUID());
    lines.accept("seed " + plan.seed() + ": " + equipment.installation());
    List<String> arguments =
        new ArrayList<>(List.of(cairn.toString(), folder.toString(), equipment.groups()));
    arguments.addAll(plan.arguments());
    List<String> printed = new ArrayList<>();
    try {
      if (Namespaces.run(Life.class, arguments, lines.andThen(printed::add)) == 0) {
        LocalNodes.delete(folder);
        return true;
      }
    } finally {
      equipment.deleteLimits();
    }
    lines.accept(
        "Its files are in "
            + folder
            + ". This repeats its choices, but not their timing:\n  "
            + command(plan, printed));
    return false;
  }

  /** Returns the command that runs the rounds up to the first that failed. */
  static String command(Plan plan, List<String> printed) {
    long rounds =
        printed.stream()
            .takeWhile(line -> !line.startsWith(Life.FAILED))
            .filter(line -> line.startsWith(Life.ROUND))
            .count();
    return plan.lasting(Duration.ZERO).with("rounds", Math.max(1, rounds)).arguments().stream()
        .map(word -> word.matches("[\\w,=./-]*") ? word : "'" + word + "'")
        .collect(Collectors.joining(" ", "server/fault-tests/run faults ", ""));
  }
}
