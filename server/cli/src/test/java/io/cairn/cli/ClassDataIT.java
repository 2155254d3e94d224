package io.cairn.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the processes that create the JVM's class data sharing archive. They are started the same
 * way as by {@code bin/cairn}.
 */
class ClassDataIT {

  @TempDir Path folder;

  @Test
  void oneOfManyMakesItAndTidiesUp() throws Exception {
    Path archive = folder.resolve("java.jsa");
    Path leftBehind = Files.createDirectory(folder.resolve("java.jsa.training"));
    Files.createFile(leftBehind.resolve("by a killed one"));

    List<Process> processes = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      processes.add(start(archive));
    }

    for (Process process : processes) {
      assertThat(process.waitFor(120, TimeUnit.SECONDS)).isTrue();
      assertThat(process.exitValue()).isZero();
    }
    assertThat(folder.resolve("java.jsa.id")).hasContent("this Java");
    assertThat(archive).isNotEmptyFile();
    assertThat(folder)
        .isDirectoryNotContaining(path -> !path.getFileName().toString().matches("java.jsa(.id)?"));
  }

  private static Process start(Path archive) throws Exception {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
        .filter(argument -> !argument.startsWith("-javaagent"))
        .forEach(command::add);
    command.addAll(
        List.of(
            "-XX:+RecordDynamicDumpInfo",
            "-cp",
            Path.of("target", "cairn", "lib", "cairn.jar").toAbsolutePath().toString(),
            ClassDataArchive.class.getName(),
            archive.toString(),
            "this Java"));
    return new ProcessBuilder(command)
        .redirectErrorStream(true)
        .redirectOutput(ProcessBuilder.Redirect.DISCARD)
        .start();
  }
}
