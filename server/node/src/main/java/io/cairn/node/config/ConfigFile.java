package io.cairn.node.config;

import io.cairn.node.config.Setting.Kind;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.constructor.SafeConstructor;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;

/**
 * Reads a node's YAML configuration file into a map from setting keys to texts. Keys may be nested
 * or written with dots. The class walks YAML's syntax tree instead of loading typed values, because
 * YAML would turn the cluster name {@code no} into false and the split key {@code 010} into 8.
 */
final class ConfigFile {

  private static final int MAX_BYTES = 1 << 20;
  private static final int MAX_VALUES = 10_000;

  /** Longer than any setting's name, and than any number or date. */
  private static final int MAX_WORD_CHARS = 200;

  /** The settings that may be written as a YAML list, whose items are then joined with commas. */
  private static final List<Setting> LISTS = List.of(Settings.CLUSTER_MEMBERS, Settings.SPLIT_KEYS);

  private final Path file;
  private final List<String> problems;
  private final Map<String, String> texts = new HashMap<>();

  /** Each scalar as YAML's typing rules read it, by key; see {@link #formerTextOrNull}. */
  private final Map<String, String> yamlValues = new HashMap<>();

  /** The line that sets each key, for reporting a key that is set twice. */
  private final Map<String, Integer> lines = new HashMap<>();

  /** Reads the file, and adds what is wrong to the list. */
  ConfigFile(Path file, List<String> problems) {
    this.file = file;
    this.problems = problems;
    String text = "";
    try (InputStream in = Files.newInputStream(file)) {
      byte[] bytes = in.readNBytes(MAX_BYTES + 1);
      if (bytes.length > MAX_BYTES) {
        problems.add("The configuration file " + file + " is larger than the limit of 1 MiB.");
        return;
      }
      text = BoundedYaml.decode(bytes);
      for (Node document : BoundedYaml.documents(text, MAX_VALUES)) {
        add("", document);
      }
    } catch (NoSuchFileException absent) {
      problems.add("The configuration file " + file + " does not exist.");
    } catch (IOException unreadable) {
      problems.add(
          "The configuration file " + file + " cannot be read: " + unreadable.getMessage());
    } catch (YAMLException malformed) {
      String why = String.valueOf(malformed.getMessage()).replace("in 'string', ", "in ");
      if (text.contains("\u00a0")) {
        why += " The file has no-break spaces, as web pages do; replace them by plain ones.";
      }
      problems.add(
          "The configuration file "
              + file
              + " is not valid YAML: "
              + why.replaceAll("\\s+", " ").trim());
    }
  }

  private void add(String key, Node node) {
    if (key.length() > MAX_WORD_CHARS) {
      problem(node, "a name is longer than " + MAX_WORD_CHARS + " characters");
    } else if (node.getTag().equals(Tag.NULL)) {
      if (settingOrNull(key) != null) {
        checkOnce(key, node);
      }
    } else if (node instanceof MappingNode mapping) {
      addAll(key, mapping);
    } else if (key.isEmpty()) {
      problem(node, "expected `name: value`, with a space after the colon");
    } else if (node instanceof ScalarNode scalar) {
      yamlValues.put(key, yamlValue(scalar));
      put(key, isText(key) ? scalar.getValue() : yamlValue(scalar), node);
    } else if (node instanceof SequenceNode list
        && LISTS.stream().anyMatch(s -> s.key().equals(key))) {
      put(key, joined(key, list), node);
    } else if (settingOrNull(key) == null) {
      put(key, "", node); // reported as unknown
    } else {
      problem(node, key + " takes one value; quote a value that begins with [");
    }
  }

  private void addAll(String prefix, MappingNode mapping) {
    for (NodeTuple entry : mapping.getValue()) {
      if (!(entry.getKeyNode() instanceof ScalarNode name)) {
        problem(entry.getKeyNode(), "expected the name of a setting");
      } else if (name.getTag().equals(Tag.MERGE)) {
        add(prefix, entry.getValueNode());
      } else {
        add((prefix.isEmpty() ? "" : prefix + ".") + name.getValue(), entry.getValueNode());
      }
    }
  }

  private String joined(String key, SequenceNode list) {
    List<String> items = new ArrayList<>();
    for (Node item : list.getValue()) {
      if (item instanceof ScalarNode scalar && !scalar.getValue().contains(",")) {
        items.add(scalar.getValue());
      } else {
        problem(item, "each item of " + key + " must be one value without a comma");
      }
    }
    return String.join(",", items);
  }

  private void put(String key, String text, Node node) {
    if (text.indexOf('\uFFFD') >= 0) {
      problem(node, key + " is not UTF-8; save the file as UTF-8");
    }
    checkOnce(key, node);
    texts.put(key, text);
  }

  private void checkOnce(String key, Node node) {
    Integer earlier = lines.put(key, line(node));
    if (earlier != null) {
      problem(node, key + " is also set in line " + earlier + "; remove one of the two");
    }
  }

  /** Returns what YAML makes of a value without quotes: true for yes, 1000 for 1_000. */
  private String yamlValue(ScalarNode scalar) {
    if (!List.of(Tag.BOOL, Tag.INT, Tag.FLOAT, Tag.TIMESTAMP).contains(scalar.getTag())
        || scalar.getValue().length() > MAX_WORD_CHARS
        || scalar.getValue().contains("*")) { // an alias behind a tag would escape the limits
      return scalar.getValue();
    }
    try {
      Object value = new Yaml(new SafeConstructor(new LoaderOptions())).load(scalar.getValue());
      return String.valueOf(value);
    } catch (YAMLException | NumberFormatException noValue) {
      return scalar.getValue();
    }
  }

  private static boolean isText(String key) {
    Setting setting = settingOrNull(key);
    return setting != null && (setting.kind() == Kind.TEXT || setting.kind() == Kind.PATH);
  }

  private static @Nullable Setting settingOrNull(String key) {
    return Settings.ALL.stream().filter(s -> s.key().equals(key)).findFirst().orElse(null);
  }

  private void problem(Node node, String what) {
    problems.add(file + ", line " + line(node) + ": " + what + ".");
  }

  private static int line(Node node) {
    return node.getStartMark().getLine() + 1;
  }

  /** Returns the value of each name in the file. */
  Map<String, String> texts() {
    return texts;
  }

  /** Returns the value as releases up to 0.2 read it, if that differs from its text. */
  @Nullable String formerTextOrNull(Setting setting) {
    String former = yamlValues.get(setting.key());
    return former == null || former.equals(texts.get(setting.key())) ? null : former;
  }
}
