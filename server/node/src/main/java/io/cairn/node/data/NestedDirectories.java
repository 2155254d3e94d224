package io.cairn.node.data;

import java.nio.file.Path;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices a data directory above or below the configured one. A path that is wrong by one level
 * would otherwise look like a store that has lost its keys.
 */
final class NestedDirectories {
  private static final Logger LOG = LoggerFactory.getLogger(NestedDirectories.class);

  private NestedDirectories() {}

  /** Warns at every start, because nobody may have read the log of the first. */
  static void warnIfInsideAnother(Path directory) {
    for (Path outer = directory.getParent(); outer != null; outer = outer.getParent()) {
      if (IdentityFile.exists(outer)) {
        LOG.warn(
            "The data directory {} is inside another data directory, {}. This node does not have"
                + " the keys of that one. If you expect them, start it with --data-dir {}",
            directory,
            outer,
            outer);
        return;
      }
    }
  }

  /** Returns the advice for a directory that has these entries and is no data directory. */
  static String advice(Path directory, List<String> entries) {
    return entries.stream()
        .map(directory::resolve)
        .filter(IdentityFile::exists)
        .findFirst()
        .map(inner -> "it contains one, so you may mean --data-dir " + inner)
        .orElse("choose another --data-dir.");
  }
}
