package io.cairn.rig;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated("changes the property of the class path")
class ProgramTest {
  @Test
  void aNodeInheritsNoJvmOptionsFromTheEnvironment(@TempDir Path folder) throws Exception {
    ProcessBuilder parent =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-cp",
            System.getProperty("java.class.path"),
            Parent.class.getName(),
            folder.toString());
    parent.environment().put("JAVA_TOOL_OPTIONS", "-XX:+UseG1GC");

    Process java = parent.redirectErrorStream(true).start();
    String printed = new String(java.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(java.waitFor()).as(printed).isZero();
  }

  /** Ends with the exit code of a JVM that has another collector. */
  static final class Parent {
    static void main(String[] args) throws Exception {
      Program program = Program.java(List.of("-XX:+UseSerialGC", "-version"), Path.of(args[0]));
      System.exit(program.command().inheritIO().start().waitFor());
    }
  }

  @Test
  void aLongClassPathArrivesWholeAndIsNotOnTheCommandLine(@TempDir Path folder) throws Exception {
    String own = System.getProperty("java.class.path");
    String odd = "\\new folder\\#1 it's\\t.jar";
    System.setProperty("java.class.path", own + (File.pathSeparator + odd).repeat(2_000));
    ProcessBuilder command;
    try {
      command = Program.java(List.of("-XshowSettings:properties", "--dry-run"), folder).command();
    } finally {
      System.setProperty("java.class.path", own);
    }
    assertThat(String.join(" ", command.command())).hasSizeLessThan(8_000);
    Process java = command.redirectErrorStream(true).start();
    String printed = new String(java.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(printed.lines().map(String::strip).filter(odd::equals).count()).isEqualTo(2_000);
    assertThat(java.waitFor()).isZero();
  }
}
