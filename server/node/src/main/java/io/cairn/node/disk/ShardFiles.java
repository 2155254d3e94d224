package io.cairn.node.disk;

import io.cairn.files.DurableFiles;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.data.DataDirectory;
import io.cairn.node.data.NodeStartException;
import io.cairn.node.data.ShardFolders;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.journal.LogRepair;
import io.cairn.replication.journal.SharedJournal;
import io.cairn.storage.StoreException;
import io.cairn.storage.engine.StoreVerifier;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the log and the store of a closed shard against each other, and repairs a damaged log if
 * the store has its writes. {@link DiskEngines} runs the check before it opens the store. Opening a
 * log or a store deletes what looks like the leftovers of a crash, so damage must be found before
 * that.
 */
final class ShardFiles {
  /**
   * The operator of a standalone node creates this file to give up the writes that a log has lost.
   */
  private static final String ACCEPT_LOSS = "accept-loss";

  private static final Logger LOG = LoggerFactory.getLogger(ShardFiles.class);

  private final ShardFolders folders;
  private final int shard;
  private final boolean isAlone;
  private final Path store;
  private final Path acceptLossFile;
  private final LogRepair log;

  ShardFiles(DataDirectory directory, NodeConfig config, SharedJournal journal, int shard) {
    folders = directory.shards();
    this.shard = shard;
    isAlone = config.cluster() == null;
    store = folders.log(shard).resolveSibling("store");
    acceptLossFile = store.resolveSibling(ACCEPT_LOSS);
    log = new LogRepair(folders.log(shard), journal);
  }

  /**
   * Throws unless the log continues the store. A new shard gets its log first, so a store without a
   * log has lost it.
   */
  void check() {
    try {
      if (Files.notExists(store) || DurableFiles.list(store).isEmpty()) {
        log.maybeCreate();
      }
      long stored = StoreVerifier.appliedOffset(store);
      if (isAlone && Files.exists(acceptLossFile)) {
        acceptLoss();
      }
      checkContinues(stored, log.check(stored));
    } catch (IOException failed) {
      throw new ReplicaLog.LogFailedException("its files cannot be used: " + failed, failed);
    }
  }

  /** Like {@link #check}, for a closed store whose log is open and begins at this offset. */
  void checkStore(long logStartOffset) {
    try {
      checkContinues(StoreVerifier.appliedOffset(store), logStartOffset);
    } catch (IOException failed) {
      throw new StoreException(
          StoreException.Category.FAILED, "store " + store + " cannot be used: " + failed, failed);
    }
  }

  private void checkContinues(long stored, long start) {
    if (start > stored) {
      throw new StoreException(
          StoreException.Category.CORRUPTION,
          "store "
              + store
              + ": it ends at offset "
              + stored
              + ", and its log begins only at "
              + start
              + ": files are missing or old, or its MANIFEST is cut short");
    }
  }

  /**
   * Returns the store's applied offset, after verifying its files. A repair drops the log's records
   * below this offset, and if the store were damaged, they would be the last copy.
   */
  private long verifiedOffset() throws IOException {
    return StoreVerifier.appliedOffset(store) == 0 ? 0 : StoreVerifier.verify(store);
  }

  private void acceptLoss() throws IOException {
    LogRepair.Result kept = log.repairOrNull(verifiedOffset(), true);
    if (kept != null) {
      folders.note(shard, kept.endOffset());
      LOG.warn(
          "Shard {} gives up any writes from offset {} on, because {} exists.",
          shard,
          kept.endOffset(),
          acceptLossFile);
    }
    DurableFiles.delete(acceptLossFile);
    DurableFiles.fsyncDirectory(acceptLossFile.resolveSibling(""));
  }

  /** See {@link io.cairn.node.shard.Engines#repairLog}. */
  String repairLog(NodeStartException refused) {
    LogRepair.Result kept;
    try {
      if (refused.getCause() instanceof StoreException && log.check(0) == 0) {
        throw withCure(
            refused, "Or move " + store + " away and start again: the log still has every write.");
      }
      if (!(refused.getCause() instanceof ReplicaLog.LogCorruptedException)) {
        throw refused;
      }
      kept = log.repairOrNull(verifiedOffset(), false);
    } catch (IOException | StoreException | ReplicaLog.LogFailedException failed) {
      throw withCure(
          refused,
          "A repair has failed, and the next start tries it again: " + failed.getMessage() + ".");
    }
    if (kept == null) {
      throw withCure(
          refused,
          "Or, to give up the newest writes of this shard, copy the data directory, create the empty file "
              + acceptLossFile
              + " and start again.");
    }
    return "Shard "
        + shard
        + " had a damaged log: "
        + refused.getCause().getMessage()
        + ". "
        + (kept.startOffset() == kept.formerStartOffset()
            ? "All its records could be kept."
            : "The offsets ["
                + kept.formerStartOffset()
                + ", "
                + kept.startOffset()
                + ") were dropped from it. The store has all their writes, but watches cannot read them.")
        + " Check the disk.";
  }

  /**
   * Adds advice to the failure on a standalone node. A node of a cluster needs none, because it
   * copies the shard from another node.
   */
  private NodeStartException withCure(NodeStartException refused, String cure) {
    return isAlone
        ? new NodeStartException(
            refused.getMessage() + " " + cure,
            Objects.requireNonNullElse(refused.getCause(), refused))
        : refused;
  }
}
