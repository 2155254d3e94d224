package io.cairn.node.data;

import io.cairn.files.DurableFiles;
import io.cairn.node.legacy.FirstDirectory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Collections;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The process starts on a data directory, each with a random number (its incarnation). They
 * distinguish the directory from an older copy of itself, which lacks the later starts.
 *
 * <p>They are kept in two files, and a start counts if either has it. Damage cannot make an old
 * copy pass: it would have to produce the 63 random bits of a later start.
 *
 * @param current number of this process's start, which no other start has
 * @param earlier numbers of all starts before it
 */
record Incarnations(long current, Set<Long> earlier) {
  private static final Logger LOG = LoggerFactory.getLogger(Incarnations.class);
  private static final String FILE = "starts";
  private static final String COPY = "starts.copy";
  private static final Pattern LINE = Pattern.compile("[0-9a-f]{16}");

  /** Reads the earlier starts, and draws this one. Changes nothing. */
  static Incarnations next(Path directory) throws IOException {
    Set<Long> earlier = new LinkedHashSet<>();
    IOException unreadable = null;
    // An earlier release's directory may have been put back over this one, which leaves the copy.
    for (String name :
        IdentityFile.isOfEarlierRelease(directory) ? List.of(FILE) : List.of(FILE, COPY)) {
      try {
        LINE.matcher(textOf(directory.resolve(name)))
            .results()
            .forEach(line -> earlier.add(HexFormat.fromHexDigitsToLong(line.group())));
      } catch (IOException failed) {
        LOG.warn("{} cannot be read: {}", directory.resolve(name), failed.toString());
        unreadable = failed;
      }
    }
    if (unreadable != null && earlier.isEmpty()) {
      throw unreadable;
    }
    FirstDirectory.incarnations(textOf(directory.resolve(FirstDirectory.START_COUNT)))
        .forEach(earlier::add);
    return new Incarnations(
        new SecureRandom().nextLong() >>> 1 | 1, Collections.unmodifiableSet(earlier));
  }

  /** True if the last start was by a release that keeps no copy of the starts. */
  static boolean lastWasOfEarlierRelease(Path directory) {
    try {
      String copy = textOf(directory.resolve(COPY));
      String all = textOf(directory.resolve(FILE));
      return IdentityFile.isOfEarlierRelease(directory)
          || (copy.endsWith("\n") && all.length() > copy.length() && all.startsWith(copy));
    } catch (IOException unreadable) {
      return false;
    }
  }

  private static String textOf(Path file) throws IOException {
    return Files.notExists(file)
        ? ""
        : new String(DurableFiles.readSmall(file), StandardCharsets.ISO_8859_1);
  }

  /** Records this start. Call it before the process registers with its cluster. */
  void write(Path directory) throws IOException {
    String text =
        Stream.concat(earlier.stream(), Stream.of(current))
            .map(start -> HexFormat.of().toHexDigits(start.longValue()) + "\n")
            .collect(Collectors.joining());
    DurableFiles.write(directory.resolve(COPY), text);
    DurableFiles.write(directory.resolve(FILE), text);
  }
}
