package io.cairn.node.shard;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Decides what to answer when a leader refuses puts because its disk is full. The controller soon
 * chooses another leader, which takes a few heartbeats, so callers should try again. After {@link
 * #TIMEOUT_NANOS}, probably no other replica can lead, and callers are told that the disk is full.
 */
final class DiskFullHandover {
  static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** The time of the first refusal in this epoch and since the log's free space last changed. */
  private record Refusals(long epoch, long spaceSinceNanos, long sinceNanos) {}

  private volatile @Nullable Refusals refusals;

  /**
   * True if another leader is expected soon. Called for each refused put. Any thread may call it.
   * If two do so at once, either may count as the first.
   */
  boolean isAwaited(long epoch, long spaceSinceNanos, long nowNanos) {
    Refusals known = refusals;
    if (known == null || known.epoch() != epoch || known.spaceSinceNanos() != spaceSinceNanos) {
      known = new Refusals(epoch, spaceSinceNanos, nowNanos);
      refusals = known;
    }
    return nowNanos - known.sinceNanos() < TIMEOUT_NANOS;
  }
}
