package io.cairn.node.data;

import io.cairn.files.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Keeps other users out of a data directory. Removing their permissions from the folders covers
 * every file inside, whichever library or release has created it. Folders that the node creates
 * later are private from the start.
 */
final class PrivateData {
  private PrivateData() {}

  /** The step that takes the permissions away. */
  interface Chmod {
    void makePrivate(Path path) throws IOException;
  }

  static void close(Path directory) throws IOException {
    close(directory, DurableFiles::makePrivate);
  }

  /**
   * Makes the directory private, and those of its data folders that are links to other disks. The
   * root of a volume may belong to another user, as with Kubernetes' fsGroup. Then all data folders
   * are made private instead.
   */
  static void close(Path directory, Chmod chmod) throws IOException {
    boolean isPrivate = tryMakePrivate(directory, chmod);
    for (Path folder : foldersWithData(directory)) {
      if ((!isPrivate || Files.isSymbolicLink(folder)) && !tryMakePrivate(folder, chmod)) {
        throw new NodeStartException(
            "Other users can read "
                + folder
                + ", and the node may not change that: give the directory to the node's user"
                + " (chown), or run chmod o-rwx on it.");
      }
    }
  }

  private static List<Path> foldersWithData(Path directory) throws IOException {
    List<Path> folders = new ArrayList<>();
    Stream.of("shards", "cut-off", DataDirectory.JOURNAL, DataDirectory.CLUSTER_METADATA)
        .map(directory::resolve)
        .forEach(folders::add);
    Path shards = directory.resolve("shards");
    for (Path shard : Files.isDirectory(shards) ? DurableFiles.list(shards) : List.<Path>of()) {
      folders.addAll(List.of(shard, shard.resolve("log"), shard.resolve("store")));
    }
    return folders.stream().filter(Files::isDirectory).toList();
  }

  /** Returns false if other users can still enter. A group that shares the folder is allowed to. */
  private static boolean tryMakePrivate(Path folder, Chmod chmod) throws IOException {
    try {
      chmod.makePrivate(folder);
      return true;
    } catch (IOException notOwner) {
      return !Files.getPosixFilePermissions(folder).contains(PosixFilePermission.OTHERS_EXECUTE);
    }
  }
}
