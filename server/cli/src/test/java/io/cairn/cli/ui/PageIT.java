package io.cairn.cli.ui;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.cli.Programs;
import io.cairn.cli.TestShell;
import io.cairn.client.CairnException;
import io.cairn.rig.LocalNodes;
import io.cairn.test.CairnCluster;
import io.cairn.test.TestNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Looks at {@code cairn ui} of three nodes in Chromium. */
@Tag("cluster")
@Timeout(600)
@Tag("system")
@Tag("drawn")
class PageIT {
  private static final String KEY = "<img src=x><b>key</b>";
  private static final String VALUE = "</code><script>document.body.remove()</script>&amp;";

  /** Chromium's helper processes may write here while they end. That must not fail the test. */
  @TempDir(cleanup = CleanupMode.NEVER)
  Path folder;

  @Test
  void thePageFollowsTheCluster() throws Exception {
    try (Browser page = new Browser(Programs.require("chromium"), folder);
        CairnCluster cluster = CairnCluster.start(3)) {
      await(() -> cluster.store().put(KEY, VALUE));
      await(() -> cluster.store().put("lines", "one\ntwo\u202e"));
      Path out = folder.resolve("ui.out");
      // The page knows only the node that will be killed.
      Process ui =
          new ProcessBuilder(
                  Path.of("target", "cairn", "bin", "cairn").toString(),
                  "ui",
                  "--timeout",
                  "30s",
                  "--endpoints",
                  cluster.leader().address())
              .redirectErrorStream(true)
              .redirectOutput(out.toFile())
              .start();
      try {
        await(() -> assertThat(out).content().contains("Open this address"));
        page.open(
            Files.readAllLines(out).stream()
                .filter(line -> line.startsWith("http:"))
                .findFirst()
                .orElseThrow());
        await(() -> assertThat(page.texts("h1")).containsExactly("All is well."));
        await(() -> assertThat(page.texts("#name")).containsExactly("test"));
        await(() ->
            assertThat(page.texts("#links td.good"))
                .hasSize(6)
                .allMatch(text -> text.endsWith(" ms")));
        keysStayText(page);
        writesAreDrawn(page, cluster);
        theNextLeaderIsNamed(page, cluster);
        theBusiestKeyIsShownWithoutTheDeadNode(page, cluster);
        aSplitIsDrawn(page, cluster);
        page.resize(380);
        await(() -> assertThat(page.width("#keys td:nth-child(2)")).isBetween(150, 380));
        assertThat(page.width("#shards")).isLessThanOrEqualTo(page.width(".scrolls"));
      } finally {
        ui.destroyForcibly().waitFor();
      }
      await(() -> assertThat(page.texts("h1")).containsExactly("No answer."));
      assertThat(page.exceptions()).isEmpty();
    } finally {
      LocalNodes.delete(folder);
    }
  }

  private static void keysStayText(Browser page) throws InterruptedException {
    awaitKeys(page, KEY, VALUE, "lines", "one\\ntwo\\xe2\\x80\\xae");
    page.type("#prefix", "\\x3cimg ");
    awaitKeys(page, KEY, VALUE);
    await(() -> {
      page.click("#keys tbody tr");
      assertThat(page.texts("dialog[open] pre")).containsExactly(KEY, VALUE);
    });
    assertThat(page.texts("main img, dialog img, body script")).isEmpty();
  }

  /** Asks again after an error, as a user would: a starved cluster may miss a deadline. */
  private static void awaitKeys(Browser page, String... keysAndValues) {
    await(() -> {
      if (!page.texts("#keys-note.bad").isEmpty()) {
        page.click("#look");
      }
      assertThat(page.texts("#keys code")).containsExactly(keysAndValues);
    });
  }

  private static void writesAreDrawn(Browser page, CairnCluster cluster) {
    await(() -> {
      cluster.store().put("load", "1");
      assertThat(page.texts("#rates b")).first().asString().matches("[1-9].*");
      assertThat(page.texts("#latency b")).first().asString().matches("[0-9.]+ m?s");
    });
  }

  private static void theNextLeaderIsNamed(Browser page, CairnCluster cluster) {
    AtomicReference<TestNode> shown = new AtomicReference<>();
    await(() -> {
      TestNode leader = cluster.leader();
      shown.set(leader);
      assertThat(page.texts("#shards .leader")).containsExactly("Node " + leader.id());
      assertThat(page.texts("h1")).containsExactly("All is well.");
    });
    TestNode killed = Objects.requireNonNull(shown.get());
    killed.kill();

    await(() -> {
      int next = cluster.leader().id();
      assertThat(page.texts("#shards .leader")).containsExactly("Node " + next);
      assertThat(page.texts("#events span")).contains("Node " + next + " now leads shard 0.");
      assertThat(page.texts("#problems h3")).contains("Node " + killed.id() + " is not alive.");
      assertThat(page.texts(".remedy")).anyMatch(text -> text.contains("Start the node."));
      assertThat(shell(cluster).run("cluster", "status").out())
          .startsWith(String.join(" ", page.texts("#verdict > *")) + "\n");
    });
  }

  private static void theBusiestKeyIsShownWithoutTheDeadNode(Browser page, CairnCluster cluster) {
    await(() -> {
      cluster.store().put(KEY, VALUE);
      List<String> shown = page.texts("#busiest code");
      if (shown.isEmpty()) {
        page.click("#sample"); // does nothing while it samples
      }
      assertThat(shown).contains(KEY);
      assertThat(page.texts("#top-note")).singleElement().asString().contains("was not sampled");
    });
  }

  private static void aSplitIsDrawn(Browser page, CairnCluster cluster) {
    await(() -> {
      if (cluster.client().describe().getShardsCount() == 1) {
        cluster.store().put("0", "an empty shard might be merged again");
        shell(cluster).run("cluster", "split", KEY);
      }
      assertThat(page.texts(".tile")).hasSize(2);
      assertThat(page.texts("#shards code")).containsExactlyInAnyOrder("(first key)", KEY);
    });
  }

  private static TestShell shell(CairnCluster cluster) {
    return new TestShell(Map.of("CAIRN_ENDPOINTS", cluster.endpoints()));
  }

  /** Also repeats calls that fail, because a starved cluster misses deadlines. */
  private static void await(ThrowingRunnable assertion) {
    Awaitility.await()
        .atMost(Duration.ofMinutes(2))
        .ignoreExceptionsInstanceOf(CairnException.class)
        .untilAsserted(assertion);
  }
}
