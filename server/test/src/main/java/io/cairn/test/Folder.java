package io.cairn.test;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Deletes folders of nodes. */
final class Folder {

  private Folder() {}

  /** Deletes a folder with all that is in it. Ignores what somebody else deletes meanwhile. */
  static void delete(Path folder) {
    List<Path> all;
    try (Stream<Path> found = Files.walk(folder)) {
      all = found.sorted(Comparator.reverseOrder()).toList();
    } catch (IOException | UncheckedIOException gone) {
      return;
    }
    for (Path each : all) {
      try {
        Files.deleteIfExists(each);
      } catch (IOException notEmpty) {
        // a node has written something new, and deletes the folder itself when it ends
      }
    }
  }
}
