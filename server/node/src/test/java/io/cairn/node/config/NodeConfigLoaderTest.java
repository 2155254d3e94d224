package io.cairn.node.config;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.assertj.core.api.InstanceOfAssertFactories.LIST;
import static org.junit.jupiter.api.Named.named;
import static org.junit.jupiter.api.Timeout.ThreadMode.SEPARATE_THREAD;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.cairn.replication.core.link.LinkReport.Distant;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

class NodeConfigLoaderTest {
  @TempDir Path directory;

  @Test
  void usersNeedAConnectionThatKeepsTheirTokensSecret() {
    assertThatThrownBy(() ->
            NodeConfigLoader.load(Map.of("access.file", "a", "insecure", "true"), Map.of(), null))
        .hasMessageContaining("access.file cannot be used with insecure");
    Map<String, String> cluster =
        Map.of(
            "access.file",
            "a",
            "node-id",
            "1",
            "cluster.name",
            "c",
            "cluster.members",
            "1=127.0.0.1:7401/7402");
    assertThatThrownBy(() -> NodeConfigLoader.load(cluster, Map.of(), null))
        .hasMessageContaining("access.file needs TLS in a cluster");
  }

  @Test
  void defaultsAreValid() {
    NodeConfig config = NodeConfigLoader.load(Map.of(), Map.of(), null).config();
    assertThat(config.network().listen()).isEqualTo(new Address("127.0.0.1", 7400));
    assertThat(config.limits().maxValueBytes()).isEqualTo(1 << 20);
    assertThat(config.network().tls()).isNull();
  }

  @Test
  void flagsGoBeforeEnvironmentBeforeFileBeforeDefaults() throws IOException {
    Path yaml = yaml("node-id: 3\nsplit-keys: a\nlimits:\n  max-key: 1KiB\n  max-keys: 7\n");
    LoadedConfig loaded =
        NodeConfigLoader.load(
            Map.of("node-id", "4", "log.disk-reserve", "1GiB"),
            Map.of("CAIRN_NODE_ID", "from-environment", "CAIRN_SPLIT_KEYS", "b,c", "HOME", "/root"),
            yaml);

    NodeConfig config = loaded.config();
    assertThat(config.nodeId()).isEqualTo(4);
    assertThat(config.splitKeys()).containsExactly("b", "c");
    assertThat(config.limits().maxKeyBytes()).isEqualTo(1024);
    assertThat(config.limits().maxKeysPerRequest()).isEqualTo(7);
    assertThat(source(loaded, "node-id")).isEqualTo("flag");
    assertThat(source(loaded, "split-keys")).isEqualTo("environment");
    assertThat(source(loaded, "limits.max-key")).isEqualTo(yaml.toString());
    assertThat(source(loaded, "listen")).isEqualTo("default");
  }

  @Test
  void theFormerSettingsAreUnknown() throws IOException {
    Path file = yaml("shards: 4\nlog.sync-together: 2\n");
    assertThatThrownBy(() -> NodeConfigLoader.load(Map.of(), Map.of(), file))
        .hasMessageContainingAll("Unknown setting shards", "Unknown setting log.sync-together");
  }

  private static String source(LoadedConfig loaded, String key) {
    return loaded.values().stream()
        .filter(value -> value.setting().key().equals(key))
        .findFirst()
        .orElseThrow()
        .source();
  }

  @Test
  void unknownNamesAreRefusedWithASuggestion() throws IOException {
    Path yaml = yaml("limits:\n  max-kye: 1KiB\n");
    assertThat(problems(Map.of("lisen", "127.0.0.1:1"), Map.of("CAIRN_SPLIT_KEY", "b"), yaml))
        .anySatisfy(p -> assertThat(p).contains("max-kye", "did you mean limits.max-key?"))
        .anySatisfy(p -> assertThat(p).contains("lisen", "did you mean listen?"))
        .anySatisfy(
            p -> assertThat(p).contains("CAIRN_SPLIT_KEY", "did you mean CAIRN_SPLIT_KEYS?"));
  }

  @Test
  void foreignVariablesAreNotRefused() {
    LoadedConfig loaded =
        NodeConfigLoader.load(
            Map.of(),
            Map.of("CAIRN_ENDPOINTS", "a:1", "CAIRN_SERVICE_PORT_7400_TCP_ADDRESS", "10.0.0.1"),
            null);
    assertThat(loaded.warnings())
        .singleElement()
        .asString()
        .contains("CAIRN_SERVICE_PORT_7400_TCP_ADDRESS");
  }

  @Test
  void everythingThatIsWrongIsToldAtOnce() {
    List<String> problems =
        problems(
            Map.of(
                "storage.read-threads", "1000",
                "limits.max-key", "64 parsecs",
                "drain-timeout", "5",
                "listen", "nowhere",
                "insecure", "perhaps"),
            Map.of(),
            null);
    assertThat(problems)
        .hasSize(5)
        .anySatisfy(
            p -> assertThat(p).contains("storage.read-threads (1000, from flag)", "1 to 256"))
        .anySatisfy(p -> assertThat(p).contains("limits.max-key (64 parsecs", "64MiB"))
        .anySatisfy(p -> assertThat(p).contains("drain-timeout (5,", "10s"))
        .anySatisfy(p -> assertThat(p).contains("listen (nowhere", "127.0.0.1:7400"))
        .anySatisfy(p -> assertThat(p).contains("insecure (perhaps", "true or false"));
  }

  @Test
  void splitKeysAreDifferent() {
    for (String wrong : List.of("a,,b", ",", "a,b,a")) {
      assertThat(problems(Map.of("split-keys", wrong), Map.of(), null))
          .containsExactly(
              "split-keys ("
                  + wrong
                  + ", from flag) must be different keys with commas between"
                  + " them.");
    }
  }

  /** The message names both values. */
  @ParameterizedTest
  @CsvSource({
    "limits.max-message, 64KiB, limits.max-value (1MiB)",
    "log.max-record, 64KiB, limits.max-value (1MiB)",
    "limits.max-unapplied, 2MiB, log.max-record (4MiB)",
    "log.segment-size, 32MiB, limits.max-unapplied (64MiB)",
    "log.disk-reserve, 128MiB, limits.max-unapplied (64MiB)",
    "storage.write-memory, 16MiB, storage.write-buffer (32MiB)",
    "listen, 0.0.0.0:7400, insecure",
    "tls.certificate, cert.pem, tls.key",
  })
  void settingsThatContradictEachOtherAreRefused(String key, String value, String other) {
    assertThat(problems(Map.of(key, value), Map.of(), null))
        .singleElement()
        .asString()
        .contains(key, value, other);
  }

  /** Combinations that the log, the replica or the admission of requests would refuse later. */
  @ParameterizedTest
  @CsvSource({
    "limits.max-unapplied=8MiB log.segment-size=8MiB,"
        + " log.segment-size (8MiB), log.max-record (4MiB)",
    "limits.max-unapplied=128MiB log.disk-reserve=512MiB,"
        + " log.segment-size (64MiB), limits.max-unapplied (128MiB)",
    "limits.max-key=1MiB limits.max-value=64KiB log.max-record=2MiB,"
        + " log.max-record (2MiB), limits.max-key (1MiB)",
    "limits.max-value=4KiB log.max-record=128KiB,"
        + " log.max-record (128KiB), limits.max-key (64KiB)",
    "limits.max-value=4KiB limits.max-message=192KiB,"
        + " limits.max-message (192KiB), limits.max-key (64KiB)",
    "limits.scan-chunk=4MiB limits.max-in-flight=4MiB,"
        + " limits.max-in-flight (4MiB), limits.scan-chunk (4MiB)",
  })
  void settingsThatContradictEachOtherTogetherAreRefused(String flags, String one, String other) {
    Map<String, String> given = new HashMap<>();
    for (String flag : flags.split(" ", -1)) {
      given.put(flag.substring(0, flag.indexOf('=')), flag.substring(flag.indexOf('=') + 1));
    }
    assertThat(problems(given, Map.of(), null)).singleElement().asString().contains(one, other);
  }

  @Test
  void aPublicAddressNeedsTlsAndAuthenticationOrTheWord() {
    Map<String, String> tls = Map.of("listen", "[::]:7400", "tls.certificate", "c", "tls.key", "k");
    assertThat(problems(tls, Map.of(), null))
        .singleElement()
        .asString()
        .contains("access.file", "tls.client-ca", "insecure: true");
    assertThat(problems(Map.of("listen", "127.example.org:7400"), Map.of(), null)).hasSize(1);

    for (String cure : List.of("CAIRN_ACCESS_FILE", "CAIRN_TLS_CLIENT_CA", "CAIRN_INSECURE")) {
      assertThat(NodeConfigLoader.load(tls, Map.of(cure, "true"), null).warnings()).isEmpty();
    }
    Map<String, String> plain = Map.of("listen", "0.0.0.0:7400", "insecure", "true");
    assertThat(NodeConfigLoader.load(plain, Map.of(), null).warnings()).isEmpty();
  }

  private static final String MEMBERS =
      "1=10.0.0.1:7401/7402,2=10.0.0.2:7401/7402,3=10.0.0.3:7401/7402";

  /** Flags of a node in a cluster of three machines. */
  private static Map<String, String> ofCluster(String... others) {
    Map<String, String> flags = new HashMap<>();
    flags.put("insecure", "true");
    flags.put("cluster.name", "shop");
    flags.put("cluster.members", MEMBERS);
    flags.put("node-id", "1");
    flags.put("listen", "10.0.0.1:7400");
    for (int i = 0; i < others.length; i += 2) {
      flags.put(others[i], others[i + 1]);
    }
    return flags;
  }

  private static String clientAddress(Map<String, String> flags) {
    return String.valueOf(
        NodeConfigLoader.load(flags, Map.of(), null).config().clientAddressOrNull(7400));
  }

  @ParameterizedTest
  @CsvSource({"'', UNSET", "false, FALSE", "true, TRUE"})
  void distantDiffersFromItsDefaultWhicheverWayItIsSet(String text, Distant expected) {
    Map<String, String> flags = text.isEmpty() ? ofCluster() : ofCluster("cluster.distant", text);
    assertThat(NodeConfigLoader.load(flags, Map.of(), null).config().cluster())
        .extracting(NodeConfig.Cluster::distant)
        .isEqualTo(expected);
  }

  @Test
  void clientsAreToldAnAddressThatTheyCanCall() {
    assertThat(clientAddress(ofCluster())).isEqualTo("10.0.0.1:7400");
    assertThat(clientAddress(ofCluster("listen", "0.0.0.0:0"))).isEqualTo("10.0.0.1:7400");
    assertThat(clientAddress(ofCluster("listen", "[::]:7400"))).isEqualTo("10.0.0.1:7400");
    assertThat(
            clientAddress(
                ofCluster(
                    "listen", "0.0.0.0:7400", "node-id", "4", "peer-listen", "10.0.0.4:7401")))
        .isEqualTo("10.0.0.4:7400");
    // For example, a forwarded port.
    assertThat(clientAddress(ofCluster("advertise", "localhost:17400")))
        .isEqualTo("localhost:17400");
    // A standalone node announces no address, so a client keeps the one that it connected to.
    assertThat(clientAddress(Map.of("listen", "0.0.0.0:7400", "insecure", "true")))
        .isEqualTo("null");
  }

  @ParameterizedTest
  @CsvSource({
    "advertise, 0.0.0.0:7400, advertise (0.0.0.0:7400)",
    "advertise, node1:0, advertise (node1:0)",
    "listen, 127.0.0.1:7400, listen (127.0.0.1:7400)",
    "peer-listen, 10.0.0.1:0, 'peer-listen (10.0.0.1:0,'",
    "cluster.members, 1=0.0.0.0:7401/7402, cluster.members (1=0.0.0.0:7401/7402)",
    "cluster.members, 1=[::]:7401/7402, cluster.members (1=[::]:7401/7402)",
    "cluster.members, 1=cairn_node_1:7401/7402, such as cairn-node-1",
    "cluster.members, 1=10.0.0.1:7401/0, cluster.members (1=10.0.0.1:7401/0)",
  })
  void anAddressThatNobodyElseCanCallIsRefused(String key, String value, String told) {
    assertThat(problems(ofCluster(key, value), Map.of(), null))
        .singleElement()
        .asString()
        .contains(told);
  }

  @Test
  void aNodeThatIsNoMemberTellsWhereOtherNodesCallIt() {
    assertThat(problems(ofCluster("node-id", "4", "peer-listen", "0.0.0.0:7401"), Map.of(), null))
        .singleElement()
        .asString()
        .contains("peer-listen (0.0.0.0:7401,", "this machine's name or IP address");
  }

  @Test
  void aFileThatIsAbsentOrNoYamlIsToldByName() throws IOException {
    Path absent = directory.resolve("absent.yaml");
    assertThat(problems(Map.of(), Map.of(), absent))
        .singleElement()
        .asString()
        .contains(absent.toString(), "does not exist");
    Path broken = yaml("listen: [1\n");
    assertThat(problems(Map.of(), Map.of(), broken))
        .anySatisfy(p -> assertThat(p).contains(broken.toString(), "not valid YAML"));
  }

  @Test
  void metricsCanBeTurnedOff() throws IOException {
    // YAML reads a bare "off" as false.
    assertThat(
            NodeConfigLoader.load(Map.of(), Map.of(), yaml("metrics-listen: off\n"))
                .config()
                .network()
                .metricsListen())
        .isNull();
  }

  @Test
  void textStaysTextAndListsAreLists() throws IOException {
    Path file =
        yaml(
            """
            node-id: 1
            insecure: yes
            limits.max-keys: 1_000
            split-keys: [010, 1.10, null]
            cluster:
              name: no
              zone: 2024-01-01
              members:
                - 1=127.0.0.1:1/2
                - 2=127.0.0.1:3/4
                - 3=127.0.0.1:5/6
            tls:
            """);

    NodeConfig config = NodeConfigLoader.load(Map.of(), Map.of(), file).config();

    assertThat(config.splitKeys()).containsExactly("010", "1.10", "null");
    assertThat(config.network().insecure()).isTrue();
    assertThat(config.cluster()).extracting("name", "zone").containsExactly("no", "2024-01-01");
    assertThat(config.cluster()).extracting("members", LIST).hasSize(3);
  }

  @Test
  void aClusterKeepsTheNameThatAnEarlierReleaseRead() throws IOException {
    Files.writeString(directory.resolve("node.properties"), "cluster-name=false\n");
    Map<String, String> flags = ofCluster("data-dir", directory.toString());
    flags.remove("cluster.name");

    LoadedConfig loaded = NodeConfigLoader.load(flags, Map.of(), yaml("cluster.name: no"));

    assertThat(loaded.config().cluster()).extracting("name").isEqualTo("false");
    assertThat(loaded.warnings()).singleElement().asString().contains("\"false\"");
  }

  @ParameterizedTest
  @CsvSource({
    "'access.file: a\naccess.file: b', access.file",
    "'access.file: a\naccess.file:', access.file",
    "'access: {file: a}\naccess.file: \"\"', access.file",
    "'data-dir: a\n--- {data-dir: b}', data-dir",
  })
  void aSettingThatIsGivenTwiceIsRefused(String text, String key) throws IOException {
    assertThat(problems(Map.of(), Map.of(), yaml(text)))
        .singleElement()
        .asString()
        .contains(key + " is also set in line 1", "line 2");
  }

  @Test
  void aKeyInPlaceOfItsPathIsNotQuoted() throws IOException {
    Map<String, String> flags =
        Map.of("tls.certificate", "node.crt", "tls.key", "-----BEGIN PRIVATE KEY-----\nsecret");

    assertThat(problems(flags, Map.of(), yaml("")).toString())
        .contains("tls.key must be the path")
        .doesNotContain("secret");
  }

  @Test
  void aGroupMayBeGivenTwice() throws IOException {
    Path file = yaml("limits:\nlimits:\nlimits:\n  max-keys: 1\nlimits:\n  max-scans: 3\n");

    assertThat(NodeConfigLoader.load(Map.of(), Map.of(), file).warnings()).isEmpty();
  }

  static Stream<Arguments> oversizedFiles() {
    String aliases = "a0: &a0 {" + entries(500, "k%d: 1") + "}\n";
    for (int i = 1; i <= 3; i++) {
      aliases += "a%s: &a%s {%s}\n".formatted(i, i, entries(16, "x%d: *a" + (i - 1)));
    }
    return Stream.of(
        arguments(named("48 aliases", aliases), "more than 10000 values"),
        arguments(named("a cycle", "&a {a: *a}"), "more than 10000 values"),
        arguments(named("a long list", "a: [" + "b,".repeat(400_000) + "]"), "10000 values"),
        arguments(
            named(
                "aliases of a long text",
                "a: &a " + "x".repeat(99_000) + "\nb: [" + "*a,".repeat(5_000) + "]"),
            "4194304 characters"),
        arguments(named("nesting", "a: " + "[".repeat(100_000)), "max 50"),
        arguments(
            named("a long name", "? " + "x".repeat(99_000) + "\n: {" + entries(99, "k%d: 1") + "}"),
            "200 characters"),
        arguments(named("many mistakes", "{" + entries(4_000, "k%d: 1") + "}"), "3950 more"),
        arguments(named("a long value", "listen: " + "x".repeat(200_000)), "not an address"));
  }

  private static String entries(int count, String format) {
    return IntStream.range(0, count).mapToObj(format::formatted).collect(joining(", "));
  }

  @ParameterizedTest
  @MethodSource("oversizedFiles")
  @Timeout(value = 30, threadMode = SEPARATE_THREAD)
  void anOversizedFileGetsAShortRefusalThatNamesTheLimit(String text, String limit)
      throws IOException {
    String refusal = String.join("\n", problems(Map.of(), Map.of(), yaml(text)));
    assertThat(refusal.length()).isLessThan(20_000);
    assertThat(refusal).contains(limit);
  }

  @Test
  void aFileOf300MiBIsNotRead() throws IOException {
    Path file = yaml("");
    try (RandomAccessFile sparse = new RandomAccessFile(file.toFile(), "rw")) {
      sparse.setLength(300 << 20);
    }
    assertThat(problems(Map.of(), Map.of(), file)).singleElement().asString().contains("1 MiB");
  }

  @ParameterizedTest
  @CsvSource({"UTF-8, \uFEFF", "UTF-16LE, \uFEFF", "UTF-16BE, \uFEFF", "windows-1252, ''"})
  void aFileFromWindowsIsRead(String encoding, String mark) throws IOException {
    Path file = yaml("");
    Files.writeString(file, mark + "# Größe\r\nnode-id: 7\r\n", Charset.forName(encoding));

    assertThat(NodeConfigLoader.load(Map.of(), Map.of(), file).config().nodeId()).isEqualTo(7);
  }

  @ParameterizedTest
  @CsvSource({
    "node-id=7, 'line 1: expected `name: value`'",
    "'listen:\u00a0a\nnode-id: 1', no-break spaces",
    "'listen: [a, b]', listen takes one value",
    "'split-keys: [\"a,b\"]', without a comma",
    "data-dir: /srv/📦/data, the character 📦",
    "'data-dir: \"a\\0b\"', is no path",
  })
  void aMistakeInTheFileIsExplained(String text, String told) throws IOException {
    assertThat(problems(Map.of(), Map.of(), yaml(text))).singleElement().asString().contains(told);
  }

  @Test
  void theVariablesOfKubernetesServicesAreIgnored() {
    Map<String, String> environment =
        Map.of(
            "CAIRN_CLUSTER_PORT", "tcp://10.0.0.1:7400",
            "CAIRN_NODE_1_PORT", "tcp://10.0.0.1:7400",
            "CAIRN_METRICS_SERVICE_HOST", "10.0.0.1",
            "CAIRN_SERVICE_PORT_GRPC", "7400",
            "CAIRN_PORT_7400_TCP_ADDR", "10.0.0.1");

    assertThat(NodeConfigLoader.load(Map.of(), environment, null).warnings()).isEmpty();
  }

  @Test
  void theFolderOfTheFileCountsUnderSystemdAndIsNeverIgnoredInSilence() throws IOException {
    Files.writeString(directory.resolve("node.properties"), "node-id=1\n");
    Map<String, String> ofUnit = Map.of("CAIRN_DEFAULT_DATA_DIR", directory.toString());
    Path file = yaml("data-dir: elsewhere");

    assertThat(problems(Map.of(), ofUnit, file))
        .singleElement()
        .asString()
        .contains("has the data of a node");
    Path empty = directory.resolve("empty");
    assertThat(
            NodeConfigLoader.load(Map.of(), Map.of("CAIRN_DEFAULT_DATA_DIR", "" + empty), file)
                .config()
                .dataDirectory())
        .hasToString("elsewhere");
    assertThat(NodeConfigLoader.load(Map.of(), ofUnit, null).config().dataDirectory())
        .isEqualTo(directory);
    assertThat(NodeConfigLoader.load(Map.of(), Map.of("CAIRN_DATA_DIR", "here"), file).warnings())
        .singleElement()
        .asString()
        .contains("overrides data-dir (elsewhere)");
  }

  @ParameterizedTest
  @CsvSource({"data-dir: data, data", "'', cairn-data"})
  void anotherWorkingDirectoryStartsNoEmptyStore(String text, String name) throws IOException {
    Path file = yaml(text);
    assertThat(NodeConfigLoader.load(Map.of(), Map.of(), file).warnings()).isEmpty();

    Path data = Files.createDirectory(directory.resolve(name));
    Files.writeString(data.resolve("node.properties"), "node-id=1\n");

    assertThat(problems(Map.of(), Map.of(), file))
        .singleElement()
        .asString()
        .contains(data + " has the data of a node", "--data-dir");
    assertThat(NodeConfigLoader.load(Map.of("data-dir", name), Map.of(), file).warnings())
        .isEmpty();
  }

  @Test
  void aStrayVariableStartsNoEmptyStore() throws IOException {
    Files.writeString(directory.resolve("node.properties"), "node-id=1\n");

    assertThat(problems(Map.of(), Map.of("CAIRN_DATA_DIR", "new"), yaml("data-dir: " + directory)))
        .singleElement()
        .asString()
        .contains(directory + " has the data of a node");
  }

  private Path yaml(String text) throws IOException {
    return Files.writeString(directory.resolve("cairn.yaml"), text);
  }

  static List<Setting> numbers() {
    return Settings.ALL.stream().filter(setting -> setting.kind().hasRange()).toList();
  }

  @ParameterizedTest
  @MethodSource("numbers")
  void noSettingTakesItsDefaultForAWrongValue(Setting setting) {
    assertThat(problems(Map.of(setting.key(), "plenty"), Map.of(), null))
        .singleElement()
        .asString()
        .startsWith(setting.key() + " (plenty, from flag) ");
  }

  private static List<String> problems(
      Map<String, String> flags, Map<String, String> environment, @Nullable Path yaml) {
    ConfigException refused =
        catchThrowableOfType(
            ConfigException.class, () -> NodeConfigLoader.load(flags, environment, yaml));
    assertThat(refused).isNotNull();
    return refused.problems();
  }
}
