package io.cairn.backup.stopped;

import io.cairn.files.DurableFiles;
import io.cairn.node.data.DataDirectory;
import io.cairn.node.data.DirectoryFormat;
import io.cairn.node.data.NodeIdentity;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.metadata.QuorumFiles;
import io.cairn.replication.metadata.StandaloneMetadata;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Read-only access to the data directory of a stopped node of any release, for a salvage or a
 * migration. It holds a shared lock on the directory, so no node can start there until this is
 * closed. The messages of its exceptions are written for the operator.
 */
public final class StoppedNode implements Closeable {
  private final Path path;
  private final NodeIdentity identity;
  private final int hashedShards;

  /** Null if the directory was copied without its lock file. */
  private final @Nullable FileChannel lock;

  private StoppedNode(Path path) throws IOException {
    this.path = path;
    identity = DirectoryFormat.identity(path);
    hashedShards = DirectoryFormat.hashedShards(path);
    lock = lockOrNull(path);
  }

  public static StoppedNode open(Path path) throws IOException {
    if (!DirectoryFormat.hasIdentity(path)) {
      throw new IOException(path + " is not the data directory of a node");
    }
    return new StoppedNode(path);
  }

  private static @Nullable FileChannel lockOrNull(Path path) throws IOException {
    Path file = path.resolve(DataDirectory.LOCK);
    if (Files.notExists(file)) {
      return null;
    }
    FileChannel channel = DurableFiles.open(file, StandardOpenOption.READ);
    try {
      if (channel.tryLock(0, Long.MAX_VALUE, true) != null) {
        return channel;
      }
    } catch (OverlappingFileLockException inThisProcess) {
      // refused below
    }
    channel.close();
    throw new IOException("A node is running on " + path + ": stop it first");
  }

  public Path path() {
    return path;
  }

  public NodeIdentity identity() {
    return identity;
  }

  /** See {@link DirectoryFormat#hashedShards}. */
  public int hashedShards() {
    return hashedShards;
  }

  /** True if the node has ever run without a cluster. */
  public boolean wasStandalone() {
    return Files.exists(path.resolve(DataDirectory.SOLE_METADATA));
  }

  /** The cluster's metadata as the node last knew it; empty unless it was in the quorum. */
  public ClusterMetadata clusterMetadata() throws IOException {
    return QuorumFiles.read(path.resolve(DataDirectory.CLUSTER_METADATA), hashedShards > 0);
  }

  /** The number of members in the metadata quorum; 0 unless the node was one of them. */
  int memberCount() throws IOException {
    return QuorumFiles.memberCount(path.resolve(DataDirectory.CLUSTER_METADATA));
  }

  /** The metadata that the node had without a cluster; empty if it has none. */
  ClusterMetadata soleMetadata() throws IOException {
    try (StandaloneMetadata sole =
        StandaloneMetadata.open(identity.nodeId(), path.resolve(DataDirectory.SOLE_METADATA))) {
      return sole.current();
    }
  }

  /** The numbers of the shards that have a folder. */
  List<Integer> shards() throws IOException {
    if (Files.notExists(path.resolve("shards"))) {
      return List.of();
    }
    try (Stream<Path> folders = Files.list(path.resolve("shards"))) {
      return folders
          .map(folder -> folder.toFile().getName())
          .filter(name -> name.matches("[0-9]{1,9}"))
          .map(Integer::valueOf)
          .sorted()
          .toList();
    }
  }

  Path folder(int shard) {
    return path.resolve("shards").resolve(Integer.toString(shard));
  }

  /**
   * Reads and checks the log of a shard.
   *
   * @return null if another node's copy was replacing the replica, so log and store may not match
   */
  public @Nullable StoppedReplica replicaOrNull(int shard) throws IOException {
    Path folder = folder(shard);
    return Files.exists(folder.resolve("snapshot").resolve("complete"))
        ? null
        : StoppedReplica.read(
            identity.nodeId(), shard, folder, path.resolve(DataDirectory.JOURNAL));
  }

  @Override
  public void close() throws IOException {
    if (lock != null) {
      lock.close();
    }
  }
}
