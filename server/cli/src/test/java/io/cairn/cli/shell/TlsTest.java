package io.cairn.cli.shell;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.cli.TestNode;
import io.cairn.cli.TestShell;
import io.cairn.cli.TestShell.Result;
import io.cairn.node.CairnNode;
import io.cairn.node.TestNodes;
import io.cairn.node.tls.TestCertificate;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs commands on a node with TLS that accepts only clients with a certificate. */
class TlsTest {

  @TempDir static Path folder;
  @AutoClose private static CairnNode node;

  @BeforeAll
  static void startNode() throws Exception {
    for (String name : List.of("node", "client")) {
      TestCertificate.selfSigned(name)
          .writeTo(folder.resolve(name + ".crt"), folder.resolve(name + ".key"));
    }
    node =
        TestNode.start(
            folder.resolve("data"),
            Map.of(
                "tls.certificate", file("node.crt"),
                "tls.key", file("node.key"),
                "tls.client-ca", file("client.crt")));
  }

  private static String file(String name) {
    return folder.resolve(name).toString();
  }

  private static Result run(Map<String, String> environment, String... args) {
    Map<String, String> all = new HashMap<>(environment);
    all.put("CAIRN_ENDPOINTS", TestNodes.address(node));
    return new TestShell(all).run(args);
  }

  @Test
  void byOptionsAndByEnvironment() {
    Map<String, String> environment =
        Map.of(
            "CAIRN_CLIENT_TLS_CA", file("node.crt"),
            "CAIRN_CLIENT_TLS_CERTIFICATE", file("client.crt"),
            "CAIRN_CLIENT_TLS_KEY", file("client.key"));
    Result put =
        run(
            Map.of(),
            "put",
            "a",
            "1",
            "--tls-ca",
            file("node.crt"),
            "--tls-certificate",
            file("client.crt"),
            "--tls-key",
            file("client.key"));

    assertThat(put.err()).isEmpty();
    assertThat(run(environment, "get", "a").out()).isEqualTo("1\n");
    assertThat(run(environment, "status").exitCode()).isZero();
    assertThat(new TestShell(environment).run("config", "show").err()).isEmpty();
  }

  @Test
  void whoIsNotTrustedIsRefusedOnBothSides() {
    String[] get = {"get", "a", "--timeout", "1s"};
    Map<String, String> noCertificate = Map.of("CAIRN_CLIENT_TLS_CA", file("node.crt"));
    Map<String, String> otherAuthority = Map.of("CAIRN_CLIENT_TLS_CA", file("client.crt"));

    assertThat(run(noCertificate, get).exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(run(otherAuthority, get).exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(run(Map.of(), get).err()).contains("--tls-ca");
  }

  @Test
  void whatDoesNotFitTogetherIsASentence() throws Exception {
    assertThat(run(Map.of(), "get", "a", "--tls-key", file("client.key")).exitCode())
        .isEqualTo(ExitCode.USAGE);
    assertThat(
            run(
                    Map.of(),
                    "get",
                    "a",
                    "--tls-certificate",
                    file("client.crt"),
                    "--tls-key",
                    file("client.key"))
                .err())
        .contains("needs --tls-ca");
    Result absent = run(Map.of(), "get", "a", "--tls-ca", file("none.crt"));
    assertThat(absent.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(absent.err()).contains("none.crt").doesNotContain("\tat ");
    Files.writeString(folder.resolve("bad.crt"), "no PEM");
    Result bad = run(Map.of(), "get", "a", "--tls-ca", file("bad.crt"));
    assertThat(bad.err()).startsWith("cairn: ").doesNotContain("\tat ").doesNotContain("bug");
  }
}
