package io.cairn.client;

import io.cairn.api.Positions;
import io.cairn.client.internal.ShardMap;
import io.cairn.replication.core.position.Frontier;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.KeySelection.Range;
import io.cairn.v1.Seen;
import io.cairn.v1.TxnRequest;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The ranges that a transaction has scanned, and how far it has seen each of their keys. */
final class ScannedRanges {
  /** No log goes back to this offset, so every node counts the ranges as changed. */
  private static final long UNKNOWN = -1;

  private KeySelection keys = KeySelection.of(List.of());
  private Frontier read = Frontier.EMPTY;

  /** For older nodes: the smallest offset at which each shard was scanned. */
  private final Map<Integer, Long> offsets = new TreeMap<>();

  /** False if an older node has answered a scan. It does not say which keys it has read. */
  private boolean isReadComplete = true;

  private @Nullable ShardMap firstMap;
  private boolean keysMayHaveMoved;

  /**
   * Adds a scan that has read all of this range.
   *
   * @param before the map from before the scan began
   * @param seen see {@link ResumingScan#read}
   * @param readOffsets see {@link ResumingScan#readOffsets}
   */
  void add(KeyRange range, ShardMap before, Frontier seen, Map<Integer, Long> readOffsets) {
    KeySelection scanned =
        KeySelection.of(List.of(new Range(Key.of(range.start()), Key.of(range.end()))));
    keys = keys.or(scanned);
    read = seen.within(scanned).with(read); // a key must be unchanged since its first scan
    isReadComplete &= seen.keys().containsAll(scanned);
    readOffsets.forEach((shard, offset) -> offsets.merge(shard, offset, Math::min));
    ShardMap first = firstMap == null ? before : firstMap;
    firstMap = first;
    keysMayHaveMoved |=
        before.keyChanges() != first.keyChanges()
            || !readOffsets.keySet().stream().allMatch(first::has);
  }

  boolean isEmpty() {
    return keys.isEmpty();
  }

  /**
   * Makes the request depend on the ranges. An older node would check a key that has moved only
   * from the first scan of its new shard on, so it gets no offsets then.
   */
  void addTo(TxnRequest.Builder request) {
    keys.ranges().forEach(range -> request.addUnchanged(Positions.toWire(range)));
    if (isReadComplete) {
      read.spans().forEach(span -> request.addRead(Positions.toWire(span)));
    }
    offsets.forEach((shard, offset) ->
        request.addUnchangedSinceShards(
            Seen.newBuilder().setShard(shard).setOffset(keysMayHaveMoved ? UNKNOWN : offset)));
  }
}
