package io.cairn.replication.core;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;

/** Finds, copies, compares and damages the files of a test. */
public final class TestFolders {
  private TestFolders() {}

  /** Returns the folder and all that is below it, each folder before its entries, sorted. */
  public static List<Path> all(Path folder) throws IOException {
    try (Stream<Path> all = Files.walk(folder)) {
      return all.sorted().toList();
    }
  }

  /** Returns the files whose path below the folder, with forward slashes, matches the pattern. */
  public static List<Path> files(Path folder, String pattern) throws IOException {
    return all(folder).stream()
        .filter(Files::isRegularFile)
        .filter(file -> folder.relativize(file).toString().replace('\\', '/').matches(pattern))
        .toList();
  }

  /**
   * Copies a folder, which may be in a zip file, to a name that does not exist. Returns the copy.
   */
  public static Path copy(Path from, Path to) throws IOException {
    for (Path path : all(from)) {
      Files.copy(path, to.resolve(from.relativize(path).toString()));
    }
    return to;
  }

  /** Returns the checksum of each file, by its path below the folder. */
  public static SortedMap<Path, Long> checksums(Path folder) throws IOException {
    SortedMap<Path, Long> checksums = new TreeMap<>();
    for (Path file : files(folder, ".*")) {
      CRC32C crc = new CRC32C();
      try (InputStream in = new CheckedInputStream(Files.newInputStream(file), crc)) {
        in.transferTo(OutputStream.nullOutputStream());
      }
      checksums.put(folder.relativize(file), crc.getValue());
    }
    return checksums;
  }

  /** Flips the lowest bit of a byte in place. Doing it again mends the file. */
  public static void flipBit(Path file, long position) throws IOException {
    try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
      bytes.seek(position);
      int old = bytes.read();
      bytes.seek(position);
      bytes.write(old ^ 1);
    }
  }
}
