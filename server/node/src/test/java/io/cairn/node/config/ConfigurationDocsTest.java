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

            A node takes each setting from the first of these that gives it:

            1. a flag of `cairn start`: `--limits.max-value 2MiB`;
            2. an environment variable: `CAIRN_LIMITS_MAX_VALUE=2MiB`;
            3. the YAML file named by `--config`, nested or dotted: `limits.max-value: 2MiB`;
            4. the default.

            `cairn config show` prints every value and where it came from. Sizes have a unit (B, KiB, MiB, GiB), and so have
            durations (ms, s, m, h, d).

            In the file, names, paths and keys are taken as they are spelt, also `no` or `010`. `cluster.members` and
            `split-keys` may be lists. Of a setting that is given twice the last counts, with a warning. The variables that
            Kubernetes sets for Services, such as `CAIRN_CLUSTER_PORT`, are ignored.

            The node checks all settings before it touches any data, and reports every mistake at once. For an unknown name it
            suggests the nearest one that exists.

            This page is compared with the code by `ConfigurationDocsTest`, which can also regenerate it.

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

        **Sizes**

        - `limits.max-message` and `log.max-record` must hold one key and one value, or the two keys of a Clear, with what
          is around them. `limits.max-message` must also hold the three keys of a Scan that is continued.
        - `limits.max-in-flight` must hold two such requests, and 3 x `limits.scan-chunk`.
        - `limits.max-unapplied` >= `log.max-record`.
        - `log.segment-size` >= 4 x `log.max-record`, and >= `limits.max-unapplied`. One segment is prepared ahead. When
          space runs out, it takes the writes that were accepted before.
        - `log.disk-reserve` >= 4 x `limits.max-unapplied`. A quarter of the reserve takes the writes
          that were accepted before space ran out. The rest is for deletes and the store.
        - `storage.write-memory` >= `storage.write-buffer`, unless it is 0.

        **Addresses**

        - `listen` on an address that other machines can reach needs `tls.certificate` and `tls.key`, or `insecure: true`.
          So does `peer-listen`.
        - Clients are told `advertise`, else where the node listens. A node of a cluster does not start if nobody else
          could call it by that address.

        **Clusters**

        - `cluster.members` needs `cluster.name` and `node-id`, and with TLS `tls.peer-ca`. A node that is not one of the
          members also needs `peer-listen`.
        - Nodes of a cluster may have different limits, for example while you
          [change them](../run/upgrade.md#change-settings) node by node.
        - `node-id` is fixed when the data directory is created. Later another one is refused.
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
            # Configuration of a Cairn node: every setting with its default. Remove the # before one to change it.
            # Start with: cairn start --config <this file>. Flags and CAIRN_... variables go before it.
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
