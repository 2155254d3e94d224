package io.cairn.replication.core.metadata;

import io.cairn.replication.core.Timeouts;
import io.cairn.replication.core.metadata.DiskHealth.Report;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Finds the nodes whose {@linkplain DiskHealth disks} are much slower than the others'. A node
 * {@linkplain StandAsidePolicy stands aside} if its disk is sick, and most nodes have a much faster
 * one. If most disks are slow, moving leaders would gain nothing.
 *
 * <p>The comparison needs no metadata, because a controller with a sick disk cannot change that.
 * Not thread-safe.
 */
public final class SlowDiskDetector {
  private static final int TIMES_SLOWER_TO_LEAVE = 4;
  private static final int TIMES_SLOWER_TO_STAY_AWAY = 2;

  private record Heard(Report report, long atTick) {}

  private final Map<Integer, Heard> heard = new TreeMap<>();
  private final Set<Integer> aside = new TreeSet<>();
  private long now;

  public void onReport(int nodeId, Report report) {
    heard.put(nodeId, new Heard(report, now));
    long delay = report.delayMillis();
    if (!report.sick()
        || most(nodeId, other -> other.sick() && isAsSlow(other.delayMillis(), delay))) {
      aside.remove(nodeId);
    } else if (2 * delay >= DiskHealth.SLOW_MILLIS
        && most(nodeId, other -> TIMES_SLOWER_TO_LEAVE * other.delayMillis() <= delay)) {
      aside.add(nodeId);
    }
  }

  private static boolean isAsSlow(long otherMillis, long ownMillis) {
    return TIMES_SLOWER_TO_STAY_AWAY * otherMillis >= Math.max(ownMillis, DiskHealth.SLOW_MILLIS);
  }

  /** True if the other nodes whose disks pass the test are a majority of all that report. */
  private boolean most(int nodeId, Predicate<Report> test) {
    long passing =
        heard.entrySet().stream()
            .filter(other -> other.getKey() != nodeId && test.test(other.getValue().report))
            .count();
    return 2 * passing > heard.size();
  }

  /** One tick has passed. Call it on every node, not only on the controller. */
  public void tick() {
    now++;
    heard.values().removeIf(one -> now - one.atTick > Timeouts.DISK_REPORT_EXPIRY_TICKS);
  }

  boolean isAtFault(int nodeId) {
    return aside.contains(nodeId);
  }
}
