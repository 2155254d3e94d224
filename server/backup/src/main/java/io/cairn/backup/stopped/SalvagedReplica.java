package io.cairn.backup.stopped;

import io.cairn.node.data.DataDirectory;
import io.cairn.node.shard.Shard;
import io.cairn.node.snapshot.ReceivedSnapshot;
import io.cairn.replication.core.log.ReplicaLog.LogCorruptedException;
import io.cairn.replication.journal.LogSalvager;
import io.cairn.storage.engine.SalvageReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/**
 * The log and the store of a shard on one node, for a {@link Salvage}. Either may be damaged.
 *
 * @param committedOffset the node is known to have had all operations below it
 */
record SalvagedReplica(int nodeId, int shard, LogSalvager log, Path store, long committedOffset) {

  /** See {@link StoppedReplica#OLDEST_FIRST}. */
  static final Comparator<SalvagedReplica> OLDEST_FIRST =
      Comparator.<SalvagedReplica>comparingLong(replica -> replica.log.lastEpoch())
          .thenComparingLong(replica -> replica.log.endOffset());

  /**
   * @param notedOffset the committed end that the node has noted outside the shard's folder
   */
  static SalvagedReplica survey(StoppedNode node, int shard, long notedOffset, Path scratch)
      throws IOException {
    int nodeId = node.identity().nodeId();
    Path folder = node.folder(shard);
    Path store = folder.resolve("store");
    Path log = folder.resolve("log");
    Path snapshot = folder.resolve("snapshot");
    if (Files.exists(snapshot.resolve("complete"))) { // it was about to replace log and store
      store = Files.exists(snapshot.resolve("store")) ? snapshot.resolve("store") : store;
      Shard.Copy at = positionOrNull(snapshot);
      if (at != null) {
        LogSalvager empty = LogSalvager.endingAt(at.previousEpoch(), at.appliedOffset());
        return new SalvagedReplica(nodeId, shard, empty, store, at.appliedOffset());
      }
      log = snapshot; // which has no log
    }
    LogSalvager remains = LogSalvager.survey(log, node.path().resolve(DataDirectory.JOURNAL));
    long committed = notedOffset;
    if (!remains.isEndKnown() || remains.endOffset() == 0) {
      try (SalvageReader stored =
          SalvageReader.openOrNull(store, scratch, Long.MAX_VALUE, any -> {})) {
        committed = Math.max(committed, stored == null ? 0 : stored.appliedOffset());
      }
    }
    return new SalvagedReplica(nodeId, shard, remains, store, committed);
  }

  private static Shard.@Nullable Copy positionOrNull(Path snapshot) throws IOException {
    try {
      return ReceivedSnapshot.completeOrNull(snapshot);
    } catch (LogCorruptedException damaged) {
      return null;
    }
  }

  String sentence(String finding) {
    return "Shard " + shard + " of node " + nodeId + " cannot be read in full: " + finding + ".";
  }
}
