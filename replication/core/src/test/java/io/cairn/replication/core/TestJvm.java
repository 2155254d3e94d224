package io.cairn.replication.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Runs a main class of the tests in a JVM of its own. */
public final class TestJvm {
  private TestJvm() {}

  /** The exit code of a program, and all that it has printed. */
  public record Ended(int exitCode, String output) {
    public void assertSucceeded() {
      assertThat(exitCode).as(output).isZero();
    }
  }

  /** Returns the flags of this JVM without its agents, and then the given ones. */
  public static List<String> ownFlags(String... more) {
    return Stream.concat(
            ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
                .filter(flag -> !flag.startsWith("-javaagent")),
            Stream.of(more))
        .toList();
  }

  /**
   * Returns a command with this class path, unless the flags name another. Its errors go to its
   * output.
   */
  public static ProcessBuilder command(List<String> flags, Class<?> main, String... arguments) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-cp", System.getProperty("java.class.path")));
    command.addAll(flags);
    command.add(main.getName());
    command.addAll(List.of(arguments));
    return new ProcessBuilder(command).redirectErrorStream(true);
  }

  /** Runs the command, which must end within so many seconds. */
  public static Ended run(ProcessBuilder command, int seconds)
      throws IOException, InterruptedException {
    Path output = Files.createTempFile("cairn-output", "");
    Process process = command.redirectOutput(output.toFile()).start();
    try {
      assertThat(process.waitFor(seconds, TimeUnit.SECONDS)).isTrue();
      return new Ended(process.exitValue(), Files.readString(output));
    } finally {
      process.destroyForcibly();
      Files.delete(output);
    }
  }
}
