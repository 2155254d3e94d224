package io.cairn.node.kv.read;

import io.cairn.api.Positions;
import io.cairn.node.shard.Shard;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ShardKeys;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.record.KeySelection.Range;
import io.cairn.replication.core.replica.SessionRead;
import io.cairn.v1.Seen;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** What a SESSION read must see in one shard, as its request states. */
final class SessionBounds {
  private final Shard shard;
  private final long maxStalenessNanos;
  private final List<Bound> bounds = new ArrayList<>();

  private final boolean isBehind;

  /**
   * @param known the metadata by which the shard was chosen, or newer
   * @param keys the keys that are read from the shard
   * @param maxStalenessMillis unsigned; 0 for data of any age
   */
  SessionBounds(
      ClusterMetadata known, Shard shard, Range keys, List<Seen> all, int maxStalenessMillis) {
    this.shard = shard;
    maxStalenessNanos = TimeUnit.MILLISECONDS.toNanos(Integer.toUnsignedLong(maxStalenessMillis));
    isBehind = isBehind(known, all, shard.number());
    ShardMetadata agreed = known.shards().get(shard.number());
    ShardKeys.Origin origin = agreed == null ? null : agreed.keys().origin();
    for (Seen seen : all) {
      if (seen.hasStart()
          ? Positions.span(seen).keys().overlaps(keys)
          : seen.getShard() == shard.number()) {
        bounds.add(Positions.bound(seen));
      } else if (!seen.hasStart() && origin != null) {
        // Without keys, the bound may be from the time before this shard was split off.
        bounds.add(new Bound(origin.shard(), origin.epoch(), origin.endOffset()));
      }
    }
  }

  /**
   * True if a bound without keys names another shard in an epoch that this node does not know yet.
   * The keys may have moved there, and the client may have seen them there.
   */
  static boolean isBehind(ClusterMetadata known, List<Seen> all, int shard) {
    for (Seen seen : all) {
      ShardMetadata agreed = known.shards().get(seen.getShard());
      if (!seen.hasStart()
          && seen.getShard() != shard
          && seen.getEpoch() > (agreed == null ? 0 : agreed.epoch())
          && !known.isMerged(seen.getShard())) {
        return true;
      }
    }
    return false;
  }

  /** Begins the read; null if only the leader can answer it. */
  @Nullable SessionRead beginOrNull() {
    return isBehind
        ? null
        : SessionRead.beginOrNull(
            shard.status(), shard.number(), bounds, maxStalenessNanos, System::nanoTime);
  }

  /** True if a scan of the store alone, which has only committed data, sees enough. */
  boolean areInStore() {
    SessionRead read = beginOrNull();
    return read != null
        && read.isInStore(shard.status(), shard.transactions(), bounds, maxStalenessNanos);
  }
}
