package io.cairn.compare;

import io.cairn.compare.client.Measured;
import org.jspecify.annotations.Nullable;

/**
 * One measurement.
 *
 * @param section id of its section
 * @param contender label of its contender
 * @param cpuSeconds CPU time of all servers and the client, until the servers were at rest
 * @param costs null unless the data is large
 */
public record Sample(
    String section,
    String contender,
    Work work,
    int round,
    Measured measured,
    double cpuSeconds,
    @Nullable Costs costs) {

  /**
   * The cost of a turn on large data. Times and traffic are sums over all nodes.
   *
   * @param debtSeconds the time for which the nodes were still busy after the last answer
   * @param memoryBytes of the node that uses most
   */
  public record Costs(
      double debtSeconds,
      double nodesCpuSeconds,
      long writtenBytes,
      long readBytes,
      long diskBytes,
      long memoryBytes) {}
}
