package io.cairn.node.config;

import io.cairn.node.config.Setting.Kind;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Parses the texts of all settings into a {@link NodeConfig}. It collects all problems before it
 * throws, so that the operator can fix them at once. The methods that parse one setting therefore
 * add a problem and return a placeholder if its text is invalid.
 *
 * @param values the text of every setting and where it came from, by key
 * @param problems the problems found so far, to which this class adds
 */
record ConfigReader(Map<String, LoadedConfig.Value> values, List<String> problems) {
  private static final int MAX_SPLIT_KEYS = 1_000;

  NodeConfig read() {
    NodeConfig.Network network =
        new NodeConfig.Network(
            address(Settings.LISTEN),
            text(Settings.ADVERTISE).isEmpty() ? null : address(Settings.ADVERTISE),
            isOff(Settings.METRICS_LISTEN) ? null : address(Settings.METRICS_LISTEN),
            flag(Settings.INSECURE),
            tlsOrNull(),
            pathOrNull(Settings.ACCESS_FILE),
            number(Settings.SLOW_CALL),
            text(Settings.SHOWN_KEY_BYTES).isEmpty() ? -1 : integer(Settings.SHOWN_KEY_BYTES));
    NodeConfig.Limits limits =
        new NodeConfig.Limits(
            integer(Settings.MAX_KEY),
            integer(Settings.MAX_VALUE),
            integer(Settings.MAX_KEYS),
            integer(Settings.MAX_MESSAGE),
            number(Settings.MAX_IN_FLIGHT),
            number(Settings.MAX_UNAPPLIED),
            integer(Settings.MAX_WAITING_READS),
            integer(Settings.MAX_SCANS),
            integer(Settings.SCAN_CHUNK),
            integer(Settings.MAX_CALLS),
            number(Settings.MAX_PIPELINED),
            integer(Settings.MAX_SHARD_HISTOGRAMS));
    NodeConfig.Log log =
        new NodeConfig.Log(
            number(Settings.SEGMENT_SIZE),
            integer(Settings.MAX_RECORD),
            number(Settings.RETENTION),
            number(Settings.DISK_RESERVE),
            integer(Settings.MAX_UNSYNCED),
            number(Settings.SLOW_SYNC),
            integer(Settings.RETRY_WINDOW),
            number(Settings.RETRY_WINDOW_BYTES));
    NodeConfig.Storage storage =
        new NodeConfig.Storage(
            number(Settings.BLOCK_CACHE),
            number(Settings.WRITE_BUFFER),
            number(Settings.WRITE_MEMORY),
            number(Settings.FLUSH_AFTER),
            number(Settings.SCRUB_EVERY),
            number(Settings.SCRUB_RATE),
            integer(Settings.READ_THREADS));
    NodeConfig.Replication replication =
        new NodeConfig.Replication(
            number(Settings.FAILURE_TIMEOUT),
            number(Settings.LAG_TIMEOUT),
            number(Settings.REPLICATION_IN_FLIGHT),
            number(Settings.SNAPSHOT_RATE));
    NodeConfig.Feed feed =
        new NodeConfig.Feed(
            integer(Settings.MAX_SUBSCRIPTIONS),
            integer(Settings.MAX_RANGES),
            number(Settings.MAX_UNSENT));
    Path dataDirectory = pathOrNull(Settings.DATA_DIR);
    if (dataDirectory == null) {
      problems.add("data-dir must name a directory.");
    } else {
      checkForRocksDb(dataDirectory);
    }
    int nodeId = integer(Settings.NODE_ID);
    NodeConfig.Cluster cluster = new ClusterReader(problems).clusterOrNull(this, nodeId);
    List<String> splitKeys = splitKeys();
    long drainTimeoutMillis = number(Settings.DRAIN_TIMEOUT);
    if (!problems.isEmpty()) {
      throw new ConfigException(problems);
    }
    return new NodeConfig(
        Objects.requireNonNull(dataDirectory),
        nodeId,
        splitKeys,
        network,
        limits,
        log,
        storage,
        replication,
        feed,
        cluster,
        drainTimeoutMillis);
  }

  private List<String> splitKeys() {
    String text = text(Settings.SPLIT_KEYS);
    List<String> keys = text.isEmpty() ? List.of() : List.of(text.split(",", -1));
    if (keys.contains("") || Set.copyOf(keys).size() < keys.size()) {
      problem(Settings.SPLIT_KEYS, "must be different keys with commas between them");
    }
    if (keys.size() > MAX_SPLIT_KEYS) {
      problem(Settings.SPLIT_KEYS, "has more than " + MAX_SPLIT_KEYS + " keys");
    }
    return keys;
  }

  private NodeConfig.@Nullable Tls tlsOrNull() {
    Path certificate = pathOrNull(Settings.TLS_CERTIFICATE);
    Path key = pathOrNull(Settings.TLS_KEY);
    Path clientCa = pathOrNull(Settings.TLS_CLIENT_CA);
    Path peerCa = pathOrNull(Settings.TLS_PEER_CA);
    String names = text(Settings.TLS_PEER_NAMES);
    List<String> peerNames =
        names.isEmpty() ? List.of() : List.of(names.strip().split(" *, *", -1));
    if (!peerNames.stream().allMatch(name -> name.matches("(\\*\\.)?[^*=]+"))) {
      problem(
          Settings.TLS_PEER_NAMES,
          "must be names such as node1 or *.example.org, with commas between them");
    } else if (peerCa == null && !peerNames.isEmpty()) {
      problem(Settings.TLS_PEER_NAMES, "needs tls.peer-ca");
    }
    if (certificate != null && key != null) {
      return new NodeConfig.Tls(
          certificate, key, clientCa, peerCa, peerNames, flag(Settings.TLS_CLIENT_OPTIONAL));
    }
    if (certificate != null || key != null || clientCa != null || peerCa != null) {
      problems.add(
          "tls.certificate ("
              + text(Settings.TLS_CERTIFICATE)
              + ") and tls.key ("
              + text(Settings.TLS_KEY)
              + ") must be given together, and tls.client-ca ("
              + text(Settings.TLS_CLIENT_CA)
              + ") and tls.peer-ca ("
              + text(Settings.TLS_PEER_CA)
              + ") only with them.");
    }
    return null;
  }

  String text(Setting setting) {
    return Objects.requireNonNull(values.get(setting.key())).value().trim();
  }

  private @Nullable Path pathOrNull(Setting setting) {
    String text = text(setting);
    if (text.contains("-----BEGIN")) { // other problems quote the value
      problems.add(setting.key() + " must be the path of a file, not its contents.");
      return Path.of("");
    }
    try {
      return text.isEmpty() ? null : Path.of(text);
    } catch (InvalidPathException impossible) {
      problem(setting, "is no path in this locale; set a UTF-8 locale, such as LC_ALL=C.UTF-8");
      return Path.of("");
    }
  }

  /** RocksDB gets paths in Java's modified UTF-8, which differs from UTF-8 beyond U+FFFF. */
  private void checkForRocksDb(Path dataDirectory) {
    String path = dataDirectory.toAbsolutePath().normalize().toString();
    path.codePoints()
        .filter(Character::isSupplementaryCodePoint)
        .findFirst()
        .ifPresent(c ->
            problem(
                Settings.DATA_DIR,
                ("has the character %s in its path %s, which RocksDB cannot open; rename that"
                        + " folder, or give the path of a symbolic link to it")
                    .formatted(Character.toString(c), path)));
  }

  /** True for "off", and also for "false", because YAML reads a bare {@code off} as false. */
  private boolean isOff(Setting setting) {
    String text = text(setting);
    return text.equals("off") || text.equals("false");
  }

  Address address(Setting setting) {
    try {
      return Address.parse(text(setting));
    } catch (IllegalArgumentException malformed) {
      problem(setting, Objects.requireNonNull(malformed.getMessage()));
      return Address.parse("127.0.0.1:0");
    }
  }

  boolean flag(Setting setting) {
    String text = text(setting);
    if (!text.equals("true") && !text.equals("false")) {
      problem(setting, "must be true or false");
    }
    return text.equals("true");
  }

  private int integer(Setting setting) {
    return Math.toIntExact(number(setting));
  }

  private long number(Setting setting) {
    Kind kind = setting.kind();
    try {
      long value = Values.parse(kind, text(setting));
      if (value >= setting.min() && value <= setting.max()) {
        return value;
      }
      problem(setting, "is out of range; allowed is " + setting.range());
    } catch (IllegalArgumentException malformed) {
      problem(setting, Objects.requireNonNull(malformed.getMessage()));
    }
    return setting.defaultText().isEmpty()
        ? setting.min()
        : Values.parse(kind, setting.defaultText());
  }

  void problem(Setting setting, String what) {
    problems.add(
        setting.key()
            + " ("
            + text(setting)
            + ", from "
            + Objects.requireNonNull(values.get(setting.key())).source()
            + ") "
            + what
            + ".");
  }
}
