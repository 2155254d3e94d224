package io.cairn.node.config;

import io.cairn.files.CheckedText;
import io.cairn.node.config.LoadedConfig.Value;
import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Loads the configuration. Precedence, highest first: flags, environment, file, defaults. */
public final class NodeConfigLoader {
  private static final String FLAG = "flag";
  private static final String ENVIRONMENT = "environment";
  private static final String DEFAULT = "default";

  /**
   * Environment variables meant for the command-line tool and its launcher. The node ignores them.
   */
  private static final Set<String> FOREIGN_VARIABLES =
      Set.of(
          "CAIRN_ENDPOINTS",
          "CAIRN_CLIENT_INSECURE",
          "CAIRN_CLIENT_ONLY_ENDPOINTS",
          "CAIRN_CLIENT_TLS_CA",
          "CAIRN_CLIENT_TLS_CERTIFICATE",
          "CAIRN_CLIENT_TLS_KEY",
          "CAIRN_CLIENT_TOKEN_FILE",
          "CAIRN_CONFIG",
          "CAIRN_HOME",
          "CAIRN_HEAP",
          "CAIRN_JAVA_OPTS",
          "CAIRN_CDS",
          "CAIRN_LOG",
          "CAIRN_DEBUG");

  /** Replaces the default of data-dir. Unlike CAIRN_DATA_DIR, it does not override the file. */
  private static final String DEFAULT_DATA_DIR = "CAIRN_DEFAULT_DATA_DIR";

  /** The variables that Kubernetes sets for each Service, such as one named cairn-cluster. */
  private static final Pattern SERVICE_VARIABLE =
      Pattern.compile(
          ".*_(SERVICE_HOST|SERVICE_PORT(_\\w{1,15})?|PORT_\\d+_(TCP|UDP|SCTP)(_PROTO|_PORT|_ADDR)?)=.*"
              + "|.*_PORT=(tcp|udp|sctp)://.*");

  private NodeConfigLoader() {}

  /**
   * @param flags setting keys to values, as given on the command line or by a program
   * @param environment the process's environment variables; those that are not Cairn's are ignored
   * @param file the configuration file; if null, the variable CAIRN_CONFIG may name one
   * @throws ConfigException that lists all problems
   */
  public static LoadedConfig load(
      Map<String, String> flags, Map<String, String> environment, @Nullable Path file) {
    return load(Map.of(), flags, environment, file);
  }

  /**
   * @param defaults setting keys to the values that take the place of the usual defaults
   */
  public static LoadedConfig load(
      Map<String, String> defaults,
      Map<String, String> flags,
      Map<String, String> environment,
      @Nullable Path file) {
    List<String> problems = new ArrayList<>();
    List<String> warnings = new ArrayList<>();
    Map<String, Value> values = new LinkedHashMap<>();
    Settings.ALL.forEach(s -> values.put(s.key(), new Value(s, s.defaultText(), DEFAULT)));
    override(values, defaults, DEFAULT);
    String defaultDataDir = environment.getOrDefault(DEFAULT_DATA_DIR, "");
    if (!defaultDataDir.isEmpty()) {
      override(values, Map.of(Settings.DATA_DIR.key(), defaultDataDir), DEFAULT);
    }
    String named = environment.getOrDefault("CAIRN_CONFIG", "");
    Path yaml = file == null && !named.isEmpty() ? Path.of(named) : file;
    ConfigFile content = yaml == null ? null : new ConfigFile(yaml, problems);
    if (content != null) {
      checkKeys(content.texts().keySet(), " in " + yaml, problems);
      override(values, content.texts(), String.valueOf(yaml));
    }
    override(values, fromEnvironment(environment, problems, warnings), ENVIRONMENT);
    checkKeys(flags.keySet(), "", problems);
    override(values, flags, FLAG);
    if (content != null && yaml != null) {
      keepFormerName(values, content, warnings);
      Value used = value(values, Settings.DATA_DIR);
      String inFile = content.texts().getOrDefault(used.setting().key(), used.value());
      if (used.source().equals(ENVIRONMENT) && !inFile.equals(used.value())) {
        warnings.add(
            "CAIRN_DATA_DIR (%s) overrides data-dir (%s) of the configuration file."
                .formatted(used.value(), inFile));
      }
      checkNoDataElsewhere(
          used, List.of(defaultDataDir, inFile, besideFile(yaml, inFile)), problems);
    }
    NodeConfig config = new ConfigReader(values, problems).read();
    return new LoadedConfig(config, List.copyOf(values.values()), List.copyOf(warnings));
  }

  private static void override(
      Map<String, Value> values, Map<String, String> texts, String source) {
    values.replaceAll((key, old) -> {
      String text = texts.get(key);
      return text == null ? old : new Value(old.setting(), text, source);
    });
  }

  private static Value value(Map<String, Value> values, Setting setting) {
    return Objects.requireNonNull(values.get(setting.key()));
  }

  /**
   * Keeps the cluster name that an earlier release read from the file. Those releases applied
   * YAML's typing rules, so a cluster that was founded with {@code cluster.name: no} is called
   * "false", and its data directories must still open.
   */
  private static void keepFormerName(
      Map<String, Value> values, ConfigFile content, List<String> warnings) {
    Value name = value(values, Settings.CLUSTER_NAME);
    String former = content.formerTextOrNull(Settings.CLUSTER_NAME);
    if (former != null
        && name.value().equals(content.texts().get(name.setting().key()))
        && identityIn(value(values, Settings.DATA_DIR).value())
            .contains("cluster-name=" + former)) {
      override(values, Map.of(name.setting().key(), former), name.source());
      warnings.add(
          ("An earlier release read cluster.name %s as \"%s\", and the cluster keeps that name:"
                  + " write it in the file of each node, also of new ones.")
              .formatted(name.value(), former));
    }
  }

  /**
   * Refuses a new data directory if another one that the operator may have meant has data. The node
   * would look as if it had lost everything. A directory that is given as a flag is always
   * accepted.
   */
  private static void checkNoDataElsewhere(Value used, List<String> others, List<String> problems) {
    if (used.source().equals(FLAG) || !identityIn(used.value()).isEmpty()) {
      return;
    }
    others.stream()
        .filter(other -> !other.isEmpty() && !identityIn(other).isEmpty())
        .findFirst()
        .ifPresent(other ->
            problems.add(
                ("data-dir (%s, from %s) is new, but %s has the data of a node: set data-dir to"
                        + " that absolute path. To start empty, move that directory away, or give"
                        + " the new one with --data-dir.")
                    .formatted(used.value(), used.source(), other)));
  }

  /** Resolves a relative path against the directory of the configuration file. */
  private static String besideFile(Path yaml, String path) {
    try {
      return yaml.toAbsolutePath().resolveSibling(path.trim()).toString();
    } catch (InvalidPathException reportedElsewhere) {
      return "";
    }
  }

  /** Returns the lines of a data directory's identity; none if it cannot be read. */
  private static List<String> identityIn(String dataDirectory) {
    try {
      return CheckedText.read(Path.of(dataDirectory.trim(), "node.properties")).lines().toList();
    } catch (IOException | InvalidPathException absent) {
      return List.of();
    }
  }

  private static Map<String, String> fromEnvironment(
      Map<String, String> environment, List<String> problems, List<String> warnings) {
    Map<String, String> keys = new HashMap<>();
    for (Setting setting : Settings.ALL) {
      keys.put(setting.environmentName(), setting.key());
    }
    Map<String, String> found = new HashMap<>();
    for (String name : new TreeSet<>(environment.keySet())) {
      String key = keys.get(name);
      if (key != null) {
        found.put(key, environment.getOrDefault(name, ""));
      } else if (name.startsWith("CAIRN_")
          && !name.equals(DEFAULT_DATA_DIR)
          && !FOREIGN_VARIABLES.contains(name)
          && !SERVICE_VARIABLE.matcher(name + "=" + environment.get(name)).matches()) {
        String nearest = NearestName.of(name, keys.keySet());
        if (nearest != null) {
          problems.add("Unknown environment variable " + name + "; did you mean " + nearest + "?");
        } else {
          warnings.add("The environment variable " + name + " is not one of Cairn's and ignored.");
        }
      }
    }
    return found;
  }

  private static void checkKeys(Set<String> keys, String where, List<String> problems) {
    List<String> known = Settings.ALL.stream().map(Setting::key).toList();
    for (String key : new TreeSet<>(keys)) {
      if (!known.contains(key)) {
        String nearest = NearestName.of(key, known);
        problems.add(
            "Unknown setting "
                + key
                + where
                + (nearest == null
                    ? "; docs/reference/configuration.md lists all settings."
                    : "; did you mean " + nearest + "?"));
      }
    }
  }
}
