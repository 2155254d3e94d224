package io.cairn.reliability.ordinary;

import io.cairn.reliability.network.Moment;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** The harm that a day has seen. Findings that differ only in numbers print once. Any thread. */
final class Findings {
  private final Set<String> kinds = ConcurrentHashMap.newKeySet();

  void add(String finding) {
    if (kinds.add(finding.replaceAll("\\d+", ""))) {
      note("FAILED: " + finding);
    }
  }

  boolean isEmpty() {
    return kinds.isEmpty();
  }

  /** Prints a line with the time of day, by which it is found in the nodes' logs. */
  static void note(String line) {
    System.out.println("  " + Moment.now() + " " + line);
  }
}
