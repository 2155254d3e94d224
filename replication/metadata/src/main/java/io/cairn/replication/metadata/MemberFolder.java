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
 * The directory in which a member of the metadata quorum keeps its Raft files.
 *
 * <p>Ratis keeps the files of a Raft group in a folder that is named after the group's id, and
 * records that id nowhere else. Cairn derives the id from the cluster's name at first, and from the
 * cluster's random id once it has one. Renaming the folder is thus enough to change the id.
 *
 * <pre>
 *   GROUP/current   the log; raft-meta with term and vote; raft-meta.conf with the members
 *   GROUP/sm        the snapshots
 *   set-aside       the files that the latest repair has replaced; never read again
 * </pre>
 *
 * @param root the whole directory, which also has the files of {@link RaftHardState}
 * @param group the folder GROUP in it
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

  /**
   * Renames the folder of this member's earlier group id, if it exists, so that the member keeps
   * its log and its vote under the new id.
   */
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
   * Moves files or folders into {@code set-aside}, and deletes what was there before. Call it only
   * if no committed change can be lost that way: either this member's other files have all of them,
   * or a majority of the members without this one has.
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
