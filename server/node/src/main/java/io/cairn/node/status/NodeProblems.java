package io.cairn.node.status;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The current problems of a node, one sentence for each cause.
 *
 * @param own those that hinder this node, the gravest first
 * @param unreachable those that say that another node cannot be reached, each with that node
 * @param risks those that hinder nothing yet
 */
public record NodeProblems(List<String> own, Map<String, Integer> unreachable, List<String> risks) {

  public List<String> all() {
    return Stream.<Collection<String>>of(own, unreachable.keySet(), risks)
        .flatMap(Collection::stream)
        .toList();
  }
}
