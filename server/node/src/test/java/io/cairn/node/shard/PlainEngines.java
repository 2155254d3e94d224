package io.cairn.node.shard;

import io.cairn.node.data.NodeStartException;
import io.cairn.replication.core.host.ReplicaHistory;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.metadata.FormerShards;
import io.cairn.replication.core.placement.Placement;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.replica.CommitMark;
import io.cairn.replication.core.replica.Effect;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.RowCacheStatistics;
import io.cairn.storage.StoreException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Engines that only open logs and stores, and keep nothing beside them. */
public interface PlainEngines extends Engines {
  @Override
  default void checkFolder(int shard) {}

  @Override
  default void checkLog(int shard, long logEndOffset) {}

  @Override
  default void noteCommitted(int shard, long endOffset) throws IOException {}

  @Override
  default void onApplied(int shard, CommitMark mark, long memoryBytes) {}

  @Override
  default CommitMark commitMark(int shard) {
    return CommitMark.NONE;
  }

  @Override
  default void saveMarks(Collection<Shard> shards) {}

  @Override
  default ReplicaHistory history(int shard, ReplicaLog log) {
    return ReplicaHistory.of(log);
  }

  @Override
  default boolean saveHistory(int shard, ReplicaLog log) {
    return true;
  }

  @Override
  default void saveMergedHistory(int shard, ReplicaLog log, FormerShards former) {}

  @Override
  default ReplicaHistory mergedHistory(int shard) {
    return ReplicaHistory.NONE;
  }

  @Override
  default void maybeSetAside(int shard, ReplicaHistory successor) throws IOException {}

  @Override
  default boolean isPartOf(int shard, ReplicaHistory successor) {
    return false;
  }

  @Override
  default void deleteStore(int shard) throws IOException {}

  @Override
  default void installSnapshot(int shard) {}

  @Override
  default void prepareSnapshot(int shard, ReplicaHistory history, Function<Path, Shard.Copy> copy)
      throws IOException {
    throw new IOException("these engines keep no snapshots");
  }

  @Override
  default void delete(int shard) throws IOException {}

  @Override
  default @Nullable String damageOrNull(int shard) throws IOException {
    return null;
  }

  @Override
  default void noteDamage(int shard, @Nullable String damage) throws IOException {}

  @Override
  default boolean deleteMore() {
    return false;
  }

  @Override
  default String keepCutOff(int shard, List<LogRecord> records) throws IOException {
    return "nowhere";
  }

  @Override
  default void settleCutOff(int shard, Effect.OfferSettled settled) throws IOException {}

  @Override
  default void reportInDoubt(int shard, Effect.InDoubt doubt) throws IOException {}

  @Override
  default Placement.Disk disk() throws IOException {
    return new Placement.Disk(0, 0);
  }

  @Override
  default boolean isOutOfSpace(int shard, Throwable failed) {
    return false;
  }

  @Override
  default boolean lacksInodes(boolean isSuspected) {
    return false;
  }

  @Override
  default String repairLog(int shard, NodeStartException refused) {
    throw refused;
  }

  @Override
  default void holdCompactions(boolean holds) {}

  @Override
  default KeyValueStore reopenStore(
      int shard, long logStartOffset, Consumer<KeyValueStore> replay) {
    throw new StoreException(StoreException.Category.FAILED, "these engines reopen no store");
  }

  @Override
  default RowCacheStatistics rowCacheStatistics() {
    return new RowCacheStatistics(0, 0, 0);
  }

  @Override
  default void fsync(List<ReplicaLog> logs) {}
}
