package io.cairn.replication.core.metadata;

import io.cairn.replication.core.metadata.IsrChange.AlterIsr;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Assesses a node's own disk by how long the node waits for it. The disk is <b>sick</b> once it has
 * been slow for seconds, or repeatedly. It counts as healthy again after a probation period, which
 * grows with each relapse. {@link SlowDiskDetector} decides on the consequences.
 *
 * <p>Time passes only with ticks. A process that is paused or starved ticks less, and so does not
 * blame its disk. One thread ticks; any thread may ask.
 */
public final class DiskHealth {
  /** The disk is slow while an fsync or a read takes this long. */
  public static final long SLOW_MILLIS = 200;

  /** The usual time for which a disk must be slow to be sick. */
  public static final long SICK_AFTER_MILLIS = 3_000;

  private static final long MEAN_OVER_MILLIS = 2_000;
  private static final long FIRST_PROBATION_MILLIS = 5_000;
  private static final long LAST_PROBATION_MILLIS = 90_000;

  /** A disk that falls sick again within this time gets a longer probation. */
  private static final long RELAPSE_MILLIS = 60_000;

  /**
   * A follower's lag is excused up to this many times the disk's wait. A new epoch may cost leader
   * and follower this many fsyncs, one after the other.
   */
  private static final int EXCUSED_WAITS = 16;

  /**
   * The state of a disk, as heartbeats carry it.
   *
   * @param delayMillis the mean wait of the last seconds
   */
  public record Report(boolean sick, long delayMillis) {
    public static final Report WELL = new Report(false, 0);
  }

  private final long tickMillis;
  private final long sickAfterMillis;

  /** Grows with the time while the disk is slow, and otherwise falls half as fast. */
  private long slowMillis;

  private long probationMillis = FIRST_PROBATION_MILLIS;

  /** How long {@link #slowMillis} has stayed within half its limit: the probation served so far. */
  private volatile long calmMillis;

  /** The time since the disk was last sick. */
  private long wellMillis = RELAPSE_MILLIS;

  /** The current wait for the disk. It grows by at most one tick per tick. */
  private volatile long waitMillis;

  /** The moving average of {@link #waitMillis}. */
  private volatile long delayMillis;

  private volatile boolean sick;

  public DiskHealth(long tickMillis, long sickAfterMillis) {
    this.tickMillis = tickMillis;
    this.sickAfterMillis = sickAfterMillis;
  }

  /**
   * Lets one tick pass.
   *
   * @param measuredMillis the age of the oldest fsync or read under way, or the duration of the
   *     last one if that is more
   */
  public void tick(long measuredMillis) {
    long wait = Math.min(measuredMillis, waitMillis + tickMillis);
    long before = delayMillis;
    waitMillis = wait;
    delayMillis = before + Math.floorDiv((wait - before) * tickMillis, MEAN_OVER_MILLIS);
    slowMillis =
        wait >= SLOW_MILLIS
            ? Math.min(sickAfterMillis, slowMillis + tickMillis)
            : Math.max(0, slowMillis - tickMillis / 2);
    long calm = 2 * slowMillis > sickAfterMillis ? 0 : calmMillis + tickMillis;
    calmMillis = calm;
    if (sick) {
      sick = calm < probationMillis;
    } else if (slowMillis == sickAfterMillis) {
      probationMillis =
          wellMillis < RELAPSE_MILLIS
              ? Math.min(LAST_PROBATION_MILLIS, 3 * probationMillis)
              : FIRST_PROBATION_MILLIS;
      wellMillis = 0;
      sick = true;
    } else {
      wellMillis += tickMillis;
    }
  }

  /**
   * Lets several ticks pass, of which only the last has a measurement.
   *
   * @return the ticks until the next one is needed. A quick disk cannot become slow any sooner.
   */
  public int tick(long measuredMillis, int ticks) {
    long lasting = Math.min(waitMillis, measuredMillis);
    for (int ago = ticks - 1; ago >= 0; ago--) {
      tick(Math.max(lasting, measuredMillis - ago * tickMillis));
    }
    return measuredMillis < tickMillis && slowMillis == 0 && !sick
        ? (int) (SLOW_MILLIS / tickMillis)
        : 1;
  }

  public Report report() {
    return new Report(sick, delayMillis);
  }

  /** True if the disk still counts as sick, but has been quick for some seconds. */
  public boolean isOnProbation() {
    return sick && calmMillis > 0;
  }

  /** Returns how long the node has to wait for the disk now. */
  public long waitMillis() {
    return waitMillis;
  }

  /**
   * Amends a proposal of a leader on this disk, so that it keeps the followers whose lag the disk
   * explains. Otherwise a leader that cannot write or read its log would drop all who could replace
   * it.
   *
   * @param lagMillis by node id, for the followers that are connected
   * @return null if nothing remains to be changed
   */
  public @Nullable AlterIsr excuseOrNull(
      AlterIsr change, ClusterMetadata metadata, Map<Integer, Long> lagMillis) {
    long wait = waitMillis;
    ShardMetadata shard = metadata.shards().get(change.shard());
    if (wait < SLOW_MILLIS || shard == null) {
      return change;
    }
    return change.keepingOrNull(
        shard,
        member ->
            metadata.isElectable(member)
                && lagMillis.getOrDefault(member.nodeId(), Long.MAX_VALUE) <= EXCUSED_WAITS * wait);
  }
}
