package io.cairn.node.config;

import io.cairn.replication.core.metadata.FeatureLevel;
import io.cairn.replication.core.metadata.Release;

/** The version of this program, from its jar's manifest, and the feature levels that it knows. */
public final class CairnVersion {
  /** Stays 1 for good, so that the data of every release opens. See decision 12. */
  private static final int OLDEST_LEVEL = 1;

  /** A release that changes a format, a message or a rule of the metadata adds a level. */
  private static final int NEWEST_LEVEL = FeatureLevel.CLUSTER_ID;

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
