package io.cairn.reliability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The scripts of the release gate must fail if a check does. Maven and nodes are stand-ins. */
@Tag("system")
@EnabledOnOs(OS.LINUX)
class GateTest {
  private static final String NODES =
      """
      . .ci/nodes.sh
      rmdir "$work"
      work=$PWD/work
      mkdir "$work"
      begin first "1 2"
      for node in $members; do sleep 600 >/dev/null 2>&1 & pids[$node]=$!; done
      """;

  @TempDir Path checkout;

  @BeforeEach
  void copyScripts() throws IOException {
    for (String file : List.of(".ci/nightly", ".ci/nodes.sh", "docs/reference/compatibility.md")) {
      write(file, Files.readString(Path.of("../..", file)));
    }
  }

  @Test
  void aFailedPartFailsTheGateWhereverTheLogsAre() throws IOException {
    write("mvnw", "exit 1");

    assertThatIOException().isThrownBy(() -> run("NIGHTLY_LOGS=logs .ci/nightly compare"));
  }

  @Test
  void anotherRunInTheSameCheckoutDoesNotChangeTheVerdict() throws IOException {
    write("mvnw", "[ -e is-repeated ]");
    write("server/fault-tests/spring-boot/run", "touch is-repeated; .ci/nightly compare");

    assertThatIOException()
        .isThrownBy(() -> run(".ci/nightly compare spring-boot"))
        .withMessageContaining("FAILED");
  }

  @Test
  void eachTestClassThatAPartNamesMustExist() throws IOException {
    write(
        "mvnw",
        """
        mkdir -p server/node/target/surefire-reports
        echo '<testcase />' >server/node/target/surefire-reports/TEST-ForwardingTest.xml
        """);
    write("server/node/src/test/ForwardingTest.java", "");
    write("server/node/src/test/SecuredClusterTest.java", "");

    assertThatIOException()
        .isThrownBy(() -> run(".ci/nightly short timeouts"))
        .withMessageContaining("server/node has no test ManyMovesTest.");

    write("server/node/src/test/ManyMovesTest.java", "");
    assertThat(run(".ci/nightly short timeouts")).contains("passed");
  }

  @ParameterizedTest
  @ValueSource(strings = {"stop KILL 2", "begin second 1", "exit 0"})
  void aNodeThatHasEndedByItselfFailsTheScript(String nextStep) throws IOException {
    run(NODES + nextStep);

    assertThatIOException()
        .isThrownBy(() -> run(NODES + "kill -9 ${pids[2]}; wait ${pids[2]} || true; " + nextStep))
        .withMessageContaining("Ended too early: 2");
  }

  private void write(String name, String text) throws IOException {
    Path file = checkout.resolve(name);
    Files.createDirectories(file.getParent());
    Files.writeString(file, text);
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
  }

  private String run(String script) throws IOException {
    return Shell.run("env", "-u", "NIGHTLY_LOGS", "-C", checkout.toString(), "bash", "-c", script);
  }
}
