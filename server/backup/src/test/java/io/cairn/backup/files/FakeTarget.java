package io.cairn.backup.files;

import java.io.IOException;
import java.util.NavigableMap;
import java.util.TreeMap;

/** A target that finds the files of a run in the list of all its files. */
public interface FakeTarget extends Target {
  @Override
  default NavigableMap<String, Long> list(String run, String after, int limit) throws IOException {
    NavigableMap<String, Long> sizes = new TreeMap<>();
    new TreeMap<>(list())
        .tailMap(after, false).entrySet().stream()
            .filter(file -> file.getKey().startsWith(run + "/"))
            .limit(limit)
            .forEach(file -> sizes.put(file.getKey(), file.getValue()));
    return sizes;
  }
}
