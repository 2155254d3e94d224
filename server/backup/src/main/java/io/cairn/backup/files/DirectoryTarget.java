package io.cairn.backup.files;

import io.cairn.files.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/**
 * Stores backup files in a local directory, with one folder for each run. A file gets its name only
 * after it is complete and fsynced. Only their owner may read the files, because they hold all
 * data.
 */
public final class DirectoryTarget implements Target {

  /**
   * The largest single write. The JDK copies each write to a native buffer of the same size, and
   * keeps that buffer.
   */
  private static final int WRITE_BYTES = 256 << 10;

  private final Path directory;

  public DirectoryTarget(Path directory) throws IOException {
    if (Files.exists(directory) && !Files.isDirectory(directory)) {
      throw new IOException(directory + " is a file, not a directory of backups");
    }
    this.directory = directory;
  }

  @Override
  public void create(String name, byte[] content) throws IOException {
    Path file = directory.resolve(name).toAbsolutePath();
    Path folder = file.resolveSibling("");
    try {
      if (!Files.isDirectory(folder)) {
        DurableFiles.createDirectory(folder);
        giveToOwner(folder);
      }
      Path temporary = Files.createTempFile(folder, "", Run.UNFINISHED); // with mode 0600
      try {
        write(temporary, content);
        giveToOwner(temporary);
        publish(temporary, file);
      } finally {
        Files.deleteIfExists(temporary);
      }
      DurableFiles.fsyncDirectory(folder);
    } catch (FileAlreadyExistsException | AccessDeniedException named) {
      throw named;
    } catch (IOException failed) {
      deleteIfEmpty(folder);
      String reason = failed instanceof FileSystemException e ? e.getReason() : failed.getMessage();
      throw new IOException(
          place(name) + " cannot be written: " + (reason == null ? failed : reason), failed);
    }
  }

  /**
   * Gives a file to the directory's owner, who must still be able to read and delete everything
   * after a backup by root.
   */
  private void giveToOwner(Path path) {
    PosixFileAttributeView view =
        Files.getFileAttributeView(path, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS);
    if (view == null) {
      return;
    }
    try {
      PosixFileAttributes wanted = Files.readAttributes(directory, PosixFileAttributes.class);
      if (!view.getOwner().equals(wanted.owner())) {
        view.setOwner(wanted.owner());
        view.setGroup(wanted.group());
      }
    } catch (IOException notRoot) {
      // Only root may give files away.
    }
  }

  private static void write(Path file, byte[] content) throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      for (int at = 0; at < content.length; ) {
        at +=
            channel.write(ByteBuffer.wrap(content, at, Math.min(WRITE_BYTES, content.length - at)));
      }
      channel.force(true);
    }
  }

  /**
   * Gives the temporary file its final name. Uses a hard link, which fails atomically if the name
   * is taken, or a move on file systems without links.
   */
  private static void publish(Path temporary, Path file) throws IOException {
    try {
      Files.createLink(file, temporary);
    } catch (FileAlreadyExistsException taken) {
      throw taken;
    } catch (FileSystemException | UnsupportedOperationException noLinks) {
      Files.move(temporary, file);
    }
  }

  @Override
  public byte[] read(String name) throws IOException {
    try {
      return Files.readAllBytes(directory.resolve(name));
    } catch (FileSystemException notOpened) {
      throw notOpened;
    } catch (IOException badSector) {
      throw new BadFileException(place(name), "cannot be read: " + badSector.getMessage());
    }
  }

  @Override
  public byte[] read(String name, int position, int length) throws IOException {
    try (FileChannel file = FileChannel.open(directory.resolve(name))) {
      ByteBuffer piece = ByteBuffer.allocate(length);
      while (piece.hasRemaining()) {
        if (file.read(piece, (long) position + piece.position()) < 0) {
          return Arrays.copyOf(piece.array(), piece.position());
        }
      }
      return piece.array();
    } catch (FileSystemException notOpened) {
      throw notOpened;
    } catch (IOException badSector) {
      throw new BadFileException(place(name), "cannot be read: " + badSector.getMessage());
    }
  }

  @Override
  public Map<String, Long> list() throws IOException {
    Map<String, Long> sizes = new HashMap<>();
    for (String run : runs()) {
      sizes.putAll(list(run, "", Integer.MAX_VALUE));
    }
    return sizes;
  }

  @Override
  public Set<String> runs() throws IOException {
    Set<String> runs = new HashSet<>();
    if (Files.notExists(directory)) {
      return runs;
    }
    try (DirectoryStream<Path> folders = Files.newDirectoryStream(directory)) {
      for (Path folder : folders) {
        String name = folder.toFile().getName();
        if (Run.isName(name) && Files.isDirectory(folder)) {
          runs.add(name);
        }
      }
    }
    return runs;
  }

  @Override
  public NavigableMap<String, Long> list(String run, String after, int limit) throws IOException {
    NavigableMap<String, Path> paths = new TreeMap<>();
    NavigableMap<String, Long> sizes = new TreeMap<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory.resolve(run))) {
      files.forEach(file -> paths.put(run + "/" + file.getFileName(), file));
    } catch (NoSuchFileException deletedMeanwhile) {
      // Another process has deleted the run because of its age.
    } catch (AccessDeniedException ofAnotherUser) {
      // Backups continue. Every run has a first part, and whoever reads it reports the denial.
      sizes.put(Run.partName(run, 1), 0L);
    }
    paths.tailMap(after, false).entrySet().stream()
        .filter(file -> Files.isRegularFile(file.getValue()))
        .limit(limit)
        .forEach(file -> sizes.put(file.getKey(), file.getValue().toFile().length()));
    return sizes;
  }

  @Override
  public void delete(String name) throws IOException {
    Path file = directory.resolve(name);
    Files.deleteIfExists(file);
    deleteIfEmpty(file.resolveSibling(""));
  }

  private static void deleteIfEmpty(Path folder) {
    try {
      Files.deleteIfExists(folder);
    } catch (IOException inUse) {
      // A run's folder goes with its last file.
    }
  }

  @Override
  public String place(String name) {
    return directory.resolve(name).toString();
  }
}
