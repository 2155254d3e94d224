package io.cairn.reliability;

/** A fault in a cluster under load. */
interface Nemesis {

  /** Causes the fault, reports it to the {@link Stage}, and repairs it. */
  void strike(Stage stage) throws Exception;

  /** True if all nodes must be in sync first, or the fault would leave too few replicas. */
  default boolean needsAll() {
    return false;
  }
}
