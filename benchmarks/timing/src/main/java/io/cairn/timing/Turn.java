package io.cairn.timing;

import io.cairn.rig.load.Timeline;
import java.io.IOException;
import java.util.List;

/**
 * One measurement of one side in {@link Turns}.
 *
 * @param answered the operations that succeeded
 * @param medianMicros their median latency
 */
public record Turn(
    long answered,
    long failed,
    long nanos,
    double medianMicros,
    ProcessorTime.Used nodes,
    ProcessorTime.Used client) {
  /** The processors that the compilers of warm processes use at most. */
  public static final double QUIET_COMPILERS = 0.05;

  /** A load that returns after its last answer. */
  public interface Load {
    Timeline run() throws IOException, InterruptedException;
  }

  /** Creates a turn whose operations have no latency of their own, such as the rows of a scan. */
  public Turn(
      long answered, long failed, long nanos, ProcessorTime.Used nodes, ProcessorTime.Used client) {
    this(answered, failed, nanos, Double.NaN, nodes, client);
  }

  /** Measures a load whose client is this process. */
  public static Turn measure(List<ProcessHandle> nodes, Load load)
      throws IOException, InterruptedException {
    ProcessorTime ofNodes = new ProcessorTime(nodes);
    ProcessorTime ofClient = new ProcessorTime(List.of(ProcessHandle.current()));
    Timeline result = load.run();
    ProcessorTime.Used client = ofClient.usedSince(); // first, because reading the nodes takes time
    return new Turn(
        result.answered(),
        result.failed(),
        result.nanos(),
        result.latencies().percentileNanos(50) / 1e3,
        ofNodes.usedSince(),
        client);
  }

  public double perSecond() {
    return answered * 1e9 / nanos;
  }

  /** Returns the CPU time of all nodes for one operation. */
  public double nodesMicros() {
    return nodes.workNanos() / 1e3 / answered;
  }

  /** Returns the CPU time of the client for one operation. */
  public double clientMicros() {
    return client.workNanos() / 1e3 / answered;
  }

  /** Returns how many processors the compilers used. */
  public double compilers() {
    return (double) (nodes.compilerNanos() + client.compilerNanos()) / nanos;
  }
}
