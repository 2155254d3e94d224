package io.cairn.node.cluster;

import io.cairn.node.config.CairnVersion;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.data.Advice;
import io.cairn.node.data.DataDirectory;
import io.cairn.node.data.NodeStartException;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.metadata.QuorumFiles;
import io.cairn.replication.metadata.StandaloneMetadata;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadFactory;

/** The file with the metadata of a node that is standalone, or was before it joined others. */
final class StandaloneFile {
  private StandaloneFile() {}

  /**
   * @throws NodeStartException if the file is damaged or lost
   */
  static StandaloneMetadata open(DataDirectory directory, ThreadFactory threads) {
    // The directory's level follows that of the metadata.
    checkNotLost(directory, directory.identity().level() > CairnVersion.release().oldestLevel());
    try {
      return StandaloneMetadata.open(
          directory.identity().nodeId(), directory.soleMetadata(), threads);
    } catch (IOException failed) {
      String advice = Advice.after(failed);
      throw new NodeStartException(
          "The cluster's metadata cannot be opened: "
              + failed.getMessage()
              + "."
              + (advice.isEmpty() ? " " + QuorumFiles.CURE + "." : advice),
          failed);
    }
  }

  /** New metadata would know nothing of splits and merges, and report their keys as absent. */
  static void checkNotLost(DataDirectory directory, boolean hadMetadata) {
    if (hadMetadata && Files.notExists(directory.soleMetadata())) {
      throw new NodeStartException(
          "The file "
              + directory.soleMetadata()
              + " is missing, which says which shard has which keys. "
              + QuorumFiles.CURE
              + ".");
    }
  }

  /** The start keys of the shards that this node proposes for a new cluster. */
  static List<Key> firstStarts(NodeConfig config, DataDirectory directory) {
    if (config.cluster() != null
        && Files.exists(directory.soleMetadata())
        && !hasJoined(directory)) {
      // The node was standalone until now, so it proposes the shards that it already has.
      try (StandaloneMetadata own = open(directory, Executors.defaultThreadFactory())) {

        return own.current().shards().values().stream().map(ShardMetadata::start).toList();
      }
    }
    List<Key> starts = new ArrayList<>();
    starts.add(Key.EMPTY);
    config.splitKeys().forEach(key -> starts.add(Key.of(key.getBytes(StandardCharsets.UTF_8))));
    return List.copyOf(starts);
  }

  /** True if the cluster has its shards, so that the file no longer matters. */
  private static boolean hasJoined(DataDirectory directory) {
    try {
      return !QuorumFiles.readAgreed(directory.clusterMetadata()).shards().isEmpty();
    } catch (IOException unknown) {
      return false;
    }
  }
}
