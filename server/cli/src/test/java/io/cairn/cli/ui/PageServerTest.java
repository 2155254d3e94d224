package io.cairn.cli.ui;

import static io.cairn.cli.ui.ScriptedCluster.State.DOWN;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.cairn.cli.TestNode;
import io.cairn.cli.TestShell;
import io.cairn.cli.shell.ExitCode;
import io.cairn.client.CairnClient;
import io.cairn.node.CairnNode;
import io.cairn.node.TestNodes;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class PageServerTest {
  private CairnNode node;
  private CairnClient client;
  private PageServer server;
  private URI page;

  @BeforeAll
  void start(@TempDir Path folder) {
    node = TestNode.start(folder, Map.of("split-keys", "paged/25"));
    client = CairnClient.connect(TestNodes.address(node));
    server =
        PageServer.start(
            0,
            client,
            address -> CairnClient.connect(TestNodes.address(node)),
            address -> TestNodes.channel(node));
    page = URI.create(server.address());
  }

  @AfterAll
  void stop() {
    server.close();
    client.close();
    node.close();
  }

  /** Returns the whole answer. An HTTP client would not let a test choose the Host. */
  private String request(String method, String path, String host) throws IOException {
    try (Socket socket = new Socket(page.getHost(), page.getPort())) {
      String request = method + " " + path + " HTTP/1.1\r\nHost: " + host;
      socket.getOutputStream().write((request + "\r\nConnection: close\r\n\r\n").getBytes(UTF_8));
      return new String(socket.getInputStream().readAllBytes(), UTF_8);
    }
  }

  private String get(String name) throws IOException {
    return request("GET", page.getPath() + name, page.getAuthority());
  }

  private JsonObject json(String name) throws IOException {
    return JsonParser.parseString(get(name).split("\r\n\r\n", 2)[1]).getAsJsonObject();
  }

  private static JsonObject first(JsonObject parent, String list) {
    return parent.getAsJsonArray(list).get(0).getAsJsonObject();
  }

  @Test
  void idleConnectionsMakeRoomForThePage() throws IOException {
    List<Socket> idle = new ArrayList<>();
    try {
      for (int i = 0; i < 40; i++) {
        idle.add(new Socket(page.getHost(), page.getPort()));
      }

      assertThat(get("")).startsWith("HTTP/1.1 200");
      idle.getFirst()
          .setSoTimeout(1_000); // it was closed before the page's connection was accepted
      assertThat(idle.getFirst().getInputStream().read()).isEqualTo(-1);
    } finally {
      for (Socket socket : idle) {
        socket.close();
      }
    }
  }

  @Test
  void onlyTheWholeAddressOnLoopbackIsServed() throws IOException {
    assertThat(get("")).startsWith("HTTP/1.1 200").contains("default-src 'none'", "<title>");
    assertThat(request("GET", page.getPath(), "localhost:1")).startsWith("HTTP/1.1 200");
    for (String path : List.of("/", "/keys", "/" + "0".repeat(32) + "/keys")) {
      assertThat(request("GET", path, page.getAuthority())).startsWith("HTTP/1.1 403");
    }
    assertThat(request("GET", page.getPath(), "localhost.invalid")).startsWith("HTTP/1.1 403");
    assertThat(request("POST", page.getPath(), "localhost")).startsWith("HTTP/1.1 405");
    for (String name : List.of("PageServer.class", "../ui/main.js", "missing.js")) {
      assertThat(get(name)).startsWith("HTTP/1.1 404");
    }
  }

  @Test
  void pagesCoverAPrefixAcrossShards() throws IOException {
    List<String> written = new ArrayList<>();
    for (int i = 10; i < 10 + 2 * KeyBrowser.PAGE_KEYS; i++) {
      written.add("paged/" + i);
      client.put(("paged/" + i).getBytes(UTF_8), new byte[0]);
    }
    client.put("pagee".getBytes(UTF_8), new byte[0]);

    List<String> listed = new ArrayList<>();
    String after = "";
    for (boolean more : new boolean[] {true, false}) {
      JsonObject keys = json("keys?prefix=paged%2F&after=" + after);
      assertThat(keys.get("more").getAsBoolean()).isEqualTo(more);
      for (JsonElement entry : keys.getAsJsonArray("entries")) {
        listed.add(entry.getAsJsonObject().get("key").getAsString());
        after = entry.getAsJsonObject().get("id").getAsString();
      }
    }

    assertThat(listed).isEqualTo(written);
    assertThat(first(json("keys?from=paged/25"), "entries").get("key").getAsString())
        .isEqualTo("paged/25");
  }

  @Test
  void aUserBrowsesTheKeysThatItMayRead(@TempDir Path folder) throws IOException {
    Path users =
        Files.writeString(
            folder.resolve("access.yaml"),
            "{roles: {r: {write: [b/, d/, f/]}}, users: {anonymous: {roles: r}}}");
    try (CairnNode guarded =
            TestNode.start(
                folder.resolve("data"),
                Map.of("access.file", users.toString(), "split-keys", "c"));
        CairnClient user = CairnClient.connect(TestNodes.address(guarded))) {
      for (int i = 10; i < 25; i++) {
        user.put(("b/" + i).getBytes(UTF_8), new byte[0]);
        user.put(("d/" + i).getBytes(UTF_8), new byte[0]);
      }
      KeyBrowser keys = new KeyBrowser(user);
      String last = Base64.getUrlEncoder().encodeToString("d/14".getBytes(UTF_8));

      assertThat(keys.list(Map.of()))
          .contains("b/10", "d/14", "\"more\":true", "\"isNarrowed\":true")
          .doesNotContain("d/15");
      assertThat(keys.list(Map.of("after", last)))
          .contains("d/15", "d/24", "\"more\":false")
          .doesNotContain("b/", "d/14");
      assertThat(
              keys.list(
                  Map.of("upTo", Base64.getUrlEncoder().encodeToString("d/20".getBytes(UTF_8)))))
          .containsSubsequence("b/15", "b/24", "d/10", "d/19", "\"hasPrevious\":true")
          .doesNotContain("b/14", "d/20");
      assertThat(keys.list(Map.of("prefix", "d/", "before", "c"))).contains("[]");
      assertThat(keys.list(Map.of("from", "b/20", "before", "c")))
          .contains("b/20", "b/24")
          .doesNotContain("b/19", "d/");
      assertThat(keys.list(Map.of("prefix", "d/"))).contains("d/10", "\"isNarrowed\":false");
      assertThat(keys.list(Map.of("prefix", "c"))).contains("[]", "\"isNarrowed\":true");
    }
  }

  @Test
  void aLongBinaryKeyOpensAndLongTextIsCutBetweenCharacters() throws IOException {
    byte[] key = new byte[64 * 1024];
    key[0] = (byte) 0xff;
    client.put(key, "€".repeat(300_000).getBytes(UTF_8));

    JsonObject listed = first(json("keys?prefix=%5Cxff"), "entries");
    JsonObject opened = json("value?id=" + listed.get("id").getAsString());

    assertThat(listed.get("key").getAsString()).isEqualTo("\\xff" + "\\x00".repeat(key.length - 1));
    assertThat(listed.get("value").getAsString()).isEqualTo("€".repeat(85));
    assertThat(opened.get("value").getAsString()).isEqualTo("€".repeat(21_845));
    assertThat(opened.get("valueIsCut").getAsBoolean()).isTrue();
    assertThat(opened.get("bytes").getAsInt()).isEqualTo(900_000);
    assertThat(json("value?id=bm9uZQ").isEmpty()).isTrue();
  }

  @Test
  void badInputGetsASentence() throws IOException {
    assertThat(get("keys?prefix=%5Cq")).startsWith("HTTP/1.1 400").contains("a backslash");
    assertThat(get("keys?after=!")).startsWith("HTTP/1.1 400");
    assertThat(json("value?id=").has("error")).isTrue();

    TestShell.Result taken = TestNode.shell(node).run("ui", "--port", "" + page.getPort());
    assertThat(taken.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(taken.err()).contains("Port " + page.getPort() + " cannot be used");
    assertThat(new TestShell().run("ui", "--port", "70000").exitCode()).isEqualTo(ExitCode.USAGE);
  }

  @Test
  void anAddressThatIsNotWholeLeadsToThePageOrToASentence() throws IOException {
    String root = page.getPath();

    assertThat(request("GET", root.substring(0, root.length() - 1), "localhost"))
        .startsWith("HTTP/1.1 307")
        .containsIgnoringCase("location: " + root);
    assertThat(request("GET", root.substring(0, root.length() - 2), "localhost"))
        .startsWith("HTTP/1.1 403")
        .contains("text/plain", "Open the whole address")
        .doesNotContain(root);
  }

  @Test
  void ifNoNodeAnswersThePageSaysWhatToDo() throws Exception {
    try (ScriptedCluster cluster = new ScriptedCluster();
        CairnClient any = onceTo(cluster.endpoints());
        PageServer own =
            PageServer.start(0, any, PageServerTest::onceTo, _ -> TestNodes.channel(node))) {
      assertThat(fetch(own, "cluster")).contains("All is well.");
      cluster.set(DOWN, DOWN, DOWN);

      assertThat(fetch(own, "cluster"))
          .contains(
              "No node answers at " + cluster.endpoints().replace(",", ", ") + ". Start the nodes");
      assertThat(fetch(own, "keys")).contains("do not serve them", "what to do");
    }
  }

  private static String fetch(PageServer from, String name) throws Exception {
    try (HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      HttpRequest request = HttpRequest.newBuilder(URI.create(from.address() + name)).build();
      return http.send(request, BodyHandlers.ofString()).body();
    }
  }

  private static CairnClient onceTo(String endpoints) {
    return CairnClient.builder().endpoints(endpoints).maxAttempts(1).build();
  }

  @Test
  void theLoadOfAShardIsReported() {
    await()
        .until(() -> {
          for (int i = 0; i < 50; i++) {
            client.get("a".getBytes(UTF_8));
          }
          return first(json("cluster"), "shards").get("load").getAsLong() > 0;
        });
  }
}
