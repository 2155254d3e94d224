package io.cairn.node.forward;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.common.collect.Maps;
import com.google.protobuf.ByteString;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.node.request.Call;
import io.cairn.node.request.Caller;
import io.cairn.node.request.Surroundings;
import io.cairn.node.shard.Shard;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ShardKeys;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.KeySelection.Range;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.v1.WriteId;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Serves the Java client of release 149962e. It finds the shard of a key by a hash, so it keeps
 * leaders and offsets for the wrong shards. Its calls look like those of release 01994544, so each
 * remedy here is harmless for that client too. Any thread.
 */
final class HashingClients {

  private static final int REMEMBERED = 10_000;

  /** One of so many redirections names no leader. */
  static final int REFRESH_EVERY = 256;

  private record Refused(long clientId, long sequence) {}

  private final Surroundings around;
  private final AtomicLong redirections = new AtomicLong();
  private final Cache<Refused, Boolean> refusedOnce =
      CacheBuilder.newBuilder().maximumSize(REMEMBERED).build();

  /**
   * The clients whose offset was refused twice for one write. Any other client takes the right
   * offset from the leader after the first refusal.
   */
  private final Cache<Long, Boolean> hashing =
      CacheBuilder.newBuilder().maximumSize(REMEMBERED).build();

  HashingClients(Surroundings around) {
    this.around = around;
  }

  /**
   * Returns an action whose failures such a client can follow.
   *
   * @param local takes the writes whose offset had to be replaced
   * @param usual takes all other requests
   */
  <Q, R> Call.Action<Q, Caller<R>> serve(
      Passage.@Nullable Ids<Q> ids,
      Call.Action<Q, Caller<R>> local,
      Call.Action<Q, Caller<R>> usual) {
    return (request, bytes, caller) -> {
      if (around.shards().table().all().size() <= 1) {
        usual.begin(request, bytes, caller);
        return;
      }
      WriteId id = ids == null ? WriteId.getDefaultInstance() : ids.id().apply(request);
      Caller<R> watched = new Watched<>(caller, id);
      if (ids == null || id.getAttempt() == 0 || !isForeign(id, ids.key().apply(request))) {
        usual.begin(request, bytes, watched);
        return;
      }
      // A retry claims to have seen nothing, so it is never taken for new if it might not be.
      Shard shard = around.shards().of(ids.key().apply(request).toByteArray());
      long offset = id.getAttempt() == 1 ? shard.status().highWatermark() : 0;
      local.begin(
          ids.withId().apply(request, id.toBuilder().setSeenOffset(offset).build()),
          bytes,
          watched);
    };
  }

  /** True if the id's offset is probably that of another shard. */
  private boolean isForeign(WriteId id, ByteString key) {
    if (hashing.getIfPresent(id.getClientId()) != null) {
      return true;
    }
    if (id.getAttempt() == 1) {
      return false;
    }
    ReplicaStatus status = around.shards().of(key.toByteArray()).status();
    return status.readRefusalOrNull(Consistency.STRONG) == null
        && id.getSeenOffset() > status.logEndOffset();
  }

  /** A caller whose failures are noted and adapted. */
  private final class Watched<R> extends FailureFilter<R> {
    private final WriteId id;

    Watched(Caller<R> caller, WriteId id) {
      super(caller);
      this.id = id;
    }

    @Override
    public void fail(FailureStatus status) {
      if (status.failure() == Failure.SEEN_OFFSET_TOO_OLD
          && id.getAttempt() == 1
          && refusedOnce.asMap().put(new Refused(id.getClientId(), id.getSequence()), true)
              != null) {
        hashing.put(id.getClientId(), true);
      }
      caller.fail(
          status.failure() == Failure.NOT_LEADER
              ? redirection(status, redirections.incrementAndGet())
              : status);
    }
  }

  /**
   * Leaves out the epoch. A client that hashes would compare it with another shard's, and ignore
   * the leader. Without it no client corrects its map, but each fetches a new one if no leader is
   * named.
   */
  static FailureStatus redirection(FailureStatus status, long number) {
    boolean namesLeader = number % REFRESH_EVERY != 0;
    return status.withMetadata(
        Maps.filterKeys(
            status.metadata(), name -> namesLeader ? !"epoch".equals(name) : "shard".equals(name)));
  }

  /** Returns the keys of these shards, and of all that were split from them. */
  static KeySelection keysOf(List<Integer> named, ClusterMetadata metadata) {
    List<ShardMetadata> inOrder = metadata.shardsByKey();
    List<Range> ranges = new ArrayList<>();
    for (int i = 0; i < inOrder.size(); i++) {
      ShardMetadata ancestor = inOrder.get(i);
      while (ancestor != null && !named.contains(ancestor.shard())) {
        ShardKeys.Origin origin = ancestor.keys().origin();
        ancestor = origin == null ? null : metadata.shards().get(origin.shard());
      }
      if (ancestor != null) {
        Key end = i + 1 < inOrder.size() ? inOrder.get(i + 1).start() : Key.EMPTY;
        ranges.add(new Range(inOrder.get(i).start(), end));
      }
    }
    return KeySelection.of(ranges);
  }
}
