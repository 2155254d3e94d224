package io.cairn.node.feed;

import com.google.protobuf.ByteString;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.api.FeedCursors;
import io.cairn.node.shard.Shard;
import io.cairn.node.shard.Shards;
import io.cairn.replication.core.feed.FeedOpenResult;
import io.cairn.replication.core.feed.FeedRefusal;
import io.cairn.replication.core.feed.FeedResolver;
import io.cairn.replication.core.feed.FeedSource;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.position.Cursor;
import io.cairn.replication.core.position.FeedPosition;
import io.cairn.v1.WatchRequest;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Finds out where a watch begins or resumes in this node's shards, or why it must be refused.
 * {@link FeedResolver} has the rules. This class gives it the node's metadata and replicas, and
 * converts cursors and refusals to what the client gets. Thread-safe.
 */
final class FeedOpener {

  /**
   * The outcome of {@link #open(WatchRequest)}.
   *
   * @param opening a feed for each watched shard, or the refusal
   * @param keyChanges a counter that grows with each split or merge, from the metadata that was
   *     used. A cursor carries it, so that a node with older metadata knows that it cannot judge
   *     the cursor yet.
   */
  record Result(FeedOpenResult opening, int keyChanges) {}

  private final Shards shards;
  private final ByteString clusterId;

  /**
   * @param clusterId as hex digits
   */
  FeedOpener(Shards shards, String clusterId) {
    this.shards = shards;
    this.clusterId = ByteString.copyFrom(HexFormat.of().parseHex(clusterId));
  }

  ClusterMetadata metadata() {
    return shards.table().metadata();
  }

  /**
   * Resolves a watch request. Reads logs, so it must not run on an event loop.
   *
   * <p>The resolver needs metadata that has every split and merge that it meets in a log. So the
   * work is repeated if a shard was split or merged meanwhile.
   */
  Result open(WatchRequest request) {
    while (true) {
      ClusterMetadata metadata = metadata();
      FeedOpenResult opening = open(request, metadata);
      if (metadata.keyChanges() == metadata().keyChanges()) {
        return new Result(opening, metadata.keyChanges());
      }
    }
  }

  private FeedOpenResult open(WatchRequest request, ClusterMetadata metadata) {
    if (metadata.shards().isEmpty()) {
      return FeedRefusal.noReplica(0);
    }
    FeedResolver feedResolver =
        new FeedResolver(
            metadata,
            shards.table().all().get(0).nodeId(),
            this::servingOrNull,
            FeedCursors.watched(request),
            request.getShardsList());
    if (!request.hasCursor()) {
      return feedResolver.begin(request.getSnapshot());
    }
    FeedCursors.Saved saved = FeedCursors.readOrNull(request.getCursor());
    if (saved == null) {
      return FeedRefusal.invalid(FeedCursors.UNREADABLE);
    }
    return saved.clusterId().equals(clusterId)
        ? feedResolver.resume(saved.cursor())
        : FeedRefusal.invalid("The cursor belongs to another cluster.");
  }

  /** Returns the replica of a shard; null unless it serves change feeds now. */
  @Nullable FeedSource servingOrNull(int number) {
    Shard shard = shards.openOrNull(number);
    return shard == null || shard.status().feedRefusalOrNull(shard.nodeId()) != null
        ? null
        : shard.feedSourceOrNull();
  }

  /**
   * Encodes the cursor from which a client can resume.
   *
   * @param keyChanges the counter of splits and merges; see {@link Result}
   * @param places the position that the watch has reached in each shard
   */
  ByteString cursor(int keyChanges, List<FeedPosition> places) {
    return FeedCursors.write(clusterId, new Cursor(keyChanges, places));
  }

  /**
   * Converts a refusal to the client's error. Unless the error is {@code NOT_SERVING}, it names the
   * shard concerned, if any, and where that shard's log begins, if it is served here.
   */
  FailureStatus status(FeedRefusal refusal) {
    Failure failure =
        switch (refusal.reason()) {
          case BEHIND, NOT_SERVING -> Failure.NOT_SERVING;
          case TRIMMED -> Failure.FEED_TRIMMED;
          case DIVERGED -> Failure.FEED_DIVERGED;
          case INVALID_CURSOR -> Failure.INVALID_CURSOR;
          case NO_KEYS -> Failure.INVALID_RANGE;
        };
    FailureStatus status = FailureStatus.ofRead(failure, refusal.message());
    if (failure == Failure.NOT_SERVING || refusal.shard() == FeedRefusal.NO_SHARD) {
      return status;
    }
    String shard = Integer.toString(refusal.shard());
    FeedSource source = servingOrNull(refusal.shard());
    return status.withMetadata(
        source == null
            ? Map.of("shard", shard)
            : Map.of("shard", shard, "log-start", Long.toString(source.startOffset())));
  }
}
