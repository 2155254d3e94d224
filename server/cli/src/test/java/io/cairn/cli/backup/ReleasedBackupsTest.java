package io.cairn.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import io.cairn.cli.TestNode;
import io.cairn.cli.TestShell;
import io.cairn.node.CairnNode;
import io.cairn.node.releases.Recording;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The backups that releases have made ({@code .ci/record-release}) are restored whole. */
class ReleasedBackupsTest {
  @TempDir Path folder;

  static List<String> releases() throws IOException {
    return Recording.releasesWith("backup");
  }

  @ParameterizedTest
  @MethodSource("releases")
  void theLastCutHasWhatTheReleaseServed(String release) throws IOException {
    Recording.unpack(release, "backup", folder);
    List<String> expected = rows(Files.readString(folder.resolve("expected")));
    String backups = folder.resolve("backups").toString();
    Path data = folder.resolve("data");
    new TestShell().run("backup", "list", backups, "--verify").ok();
    new TestShell().run("restore", backups, "--prepare", data.toString()).ok();

    try (CairnNode node = TestNode.start(data)) {
      TestShell shell = TestNode.shell(node);
      shell.run("restore", backups, "--keep-expired").ok();

      assertThat(rows(shell.run("scan", "-o", "json", "--timeout=1m").ok()))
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
}
