package io.cairn.replication.metadata;

import io.cairn.files.DurableFiles;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Properties;
import java.util.stream.Stream;

/**
 * The term and the vote of a member, which it must not forget. Ratis replaces their file with a new
 * one. If the disk is full, the new one is empty.
 */
final class Promises {
  private Promises() {}

  private static Path group(RatisOptions options) {
    return options
        .directory()
        .resolve(RatisSettings.group(options).getGroupId().getUuid().toString());
  }

  /** True if the file exists but contains no term. */
  static boolean areLost(RatisOptions options) throws IOException {
    Path file = group(options).resolve("current").resolve("raft-meta");
    if (Files.notExists(file)) {
      return false;
    }
    Properties properties = new Properties();
    properties.load(new StringReader(Files.readString(file)));
    return properties.getProperty("term") == null;
  }

  /**
   * Hands the data of one Raft group to another, if the first has any. Ratis keeps a group's id
   * only as the name of its folder.
   */
  static void move(RatisOptions from, RatisOptions to) throws IOException {
    if (!from.cluster().equals(to.cluster()) && Files.exists(group(from))) {
      DurableFiles.moveUnforced(group(from), group(to));
      DurableFiles.forceDirectory(to.directory());
    }
  }

  static void discard(RatisOptions options) throws IOException {
    Path group = group(options);
    if (!Files.exists(group)) {
      return;
    }
    List<Path> all;
    try (Stream<Path> found = Files.walk(group)) {
      all = found.sorted(Comparator.reverseOrder()).toList();
    }
    for (Path path : all) {
      DurableFiles.delete(path);
    }
  }
}
