package io.cairn.replication.metadata;

import io.cairn.files.DurableFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;

/**
 * The directory of a member. Ratis keeps a group's id only as the name of its folder.
 *
 * <pre>
 *   GROUP/current   the log; raft-meta with term and vote; raft-meta.conf with the members
 *   GROUP/sm        the snapshots
 *   set-aside       the files that the latest repair has replaced; never read again
 * </pre>
 *
 * @param root also has the files of {@link RaftHardState}
 */
record MemberFolder(Path root, Path group) {
  private static final String ASIDE = "set-aside";

  static MemberFolder of(RatisOptions options) {
    String name = RatisSettings.group(options).getGroupId().getUuid().toString();
    return new MemberFolder(options.directory(), options.directory().resolve(name));
  }

  Path log() {
    return group.resolve("current");
  }

  Path vote() {
    return log().resolve("raft-meta");
  }

  Path members() {
    return log().resolve("raft-meta.conf");
  }

  /** Throws if Ratis runs here, because its files must not be repaired meanwhile. */
  void checkUnused() throws IOException {
    Path lock = group.resolve("in_use.lock");
    if (Files.exists(lock)) {
      try (FileChannel file = DurableFiles.open(lock, StandardOpenOption.WRITE)) {
        if (file.tryLock() == null) {
          throw new OverlappingFileLockException();
        }
      }
    }
  }

  /** Takes over the data of another group, if that has any. */
  void takeOver(MemberFolder earlier) throws IOException {
    if (!equals(earlier) && Files.exists(earlier.group)) {
      DurableFiles.move(earlier.group, group);
    }
  }

  /** Sets the data of all groups aside. */
  void discard() throws IOException {
    DurableFiles.createDirectory(root);
    setAside(
        DurableFiles.list(root).stream()
            .filter(path -> Files.isDirectory(path) && !path.endsWith(ASIDE))
            .toList());
  }

  /**
   * Call it only if this member's other files, or a majority without it, have all agreed changes.
   */
  void setAside(List<Path> paths) throws IOException {
    if (paths.isEmpty()) {
      return;
    }
    Path aside = root.resolve(ASIDE);
    DurableFiles.delete(aside);
    DurableFiles.createDirectory(aside);
    for (Path path : paths) {
      DurableFiles.move(path, aside.resolve(path.getFileName()));
      DurableFiles.fsyncDirectory(path.resolveSibling(""));
    }
  }
}
