package io.cairn.backup.legacy;

import io.cairn.files.DurableFiles;
import io.cairn.node.data.DataDirectory;
import io.cairn.node.data.DirectoryFormat;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.Stream;

/**
 * The directory that a migration fills. All work happens in its folder {@link
 * DirectoryFormat#UNFINISHED}, which is made first and deleted last. While that exists no node
 * starts here, and the next migration may delete everything.
 */
final class NewDirectory implements Closeable {
  private final Path path;
  private final Path unfinished;
  private final FileChannel lock;

  /** Creates and locks the directory. Empties it if an earlier migration has not finished. */
  NewDirectory(Path path) throws IOException {
    this.path = path;
    unfinished = path.resolve(DirectoryFormat.UNFINISHED);
    DurableFiles.createDirectory(path);
    checkUnused();
    DurableFiles.makePrivate(path);
    lock =
        DurableFiles.open(
            path.resolve(DataDirectory.LOCK), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    try {
      if (lock.tryLock() == null) {
        throw new IOException("Another process uses " + path);
      }
      checkUnused(); // the process that had the lock may have finished meanwhile
      DurableFiles.createDirectory(unfinished);
      deleteAllBut(unfinished, path);
      deleteAllBut(unfinished, unfinished);
    } catch (IOException | RuntimeException failed) {
      lock.close();
      throw failed;
    }
  }

  private void checkUnused() throws IOException {
    if (Files.notExists(unfinished) && !entries(path).isEmpty()) {
      throw new IOException(
          path + " is not empty: it has a finished migration or other data. Choose another one");
    }
  }

  /** The folder in which the data directory is built. */
  Path result() {
    return unfinished.resolve("result");
  }

  /** Returns a path that does not exist. Deletes what its last user has left there. */
  Path scratch() throws IOException {
    Path scratch = unfinished.resolve("scratch");
    if (Files.exists(scratch)) {
      DurableFiles.delete(scratch);
    }
    return scratch;
  }

  /** Makes {@link #result} the content of the directory, durably. */
  void finish() throws IOException {
    for (Path entry : entries(result())) {
      DurableFiles.moveWithoutFsync(entry, path.resolve(entry.toFile().getName()));
    }
    DurableFiles.fsyncDirectory(result());
    DurableFiles.fsyncDirectory(path);
    DurableFiles.delete(unfinished);
    DurableFiles.fsyncDirectory(path);
  }

  private static void deleteAllBut(Path kept, Path folder) throws IOException {
    for (Path entry : entries(folder)) {
      if (!entry.equals(kept)) {
        DurableFiles.delete(entry);
      }
    }
  }

  private static List<Path> entries(Path folder) throws IOException {
    try (Stream<Path> all = Files.list(folder)) {
      return all.filter(entry -> !DataDirectory.HARMLESS.contains(entry.toFile().getName()))
          .toList();
    }
  }

  @Override
  public void close() throws IOException {
    lock.close();
  }
}
