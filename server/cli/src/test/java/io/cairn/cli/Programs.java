package io.cairn.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;

/** Finds the programs that some tests need besides the JDK. */
public final class Programs {

  private Programs() {}

  /** Returns a program of the PATH. The test needs the tag {@code system}. */
  public static String require(String name) {
    Optional<Path> found =
        Arrays.stream(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1))
            .map(folder -> Path.of(folder, name))
            .filter(file -> Files.isRegularFile(file) && Files.isExecutable(file))
            .findFirst();
    assertThat(found).as(name + " on the PATH").isPresent();
    return found.orElseThrow().toString();
  }
}
