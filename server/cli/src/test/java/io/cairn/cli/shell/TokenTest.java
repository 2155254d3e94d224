package io.cairn.cli.shell;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.api.Tokens;
import io.cairn.cli.TestNode;
import io.cairn.cli.TestShell;
import io.cairn.cli.TestShell.Result;
import io.cairn.node.CairnNode;
import io.cairn.node.TestNodes;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TokenTest {
  @TempDir Path folder;

  @Test
  void aNewTokenIsPrintedOrKeptInAPrivateFile() throws Exception {
    List<String> printed = new TestShell().run("token", "new").out().lines().toList();
    assertThat(printed).containsExactly(printed.getFirst(), Tokens.hash(printed.getFirst()));

    Path file = folder.resolve("token");
    String hash = new TestShell().run("token", "new", file.toString()).out().strip();
    assertThat(new TestShell().run("token", "new", file.toString()).err()).contains("exists");
    assertThat(Tokens.hash(Files.readString(file).strip())).isEqualTo(hash).isNotIn(printed);
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-------");
  }

  @Test
  void anOperatorSplitsShardsWithoutSeeingTheirKeys() throws Exception {
    Path access =
        Files.writeString(
            folder.resolve("access.yaml"),
            "users: {root: {roles: admin, tokens: '%s'}, anonymous: {roles: operator}}"
                .formatted(Tokens.hash("token")));
    Map<String, String> settings = Map.of("access.file", access.toString(), "split-keys", "secret");
    try (CairnNode node = TestNode.start(folder.resolve("data"), settings)) {
      TestShell operator = new TestShell(Map.of("CAIRN_ENDPOINTS", TestNodes.address(node)));

      Result split = operator.run("cluster", "split", "user/m", "--timeout", "60s");
      assertThat(split.err()).isEmpty();
      assertThat(split.out()).contains("Shard 2 is new");
      assertThat(operator.run("cluster", "split", "user/m").out()).contains("nothing to do");
      assertThat(operator.run("cluster", "status", "--all").out())
          .contains("(hidden")
          .doesNotContain("secret");
    }
  }

  @Test
  void commandsWorkWithinTheRightsOfTheToken() throws Exception {
    Path token = folder.resolve("token");
    String hash = new TestShell().run("token", "new", token.toString()).out().strip();
    Path access =
        Files.writeString(
            folder.resolve("access.yaml"),
            "roles: {orders: {write: orders/}}\nusers: {billing: {roles: orders, tokens: '%s'}}"
                .formatted(hash));
    try (CairnNode node =
        TestNode.start(folder.resolve("data"), Map.of("access.file", access.toString()))) {
      String address = TestNodes.address(node);
      TestShell stranger = new TestShell(Map.of("CAIRN_ENDPOINTS", address));
      TestShell billing =
          new TestShell(
              Map.of("CAIRN_ENDPOINTS", address, "CAIRN_CLIENT_TOKEN_FILE", token.toString()));

      assertThat(billing.run("put", "orders/1", "x", "--timeout", "60s").err()).isEmpty();
      assertThat(stranger.run("get", "orders/1").err()).contains("--token-file");
      assertThat(stranger.run("get", "orders/1", "--token-file", token.toString()).out())
          .isEqualTo("x\n");
      assertThat(billing.run("keys").err()).contains("The user billing may not read all keys.");
      assertThat(billing.run("cluster", "status").err()).contains("needs the role monitor");
      Result cleared =
          billing.withTerminals("0").withInput("yes\n").run("clear", "--prefix", "orders/");
      assertThat(cleared.err()).contains("Cleared.");

      String secret = Files.readString(token).strip();
      assertThat(stranger.run("get", "a", "--token-file", secret).err())
          .contains("does not exist")
          .doesNotContain(secret);
      Files.writeString(token, hash);
      assertThat(billing.run("get", "a").err()).contains("This is the hash of a token");
    }
  }
}
