package io.cairn.replication.simulator;

/** A bug that a developer could make, and the check that must find it. */
public interface PlantedBug {
  String name();

  /** Returns the beginning of the failure message with which the check must report the bug. */
  String expected();

  /**
   * Returns the number of seeds within which the check must find the bug, counted from the seed
   * that found it last.
   */
  int seeds();

  Parts parts();

  /** Runs a seed with the bug. */
  default void run(int seed) {
    new Simulation(seed, parts(), Transcript.none()).run();
  }
}
