package io.cairn.node.config;

import io.cairn.replication.core.metadata.FeatureLevel;
import io.cairn.replication.core.metadata.Release;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Properties;

/** The version and commit of this build, and the feature levels that it knows. */
public final class CairnVersion {
  /** Stays 1 for good, so that the data of every release opens. See decision 12. */
  private static final int OLDEST_LEVEL = 1;

  private static final Release RELEASE = read();

  private CairnVersion() {}

  /** For example "0.5.0+1a2b3c4d", or "0.5.0" if the build had no git history. */
  public static String version() {
    return RELEASE.version();
  }

  /** Returns the release that this process runs. */
  public static Release release() {
    return RELEASE;
  }

  /** Reads the release. Upgrade tests override its levels, for example with -Dcairn.levels=1-2. */
  private static Release read() {
    String[] levels =
        System.getProperty("cairn.levels", OLDEST_LEVEL + "-" + FeatureLevel.NEWEST).split("-", 2);
    return new Release(
        text(build()), Integer.parseInt(levels[0]), Integer.parseInt(levels[levels.length - 1]));
  }

  /** Appends the commit as the build metadata of a semantic version, so the text is one word. */
  static String text(Properties build) {
    String commit = build.getProperty("commit", "");
    return build.getProperty("version", "development")
        + (commit.matches("[0-9a-f]+") ? "+" + commit : "");
  }

  /** Not the manifest, because in a program's shaded jar that has the program's version. */
  private static Properties build() {
    Properties build = new Properties();
    try (InputStream file = CairnVersion.class.getResourceAsStream("version.properties")) {
      if (file != null) {
        build.load(file);
      }
      return build;
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }
}
