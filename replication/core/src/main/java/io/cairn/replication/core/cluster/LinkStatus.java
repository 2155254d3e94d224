package io.cairn.replication.core.cluster;

import io.cairn.replication.core.link.LinkReport;
import io.cairn.replication.core.link.LinkReport.Stalls;
import io.cairn.replication.core.link.StallMeter;
import io.cairn.replication.core.metadata.StandAsidePolicy;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * The links of the cluster, as one node sees them.
 *
 * @param reports the recent report of each node that is heard, this one included
 * @param aside the running nodes that stand aside
 * @param closed the nodes that lead nothing because nobody reaches their client port
 * @param hearsController true if this node is the controller, or has heard it in the last seconds
 * @param reachesMajority true if this node reaches a majority of the members, counting itself
 * @param measuredNanos the time of the measurements, on the monotonic clock
 */
public record LinkStatus(
    Map<Integer, LinkReport> reports,
    Map<Integer, StandAsidePolicy.Reason> aside,
    Set<Integer> closed,
    boolean hearsController,
    boolean reachesMajority,
    long measuredNanos) {

  /** The status of a standalone node. */
  public static final LinkStatus ALONE =
      new LinkStatus(Map.of(), Map.of(), Set.of(), true, true, 0);

  /** The status of a node that has not measured its links yet. */
  public static final LinkStatus UNKNOWN =
      new LinkStatus(Map.of(), Map.of(), Set.of(), false, false, 0);

  /**
   * Returns the stalls of this node. Right after a pause, a caller may get here before the thread
   * that measures, and the age of the measurements then shows the pause.
   */
  public Stalls stalls(int self, long nowNanos) {
    LinkReport own = reports.get(self);
    if (own == null) {
      return Stalls.NONE;
    }
    long ageMillis = TimeUnit.NANOSECONDS.toMillis(nowNanos - measuredNanos);
    Stalls known = own.stalls();
    return ageMillis < StallMeter.PAUSE_MILLIS
        ? known
        : new Stalls(known.waitMicros(), ageMillis, Math.max(ageMillis, known.pauseMillis()));
  }

  /** Returns the nodes that this node does not reach, although others do. */
  public List<Integer> reachedOnlyByOthers(int self) {
    LinkReport own = reports.get(self);
    return own == null
        ? List.of()
        : own.links().stream()
            .filter(link -> link.state() == LinkReport.State.UNREACHABLE)
            .map(LinkReport.Link::peer)
            .filter(this::isReached)
            .toList();
  }

  private boolean isReached(int nodeId) {
    return reports.values().stream()
        .flatMap(report -> report.links().stream())
        .anyMatch(link -> link.peer() == nodeId && link.state() == LinkReport.State.UP);
  }
}
