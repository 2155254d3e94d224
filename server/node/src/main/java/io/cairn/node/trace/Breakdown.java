package io.cairn.node.trace;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import io.cairn.replication.core.metadata.NodeMetadata;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Divides the time of one slow call among its causes. Each wait of the call <i>claims</i> the
 * interval that it lasted. A call often waits for several things at once, so each moment goes to
 * the cause that claims it first, and the parts add up to the whole. For example, if an fsync
 * claims the milliseconds 0 to 30 and then a follower claims 0 to 50, the follower's part is 20 ms.
 *
 * <p>The methods take times of {@link System#nanoTime}. Internally, a time is an <i>offset</i>: the
 * nanoseconds since the call arrived.
 */
public final class Breakdown {
  public static final int NO_PEER = NodeMetadata.NONE;

  /** A stage, and the other node that it has waited for. */
  public record Cause(Stage stage, int peer) {
    @Override
    public String toString() {
      return stage.label() + (peer == NO_PEER ? "" : " (node " + peer + ")");
    }
  }

  public record Part(Cause cause, long nanos) {}

  private final long arrivedNanos;
  private final long totalNanos;
  private final Map<Cause, Long> claimed = new LinkedHashMap<>();

  /** The offsets that no cause has claimed yet. */
  private final RangeSet<Long> unclaimed = TreeRangeSet.create();

  /** The offset at which the call's last wait ended. Stalls do not count as waits. */
  private long waitedUntil;

  Breakdown(long arrivedNanos, long nowNanos) {
    this.arrivedNanos = arrivedNanos;
    totalNanos = nowNanos - arrivedNanos;
    unclaimed.add(Range.closedOpen(0L, totalNanos));
  }

  /**
   * Gives a cause all time between the start and the end of a wait that is still unclaimed. A time
   * of 0 stands for an event that has not happened yet, and counts as the end of the call.
   */
  public void claim(Stage stage, int peer, long fromNanos, long toNanos) {
    waitedUntil = Math.max(waitedUntil, offset(toNanos));
    take(stage, peer, offset(fromNanos), offset(toNanos));
  }

  /**
   * Claims the part of a stall that lies between two times. A <i>stall</i> is an interval that
   * delayed many calls, such as a pause of the JVM, and is recorded only once for all of them.
   */
  void claim(Stage stage, Stalls.Stall stall, long fromNanos, long toNanos) {
    take(
        stage,
        stall.peer(),
        Math.max(offset(fromNanos), offset(stall.fromNanos())),
        Math.min(offset(toNanos), offset(stall.toNanos())));
  }

  /**
   * Assigns the time that no cause has claimed. Before the end of its last wait, the call was
   * queued, which counts as {@link Stage#ADMISSION}. After that it was being answered, which counts
   * as {@link Stage#REPLY}.
   *
   * @param hasWaited false if the call has recorded no wait; its time then counts as {@link
   *     Stage#OTHER}
   */
  void claimRest(boolean hasWaited) {
    take(Stage.ADMISSION, NO_PEER, 0, waitedUntil);
    take(hasWaited ? Stage.REPLY : Stage.OTHER, NO_PEER, waitedUntil, totalNanos);
  }

  private long offset(long nanos) {
    return nanos == 0 ? totalNanos : Math.min(totalNanos, Math.max(0, nanos - arrivedNanos));
  }

  private void take(Stage stage, int peer, long from, long to) {
    if (from < to) {
      Range<Long> wanted = Range.closedOpen(from, to);
      for (Range<Long> free : unclaimed.subRangeSet(wanted).asRanges()) {
        long nanos = free.upperEndpoint() - free.lowerEndpoint();
        claimed.merge(new Cause(stage, peer), nanos, Long::sum);
      }
      unclaimed.remove(wanted);
    }
  }

  /** Returns the parts, the longest first. */
  public List<Part> parts() {
    return claimed.entrySet().stream()
        .map(each -> new Part(each.getKey(), each.getValue()))
        .sorted(Comparator.comparingLong(Part::nanos).reversed())
        .toList();
  }
}
