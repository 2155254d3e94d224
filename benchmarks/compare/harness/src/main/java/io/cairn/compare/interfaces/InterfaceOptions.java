package io.cairn.compare.interfaces;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** The options of {@code run interfaces}, which the script's help explains. */
final class InterfaceOptions {
  @Option(names = "--only")
  Pattern only = Pattern.compile("");

  @Option(names = "--list")
  boolean lists;

  @Option(names = "--quick")
  boolean isQuick;

  @Option(names = "--rounds")
  int rounds = 5;

  @Option(names = "--seconds")
  double seconds = 0.3;

  @Option(names = "--warm-up")
  double warmUpSeconds = 20;

  @Option(names = "--keys")
  int bulkKeys = 1_000_000;

  @Option(names = "--before")
  @Nullable Path before;

  @Option(names = "--dir")
  Path directory;

  @Option(names = "--output")
  Path output;

  /**
   * Parses the options.
   *
   * @throws IllegalArgumentException with a sentence for the user
   */
  InterfaceOptions(List<String> arguments, Path home) {
    directory = home.resolve("target/data");
    output = home.resolve("target/interfaces");
    if (arguments.contains("--quick")) {
      rounds = 1;
      seconds = 0.1;
      warmUpSeconds = 0;
      bulkKeys = 20_000;
    }
    try {
      new CommandLine(this)
          .setOverwrittenOptionsAllowed(true)
          .parseArgs(arguments.toArray(String[]::new));
    } catch (ParameterException wrong) {
      throw new IllegalArgumentException(wrong.getMessage(), wrong);
    }
    if (rounds < 1 || bulkKeys < 1 || !(seconds > 0) || !(warmUpSeconds >= 0)) {
      throw new IllegalArgumentException(
          "--rounds, --keys and --seconds take numbers above 0, and --warm-up from 0 on");
    }
    Path other = distributionBeforeOrNull();
    if (other != null && !Files.isDirectory(other)) {
      throw new IllegalArgumentException(other + " is missing; build that checkout first");
    }
  }

  /** A node needs much longer than the drivers of a group. */
  double nodeWarmUpSeconds() {
    return 4 * warmUpSeconds;
  }

  @Nullable Path distributionBeforeOrNull() {
    return before == null ? null : before.resolve("server/cli/target/cairn").toAbsolutePath();
  }
}
