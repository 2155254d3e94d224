package io.cairn.benchmarks.ycsb;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/** One run of YCSB: it writes the records, or runs a workload on them. */
public enum Phase {
  LOAD("a"),
  /**
   * Deletes the records first, because those added by workload D would slow down the scans of
   * workload E.
   */
  RELOAD("e"),
  A("a"),
  B("b"),
  C("c"),
  D("d"),
  E("e"),
  F("f");

  /** The order that YCSB advises. D and E add records, so they come last, and E gets fresh ones. */
  private static final List<Phase> ALL = List.of(LOAD, A, B, C, F, D, RELOAD, E);

  private final String workload;

  Phase(String workload) {
    this.workload = workload;
  }

  /** Returns the phases named by a command-line argument; empty if the name is unknown. */
  public static List<Phase> parse(String word) {
    return word.equals("all")
        ? ALL
        : Arrays.stream(values()).filter(phase -> phase.label().equals(word)).toList();
  }

  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** True if this phase writes the records on which the workload phases run. */
  public boolean loads() {
    return this == LOAD || this == RELOAD;
  }

  String propertiesFile() {
    return "workload-" + workload + ".properties";
  }
}
