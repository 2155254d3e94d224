package io.cairn.cli.backup;

import static io.cairn.backup.files.TestRuns.cut;
import static io.cairn.backup.files.TestRuns.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import io.cairn.backup.files.BackupOrigin;
import io.cairn.backup.files.DirectoryTarget;
import io.cairn.backup.files.Gap;
import io.cairn.backup.files.Run;
import io.cairn.backup.files.RunWriter;
import io.cairn.backup.files.StoredCut;
import io.cairn.backup.files.Target;
import io.cairn.cli.TestShell;
import io.cairn.cli.shell.ExitCode;
import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.position.Frontier;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection.Range;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code cairn backup list} and the arguments of all backup commands, without a node. */
class BackupCommandTest {

  @TempDir Path folder;
  private Target target;
  private RunWriter run;

  @BeforeEach
  void writeARunOfThreeParts() throws IOException {
    target = new DirectoryTarget(folder);
    run = RunWriter.begin(target, 0);
    for (int i = 1; i <= 3; i++) {
      cut(run, 1000L * i, i + 1, 1, put("a", "value " + i, i));
    }
  }

  private Path part(int number) {
    return folder.resolve(Run.partName(run.name(), number));
  }

  private TestShell.Result list(String... options) {
    return new TestShell()
        .run(
            Stream.concat(Stream.of("backup", "list", folder.toString()), Stream.of(options))
                .toArray(String[]::new));
  }

  private void assertNamed(Path file, String fault) {
    TestShell.Result result = list("--verify");
    assertThat(result.exitCode()).isEqualTo(ExitCode.UNHEALTHY);
    assertThat(result.err()).contains(file + " " + fault);
  }

  @Test
  void listShowsRunsAndCutsAndIgnoresOtherFiles() throws IOException {
    Files.writeString(folder.resolve("README"), "ours");
    Files.writeString(part(1).resolveSibling(".DS_Store"), "");
    Files.writeString(part(1).resolveSibling("123" + Run.UNFINISHED), "left by a kill");

    assertThat(list("--verify").exitCode()).isZero();
    assertThat(list().out()).contains(run.name(), "1970-01-01T00:00:03.000Z");
    assertThat(list("--all").out().lines())
        .hasSize(3)
        .startsWith("1970-01-01T00:00:01.000Z\t" + run.name());
    assertThat(Files.getPosixFilePermissions(part(1)))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));
  }

  @Test
  void anOldCutOrNoneIsAProblem() throws IOException {
    assertThat(list("--max-age", "2h").exitCode()).isEqualTo(ExitCode.UNHEALTHY);
    cut(run, System.currentTimeMillis(), 9, 9);
    assertThat(list("--max-age", "2h").exitCode()).isZero();

    Run.list(target).get(0).delete(target);
    assertThat(folder).isEmptyDirectory();
    assertThat(list().exitCode()).isEqualTo(ExitCode.UNHEALTHY);
    assertThat(list().err()).contains("has no backup");
  }

  @Test
  void aMissingPartIsNamedWithoutReading() throws IOException {
    Files.delete(part(2));
    assertThat(list().err()).contains(part(2) + " is missing");
    assertNamed(part(2), "is missing");
  }

  @Test
  void aCutInTheFutureIsReportedAndSilencesNothing() throws IOException {
    cut(run, Instant.now().plus(Duration.ofDays(365)).toEpochMilli(), 9, 9);
    TestShell.Result result = list("--max-age", "2h");
    assertThat(result.exitCode()).isEqualTo(ExitCode.UNHEALTHY);
    assertThat(result.err()).contains("in the future");
  }

  @Test
  void gapsAreListedAlsoAsJson() throws IOException {
    Frontier bounds = Frontier.of(new Range(Key.EMPTY, Key.EMPTY), new Bound(0, 1, 9));
    Gap gap = new Gap(Gap.Kind.MISSING, new Range(Key.of(new byte[] {'m', 27}), Key.EMPTY));
    run.flush(RunWriter.NO_CURSOR);
    run.cutAfterFlush(
        new StoredCut(
            4000, new BackupOrigin("shop", "id-of-status", List.of()), bounds, 7, List.of(gap)));

    TestShell.Result result = list("--verify");
    assertThat(result.exitCode()).isEqualTo(ExitCode.UNHEALTHY);
    assertThat(result.err()).contains("MISSING").doesNotContain("intact", "\033");
    assertThat(result.out()).contains("id-of-status");
    assertThat(list("-o", "json").out())
        .contains("\"number\":7,\"cluster_id\":\"shop\"", "{\"kind\":\"MISSING\",\"from\":\"m");
  }

  @Test
  void onlyVerifyFindsDamage() throws IOException {
    Files.write(part(2), new byte[0]);
    assertThat(list().exitCode()).isZero();
    assertNamed(part(2), "is truncated");
  }

  @Test
  void aBucketGetsTheCredentialsOfTheEnvironment() throws IOException {
    List<String> signatures = new CopyOnWriteArrayList<>();
    HttpServer bucket =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    bucket.createContext(
        "/",
        request -> {
          signatures.add(request.getRequestHeaders().getFirst("Authorization"));
          request.sendResponseHeaders(403, -1);
          request.close();
        });
    bucket.start();
    try {
      String address = "s3://backups?endpoint=http://127.0.0.1:" + bucket.getAddress().getPort();
      TestShell shell =
          new TestShell(Map.of("AWS_ACCESS_KEY_ID", "ada", "AWS_SECRET_ACCESS_KEY", "mistyped"));
      assertThat(shell.run("backup", "list", address).err())
          .contains("s3://backups/ cannot be listed", "403")
          .doesNotContain("mistyped");
      assertThat(signatures).singleElement().asString().contains("Credential=ada/");
    } finally {
      bucket.stop(0);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "2026-12-24T17:30:00.000Z",
        "2026-12-24T17:30Z",
        "2026-12-24 17:30:00 UTC",
        "2026-12-24 18:30+01:00",
        "2026-12-24 18:30:00 +0100"
      })
  void timesAreReadAsToolsPrintThem(String text) {
    assertThat(new TimeConverter().convert(text)).isEqualTo(Instant.parse("2026-12-24T17:30:00Z"));
  }

  @Test
  void aTimeNeedsItsZone() {
    assertThatThrownBy(() -> new TimeConverter().convert("2026-12-24 17:30"))
        .hasMessageContaining("zone");
  }

  @ParameterizedTest
  @CsvSource({
    "'', neither a directory",
    "gs://bucket/x, neither a directory",
    "s3://, s3://BUCKET/PREFIX",
    "s3://bucket/x?endpont=y, no option of a bucket",
    "s3://bucket/x?endpoint=host:9000, is not a URL"
  })
  void aWrongAddressIsRefused(String address, String sentence) {
    TestShell.Result result = new TestShell().run("backup", "list", address);
    assertThat(result.exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(result.err()).contains(sentence);
  }
}
