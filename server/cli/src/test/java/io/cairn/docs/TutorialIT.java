package io.cairn.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.replication.core.TestPorts;
import java.io.IOException;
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
  private Terminal terminal;

  @BeforeEach
  void openTerminal() throws IOException {
    terminal = new Terminal(directory, PATIENCE);
    terminal.type("PATH='" + Path.of("target", "cairn", "bin").toAbsolutePath() + "':$PATH");
  }

  @AfterEach
  void closeTerminal() throws Exception {
    terminal.close();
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
        terminal.type(text);
      } else {
        assertThat(text).startsWith("$ ");
        for (MatchResult step : STEP.matcher(text).results().toList()) {
          assertPrints(step.group(1), step.group(2));
        }
      }
    }
    assertThat(terminal.hasProcesses()).isFalse();
  }

  private void assertPrints(String command, String shown) throws IOException {
    if (command.startsWith("cairn cluster status")) {
      await()
          .atMost(PATIENCE)
          .pollInSameThread()
          .untilAsserted(() -> assertThat(terminal.run(command)).isEqualTo(shown));
    } else if (command.matches("cairn (get|scan).*")) {
      assertThat(terminal.run(command)).as(command).isEqualTo(shown);
    } else {
      assertThat(withoutNumbers(terminal.run(command)))
          .as(command)
          .isEqualTo(withoutNumbers(shown));
    }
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
            port -> ports.computeIfAbsent(port.group(), _ -> TestPorts.take(1).get(0).toString()));
  }
}
