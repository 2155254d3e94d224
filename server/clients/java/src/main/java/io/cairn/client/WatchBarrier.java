package io.cairn.client;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import io.cairn.api.FeedCursors;
import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.position.Cursor;
import io.cairn.replication.core.position.FeedPosition;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.v1.ResponseHeader;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Finds out whether a watch has caught up with the leaders. When it is created, it sends one STRONG
 * read to each watched shard, whose answer has the shard's epoch and high watermark (the end of its
 * committed log). A watch whose cursor has reached all of them has delivered everything that was
 * committed before the barrier began.
 *
 * <p>The watch's own heartbeats cannot prove that, because a node that is cut off from its cluster
 * sends them too.
 */
final class WatchBarrier {

  /** How a cursor relates to the barrier. */
  enum Verdict {
    /** Some of the reads are still under way. */
    UNANSWERED,
    /** In some shard, the cursor has not reached the high watermark. */
    BEHIND,
    /** The cursor has a shard that did not answer, as after a split or a merge. */
    OTHER_SHARDS,
    /** The cursor has reached the high watermark in every shard. */
    PASSED
  }

  private final KeySelection watched;
  private final long beganNanos;
  private final List<CompletableFuture<ResponseHeader>> reads;

  /** Sends the reads: for each shard in the cursor, one of its first watched key. */
  WatchBarrier(AsyncCairnClient client, WatchOptions options, byte[] cursor, long nowNanos) {
    watched = FeedCursors.watched(options.request());
    beganNanos = nowNanos;
    reads =
        places(cursor).stream()
            .map(place -> place.keysOf(watched).ranges().get(0).start().toByteArray())
            .map(client::headerOfLeader)
            .toList();
  }

  long beganNanos() {
    return beganNanos;
  }

  /**
   * Compares a cursor with the barrier, without waiting.
   *
   * @throws CairnException if a read has failed
   */
  Verdict judge(byte[] cursor) {
    if (!reads.stream().allMatch(CompletableFuture::isDone)) {
      return Verdict.UNANSWERED;
    }
    Map<Integer, ResponseHeader> byShard = new HashMap<>();
    for (CompletableFuture<ResponseHeader> read : reads) {
      ResponseHeader header = CairnClient.await(read, false);
      byShard.put(header.getShard(), header);
    }
    boolean isBehind = false;
    for (FeedPosition place : places(cursor)) {
      ResponseHeader leader = byShard.get(place.shard());
      if (leader == null) {
        return Verdict.OTHER_SHARDS;
      }
      Bound own = place.bound();
      isBehind |=
          own.epoch() == leader.getEpoch()
              ? own.offset() < leader.getOffset()
              : own.epoch() < leader.getEpoch();
    }
    return isBehind ? Verdict.BEHIND : Verdict.PASSED;
  }

  /**
   * Decodes a cursor into its <i>places</i>, the watch's position in each shard's log. Leaves out
   * the shards without a watched key.
   */
  private List<FeedPosition> places(byte[] bytes) {
    Cursor cursor = requireNonNull(FeedCursors.readOrNull(ByteString.copyFrom(bytes))).cursor();
    return cursor.places().stream().filter(place -> !place.keysOf(watched).isEmpty()).toList();
  }
}
