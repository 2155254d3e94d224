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
 * The list of all starts of a node on its data directory. Each start draws a random number, its
 * <i>incarnation</i>. The cluster remembers the newest start of each node, so it can recognise a
 * directory that was restored from an older copy: that start is missing from the list.
 *
 * <p>The list is kept in two files, {@code starts} and {@code starts.copy}, and a start counts if
 * either has it. They need no checksum: to make an old directory look current, damage would have to
 * produce the random number of a later start.
 *
 * @param current the incarnation of this process, which no other start has
 * @param earlier the incarnations of all starts before it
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
    // Earlier releases write no starts.copy. If a backup of such a directory was restored over this
    // one, the newer starts.copy is still there, and would hide that the data is old. So that file
    // is ignored if an earlier release wrote the directory's identity.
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
    // Release 0.1 numbered its starts 1, 2, 3 and so on, and saved only their count.
    FirstDirectory.incarnations(textOf(directory.resolve(FirstDirectory.START_COUNT)))
        .forEach(earlier::add);
    return new Incarnations(
        new SecureRandom().nextLong() >>> 1 | 1, Collections.unmodifiableSet(earlier));
  }

  /**
   * True if the last start was by an earlier release, which does not write {@code starts.copy}.
   * Either that release has written the directory's identity, or {@code starts} continues beyond
   * the copy. This release writes the copy first, so a crash cannot leave the copy shorter.
   */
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
