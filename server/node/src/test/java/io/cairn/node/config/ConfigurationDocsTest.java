package io.cairn.node.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * docs/reference/configuration.md and the sample file are made from the list of settings. Run with
 * {@code -Dcairn.docs.rewrite=true} to write them again.
 */
class ConfigurationDocsTest {
  private static final Path DOCS = Path.of("../../docs/reference/configuration.md");
  private static final Path SAMPLE = Path.of("src/main/resources/cairn.yaml");

  @TempDir Path directory;

  @Test
  void theDocumentationListsEverySetting() throws IOException {
    compare(DOCS, markdown());
  }

  @Test
  void theSampleFileListsEverySetting() throws IOException {
    compare(SAMPLE, yaml());
  }

  @Test
  void theSampleFileIsValidWithEverythingUncommented() throws IOException {
    String live = yaml().replaceAll("(?m)^#(?=[a-z])", "");
    Path file = Files.writeString(directory.resolve("cairn.yaml"), live);
    assertThat(NodeConfigLoader.load(Map.of(), Map.of(), file).config())
        .isEqualTo(NodeConfigLoader.load(Map.of(), Map.of(), null).config());
  }

  private static void compare(Path file, String expected) throws IOException {
    if (Boolean.getBoolean("cairn.docs.rewrite")) {
      Files.writeString(file, expected);
    }
    assertThat(file).hasContent(expected);
  }

  private static String markdown() {
    StringBuilder text =
        new StringBuilder(
            """
            # Configuration

            A node runs without any configuration. To change a setting, put it in a YAML file, with nested or dotted names:

            ```yaml
            data-dir: /var/lib/cairn/data
            limits:
              max-value: 2MiB
            log.retention: 4GiB
            ```

            Then check the file, and start the node with it:

                cairn config show --config node.yaml     # prints each effective value and its source
                cairn start --config node.yaml

            Each setting is also a flag (`--limits.max-value 2MiB`) and an environment variable (`CAIRN_LIMITS_MAX_VALUE=2MiB`).
            Flags override the environment, which overrides the file. Sizes take the units B, KiB, MiB and GiB, and durations take
            ms, s, m, h and d.

            The node validates its settings before it touches any data, and reports all errors together. To change a setting in a
            running cluster, do a [rolling restart](../run/upgrade.md#change-settings). Cluster-wide settings, such as the
            replication factor, are not in this file: change them with [`cairn cluster set`](../run/cluster.md).

            ## All settings

            | Setting | Type | Default | Range | Environment | Meaning |
            |---|---|---|---|---|---|
            """);
    for (Setting setting : Settings.ALL) {
      text.append("| `").append(setting.key());
      text.append("` | ").append(setting.kind().label());
      text.append(" | ").append(code(setting.defaultText()));
      text.append(" | ").append(setting.range());
      text.append(" | `").append(setting.environmentName());
      text.append("` | ").append(setting.meaning()).append(" |\n");
    }
    text.append(
        """

        ## Settings that depend on each other

        If you raise one size limit, you may have to raise others, so that the largest request still fits through every stage:

        - `limits.max-message` and `log.max-record` must fit the largest key and value, or the two bounds of a clear, plus
          framing. `limits.max-message` must also fit the three keys of a resumed scan.
        - `limits.max-in-flight` must fit two such requests, and be at least three times `limits.scan-chunk`.
        - `limits.max-unapplied` must be at least `log.max-record`.
        - `log.segment-size` must be at least four times `log.max-record`, and at least `limits.max-unapplied`. When the disk
          fills up, one preallocated segment has to hold all writes that were already accepted.
        - `log.disk-reserve` must be at least four times `limits.max-unapplied`. A quarter of the reserve is for those accepted
          writes, and the rest is for deletes and the store.
        - `storage.write-memory` must be 0, or at least `storage.write-buffer`.

        For a node that other machines can reach:

        - `listen` and `peer-listen` require TLS (`tls.certificate` and `tls.key`), and `listen` also requires `access.file` or
          `tls.client-ca`. `insecure: true` lifts both requirements.
        - Clients are directed to `advertise`, or to the listen address if that is empty. A cluster node refuses to start if
          other machines could not connect to this address.
        - `cluster.members` requires `cluster.name` and `node-id`, and with TLS also `tls.peer-ca`. A node that is not listed in
          `cluster.members` needs `peer-listen` as well.

        The nodes of a cluster may have different limits, for example during a rolling restart.

        ## Parsing rules

        - Names, paths and keys are read literally: `no` does not become a boolean, nor `010` a number.
        - `cluster.members` and `split-keys` accept a YAML list as well as comma-separated text.
        - A file that contains a setting twice is refused.
        - The file may have 1 MiB and 10,000 YAML values, counting those of its aliases.
        - Relative paths start at the working directory. The node refuses to create a new `data-dir` if the same path next to
          the file, or a `data-dir` that a variable overrides, already has data. `--data-dir` skips this check.
        - Variables that Kubernetes injects for Services, such as `CAIRN_CLUSTER_PORT`, are ignored.

        <!-- Generated by ConfigurationDocsTest from Settings.java. Run it with -Dcairn.docs.rewrite=true. -->
        """);
    return text.toString();
  }

  private static String code(String text) {
    return text.isEmpty() ? "" : "`" + text + "`";
  }

  private static String yaml() {
    StringBuilder text =
        new StringBuilder(
            """
            # Configuration of a Cairn node: every setting with its default. Uncomment a setting to change it.
            # Start with: cairn start --config <this file>. Flags and CAIRN_... variables override this file.
            """);
    for (Setting setting : Settings.ALL) {
      text.append("\n# ").append(setting.meaning()).append('\n');
      if (!setting.range().isEmpty()) {
        text.append("# ").append(setting.range()).append('\n');
      }
      String value = setting.defaultText().isEmpty() ? "\"\"" : setting.defaultText();
      text.append('#').append(setting.key()).append(": ").append(value).append('\n');
    }
    return text.toString();
  }
}
