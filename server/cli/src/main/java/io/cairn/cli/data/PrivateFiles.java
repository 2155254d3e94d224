package io.cairn.cli.data;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;
import static java.nio.file.attribute.PosixFilePermission.OWNER_READ;
import static java.nio.file.attribute.PosixFilePermission.OWNER_WRITE;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.EnumSet;
import java.util.Set;

/** Creates files that no other user can open at any time, whatever the umask. */
final class PrivateFiles {

  private PrivateFiles() {}

  /**
   * Creates a file that the caller will rename to {@code target}. It has no permission that an
   * existing target lacks. A leftover of the same name is deleted, because others may have it open.
   */
  static FileChannel createSuccessor(Path file, Path target) throws IOException {
    Files.deleteIfExists(file);
    if (!file.getFileSystem().supportedFileAttributeViews().contains("posix")) {
      return FileChannel.open(file, CREATE_NEW, WRITE);
    }
    Set<PosixFilePermission> mode = EnumSet.of(OWNER_READ, OWNER_WRITE);
    if (Files.exists(target)) {
      mode.retainAll(Files.getPosixFilePermissions(target));
    }
    return FileChannel.open(
        file, Set.of(CREATE_NEW, WRITE), PosixFilePermissions.asFileAttribute(mode));
  }
}
