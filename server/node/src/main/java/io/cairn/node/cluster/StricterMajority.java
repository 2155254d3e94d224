package io.cairn.node.cluster;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a running node without users must stop, because most members have become stricter.
 * An access file can be added without closing the cluster, so it counts at once. A client CA is
 * added node by node, so the rolling restart gets time to reach this node too. Not thread-safe.
 */
final class StricterMajority {
  static final Duration TIME_TO_RESTART = Duration.ofHours(1);

  private @Nullable Long sinceNanos;

  /**
   * Takes the result of a poll, in which some members may not have answered.
   *
   * @param open the members that are no stricter than this node
   * @param stricter the members that keep out callers whom this node serves
   * @param withUsers those of them that do so with an access file
   */
  boolean mustStop(int members, int open, int stricter, int withUsers, long nowNanos) {
    if (2 * open > members) {
      sinceNanos = null;
    }
    if (members == 0 || 2 * stricter <= members) {
      return false;
    }
    if (sinceNanos == null) {
      sinceNanos = nowNanos;
    }
    return 2 * withUsers > members || nowNanos - sinceNanos >= TIME_TO_RESTART.toNanos();
  }
}
