package io.cairn.node.shard;

import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.metadata.ShardKeys.Origin;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.storage.StoreClosedException;
import java.io.IOException;

/**
 * Makes the files of a new shard from those of its parent. The store takes little time and no
 * space, because the two stores share their table files.
 */
final class ShardFork {
  private ShardFork() {}

  /** Returns the end of the new log. It is before the origin if this node has missed the split. */
  static long make(Engines engines, int shard, Shard parent, Origin origin) throws IOException {
    try (LogPins.Pin _ = parent.pinLog()) {
      engines.prepareSnapshot(
          shard,
          parent.history(),
          directory -> {
            Shard.Copy copy = parent.copyStore(directory);
            if (copy.previousEpoch() > origin.epoch()) {
              throw new StoreClosedException("a snapshot has replaced the store of its parent");
            }
            return copy;
          });
      if (origin.isEndOf(parent.log()) && parent.status().appliedOffset() == origin.endOffset()) {
        return origin.endOffset();
      }
      engines.checkFolder(shard);
      engines.installSnapshot(shard);
      try (ReplicaLog log = engines.openLog(shard)) {
        copyTail(parent.log(), log);
        return log.endOffset();
      }
    }
  }

  /** Copies the records that the store lacks. The parent may not know that they are committed. */
  private static void copyTail(ReplicaLog from, ReplicaLog to) {
    try (ReplicaLog.Reader reader = from.read(to.endOffset())) {
      for (LogRecord record = reader.nextOrNull(); record != null; record = reader.nextOrNull()) {
        to.append(record);
      }
      to.fsync();
    } catch (ReplicaLog.OffsetOutOfRangeException cut) {
      throw new StoreClosedException("the log of its parent was cut meanwhile");
    }
  }
}
