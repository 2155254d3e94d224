package io.cairn.cli.ui;

import static io.cairn.cli.ui.ScriptedCluster.State.DOWN;
import static io.cairn.cli.ui.ScriptedCluster.State.STARTING;
import static io.cairn.cli.ui.ScriptedCluster.State.UP;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.cli.Programs;
import io.cairn.cli.TestShell;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.client.Tuple;
import io.cairn.node.CairnNode;
import io.cairn.node.TestNodes;
import io.cairn.rig.LocalNodes;
import io.cairn.test.CairnCluster;
import io.cairn.test.TestNode;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.assertj.core.api.SoftAssertions;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Looks at {@code cairn ui} in Chromium. */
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
      // The page knows only the node that will be killed.
      Process ui = startUi(cluster.leader().address(), 0);
      try {
        page.open(address());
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

  @Test
  void anOutageIsShownAsItHappened() throws Exception {
    try (Browser page = new Browser(Programs.require("chromium"), folder);
        ScriptedCluster cluster = new ScriptedCluster()) {
      Process ui = startUi(cluster.endpoints(), 0);
      try {
        page.open(address());
        await(() -> assertThat(page.texts(".replica.in-sync")).hasSize(3));
        assertThat(page.texts("#lag b")).containsExactly("0 ms");
        cluster.set(UP, DOWN, DOWN);
        await(() -> assertThat(page.texts("#totals dd")).startsWith("1 of 3"));
        SoftAssertions softly = new SoftAssertions();
        softly.assertThat(page.texts("#lag b")).containsExactly("unknown");
        softly.assertThat(page.texts(".replica.in-sync")).containsExactly("1");
        assertReadable(page);

        cluster.set(DOWN, DOWN, DOWN);
        await(() -> assertThat(page.texts("h1")).containsExactly("No answer."));
        cluster.set(STARTING, DOWN, DOWN);
        await(() -> assertThat(page.texts("h1")).doesNotContain("No answer."));
        softly.assertThat(page.texts("h1").getFirst()).startsWith("Unavailable");
        softly
            .assertThat(page.texts("#totals dd"))
            .containsExactly("1 of 3", "1", "unknown", "unknown");

        cluster.set(UP, UP, UP);
        await(() -> assertThat(page.texts("h1")).containsExactly("All is well."));
        softly
            .assertThat(page.texts("#events span"))
            .anyMatch(event -> event.startsWith("No answer."))
            .anyMatch(event -> event.startsWith("Unavailable"))
            .noneMatch(event -> event.matches(".*(Merged|New:|has joined).*"));
        softly.assertThat(page.exceptions()).isEmpty();
        softly.assertAll();
      } finally {
        ui.destroyForcibly().waitFor();
      }
    } finally {
      LocalNodes.delete(folder);
    }
  }

  @Test
  void aPageSaysThatItIsOldAndForgetsItsKeysWithItsSecret() throws Exception {
    try (Browser page = new Browser(Programs.require("chromium"), folder);
        CairnNode node =
            io.cairn.cli.TestNode.start(
                folder.resolve("data"), Map.of("split-keys", "private/m"))) {
      TestShell shell = io.cairn.cli.TestNode.shell(node);
      shell.run("put", "private/a", "private value", "--ttl", "7199s");
      shell.run("put", "private/b", "private value", "--ttl", "72h");
      Process ui = startUi(TestNodes.address(node), 0);
      try {
        String address = address();
        page.open(address);
        awaitKeys(page, "private/a", "private value", "private/b", "private value");
        assertThat(expiry(page, 1)).matches("in 1 h 5\\d min, at .*\\d:\\d\\d:\\d\\d.*");
        assertThat(expiry(page, 2)).startsWith("in 2 d 23 h, at ");
        await(() -> assertThat(page.texts("h1")).containsExactly("All is well."));

        signal("-STOP", ui);
        page.click("#keys tbody tr");
        assertThat(page.texts("dialog[open] p")).containsExactly("Reading…");
        await(() -> {
          assertThat(page.texts("h1")).containsExactly("No answer.");
          assertThat(page.texts(".card > .as-of")).hasSameSizeAs(page.texts(".card"));
        });
        assertReadable(page);
        signal("-CONT", ui);
        await(() -> {
          assertThat(page.texts("h1")).containsExactly("All is well.");
          assertThat(page.texts(".as-of")).isEmpty();
        });

        ui.destroyForcibly().waitFor();
        await(() -> assertThat(page.texts("body").getFirst()).doesNotContain("private"));
        ui = startUi(TestNodes.address(node), URI.create(address).getPort());
        await(() -> assertThat(page.texts("h1")).containsExactly("This address has ended."));
        assertThat(page.texts("body").getFirst())
            .contains("in its terminal")
            .doesNotContain("private");
        assertThat(page.exceptions()).isEmpty();
      } finally {
        ui.destroyForcibly().waitFor();
      }
    } finally {
      LocalNodes.delete(folder);
    }
  }

  @Test
  void theKeyboardReachesTheKeysAndTheUrlKeepsTheView() throws Exception {
    String tenant = "tenant/123e4567-e89b-12d3-a456-426614174000/sessions/";
    try (Browser page = new Browser(Programs.require("chromium"), folder);
        CairnNode node =
            io.cairn.cli.TestNode.start(folder.resolve("data"), Map.of("split-keys", "m,t"));
        CairnClient client = CairnClient.connect(TestNodes.address(node));
        PageServer server =
            PageServer.start(
                0,
                client,
                _ -> CairnClient.connect(TestNodes.address(node)),
                _ -> TestNodes.channel(node))) {
      for (int i = 10; i < 35; i++) {
        client.put(("m" + i).getBytes(UTF_8), new byte[0]);
      }
      for (int i = 8; i < 11; i++) {
        client.put(Tuple.of("user", i, "<b>\u202e").pack(), new byte[0]);
        client.put((tenant + i).getBytes(UTF_8), new byte[0]);
        client.put((tenant + "x".repeat(400) + i + "y".repeat(400)).getBytes(UTF_8), new byte[0]);
      }
      client.put(Tuple.of("user\0s").pack(), new byte[0]);
      page.open(server.address().replaceFirst("/$", ""));
      await(() -> assertThat(page.texts(".tile")).hasSize(3));

      aShardIsBrowsedWithTheKeyboard(page);
      theUrlKeepsTheView(page);
      aShardKeepsTheFocusWhileItsRowChanges(page, client);

      page.tabTo("#all-keys");
      page.press("Enter");
      page.type("#prefix", "(\"user\")");
      awaitPage(page, "(\"user\", 8, \"<b>\\u202e\")", "(\"user\", 10, \"<b>\\u202e\")");
      assertReadable(page);
      page.back();
      awaitPage(page, "(\"user\", 8, \"<b>\\u202e\")", "m25");
      page.type("#prefix", "tenant/");
      await(() -> assertThat(page.texts("#keys .key")).hasSize(6).doesNotHaveDuplicates());
      assertThat(page.texts("#keys .key")).allMatch(key -> key.length() < 200);
      assertThat(page.width("#keys .key")).isLessThanOrEqualTo(page.width("#keys td"));
      assertThat(page.exceptions()).isEmpty();
    } finally {
      LocalNodes.delete(folder);
    }
  }

  private static void aShardIsBrowsedWithTheKeyboard(Browser page) throws InterruptedException {
    page.tabTo(".tile");
    page.press("ArrowRight", "Tab", "Enter");
    awaitPage(page, "m10", "m29");
    page.tabTo("#next");
    page.press("Enter");
    awaitPage(page, "m30", "m34");
    assertThat(page.texts(":focus")).containsExactly("Next");
    page.press("Tab", "Tab", "Enter");
    await(() -> assertThat(page.texts("dialog[open] pre")).containsExactly("m30", ""));
  }

  private static void theUrlKeepsTheView(Browser page) throws InterruptedException {
    page.reload();
    await(() -> assertThat(page.texts("dialog[open] pre")).containsExactly("m30", ""));
    page.back();
    await(() -> assertThat(page.texts("dialog[open]")).isEmpty());
    page.click("#look");
    awaitPage(page, "m30", "m34");
    assertThat(page.texts("#range:not([hidden]) p")).containsExactly("Only keys from m up to t");
    await(() -> assertThat(page.texts("#chosen code")).containsExactly("m", "t"));
    page.click("#previous");
    awaitPage(page, "m10", "m29");
    page.back();
    awaitPage(page, "m30", "m34");
  }

  private static void aShardKeepsTheFocusWhileItsRowChanges(Browser page, CairnClient client)
      throws InterruptedException {
    page.tabTo("#shards button[name='2']");
    await(() -> {
      client.multiGet(Collections.nCopies(100, "z".getBytes(UTF_8)));
      assertThat(page.texts("#shards button")).startsWith("2"); // as the busiest
    });
    page.press("Enter");
    assertThat(page.texts("#chosen b, :focus")).containsExactly("Shard 2", "Browse its keys");
  }

  private static void awaitPage(Browser page, String first, String last) {
    await(
        () -> assertThat(page.texts("#keys:not(.replaced) .key")).startsWith(first).endsWith(last));
  }

  /** Checks the contrast in both themes. */
  private static void assertReadable(Browser page) throws InterruptedException {
    for (int theme = 0; theme < 2; theme++) {
      assertThat(page.faintTexts()).isEmpty();
      page.click("#theme");
    }
  }

  /** Opens the key in a row, and returns what the page says about its expiry. */
  private static String expiry(Browser page, int row) throws InterruptedException {
    String key = page.texts("#keys td:first-child").get(row - 1);
    await(() -> {
      page.click("#keys tbody tr:nth-child(" + row + ")");
      assertThat(page.texts("dialog[open] pre")).contains(key);
    });
    return page.texts("dialog dd").get(page.texts("dialog dt").indexOf("Expires"));
  }

  private static void signal(String name, Process process) throws Exception {
    assertThat(new ProcessBuilder("kill", name, "" + process.pid()).start().waitFor()).isZero();
  }

  private Process startUi(String endpoints, int port) throws IOException {
    String cairn = Path.of("target", "cairn", "bin", "cairn").toString();
    return new ProcessBuilder(
            cairn, "ui", "--timeout", "30s", "--endpoints", endpoints, "--port", "" + port)
        .redirectErrorStream(true)
        .redirectOutput(folder.resolve("ui.out").toFile())
        .start();
  }

  /** Waits for the address that {@code cairn ui} prints. */
  private String address() throws IOException {
    Path out = folder.resolve("ui.out");
    await(() -> assertThat(out).content().contains("Open this address"));
    return Files.readAllLines(out).stream()
        .filter(line -> line.startsWith("http:"))
        .findFirst()
        .orElseThrow();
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
