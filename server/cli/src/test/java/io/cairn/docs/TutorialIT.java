package io.cairn.docs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.replication.core.TestPorts;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Types the commands of docs/use/tutorial.md into one shell. Each "sh" block must succeed, and each
 * command of a "console" block must print what the page shows.
 */
@Tag("cluster")
@Tag("system")
@Timeout(300)
class TutorialIT {
  private static final Pattern BLOCK = Pattern.compile("(?ms)^```(sh|console)\\n(.*?)^```$");
  private static final Pattern STEP = Pattern.compile("(?m)^\\$ (.*)\\n((?:(?!\\$ ).*\\n)*)");
  private static final Duration PATIENCE = Duration.ofSeconds(90);

  @TempDir private Path directory;
  private Process shell;

  @BeforeEach
  void startShell() throws IOException {
    ProcessBuilder builder =
        new ProcessBuilder("bash")
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD);
    Map<String, String> environment = builder.environment();
    environment.keySet().removeIf(name -> name.startsWith("CAIRN_") || name.endsWith("_OPTIONS"));
    Path bin = Path.of("target", "cairn", "bin").toAbsolutePath();
    environment.put("PATH", bin + File.pathSeparator + environment.get("PATH"));
    environment.put("JAVA_HOME", System.getProperty("java.home"));
    environment.put("LC_ALL", "C.UTF-8");
    environment.put("CAIRN_CDS", "use");
    environment.put("CAIRN_JAVA_OPTS", "-XX:TieredStopAtLevel=1");
    shell = builder.start();
  }

  @AfterEach
  void stopShellAndNodes() throws Exception {
    shell.descendants().forEach(ProcessHandle::destroyForcibly);
    try {
      run("wait");
    } finally {
      shell.destroyForcibly().waitFor();
    }
  }

  @Test
  void everyCommandPrintsWhatThePageShows() throws IOException {
    String page = withFreePorts(Markdown.read("docs/use/tutorial.md").text());
    // The build has already unpacked the distribution.
    String afterInstall = page.substring(page.indexOf("## Start three nodes"));
    List<MatchResult> blocks = BLOCK.matcher(afterInstall).results().toList();
    assertThat(blocks).hasSizeGreaterThan(10);

    for (MatchResult block : blocks) {
      String text = block.group(2);
      if (block.group(1).equals("sh")) {
        // Unlike "set -e", the trap keeps the shell alive, so that its nodes can still be found.
        assertThat(run("trap 'echo FAILED' ERR\n" + text + "trap - ERR"))
            .as(text)
            .doesNotContain("FAILED");
      } else {
        assertThat(text).startsWith("$ ");
        for (MatchResult step : STEP.matcher(text).results().toList()) {
          assertPrints(step.group(1), step.group(2));
        }
      }
    }
    assertThat(shell.descendants()).isEmpty();
  }

  private void assertPrints(String command, String shown) throws IOException {
    if (command.startsWith("cairn cluster status")) {
      await()
          .atMost(PATIENCE)
          .pollInSameThread()
          .untilAsserted(() -> assertThat(run(command)).isEqualTo(shown));
    } else if (command.matches("cairn (get|scan).*")) {
      assertThat(run(command)).as(command).isEqualTo(shown);
    } else {
      assertThat(withoutNumbers(run(command))).as(command).isEqualTo(withoutNumbers(shown));
    }
  }

  /** Returns what the commands have written to stdout and stderr. */
  private String run(String commands) throws IOException {
    Path output = Files.createTempFile(directory, "output", "");
    String script =
        "{ %s\n} </dev/null >%s 2>&1; : >done\n".formatted(commands, output.getFileName());
    shell.getOutputStream().write(script.getBytes(UTF_8));
    shell.getOutputStream().flush();
    Path done = directory.resolve("done");
    await(commands).atMost(PATIENCE).until(() -> Files.deleteIfExists(done));
    // Drops the shell's own notice of the killed node, which can come during any later command.
    return Files.readString(output).replaceAll("(?m)^bash: .* Killed .*\\n", "");
  }

  /** Masks times, sizes, versions and ids. */
  private static String withoutNumbers(String text) {
    return text.replaceAll("\\b[0-9a-f]{8,}\\b|\\d+([.,]\\d+)*( m?s\\b)?", "#");
  }

  private static String withFreePorts(String page) {
    Map<String, String> ports = new HashMap<>();
    return Pattern.compile("(?<=[:/])74\\d\\d\\b")
        .matcher(page)
        .replaceAll(
            port ->
                ports.computeIfAbsent(port.group(), unused -> TestPorts.take(1).get(0).toString()));
  }
}
