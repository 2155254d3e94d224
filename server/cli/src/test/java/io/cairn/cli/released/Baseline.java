package io.cairn.cli.released;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.TreeSet;

/**
 * A file with one kind of promise of the last release, such as its commands. A promise reads
 * "owner: item", and a line holds several items of one owner.
 */
record Baseline(Path file) {
  private static final int COLUMNS = 120;

  List<String> read() throws IOException {
    List<String> promises = new ArrayList<>();
    for (String line : Files.readAllLines(file)) {
      String owner = ownerOf(line);
      for (String item : line.substring(owner.length() + 2).split("; ", -1)) {
        promises.add(owner + ": " + item);
      }
    }
    return promises;
  }

  void write(Collection<String> promises) throws IOException {
    List<String> lines = new ArrayList<>();
    for (String promise : new TreeSet<>(promises)) {
      String owner = ownerOf(promise);
      String last = lines.isEmpty() ? "" : lines.getLast();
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
