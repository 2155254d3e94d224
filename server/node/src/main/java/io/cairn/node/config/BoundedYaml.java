package io.cairn.node.config;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.composer.Composer;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.events.Event;
import org.yaml.snakeyaml.events.NodeEvent;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.parser.ParserImpl;
import org.yaml.snakeyaml.reader.StreamReader;
import org.yaml.snakeyaml.resolver.Resolver;

/**
 * Parses YAML into nodes, within limits. They also hold with all aliases expanded, so the caller
 * may walk the whole result.
 */
public final class BoundedYaml {
  private static final int MAX_CHARACTERS = 4 << 20;

  private BoundedYaml() {}

  /** Bytes that are not text become U+FFFD, which is harmless in a comment. */
  public static String decode(byte[] bytes) {
    InputStream file = new ByteArrayInputStream(bytes);
    try {
      return TextFiles.reader(file, StandardCharsets.UTF_8, CodingErrorAction.REPLACE)
          .readAllAsString();
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
  }

  /**
   * Returns the documents of the text.
   *
   * @param maxValues the most names, scalars, lists and maps in all documents together
   * @throws YAMLException if the text is malformed, or exceeds a limit
   */
  public static List<Node> documents(String text, int maxValues) {
    LoaderOptions options = new LoaderOptions();
    ParserImpl counting =
        new ParserImpl(new StreamReader(text), options) {
          private int values;

          @Override
          public Event getEvent() {
            Event event = super.getEvent();
            if (event instanceof NodeEvent) {
              check(++values, maxValues, "values");
            }
            return event;
          }
        };
    Composer composer = new Composer(counting, new Resolver(), options);
    List<Node> documents = new ArrayList<>();
    while (composer.checkNode()) {
      documents.add(composer.getNode());
    }
    checkExpanded(documents, maxValues);
    return documents;
  }

  private static void checkExpanded(List<Node> documents, int maxValues) {
    Deque<Node> left = new ArrayDeque<>(documents);
    int visited = 0;
    int characters = 0;
    while (!left.isEmpty()) {
      check(visited++ + left.size(), maxValues, "values");
      Node node = left.pop();
      switch (node) {
        case ScalarNode scalar -> {
          characters += scalar.getValue().length();
          check(characters, MAX_CHARACTERS, "characters");
        }
        case SequenceNode list -> left.addAll(list.getValue());
        case MappingNode map ->
            map.getValue().forEach(it -> left.addAll(List.of(it.getKeyNode(), it.getValueNode())));
        default -> {}
      }
    }
  }

  private static void check(int count, int limit, String unit) {
    if (count > limit) {
      throw new YAMLException(
          "it has more than " + limit + " " + unit + ", counting those of its aliases");
    }
  }
}
