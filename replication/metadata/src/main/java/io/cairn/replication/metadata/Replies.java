package io.cairn.replication.metadata;

import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import java.util.ArrayDeque;
import java.util.function.Supplier;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Builds the replies to metadata changes. Every member keeps each reply for over a minute, in case
 * the change is proposed again, and an applied change is answered with the whole metadata. So a
 * reply is encoded only when it is sent, and only the latest replies keep their own version of the
 * metadata. Older ones answer with the newest version, which includes their change.
 *
 * <p>One thread makes replies, and any thread may read them.
 */
final class Replies {
  /**
   * The total number of shards in the metadata versions that replies keep, which takes about 5 MB.
   */
  private static final int KEPT_SHARDS = 100_000;

  private static final int MAX_KEPT = 1_000;

  private final Supplier<ClusterMetadata> newest;
  private final ArrayDeque<Reply> kept = new ArrayDeque<>();

  Replies(Supplier<ClusterMetadata> newest) {
    this.newest = newest;
  }

  Message of(ChangeResult result) {
    Reply reply = new Reply(result);
    if (result instanceof ChangeResult.Applied applied) {
      int shards = Math.max(1, applied.metadata().shards().size());
      while (kept.size() >= Math.clamp(KEPT_SHARDS / shards, 1, MAX_KEPT)) {
        kept.remove().result = null;
      }
      kept.add(reply);
    }
    return reply;
  }

  private final class Reply implements Message {
    private volatile @Nullable ChangeResult result;

    Reply(ChangeResult result) {
      this.result = result;
    }

    @Override
    public ByteString getContent() {
      ChangeResult own = result;
      return ByteString.copyFrom(
          MetadataCodec.encode(own == null ? new ChangeResult.Applied(newest.get()) : own));
    }
  }
}
