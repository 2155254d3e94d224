package io.cairn.node.access;

import io.cairn.api.Printable;
import io.cairn.node.config.BoundedYaml;
import io.cairn.node.config.ConfigException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.DumperOptions.ScalarStyle;
import org.yaml.snakeyaml.error.Mark;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;

/**
 * Strict reading of a YAML file as maps, lists and strings, for {@link AccessFile}. It works on the
 * parser's node tree instead of converted values, because conversion would turn the prefix {@code
 * 010} into the number 8. For malformed input, every method throws a {@link ConfigException} that
 * names the line.
 */
final class YamlText {
  private static final Pattern NAME = Pattern.compile("[\\p{L}\\p{N}_][\\p{L}\\p{M}\\p{N}_.@/-]*");

  /** Typographic quotes and no-break spaces at the edge of a value come from word processors. */
  private static final Pattern PASTED =
      Pattern.compile("^[\u2018-\u201f\u00a0]|[\u2018-\u201f\u00a0]$");

  private static final List<ScalarStyle> QUOTED =
      List.of(ScalarStyle.SINGLE_QUOTED, ScalarStyle.DOUBLE_QUOTED);

  private static final int MAX_VALUES = 200_000;

  private final Path path;
  private final Node root;
  private final int codePoints;

  YamlText(Path path, byte[] bytes) {
    this.path = path;
    String text = BoundedYaml.decode(bytes);
    codePoints = text.codePointCount(0, text.length());
    List<Node> documents;
    try {
      documents = BoundedYaml.documents(text, MAX_VALUES);
    } catch (MarkedYAMLException malformed) { // its whole message would quote the line
      throw problem(malformed.getProblemMark(), "not valid YAML, " + malformed.getProblem());
    } catch (YAMLException refused) {
      throw new ConfigException(List.of(path + " cannot be read as YAML: " + refused.getMessage()));
    } catch (IllegalArgumentException malformed) {
      throw new ConfigException(List.of(path + " is not YAML in UTF-8"));
    }
    if (documents.isEmpty()) {
      throw new ConfigException(List.of(path + " is empty"));
    }
    if (documents.size() > 1) {
      throw problem(documents.get(1), "expected one YAML document, but a second begins here");
    }
    root = documents.getFirst();
  }

  Node root() {
    return root;
  }

  /** Returns the entries of a map that may have only these names. */
  Map<String, Node> fields(Node node, String... names) {
    Map<String, Node> fields = entries(node);
    fields.forEach((name, value) -> {
      if (!List.of(names).contains(name)) {
        throw problem(value, "only these names may stand here: " + String.join(", ", names));
      }
    });
    return fields;
  }

  Map<String, Node> entries(@Nullable Node node) {
    Map<String, Node> entries = new LinkedHashMap<>();
    if (node == null || node.getTag().equals(Tag.NULL)) {
      return entries;
    }
    if (!(node instanceof MappingNode map)) {
      throw problem(node, "expected `name: value`, with a plain space after the colon");
    }
    for (NodeTuple entry : map.getValue()) {
      Node key = entry.getKeyNode();
      String name = text(key).getValue();
      if (!NAME.matcher(name).matches()) {
        throw problem(
            key, "a name has letters, digits and _ . @ / -, and a colon and a space after it");
      }
      if (entries.put(name, entry.getValueNode()) != null) {
        throw problem(key, name + " stands here twice");
      }
    }
    return entries;
  }

  /** Returns the items of a list. A single item needs no brackets. */
  List<ScalarNode> list(@Nullable Node node) {
    if (node == null || (node instanceof ScalarNode one && isAbsent(one))) {
      return List.of();
    }
    if (node instanceof SequenceNode list) {
      return list.getValue().stream().map(this::text).toList();
    }
    return List.of(text(node));
  }

  private ScalarNode text(Node node) {
    if (!(node instanceof ScalarNode text) || isAbsent(text)) {
      throw problem(node, "expected text; put it in quotes if it has a colon or is empty");
    }
    String value = text.getValue();
    if (value.indexOf('\uFFFD') >= 0) {
      throw problem(node, "the text is not UTF-8; save the file as UTF-8");
    }
    if (text.isPlain() && (PASTED.matcher(value).find() || value.matches(".*[,;\\s].*"))) {
      throw problem(
          node, "write a list as [a, b], and text with spaces or punctuation in plain quotes");
    }
    if (!text.getTag().getValue().startsWith(Tag.PREFIX)) {
      throw problem(node, "text that begins with ! needs quotes");
    }
    return text;
  }

  /** True if the file ends with this text, and neither a quote nor a line break closes it. */
  boolean mayBeCutShort(ScalarNode node) {
    return node.getEndMark().getIndex() == codePoints
        && !isQuoted(node)
        && node.getEndMark().getColumn() > 0;
  }

  static boolean isQuoted(ScalarNode node) {
    return QUOTED.contains(node.getScalarStyle());
  }

  /** An empty value without quotes must not become the prefix of every key. */
  private static boolean isAbsent(ScalarNode node) {
    return node.getTag().equals(Tag.NULL) || (node.getValue().isEmpty() && !isQuoted(node));
  }

  ConfigException problem(Node node, String what) {
    return problem(node.getStartMark(), what);
  }

  private ConfigException problem(@Nullable Mark mark, String what) {
    String line = mark == null ? "" : ", line " + (mark.getLine() + 1);
    return new ConfigException(List.of(path + line + ": " + Printable.line(what)));
  }
}
