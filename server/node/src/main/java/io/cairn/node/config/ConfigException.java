package io.cairn.node.config;

import java.util.ArrayList;
import java.util.List;

/** Thrown for an unusable configuration. Lists its problems. */
public final class ConfigException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private static final int MAX_PROBLEMS = 50;

  // An array because an exception must be serializable, which a List need not be.
  private final String[] problems;

  public ConfigException(List<String> problems) {
    List<String> shown = new ArrayList<>(problems.stream().limit(MAX_PROBLEMS).toList());
    if (problems.size() > MAX_PROBLEMS) {
      shown.add("There are " + (problems.size() - MAX_PROBLEMS) + " more problems.");
    }
    shown.replaceAll(ConfigException::abridged);
    super(String.join("\n", shown));
    this.problems = shown.toArray(new String[0]);
  }

  /** A problem may quote a huge value in its middle. */
  private static String abridged(String problem) {
    return problem.length() <= 1_000
        ? problem
        : problem.substring(0, 500) + "..." + problem.substring(problem.length() - 400);
  }

  /** The problems, one sentence each. */
  public List<String> problems() {
    return List.of(problems);
  }
}
