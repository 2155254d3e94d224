package io.cairn.node.shard;

import io.cairn.replication.core.feed.FeedSource;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.log.ReplicaLog.EpochStart;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.replica.ReplicaStatus;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/** The log and the store of a running replica, as its change feeds see them. */
public final class ReplicaFeedSource implements FeedSource {
  private final ReplicaStatus status;
  private final ReplicaLog log;
  private final ReplicaStore store;
  private final AtomicBoolean isCopied = new AtomicBoolean();

  ReplicaFeedSource(ReplicaStatus status, ReplicaLog log, ReplicaStore store) {
    this.status = status;
    this.log = log;
    this.store = store;
  }

  @Override
  public long highWatermark() {
    return status.highWatermark();
  }

  @Override
  public List<EpochStart> epochHistory() {
    return log.epochHistory();
  }

  @Override
  public ReplicaLog.Reader read(long fromOffset) {
    return log.read(fromOffset);
  }

  @Override
  public Copy copy(KeySelection.Range range) {
    isCopied.set(true);
    return new StoreCopy(store.current().scan(Shards.rangeOf(range)));
  }

  /** True if a feed has copied entries since the last call. */
  public boolean takeCopied() {
    return isCopied.getAndSet(false);
  }
}
