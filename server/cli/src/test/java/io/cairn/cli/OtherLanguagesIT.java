package io.cairn.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.client.DistributedKVStore;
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
