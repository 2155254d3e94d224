package io.cairn.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The manual's upgrade loops stop no node on a machine on which the new release cannot run. */
class UpgradeCheckTest {
  /** Stands in for the machines, and prints "stopped" in place of stopping a node. */
  private static final String MACHINES =
      """
      cairn() { sh ~/new/bin/cairn "$@"; }
      ssh() { eval "${@: -1}"; }
      sudo() {
        case $1 in
          systemctl) echo stopped ;;
          systemd-run) while [[ $1 != */bin/cairn ]]; do shift; done; cairn "${@:2}" ;;
        esac
      }
      kill() { [ "$1" != -0 ] && echo stopped; }
      curl() { :; }
      sleep() { :; }
      seq() { :; }
      is_well() { cairn cluster status; }
      export JAVA_HOME=~/java CAIRN_CDS=off
      chmod +x ~/java/bin/java
      touch node{1,2,3}.pid
      """;

  @TempDir Path home;

  @ParameterizedTest
  @CsvSource({
    "on-one-machine, 17, 0",
    "on-one-machine, 25, 3",
    "under-systemd, 17, 0",
    "under-systemd, 25, 3"
  })
  void nodesAreStoppedOnlyIfJavaIsNewEnough(String section, int java, int stopped)
      throws Exception {
    write("new/bin/cairn", Files.readString(Path.of("src/main/dist/bin/cairn")));
    write("new/lib/cairn.jar", "");
    write("java/bin/java", "#!/bin/sh\n");
    write("java/release", "JAVA_VERSION=\"" + java + "\"\n");
    String loop =
        Markdown.at("docs/run/upgrade.md#" + section).blocks("bash").stream()
            .filter(block -> block.contains("is_well || break"))
            .findFirst()
            .orElseThrow();

    Terminal terminal = new Terminal(home, Duration.ofMinutes(1));
    try {
      String output = terminal.run(MACHINES + loop + "wait");

      assertThat(output.lines().filter("stopped"::equals)).as(output).hasSize(stopped);
      assertThat(output.contains("needs Java 25")).as(output).isEqualTo(stopped == 0);
    } finally {
      terminal.close();
    }
  }

  private void write(String name, String text) throws IOException {
    Path file = home.resolve(name);
    Files.createDirectories(file.resolveSibling("."));
    Files.writeString(file, text);
  }
}
