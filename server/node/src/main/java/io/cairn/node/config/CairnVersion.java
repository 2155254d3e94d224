package io.cairn.node.config;

import io.cairn.replication.core.metadata.Release;

/** The version of this program, from its jar's manifest, and the feature levels that it knows. */
public final class CairnVersion {
  /**
   * The oldest and newest level differ by at most one, and overlap with the next release's, so that
   * two successive releases can work side by side. A release that changes a format, a message or a
   * rule of the metadata keeps the newest level of the release before it as its oldest, and adds
   * the next one. See docs/decisions/0012-feature-level.md.
   */
  private static final int OLDEST_LEVEL = 1;

  private static final int NEWEST_LEVEL = 1;

  private static final Release RELEASE = read();

  private CairnVersion() {}

  public static String version() {
    return RELEASE.version();
  }

  /** Returns the release that this process runs. */
  public static Release release() {
    return RELEASE;
  }

  /** Reads the release. Upgrade tests override its levels, for example with -Dcairn.levels=1-2. */
  private static Release read() {
    String version = CairnVersion.class.getPackage().getImplementationVersion();
    String[] levels =
        System.getProperty("cairn.levels", OLDEST_LEVEL + "-" + NEWEST_LEVEL).split("-", 2);
    return new Release(
        version == null ? "development" : version,
        Integer.parseInt(levels[0]),
        Integer.parseInt(levels[levels.length - 1]));
  }
}
