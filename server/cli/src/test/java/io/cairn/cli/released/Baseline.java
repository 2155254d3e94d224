package io.cairn.cli.released;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * One kind of promise of all releases, such as their commands. A promise reads "owner: item".
 *
 * <p>Each release has a folder, with a file for each kind. The file has only the promises that no
 * other release has recorded, and a line holds several items of one owner.
 *
 * @param releases the folder with the folders of the releases
 */
record Baseline(Path releases, String fileName) {
  private static final int COLUMNS = 120;

  /** Returns each promise with the release that has recorded it. */
  SortedMap<String, String> read() throws IOException {
    SortedMap<String, String> promises = new TreeMap<>();
    try (Stream<Path> folders = Files.list(releases)) {
      for (Path folder : folders.filter(each -> Files.exists(each.resolve(fileName))).toList()) {
        for (String line : Files.readAllLines(folder.resolve(fileName))) {
          String owner = ownerOf(line);
          for (String item : line.substring(owner.length() + 2).split("; ", -1)) {
            promises.put(owner + ": " + item, folder.getFileName().toString());
          }
        }
      }
    }
    return promises;
  }

  void write(String release, Collection<String> promises) throws IOException {
    Path file = Files.createDirectories(releases.resolve(release)).resolve(fileName);
    Files.deleteIfExists(file);
    TreeSet<String> added = new TreeSet<>(promises);
    added.removeAll(read().keySet());
    List<String> lines = new ArrayList<>();
    for (String promise : added) {
      String owner = ownerOf(promise);
      String last = lines.isEmpty() ? "" : lines.get(lines.size() - 1);
      String longer = last + ";" + promise.substring(owner.length() + 1);
      if (last.startsWith(owner + ": ") && longer.length() <= COLUMNS) {
        lines.set(lines.size() - 1, longer);
      } else {
        lines.add(promise);
      }
    }
    Files.write(file, lines);
  }

  static String ownerOf(String promise) {
    return promise.substring(0, promise.indexOf(": "));
  }
}
