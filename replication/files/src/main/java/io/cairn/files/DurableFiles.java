package io.cairn.files;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * Opens, creates, renames and deletes the files of a node. No other class does, so the rules for
 * surviving a power cut are in one place. A change is durable only where the method says so.
 */
public final class DurableFiles {
  /** The pauses between attempts double up to this one, so they add up to about a second. */
  private static final long LONGEST_PAUSE_MILLIS = 512;

  private static final int MAX_SMALL_BYTES = 16 << 20;

  /** Only tests replace it. */
  static volatile FileCalls system = new FileCalls();

  private interface Change<T> {
    T run() throws IOException;
  }

  private DurableFiles() {}

  /**
   * True on Windows. There a file that is open or mapped may keep itself and its folders from being
   * renamed, replaced or deleted. A mapped file cannot be truncated, and no directory can be
   * fsynced.
   */
  public static boolean hasWindowsRules() {
    return system.hasWindowsRules();
  }

  public static FileChannel open(Path file, OpenOption... options) throws IOException {
    return system.open(file, options);
  }

  /** Replaces a file atomically. When this returns, the file is on disk. */
  public static void write(Path file, String text) throws IOException {
    write(file, ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8)));
  }

  /** Replaces a file atomically. When this returns, the file is on disk. */
  public static void write(Path file, ByteBuffer bytes) throws IOException {
    writeWithoutDirectoryFsync(file, bytes);
    fsyncDirectory(parentOf(file));
  }

  /** Replaces a file atomically, or leaves it as it was and throws. Fsync its directory next. */
  public static void writeWithoutDirectoryFsync(Path file, ByteBuffer bytes) throws IOException {
    Path temporary = file.resolveSibling(file.getFileName() + ".tmp");
    try (FileChannel channel = open(temporary, CREATE, TRUNCATE_EXISTING, WRITE)) {
      try {
        makePrivate(temporary);
      } catch (IOException fixedModes) {
        // Some file systems give all files the mode of their mount, which the node checks at its
        // start.
      }
      while (bytes.hasRemaining()) {
        channel.write(bytes);
      }
      channel.force(true);
    }
    moveWithoutFsync(temporary, file);
  }

  /** Creates a directory and its missing parents. When this returns, they are on disk. */
  public static void createDirectory(Path directory) throws IOException {
    if (Files.isDirectory(directory)) {
      return;
    }
    createDirectory(parentOf(directory));
    createDirectoryWithoutFsync(directory);
    fsyncDirectory(parentOf(directory));
  }

  /** Creates a directory and its missing parents, which only this user may enter. */
  public static void createDirectoryWithoutFsync(Path directory) throws IOException {
    if (directory.getFileSystem().supportedFileAttributeViews().contains("posix")) {
      Files.createDirectories(
          directory,
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    } else {
      Files.createDirectories(directory);
    }
  }

  /** Creates a directory that must not exist. */
  public static void createNewDirectory(Path directory) throws IOException {
    Files.createDirectory(directory);
  }

  /**
   * Takes all permissions on a file or directory away from its group and from other users. Does
   * nothing on a file system without POSIX permissions.
   *
   * @throws IOException if there are such permissions, and this user may not change them
   */
  public static void makePrivate(Path path) throws IOException {
    PosixFileAttributeView view = Files.getFileAttributeView(path, PosixFileAttributeView.class);
    if (view != null) {
      Set<PosixFilePermission> permissions = new HashSet<>(view.readAttributes().permissions());
      if (permissions.retainAll(PosixFilePermissions.fromString("rwx------"))) {
        view.setPermissions(permissions);
      }
    }
  }

  /**
   * Reads a whole file of bookkeeping, such as a manifest.
   *
   * @throws IOException also if it is larger than any that Cairn writes
   */
  public static byte[] readSmall(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      byte[] bytes = in.readNBytes(MAX_SMALL_BYTES + 1);
      if (bytes.length > MAX_SMALL_BYTES) {
        throw new CheckedText.DamagedException(file, "it is larger than the limit of 16 MiB");
      }
      return bytes;
    }
  }

  /** Renames a file or a directory atomically. When this returns, the new name is on disk. */
  public static void move(Path from, Path to) throws IOException {
    moveWithoutFsync(from, to);
    fsyncDirectory(parentOf(to));
  }

  /** Renames a file or a directory atomically. */
  public static void moveWithoutFsync(Path from, Path to) throws IOException {
    retryWhileInUse(() -> system.move(from, to));
  }

  /** On Windows a reader, such as a virus scanner, blocks changes to a file for a moment. */
  private static <T> T retryWhileInUse(Change<T> change) throws IOException {
    for (long pauseMillis = 1; ; pauseMillis *= 2) {
      try {
        return change.run();
      } catch (FileSystemException refused) {
        if (!hasWindowsRules()
            || refused instanceof NoSuchFileException
            || pauseMillis > LONGEST_PAUSE_MILLIS) {
          throw refused;
        }
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(pauseMillis));
      }
    }
  }

  /** Shortens a file to at most this length. */
  public static void truncate(Path file, long bytes) throws IOException {
    system.truncate(file, bytes);
  }

  /** Gives a file a second name. */
  public static void link(Path link, Path existing) throws IOException {
    Files.createLink(link, existing);
  }

  /** Copies a file to a name that does not exist. */
  public static void copy(Path from, Path to) throws IOException {
    Files.copy(from, to);
  }

  /**
   * Deletes a file, or a directory with all that is in it. Follows no symbolic link.
   *
   * @return false if it did not exist
   */
  public static boolean delete(Path path) throws IOException {
    try {
      if (Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) {
        for (Path entry : list(path)) {
          delete(entry);
        }
      }
      return retryWhileInUse(() -> system.delete(path));
    } catch (NoSuchFileException deletedMeanwhile) {
      return false;
    }
  }

  /** Returns the entries of a directory, ordered by name. */
  public static List<Path> list(Path directory) throws IOException {
    try (Stream<Path> entries = Files.list(directory)) {
      return entries.sorted().toList();
    } catch (UncheckedIOException failed) {
      throw failed.getCause();
    }
  }

  /** Fsyncs a file that is not open. */
  public static void fsync(Path file) throws IOException {
    try (FileChannel channel = open(file, WRITE)) {
      channel.force(true);
    }
  }

  /**
   * Fsyncs the entries of a directory, such as a file that was created or renamed. Does nothing on
   * Windows, where Java cannot open a directory.
   */
  public static void fsyncDirectory(Path directory) throws IOException {
    if (hasWindowsRules()) {
      return;
    }
    try (FileChannel channel = open(directory, READ)) {
      channel.force(true);
    }
  }

  private static Path parentOf(Path path) {
    return path.toAbsolutePath().resolveSibling("");
  }
}
