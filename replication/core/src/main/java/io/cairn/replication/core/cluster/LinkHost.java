package io.cairn.replication.core.cluster;

import io.cairn.replication.core.link.LinkMeter;
import io.cairn.replication.core.link.LinkReport;
import io.cairn.replication.core.metadata.ProcessId;
import java.util.List;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/** The connections to the other nodes, each with its {@link LinkMeter}. No method blocks. */
public interface LinkHost {

  /** Advances the time of the meters, and replaces dead connections. */
  void tick(int ticks);

  /**
   * Sends a probe to each node.
   *
   * @param report travels with the probes, unless it is null
   */
  void probe(@Nullable LinkReport report, boolean withMarkers);

  /** Probes the links that {@linkplain LinkMeter#hasLosses have losses}. */
  void probeLossyLinks();

  /** Returns {@link LinkMeter#report} of each link, in the order of the node ids. */
  List<LinkReport.Link> measurements(int timeoutTicks, IntPredicate reachesMetadata);

  /** Returns the bytes that were sent to other nodes since the last call. */
  long takeSentBytes();

  /** Returns the longest time that a probe has waited for an event loop since the last call. */
  long takeLoopWaitNanos();

  /** Begins to connect to these client ports. Returns false if the last check has not ended. */
  boolean maybeCheckClientPorts(List<String> addresses, long timeoutMillis);

  /** True if the last check could not connect to this address. */
  boolean isClientPortClosed(String address);

  /** True if another process of this node has answered last. */
  boolean isReplaced(ProcessId process);
}
