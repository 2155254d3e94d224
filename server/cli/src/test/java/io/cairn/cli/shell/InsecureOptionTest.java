package io.cairn.cli.shell;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.cli.TestNode;
import io.cairn.cli.TestShell;
import io.cairn.node.CairnNode;
import io.cairn.node.TestNodes;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class InsecureOptionTest {

  @Test
  void aTokenLeavesLoopbackInClearOnlyIfTheUserAsks(@TempDir Path folder) throws Exception {
    String token = Files.writeString(folder.resolve("token"), "secret").toString();
    try (CairnNode node = TestNode.start(folder.resolve("data"), Map.of())) {
      // This name stands for another machine. The JDK resolves it to 127.0.0.1, without DNS.
      String remote = TestNodes.address(node).replaceFirst(".*:", "2130706433:");
      TestShell shell =
          new TestShell(Map.of("CAIRN_ENDPOINTS", remote, "CAIRN_CLIENT_TOKEN_FILE", token));
      assertThat(shell.run("put", "a", "1").err()).contains("in clear", "--insecure");
      assertThat(shell.run("put", "a", "2", "--insecure", "--timeout", "60s").err()).isEmpty();

      TestShell trusting =
          new TestShell(Map.of("CAIRN_ENDPOINTS", remote, "CAIRN_CLIENT_INSECURE", "true"));
      assertThat(trusting.run("get", "a", "--token-file", token).out()).isEqualTo("2\n");
    }
  }
}
