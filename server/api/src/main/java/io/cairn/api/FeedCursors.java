package io.cairn.api;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.position.Cursor;
import io.cairn.replication.core.position.FeedPosition;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.KeySelection.Range;
import io.cairn.v1.FeedCursor;
import io.cairn.v1.FeedPlace;
import io.cairn.v1.KeyRange;
import io.cairn.v1.WatchRequest;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Converts cursors to and from their bytes. Internal: for Cairn's client and node only. */
public final class FeedCursors {

  /** A cursor, and the id of the cluster that made it. */
  public record Saved(ByteString clusterId, Cursor cursor) {}

  /** The message for bytes that {@link #readOrNull} cannot read. */
  public static final String UNREADABLE = "These bytes are not a cursor.";

  /** A cursor that was concatenated may name each of a cluster's 4,096 shards several times. */
  private static final int MAX_PLACES = 8 * 4_096;

  private static final ItemCounter.Schema SCHEMA =
      ItemCounter.Schema.of(FeedCursor.getDescriptor());

  private FeedCursors() {}

  public static ByteString write(ByteString clusterId, Cursor cursor) {
    FeedCursor.Builder wire =
        FeedCursor.newBuilder().setClusterId(clusterId).setShards(cursor.keyChanges());
    for (FeedPosition place : cursor.places()) {
      FeedPlace.Builder added =
          wire.addPlacesBuilder()
              .setShard(place.shard())
              .setEpoch(place.bound().epoch())
              .setOffset(place.bound().offset())
              .setCrc(place.crc())
              .setBehindDivision(place.isBehindSplit());
      Key copyFrom = place.copyFrom();
      if (copyFrom != null) {
        added.setCopyFrom(Positions.bytes(copyFrom));
      }
      if (place.namesKeys()) {
        added.setStart(Positions.bytes(place.keys().start()));
        added.setEnd(Positions.bytes(place.keys().end()));
      }
    }
    return wire.build().toByteString();
  }

  /** Returns null if these are not the bytes of a cursor. */
  public static @Nullable Saved readOrNull(ByteString bytes) {
    byte[] array = bytes.toByteArray();
    int items = new ItemCounter().count(SCHEMA, array, array.length, MAX_PLACES);
    if (items == ItemCounter.MALFORMED || items > MAX_PLACES) {
      return null;
    }
    FeedCursor wire;
    try {
      wire = FeedCursor.parseFrom(array);
    } catch (InvalidProtocolBufferException damaged) {
      return null;
    }
    List<FeedPosition> places = new ArrayList<>();
    for (FeedPlace place : wire.getPlacesList()) {
      Range keys =
          place.hasStart()
              ? Positions.range(place.getStart(), place.getEnd())
              : FeedPosition.UNNAMED;
      if ((place.getShard() | place.getEpoch() | place.getOffset()) < 0
          || (place.hasStart() && keys.isEmpty())) {
        return null;
      }
      places.add(
          new FeedPosition(
              keys,
              new Bound(place.getShard(), place.getEpoch(), place.getOffset()),
              place.getCrc(),
              place.hasCopyFrom() ? Key.of(place.getCopyFrom().toByteArray()) : null,
              place.getBehindDivision()));
    }
    return wire.getClusterId().isEmpty() || wire.getShards() < 0
        ? null
        : new Saved(wire.getClusterId(), new Cursor(wire.getShards(), places));
  }

  /** True if a watch that has failed for this reason can never continue from its cursor. */
  public static boolean isLost(Failure reason) {
    return reason == Failure.FEED_TRIMMED
        || reason == Failure.FEED_DIVERGED
        || reason == Failure.INVALID_CURSOR;
  }

  /** Returns the keys that a request watches. */
  public static KeySelection watched(WatchRequest request) {
    return request.getRangesCount() == 0
        ? KeySelection.ALL
        : KeySelection.of(request.getRangesList().stream().map(FeedCursors::range).toList());
  }

  public static Range range(KeyRange range) {
    byte[] prefix = range.getPrefix().toByteArray();
    return prefix.length == 0
        ? Positions.range(range.getStart(), range.getEnd())
        : new Range(Key.of(prefix), Key.of(KeyRanges.endOfPrefix(prefix)));
  }
}
