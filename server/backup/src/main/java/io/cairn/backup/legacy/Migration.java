package io.cairn.backup.legacy;

import com.google.common.io.Closer;
import io.cairn.backup.stopped.StoppedNode;
import io.cairn.backup.stopped.StoppedReplica;
import io.cairn.node.config.CairnVersion;
import io.cairn.node.config.NodeConfigLoader;
import io.cairn.node.data.DataDirectory;
import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterSettings;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.NodeChange;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.ReplicaChange.CreateShard;
import io.cairn.replication.core.metadata.ReplicaChange.CreateShards;
import io.cairn.replication.journal.ChronicleLog;
import io.cairn.replication.journal.JournalOptions;
import io.cairn.replication.metadata.StandaloneMetadata;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.StoreBatch;
import io.cairn.storage.StoreException;
import io.cairn.storage.StoreOptions;
import io.cairn.storage.engine.RocksDbStore;
import io.cairn.storage.engine.StoreResources;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletionException;

/**
 * Implements {@code cairn migrate}, which copies the hash-partitioned shards of release 0.1 into
 * the data directory of a standalone node with one shard. That node can be the first of a cluster,
 * and splits its shard as usual. A restore uses {@link #createEmpty} to prepare an empty directory.
 *
 * <p>The old directories are only read. Keys keep their versions and times, and the new log begins
 * above every old one, so no version falls.
 */
public final class Migration {
  /**
   * An upper bound on how far the versions of a lost node may exceed those that the other nodes
   * know.
   */
  private static final long LOST_VERSIONS = 1L << 40;

  /** The new log has no records, so the smallest sizes do. */
  private static final JournalOptions EMPTY_LOG =
      new JournalOptions(1 << 20, 1 << 20, 0, 4 << 20, 1 << 20, 0);

  /** Receives the progress, on the thread that migrates. */
  public interface Listener {
    /** A step begins. */
    default void onStep(String sentence) {}

    /**
     * @param keys that the step has handled
     * @param total an estimate of all its keys
     */
    default void onKeys(long keys, long total) {}
  }

  /**
   * @param nodeId of the new directory
   * @param settings of the old cluster; a new cluster begins with the defaults
   */
  public record Result(long keys, int nodeId, boolean wasCluster, ClusterSettings settings) {}

  private final Listener listener;
  private final StoreOptions storeOptions = StoreOptions.defaults();

  /** The newest replica of each shard. */
  private final List<StoppedReplica> sources = new ArrayList<>();

  /** The first offset of the new log, which is above every old version. */
  private long startOffset;

  private long lastEpoch = 1; // a node counts as having data only with an epoch

  private Migration(Listener listener) {
    this.listener = listener;
  }

  /**
   * Migrates. After a failure or a kill, the same call starts over.
   *
   * @param from the directories of all nodes; the new one gets the node id of the first
   * @param lost the ids of nodes whose directories cannot be given
   * @param to absent, empty, or left by a migration that did not finish
   * @throws IOException with a message for people
   */
  public static Result run(List<Path> from, Set<Integer> lost, Path to, Listener listener)
      throws IOException {
    try (Closer closer = Closer.create()) {
      checkApart(from, to);
      List<StoppedNode> nodes = new ArrayList<>();
      for (Path path : from) {
        nodes.add(closer.register(StoppedNode.open(path)));
      }
      OldNodes old = new OldNodes(nodes, lost);
      NewDirectory target = closer.register(new NewDirectory(to));
      Migration migration = new Migration(listener);
      migration.chooseSources(old, !lost.isEmpty());
      migration.checkSpace(to);
      int nodeId = nodes.getFirst().identity().nodeId();
      long keys = migration.fill(target, nodeId);
      target.finish();
      boolean wasCluster = !nodes.getFirst().identity().clusterName().isEmpty();
      return new Result(keys, nodeId, wasCluster, old.metadata().settings());
    } catch (StoreException | ReplicaLog.LogFailedException | ReplicaLog.LogFullException failed) {
      throw new IOException("The migration has failed: " + failed.getMessage(), failed);
    }
  }

  /**
   * Makes the directory of a standalone node that has no keys, for a restore. Its versions begin
   * above all that a lost cluster can have given out since it reached this offset.
   *
   * @param to absent or empty
   */
  public static void createEmpty(Path to, int nodeId, long reachedOffset) throws IOException {
    Migration migration = new Migration(new Listener() {});
    migration.startOffset = reachedOffset + LOST_VERSIONS;
    try (NewDirectory target = new NewDirectory(to)) {
      migration.fill(target, nodeId);
      target.finish();
    } catch (StoreException | ReplicaLog.LogFailedException | ReplicaLog.LogFullException failed) {
      throw new IOException(to + " cannot be prepared: " + failed.getMessage(), failed);
    }
  }

  private static void checkApart(List<Path> from, Path to) throws IOException {
    Path target = to.toFile().getCanonicalFile().toPath();
    Set<Path> seen = new HashSet<>();
    for (Path path : from) {
      Path source = path.toRealPath();
      if (target.startsWith(source) || source.startsWith(target)) {
        throw new IOException(to + " and " + path + " lie in each other: choose another --to");
      }
      if (!seen.add(source)) {
        throw new IOException(path + " is named twice");
      }
    }
  }

  private void chooseSources(OldNodes old, boolean anyLost) throws IOException {
    listener.onStep("Checking the logs of " + old.shards() + " shards.");
    for (int shard = 0; shard < old.shards(); shard++) {
      List<StoppedReplica> replicas = old.replicas(shard);
      sources.add(replicas.getLast());
      for (StoppedReplica replica : replicas) {
        startOffset = Math.max(startOffset, replica.logEndOffset() + 1);
        lastEpoch = Math.max(lastEpoch, replica.lastEpoch());
      }
    }
    startOffset += anyLost ? LOST_VERSIONS : 0;
  }

  /** Fails early if the old stores would not fit on the new disk. Compactions may need more. */
  private void checkSpace(Path to) throws IOException {
    long needed = 0;
    for (StoppedReplica source : sources) {
      needed += source.storeBytes();
    }
    long free = Files.getFileStore(to).getUsableSpace();
    if (free < needed) {
      throw new IOException(
          "The disk of "
              + to
              + " has "
              + (free >> 20)
              + " MiB free, and the keys take "
              + ((needed >> 20) + 1)
              + " MiB: free some space, or choose another --to");
    }
  }

  /** Builds and verifies the data directory. Returns the number of its keys. */
  private long fill(NewDirectory target, int nodeId) throws IOException {
    Map<String, String> settings =
        Map.of("data-dir", target.result().toString(), "node-id", Integer.toString(nodeId));
    KeyCopy copy = new KeyCopy(startOffset);
    try (DataDirectory directory =
            DataDirectory.open(NodeConfigLoader.load(settings, Map.of(), null).config());
        StoreResources resources = StoreResources.open(storeOptions)) {
      directory.checkShard(0);
      try (KeyValueStore store = RocksDbStore.open(directory.store(0), storeOptions, resources)) {
        for (int shard = sources.size() - 1; shard >= 0; shard--) {
          copyShard(sources.get(shard), target.scratch(), resources, copy, store);
        }
        try (StoreBatch nothing = store.newBatch()) {
          store.apply(nothing, startOffset); // also if there was no shard to copy
        }
        store.flush();
      }
      try (ReplicaLog log = ChronicleLog.open(directory.log(0), EMPTY_LOG, null)) {
        log.reset(startOffset, 0, lastEpoch);
      }
      directory.shards().note(0, startOffset);
      writeMetadata(directory);
      listener.onStep("Verifying the new directory.");
      try (KeyValueStore store = RocksDbStore.open(directory.store(0), storeOptions, resources)) {
        copy.verify(store, keys -> listener.onKeys(keys, copy.keys()));
      }
    }
    return copy.keys();
  }

  private void copyShard(
      StoppedReplica source, Path scratch, StoreResources resources, KeyCopy copy, KeyValueStore to)
      throws IOException {
    listener.onStep(
        "Copying shard "
            + source.shard()
            + " from node "
            + source.nodeId()
            + " ("
            + (sources.size() - source.shard())
            + " of "
            + sources.size()
            + ").");
    try (KeyValueStore from =
        source.openCopy(scratch, path -> RocksDbStore.open(path, storeOptions, resources))) {
      long total = from.estimateKeys();
      // Release 0.2 could start on such a cluster, and then wrote every key to shard 0.
      copy.copy(from, to, source.shard() == 0, keys -> listener.onKeys(keys, total));
    }
  }

  /**
   * Writes metadata with a single shard for all keys. Otherwise the node would create its shards
   * from the setting {@code split-keys}, and most of the keys in shard 0 would be unreachable.
   */
  private void writeMetadata(DataDirectory directory) throws IOException {
    ProcessId self = directory.process();
    List<MetadataChange> changes =
        List.of(
            new NodeChange.Register(self, List.of("", ""), 0, CairnVersion.release()),
            new NodeChange.Ready(self, List.of()),
            new CreateShards(List.of(new CreateShard(0, List.of(self.nodeId()), lastEpoch))));
    try (StandaloneMetadata metadata =
        StandaloneMetadata.open(self.nodeId(), directory.soleMetadata())) {
      for (MetadataChange change : changes) {
        ChangeResult result = metadata.propose(change).join();
        Invariant.check(
            result instanceof ChangeResult.Applied, "new metadata accepts", change, result);
      }
      directory.raiseLevel(metadata.current().level());
    } catch (CompletionException failed) {
      throw new IOException(
          "The migration has failed: "
              + Objects.requireNonNullElse(failed.getCause(), failed).getMessage(),
          failed);
    }
  }
}
