package io.cairn.reliability;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.client.CairnClient;
import io.cairn.node.CairnNode;
import io.cairn.node.config.NodeConfigLoader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A standalone node on a disk that fails to read one place. It runs in a process of its own. */
@Tag("system")
class BadSectorTest {
  private static final byte[] KEY = {1};
  private static final byte[] VALUE = new byte[200_000];

  @Test
  @Timeout(180)
  void aFailedReadIsDamageUntilItPasses(@TempDir Path directory) throws Exception {
    Path data = directory.toRealPath().resolve("data");
    Path output = directory.resolve("output");
    ProcessBuilder child =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1",
            "--add-opens=java.base/java.lang.reflect=ALL-UNNAMED",
            "--add-exports=java.base/sun.nio.ch=ALL-UNNAMED",
            "-cp",
            System.getProperty("java.class.path"),
            BadSectorTest.class.getName(),
            data.toString());
    child.environment().putAll(FaultyDisk.create(directory.resolve("disk"), data).environment());
    Process process = child.redirectErrorStream(true).redirectOutput(output.toFile()).start();
    try {
      assertThat(process.waitFor()).as(Files.readString(output)).isZero();
    } finally {
      process.destroyForcibly();
    }
  }

  public static void main(String[] arguments) throws Exception {
    Path data = Path.of(arguments[0]);
    FaultyDisk disk = FaultyDisk.ofThisProcess();
    new Random(1).nextBytes(VALUE);
    try (CairnNode node = start(data);
        CairnClient client = client(node)) {
      client.put(KEY, VALUE);
    }
    List<Path> files = List.of(largest(data, ".sst"), largest(data, "seg-1-"));
    try (CairnNode node = start(data)) {
      for (Path file : files) {
        spoil(disk, file);
        awaitUntil(() -> node.problems().toString().contains(file.toString()));
        disk.mend();
        awaitUntil(() -> !node.problems().toString().contains("is damaged"));
      }
      try (CairnClient client = client(node)) {
        client.put(KEY, VALUE);
      }
    }
    for (String kind : List.of("seg-2-", "CURRENT", "IDENTITY", "OPTIONS-", "log/durable")) {
      spoil(disk, largest(data, kind));
      try (CairnNode node = start(data);
          CairnClient client = client(node)) {
        assertThat(client.get(KEY)).as(kind).isNotNull();
      }
    }
  }

  private static CairnNode start(Path data) {
    Map<String, String> settings =
        Map.of(
            "data-dir",
            data.toString(),
            "listen",
            "127.0.0.1:0",
            "metrics-listen",
            "off",
            "storage.scrub-every",
            "1s");
    return CairnNode.start(NodeConfigLoader.load(settings, Map.of(), null).config());
  }

  private static CairnClient client(CairnNode node) {
    return CairnClient.builder()
        .endpoints("127.0.0.1:" + node.ports().client())
        .deadline(Duration.ofMinutes(1))
        .build();
  }

  private static void spoil(FaultyDisk disk, Path file) throws IOException {
    disk.spoilSector(file, Files.size(file) / 2);
  }

  /** The node must be stopped, or files vanish during the walk. */
  private static Path largest(Path data, String kind) throws IOException {
    try (Stream<Path> all = Files.walk(data.resolve("shards"))) {
      return all.filter(path -> path.toString().contains(kind))
          .max(Comparator.comparingLong(path -> path.toFile().length()))
          .orElseThrow();
    }
  }

  /** The test's timeout is its limit. */
  private static void awaitUntil(BooleanSupplier condition) {
    while (!condition.getAsBoolean()) {
      LockSupport.parkNanos(20_000_000);
    }
  }
}
