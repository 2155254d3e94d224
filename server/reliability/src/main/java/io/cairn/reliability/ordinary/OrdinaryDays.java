package io.cairn.reliability.ordinary;

import io.cairn.reliability.Cgroup;
import io.cairn.reliability.network.Namespaces;
import io.cairn.rig.LocalNodes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;

/** Runs one {@link Day} after the other, each with the next seed and on new hosts. Needs root. */
public final class OrdinaryDays {
  private OrdinaryDays() {}

  /**
   * Takes {@code CAIRN FOLDER DURATION [SEED] [PARTS]}. No day begins after the duration, such as
   * "1h", but the first one always runs. Exits with 0 if all days have passed.
   */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    Path cairn = Path.of(arguments[0]);
    Duration duration = Duration.parse("PT" + arguments[2].toUpperCase(Locale.ROOT));
    long first =
        arguments.length > 3
            ? Long.parseLong(arguments[3])
            : ThreadLocalRandom.current().nextLong(1_000_000_000);
    String parts = arguments.length > 4 ? arguments[4] : Day.ALL_PARTS;
    List<Long> failed = new ArrayList<>();
    long beganNanos = System.nanoTime();
    long seed = first;
    do {
      if (!run(cairn, Path.of(arguments[1], "day-" + seed), seed, parts, System.out::println)) {
        failed.add(seed);
        System.out.println("  repeat it: server/reliability/run ordinary 0s " + seed + " " + parts);
      }
      seed++;
    } while (System.nanoTime() - beganNanos < duration.toNanos());
    System.out.println(
        (seed - first - failed.size()) + " days passed, " + failed.size() + " failed " + failed);
    System.exit(failed.isEmpty() ? 0 : 1);
  }

  /** Returns true if the day has passed. The nodes' logs stay in the folder. */
  static boolean run(Path cairn, Path folder, long seed, String parts, Consumer<String> lines)
      throws IOException, InterruptedException {
    Installation installation = Installation.of(seed);
    lines.accept("day " + seed + ": " + installation);
    Path own = Files.createDirectories(folder).toRealPath();
    String groups = "cairn-" + UUID.randomUUID();
    try {
      for (int id = 1; id <= installation.nodes(); id++) {
        cgroup(groups, id).create(installation.memoryMib(), installation.processors());
      }
      List<String> arguments =
          List.of(
              cairn.toRealPath().toString(), own.toString(), Long.toString(seed), parts, groups);
      return Namespaces.run(Day.class, arguments, lines) == 0;
    } finally {
      for (int id = 1; id <= installation.nodes(); id++) {
        cgroup(groups, id).delete();
        LocalNodes.delete(data(own, id));
      }
    }
  }

  static Cgroup cgroup(String groups, int id) {
    return new Cgroup(groups + "-" + id);
  }

  static Path data(Path folder, int id) {
    return folder.resolve("data-" + id);
  }
}
