package io.cairn.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import io.cairn.cli.TestNode;
import io.cairn.cli.TestShell;
import io.cairn.node.CairnNode;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The backups that releases have made ({@code .ci/record-release}) are restored whole. */
class ReleasedBackupsTest {
  @TempDir Path folder;

  static List<Path> recordings() throws IOException {
    try (Stream<Path> files = Files.walk(Path.of("../node/src/test/resources/releases"))) {
      return files.filter(file -> file.endsWith("backup.zip")).toList();
    }
  }

  @ParameterizedTest
  @MethodSource("recordings")
  void theLastCutHasWhatTheReleaseServed(Path recording) throws IOException {
    List<String> expected;
    try (FileSystem zip = FileSystems.newFileSystem(recording);
        Stream<Path> files = Files.walk(zip.getPath("backups"))) {
      for (Path file : files.toList()) {
        Files.copy(file, folder.resolve(file.toString()));
      }
      expected = rows(Files.readString(zip.getPath("expected")));
    }
    String backups = folder.resolve("backups").toString();
    Path data = folder.resolve("data");
    ok(new TestShell().run("backup", "list", backups, "--verify"));
    ok(new TestShell().run("restore", backups, "--prepare", data.toString()));

    try (CairnNode node = TestNode.start(data)) {
      TestShell shell = TestNode.shell(node);
      ok(shell.run("restore", backups, "--keep-expired"));

      assertThat(rows(ok(shell.run("scan", "-o", "json", "--timeout=1m"))))
          .hasSizeGreaterThan(100)
          .isEqualTo(expected);
    }
  }

  /** Leaves out versions and times, which a restore makes anew. */
  private static List<String> rows(String json) {
    return json.lines()
        .map(line -> JsonParser.parseString(line).getAsJsonObject())
        .map(row -> row.get("key") + "=" + row.get("value") + ", expires: " + row.has("ttl_millis"))
        .toList();
  }

  private static String ok(TestShell.Result result) {
    assertThat(result.exitCode()).as(result.err()).isZero();
    return result.out();
  }
}
