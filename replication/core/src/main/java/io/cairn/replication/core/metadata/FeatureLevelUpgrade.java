package io.cairn.replication.core.metadata;

import io.cairn.replication.core.Invariant;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Decides when the {@linkplain FeatureLevel feature level} rises automatically: a while after the
 * last node of an upgrade has joined. Until then an operator can go back to the older version.
 *
 * <p>Every node runs the countdown, but only the controller proposes. A node restarts the countdown
 * when it starts, so a restart of the controller can only lengthen the wait. After an upgrade that
 * skipped releases, the further levels follow the first without another wait.
 */
public final class FeatureLevelUpgrade {
  /** Returned by {@link #remainingTicks()} if the feature level will not rise automatically. */
  public static final long NEVER = -1;

  private final long patienceTicks;
  private final long againTicks;
  private ClusterMetadata metadata = ClusterMetadata.empty();
  private long remaining;

  /**
   * @param patienceTicks how long to wait after the last node has joined with another release
   * @param againTicks how long to wait for the effect of a proposal before repeating it
   */
  public FeatureLevelUpgrade(long patienceTicks, long againTicks) {
    Invariant.check(0 < againTicks && againTicks <= patienceTicks, "limits in ticks", againTicks);
    this.patienceTicks = patienceTicks;
    this.againTicks = againTicks;
    remaining = patienceTicks;
  }

  public void onMetadata(ClusterMetadata newer) {
    if (!releases(newer).equals(releases(metadata))) {
      remaining = patienceTicks;
    }
    metadata = newer;
  }

  private static Map<Integer, Release> releases(ClusterMetadata metadata) {
    Map<Integer, Release> releases = new TreeMap<>();
    metadata.nodes().forEach((nodeId, node) -> releases.put(nodeId, node.release()));
    return releases;
  }

  /** Returns the number of ticks until the level rises automatically, or {@link #NEVER}. */
  public long remainingTicks() {
    return FeatureLevel.canRise(metadata)
            && metadata.settings().get(ClusterSetting.UPGRADE_HOLD) == 0
        ? remaining
        : NEVER;
  }

  /** Time has passed. Returns the change that the controller should propose now, or null. */
  public FeatureLevel.@Nullable Raise tick(int elapsedTicks) {
    if (remainingTicks() == NEVER) {
      remaining = patienceTicks;
      return null;
    }
    remaining -= elapsedTicks;
    if (remaining > 0) {
      return null;
    }
    remaining = againTicks;
    return new FeatureLevel.Raise(metadata.level() + 1, false);
  }
}
