package io.cairn.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;

/** Finds the programs that some tests need besides the JDK. */
public final class Programs {

  private Programs() {}

  /** Returns a program of the PATH. Without it the test is skipped, or fails if CI is set. */
  public static String require(String name) {
    Optional<Path> found =
        Arrays.stream(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1))
            .map(folder -> Path.of(folder, name))
            .filter(file -> Files.isRegularFile(file) && Files.isExecutable(file))
            .findFirst();
    if (System.getenv("CI") != null) {
      assertThat(found).as(name + " on the PATH").isPresent();
    }
    assumeTrue(found.isPresent(), "skipped: there is no " + name);
    return found.orElseThrow().toString();
  }
}
