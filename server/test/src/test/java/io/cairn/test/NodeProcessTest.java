package io.cairn.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

@Tag("slow")
@Tag("drawn")
class NodeProcessTest {

  /** Starts two nodes, pauses one of them, and waits to be killed. */
  static final class Killed {
    public static void main(String[] args) throws Exception {
      CairnCluster running = CairnCluster.start(1);
      CairnCluster paused = CairnCluster.start(1);
      paused.nodes().get(0).pause();
      for (CairnCluster cluster : List.of(running, paused)) {
        TestNode node = cluster.nodes().get(0);
        System.out.println(node.pid() + " " + cluster.folder());
      }
      System.in.read();
    }
  }

  @Test
  void nothingIsLeftBehindWhenTheTestIsKilled() throws Exception {
    Process test =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                Killed.class.getName())
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    try (BufferedReader lines = test.inputReader()) {
      String[] running = lines.readLine().split(" ", 2);
      String[] paused = lines.readLine().split(" ", 2);
      ProcessHandle first = ProcessHandle.of(Long.parseLong(running[0])).orElseThrow();
      ProcessHandle second = ProcessHandle.of(Long.parseLong(paused[0])).orElseThrow();

      test.destroyForcibly();

      first.onExit().get(30, TimeUnit.SECONDS);
      second.onExit().get(30, TimeUnit.SECONDS);
      assertThat(Path.of(running[1])).doesNotExist();
    } finally {
      test.destroyForcibly();
    }
  }

  /** Fails on purpose; run by the test below. */
  @CairnTest
  static final class Failing {
    @Test
    void test(CairnCluster cluster) {
      assertThat(cluster.endpoints()).isEmpty();
    }
  }

  @Test
  void theLogsOfTheNodesAreShownWhenATestFails() {
    PrintStream before = System.err;
    ByteArrayOutputStream printed = new ByteArrayOutputStream();
    SummaryGeneratingListener result = new SummaryGeneratingListener();
    System.setErr(new PrintStream(printed, true, StandardCharsets.UTF_8));
    try {
      LauncherFactory.create()
          .execute(
              LauncherDiscoveryRequestBuilder.request()
                  .selectors(selectClass(Failing.class))
                  .build(),
              result);
    } finally {
      System.setErr(before);
    }

    assertThat(result.getSummary().getTestsFailedCount()).isEqualTo(1);
    assertThat(printed.toString(StandardCharsets.UTF_8))
        .contains("log of Cairn node 1", "Node 1 serves");
  }

  @Test
  void aNodeThatIsStoppedKeepsItsData() {
    try (CairnCluster cluster = CairnCluster.start(1)) {
      cluster.store().put("key", "value");

      cluster.nodes().get(0).stop();
      cluster.startAll();

      assertThat(cluster.store().get("key")).isEqualTo("value");
    }
  }

  @Test
  void aNodeThatDoesNotStartTellsWhy() {
    assertThatThrownBy(() -> CairnCluster.start(1, Map.of("limits.max-value", "much")))
        .hasMessageContaining("limits.max-value (much");
  }
}
