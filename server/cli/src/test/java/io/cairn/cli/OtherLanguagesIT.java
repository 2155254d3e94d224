package io.cairn.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.api.Tokens;
import io.cairn.client.DistributedKVStore;
import io.cairn.client.Lock;
import io.cairn.node.CairnMember;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Runs clients that share no code with Cairn, with the protos of the distribution. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("system")
class OtherLanguagesIT {

  private static final Path DOCS = Path.of("../../docs/use");
  private static final Path PROTOS = Path.of("target", "cairn", "proto").toAbsolutePath();
  private static final Duration PATIENCE = Duration.ofSeconds(90);

  @TempDir Path folder;
  private CairnMember node;
  private DistributedKVStore store;

  @BeforeAll
  void start(@TempDir Path data) {
    node =
        CairnMember.builder()
            .dataDir(data)
            .listen("127.0.0.1:0")
            .set("split-keys", "m")
            .set("limits.max-value", "5MiB")
            .set("limits.max-message", "6MiB")
            .set("log.max-record", "6MiB")
            .set("log.segment-size", "32MiB")
            .set("log.disk-reserve", "128MiB")
            .set("limits.max-unapplied", "16MiB")
            .start();
    store = node.store();
  }

  @AfterAll
  void stop() {
    node.close();
  }

  @Test
  void nodeJs() throws Exception {
    require(
        succeeds("node", "--version") && succeeds("npm", "--version"),
        "there is no Node.js with npm");
    Path client = Path.of("target", "node-client").toAbsolutePath();
    Files.createDirectories(client);
    for (String file : List.of("package.json", "package-lock.json", "client.js")) {
      Files.write(client.resolve(file), Files.readAllBytes(Path.of("src/test/node", file)));
    }
    require(
        Files.isDirectory(client.resolve("node_modules/@grpc/grpc-js"))
            || succeeds("npm", "ci", "--prefix", client.toString(), "--no-audit", "--no-fund"),
        "npm cannot install @grpc/grpc-js");
    assertThat(succeeds("node", client + "/client.js", address(), PROTOS.toString())).isTrue();
    assertThat(store.get("from-node")).isEqualTo("grüße");

    String page = Files.readString(DOCS.resolve("other-languages.md"));
    int start = page.indexOf("```js\n") + "```js\n".length();
    Files.writeString(
        client.resolve("example.js"), page.substring(start, page.indexOf("```", start)));
    Files.createSymbolicLink(folder.resolve("proto"), PROTOS);
    assertSharesLockAndCounterWithJava("node", client + "/example.js", address());
    assertWatchesALargeValue("node", client + "/example.js", address());
    assertWorksWithTlsAndAToken("node", client + "/example.js");
  }

  @Test
  void python() throws Exception {
    String python = "python3";
    if (!succeeds(python, "-c", "import grpc, google.protobuf")) {
      python = "/usr/bin/python3"; // Debian's packages are for this one
    }
    require(
        succeeds(python, "-c", "import grpc, google.protobuf")
            && succeeds("sh", "-c", "command -v protoc && command -v grpc_python_plugin"),
        "there is no Python with gRPC, protoc and grpc_python_plugin");
    Files.createSymbolicLink(folder.resolve("proto"), PROTOS);
    String protoc =
        "protoc -I proto --python_out=. --grpc_python_out=. --plugin=protoc-gen-grpc_python=$(command -v grpc_python_plugin) proto/cairn/v1/*.proto";
    assertThat(succeeds("sh", "-c", protoc)).isTrue();
    Files.copy(DOCS.resolve("example.py"), folder.resolve("example.py"));
    assertSharesLockAndCounterWithJava(python, "example.py", address());
    assertWatchesALargeValue(python, "example.py", address());
    assertWorksWithTlsAndAToken(python, "example.py");
  }

  @Test
  void theDistributionHasEveryProtoThatAClientNeeds() throws IOException {
    List<Path> protos;
    try (Stream<Path> files = Files.walk(PROTOS)) {
      protos = files.filter(Files::isRegularFile).toList();
    }
    assertThat(protos)
        .contains(
            PROTOS.resolve("google/rpc/status.proto"),
            PROTOS.resolve("google/rpc/error_details.proto"),
            PROTOS.resolve("grpc/health/v1/health.proto"));
    for (Path proto : protos) {
      Files.readAllLines(proto).stream()
          .filter(line -> line.startsWith("import "))
          .forEach(line -> assertThat(PROTOS.resolve(line.split("\"", -1)[1])).exists());
    }
  }

  private void assertSharesLockAndCounterWithJava(String... example) throws Exception {
    long before = store.increment("visits/home", 1);
    Lock lock = store.lock("locks/visits", Duration.ofMinutes(5));
    Process process = begin(example);
    try {
      await()
          .atMost(PATIENCE)
          .until(() -> !process.isAlive() || printed().contains("has the lock"));
      assertThat(store.get("visits/home")).as(printed()).isEqualTo(Long.toString(before));
      lock.close();
      assertThat(endsWell(process)).isTrue();
    } finally {
      lock.close();
      process.destroyForcibly();
    }
    assertThat(printed()).contains("has the lock").contains("visits/home = " + (before + 1) + "\n");
    assertThat(store.get("locks/visits")).isNull();
  }

  private void assertWatchesALargeValue(String... example) throws Exception {
    Lock lock = store.lock("locks/visits", Duration.ofMinutes(5));
    Process process = begin(example);
    try (lock) {
      await()
          .atMost(PATIENCE)
          .until(() -> !process.isAlive() || printed().contains("has the lock"));
      store.put("visits/large", "x".repeat(5 << 20));
    } finally {
      assertThat(endsWell(process)).isTrue();
    }
    assertThat(printed().length()).isGreaterThan(5 << 20);
    store.delete("visits/large");
  }

  private void assertWorksWithTlsAndAToken(String interpreter, String example) throws Exception {
    String openssl =
        "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=node -addext subjectAltName=DNS:localhost,IP:127.0.0.1 -keyout tls.key -out tls.crt";
    require(succeeds("sh", "-c", openssl), "there is no OpenSSL");
    Files.writeString(folder.resolve("my.token"), "secret\n");
    Files.writeString(
        folder.resolve("access.yaml"),
        """
        roles: {visits: {write: [visits/, locks/visits]}}
        users: {site: {roles: visits, tokens: "%s"}}
        """
            .formatted(Tokens.hash("secret")));
    try (CairnMember closed =
        CairnMember.builder()
            .dataDir(folder.resolve("data"))
            .listen("127.0.0.1:0")
            .set("tls.certificate", folder + "/tls.crt")
            .set("tls.key", folder + "/tls.key")
            .set("access.file", folder + "/access.yaml")
            .start()) {
      String authority = "CAIRN_CLIENT_TLS_CA=tls.crt";
      String token = "CAIRN_CLIENT_TOKEN_FILE=my.token";
      assertThat(
              succeeds("env", authority, token, interpreter, example, "localhost:" + closed.port()))
          .isTrue();
      assertThat(printed()).contains("visits/home = 1\n");
    }
  }

  private String address() {
    return "127.0.0.1:" + node.port();
  }

  private static void require(boolean isThere, String otherwise) {
    assertThat(isThere).as(otherwise).isTrue();
  }

  private boolean succeeds(String... command) throws IOException, InterruptedException {
    Process process;
    try {
      process = begin(command);
    } catch (IOException notThere) {
      return false;
    }
    return endsWell(process);
  }

  private Process begin(String... command) throws IOException {
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("printed").toFile());
    builder.environment().put("no_grpc_proxy", "127.0.0.1,localhost");
    return builder.start();
  }

  /** Prints the output of a process that does not. */
  private boolean endsWell(Process process) throws IOException, InterruptedException {
    boolean endsWell =
        process.waitFor(PATIENCE.toSeconds(), TimeUnit.SECONDS) && process.exitValue() == 0;
    process.descendants().forEach(ProcessHandle::destroyForcibly);
    process.destroyForcibly();
    if (!endsWell) {
      System.out.println(printed());
    }
    return endsWell;
  }

  private String printed() throws IOException {
    return Files.readString(folder.resolve("printed"));
  }
}
