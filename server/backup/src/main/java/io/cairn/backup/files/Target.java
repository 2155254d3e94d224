package io.cairn.backup.files;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The directory or bucket that holds backups. A file's name is {@code RUN/FILE}. Files appear
 * whole, and never change.
 */
public interface Target extends Closeable {

  /**
   * @param address a directory, or {@code s3://bucket/prefix}
   */
  static Target open(String address, Map<String, String> environment) throws IOException {
    if (address.startsWith("s3://")) {
      return BucketTarget.open(address, environment);
    }
    if (address.isEmpty() || address.contains("://")) {
      throw new BadAddressException(
          "'" + address + "' is neither a directory nor s3://BUCKET/PREFIX.");
    }
    return new DirectoryTarget(Path.of(address));
  }

  /**
   * Stores a file durably.
   *
   * @throws java.nio.file.FileAlreadyExistsException if another file has this name
   */
  void create(String name, byte[] content) throws IOException;

  /**
   * @throws java.nio.file.NoSuchFileException if there is no such file
   */
  byte[] read(String name) throws IOException;

  /** Reads a piece of a file. Returns fewer bytes if the file ends before. */
  default byte[] read(String name, int position, int length) throws IOException {
    return piece(read(name), position, length);
  }

  /** Returns as much of a piece as the file has. */
  static byte[] piece(byte[] file, int position, int length) {
    return Arrays.copyOfRange(
        file, Math.min(position, file.length), Math.min(position + length, file.length));
  }

  /** Returns the size of each file by its name. May leave out files that are in no run. */
  Map<String, Long> list() throws IOException;

  /** Returns the names of the runs. A run whose files are gone may be among them. */
  default Set<String> runs() throws IOException {
    return list().keySet().stream()
        .map(file -> file.split("/", 2)[0])
        .filter(Run::isName)
        .collect(Collectors.toSet());
  }

  /**
   * Returns the sizes of the first files of a run whose names sort after a name.
   *
   * @param after empty to begin with the run's first file
   */
  NavigableMap<String, Long> list(String run, String after, int limit) throws IOException;

  /** Deletes a file, if it exists. */
  void delete(String name) throws IOException;

  /** Returns the place of a file for messages; that of the target itself for an empty name. */
  String place(String name);

  @Override
  default void close() {}
}
