package io.cairn.cli.data;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonParser;
import io.cairn.cli.TestNode;
import io.cairn.cli.TestShell.Result;
import io.cairn.cli.rows.Row;
import io.cairn.cli.shell.ExitCode;
import io.cairn.client.CairnClient;
import io.cairn.client.Txn;
import io.cairn.client.WriteOption;
import io.cairn.node.CairnNode;
import io.cairn.node.TestNodes;
import java.io.ByteArrayOutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that an export is a snapshot with the keys' times of expiry, or else fails. */
class ExportContentTest {

  private static CairnNode node;
  private static CairnClient client;

  @TempDir Path folder;

  @BeforeAll
  static void startNode(@TempDir Path data) {
    node = TestNode.start(data, Map.of("split-keys", "m"));
    client = TestNodes.clientOf(node).deadline(Duration.ofMinutes(1)).build();
  }

  @AfterAll
  static void stopNode() {
    client.close();
    node.close();
  }

  @BeforeEach
  void clear() {
    client.clear();
  }

  private static Result run(String... words) {
    return TestNode.shell(node).run(words);
  }

  private static Result importing(String format, String rows) {
    return TestNode.shell(node).withInput(rows).run("import", "--format", format, "-");
  }

  @ParameterizedTest
  @ValueSource(strings = {"backup.tsv", "backup.csv"})
  void aTableIsRefusedForKeysThatExpire(String name) {
    run("put", "sessions/42", "ada", "--ttl", "30m").ok();
    Path file = folder.resolve(name);

    Result refused = run("export", file.toString());

    assertThat(refused.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(refused.err()).contains("jsonl", "--drop-ttls");
    assertThat(folder).isEmptyDirectory();
    run("export", "--drop-ttls", file.toString()).ok();
    assertThat(file).content().contains("ada");
  }

  @ParameterizedTest
  @ValueSource(strings = {"export --format jsonl", "scan -o json"})
  void aKeyThatHasExpiredSinceTheExportStaysAbsent(String command) {
    run("put", "session", "ada", "--ttl", "1h").ok();
    run("put", "user", "ada").ok();
    String rows =
        await()
            .pollInSameThread()
            .until(
                () -> {
                  run("expire", "session", "500ms");
                  String printed = run(command.split(" ", -1)).ok();
                  run("put", "session", "ada", "--ttl", "1h").ok();
                  return printed;
                },
                printed -> printed.contains("session"));
    run("expire", "session", "1s").ok();
    await().until(() -> run("exists", "session").exitCode() != ExitCode.OK);

    Result imported = importing("jsonl", "{\"key\":\"session\",\"value\":\"older\"}\n" + rows);

    assertThat(imported.ok() + run("keys").ok()).isEqualTo("user\n");
    assertThat(imported.err()).contains("1 row had expired");
  }

  @ParameterizedTest
  @ValueSource(strings = {"export --format jsonl", "scan -o json"})
  void aStalledReaderShiftsNoExpiry(String command) {
    WriteOption hour = WriteOption.expireAfter(Duration.ofHours(1));
    String overflowsBuffers = "v".repeat(300_000);
    client.txn(new Txn().put("a", overflowsBuffers, hour).put("b", "", hour));
    ByteArrayOutputStream stalling =
        new ByteArrayOutputStream() {
          @Override
          public synchronized void write(byte[] bytes, int from, int length) {
            if (size() == 0) {
              byte[] timer = "0".getBytes(UTF_8);
              client.put(timer, timer, WriteOption.expireAfter(Duration.ofMillis(100)));
              await().until(() -> !client.exists(timer));
            }
            super.write(bytes, from, length);
          }
        };

    String rows = TestNode.shell(node).run(stalling, command.split(" ", -1)).ok();

    List<String> expires =
        rows.lines()
            .map(row -> JsonParser.parseString(row).getAsJsonObject().get("expires").getAsString())
            .toList();
    assertThat(expires).hasSize(2).containsOnly(expires.getFirst());
  }

  @ParameterizedTest
  @CsvSource({"0, 9000", "1050, 9000", "4100, 6000", "400, 9600"})
  void anImportGoesByTheClustersClock(long clusterMillis, long localExpiresMillis) {
    Row row = new Row(new byte[1], new byte[0], 9000, 1);
    assertThat(row.localExpiresMillis(ImportRun.aheadMillis(clusterMillis, 1000, 1100)))
        .isEqualTo(localExpiresMillis);
  }

  @Test
  void theTimeOfExpiryCountsAndNotTheTimeThatWasLeft() {
    Instant expires = Instant.now().plus(Duration.ofHours(1));
    String row =
        "{\"key\":\"a\",\"value\":\"\",\"expires\":\"%s\",\"ttl_millis\":86400000}"
            .formatted(expires);

    importing("jsonl", row).ok();

    assertThat(Duration.ofMillis(requireNonNull(client.get("a".getBytes(UTF_8))).ttlMillis()))
        .isBetween(Duration.ofMinutes(50), Duration.ofMinutes(70));
    String exported =
        JsonParser.parseString(run("export", "--format", "jsonl").ok())
            .getAsJsonObject()
            .get("expires")
            .getAsString();
    assertThat(Duration.between(expires, Instant.parse(exported)).abs())
        .isLessThan(Duration.ofMinutes(10));
  }

  @ParameterizedTest
  @ValueSource(strings = {"tsv", "csv"})
  void importRefusesTheEndOfAFailedExport(String format) {
    run("put", "a", "1").ok();
    run("put", "b", "2", "--ttl", "1h").ok();

    Result imported = importing(format, run("export", "--format", format).out());

    assertThat(imported.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(imported.err()).contains("is incomplete");
  }

  @Test
  void aTransactionDuringTheExportIsInItWholeOrNotAtAll() {
    client.txn(new Txn().put("a", "before").put("z", "before"));
    for (int i = 0; i < 32; i++) { // more than a scan reads ahead
      client.put(("b" + i).getBytes(UTF_8), "x".repeat(512 << 10).getBytes(UTF_8));
    }
    ByteArrayOutputStream out =
        new ByteArrayOutputStream() {
          @Override
          public synchronized void write(byte[] bytes, int offset, int length) {
            if (size() == 0) {
              client.txn(new Txn().put("a", "after").put("z", "after"));
            }
            super.write(bytes, offset, length);
          }
        };

    String rows = TestNode.shell(node).run(out, "export").ok();

    assertThat(rows.lines().filter(row -> !row.startsWith("b")))
        .containsExactly("a\tbefore", "z\tbefore");
  }
}
