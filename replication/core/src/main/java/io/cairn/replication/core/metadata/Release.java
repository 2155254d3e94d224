package io.cairn.replication.core.metadata;

import io.cairn.replication.core.Invariant;
import java.util.regex.Pattern;

/**
 * The version of Cairn that a process runs, and the {@linkplain FeatureLevel feature levels} that
 * it knows.
 *
 * @param version the human-readable version, for example 1.2.0
 * @param oldestLevel the oldest level at which it works, at least 1
 * @param newestLevel the newest one, not less than the oldest
 */
public record Release(String version, int oldestLevel, int newestLevel) {
  /** The release of a node that registered before releases were recorded. */
  public static final Release UNKNOWN = new Release("", 1, 1);

  /** The oldest release whose nodes run side by side with this one's. */
  public static final String PREVIOUS = "0.7";

  /** Release 0.1 names no version. */
  private static final Pattern BEFORE_PREVIOUS = Pattern.compile("|0\\.[0-6]\\..*");

  public Release {
    Invariant.check(
        0 < oldestLevel && oldestLevel <= newestLevel,
        "a release knows levels from the oldest to the newest",
        oldestLevel,
        newestLevel);
  }

  /** True if a node that reports this version is older than {@link #PREVIOUS}. */
  public static boolean isBeforePrevious(String version) {
    return BEFORE_PREVIOUS.matcher(version).matches();
  }

  /**
   * True if this release supports the feature level. Always true for {@link FeatureLevel#NONE}, the
   * level of a cluster without nodes.
   */
  public boolean knows(int level) {
    return level == FeatureLevel.NONE || (oldestLevel <= level && level <= newestLevel);
  }

  /**
   * Returns why this release does not support a feature level, and what to do. The sentence has no
   * period.
   */
  public String misfit(int level) {
    return "the cluster is at feature level "
        + level
        + ", and "
        + name()
        + " knows "
        + levels()
        + (level > newestLevel
            ? ": start the newer version that the other nodes run"
            : ": upgrade to the version before this one first, and finish that upgrade with"
                + " cairn cluster upgrade finish");
  }

  /** For example "Cairn 1.2.0". */
  public String name() {
    return version.isEmpty() ? "this version of Cairn" : "Cairn " + version;
  }

  /** Describes the supported feature levels, for example "level 1" or "levels 1 to 2". */
  public String levels() {
    return oldestLevel == newestLevel
        ? "level " + oldestLevel
        : "levels " + oldestLevel + " to " + newestLevel;
  }
}
