package io.cairn.node.feed;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.cairn.replication.core.feed.FeedPosition;
import io.cairn.replication.core.record.Key;
import io.cairn.v1.FeedCursor;
import io.cairn.v1.FeedPlace;
import java.util.HexFormat;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Turns positions in several shards into the bytes of a cursor, and back. */
final class Cursors {
  private final ByteString clusterId;

  /**
   * @param clusterId as hex digits
   */
  Cursors(String clusterId) {
    this.clusterId = ByteString.copyFrom(HexFormat.of().parseHex(clusterId));
  }

  /**
   * Begins a cursor, to which {@link #place} is added for each shard.
   *
   * @param keyChanges see {@link io.cairn.replication.core.metadata.ClusterMetadata#keyChanges}
   */
  FeedCursor.Builder begin(int keyChanges) {
    return FeedCursor.newBuilder().setClusterId(clusterId).setShards(keyChanges);
  }

  static FeedPlace place(int shard, FeedPosition position) {
    FeedPlace.Builder place =
        FeedPlace.newBuilder()
            .setShard(shard)
            .setEpoch(position.epoch())
            .setOffset(position.offset())
            .setBehindDivision(position.isBehindDivision());
    Key copyFrom = position.copyFrom();
    if (copyFrom != null) {
      place.setCopyFrom(
          ByteString.copyFrom(copyFrom.array(), copyFrom.position(), copyFrom.length()));
    }
    return place.build();
  }

  /**
   * A cursor that a client has sent.
   *
   * @param isOwn false if it comes from another cluster
   * @param keyChanges the cluster's count of divisions and merges when the cursor was made
   * @param places the positions by shard
   */
  record Saved(boolean isOwn, int keyChanges, Map<Integer, FeedPosition> places) {}

  /** Returns null if these are not the bytes of a cursor. */
  @Nullable Saved readOrNull(ByteString cursor) {
    try {
      FeedCursor read = FeedCursor.parseFrom(cursor);
      if (read.getClusterId().isEmpty()) {
        return null;
      }
      Map<Integer, FeedPosition> positions = new TreeMap<>();
      for (FeedPlace place : read.getPlacesList()) {
        if (place.getEpoch() < 0 || place.getOffset() < 0) {
          return null;
        }
        Key copyFrom = place.hasCopyFrom() ? Key.of(place.getCopyFrom().toByteArray()) : null;
        positions.put(
            place.getShard(),
            new FeedPosition(
                place.getEpoch(), place.getOffset(), copyFrom, place.getBehindDivision()));
      }
      return new Saved(read.getClusterId().equals(clusterId), read.getShards(), positions);
    } catch (InvalidProtocolBufferException damaged) {
      return null;
    }
  }
}
