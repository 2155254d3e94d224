package io.cairn.node.shard;

import io.cairn.api.KeyRanges;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.storage.ScanRange;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The node's routing table: finds the {@link Shard} of a key, and divides a key range among shards.
 * Immutable: {@code Shards} builds a new table when the metadata changes.
 */
public final class ShardTable {

  /** The part of a range that belongs to one shard. */
  public record Part(Shard shard, ScanRange range) {}

  private final List<Shard> all;

  /** The shards in key order, with the same indexes as {@link #ranges}. */
  private final List<Shard> byKey;

  private final KeyRanges ranges;
  private final ClusterMetadata metadata;

  private ShardTable(
      Collection<Shard> all, List<Shard> byKey, KeyRanges ranges, ClusterMetadata metadata) {
    this.metadata = metadata;
    this.all = all.stream().sorted(Comparator.comparingInt(Shard::number)).toList();
    this.byKey = List.copyOf(byKey);
    this.ranges = ranges;
  }

  /**
   * The table of a node that does not know its cluster yet. Then no replica serves, so any of them
   * can refuse a request.
   */
  static ShardTable unknown(Collection<Shard> open) {
    return new ShardTable(
        open, open.stream().limit(1).toList(), KeyRanges.ONE, ClusterMetadata.empty());
  }

  /**
   * @param open has all shards of the cluster
   */
  static ShardTable of(ClusterMetadata metadata, Collection<Shard> open) {
    Map<Integer, Shard> byNumber =
        open.stream().collect(Collectors.toMap(Shard::number, Function.identity()));
    List<ShardMetadata> inOrder = metadata.shardsByKey();
    List<Shard> byKey = inOrder.stream().map(ShardMetadata::shard).map(byNumber::get).toList();
    return new ShardTable(
        byKey,
        byKey,
        KeyRanges.of(inOrder.stream().map(shard -> shard.start().toByteArray()).toList()),
        metadata);
  }

  /** The cluster metadata from which this table was made; empty before there was any. */
  public ClusterMetadata metadata() {
    return metadata;
  }

  /** True if the part still belongs to its shard, and no other shard has any of its keys. */
  public boolean has(Part part) {
    return parts(part.range()).stream().allMatch(each -> each.shard().equals(part.shard()));
  }

  /** All shards, in the order of their numbers. */
  public List<Shard> all() {
    return all;
  }

  /** The shard of a key. */
  public Shard of(byte[] key) {
    return of(key, 0, key.length);
  }

  /** The shard of a key that is a slice of an array. */
  public Shard of(byte[] array, int position, int length) {
    return byKey.get(ranges.indexOf(array, position, length));
  }

  /** Divides a range among the shards that have its keys, in key order; none for an empty range. */
  public List<Part> parts(ScanRange range) {
    List<Part> parts = new ArrayList<>();
    if (!range.isEmpty()) {
      int last = ranges.indexBefore(range.end());
      for (int i = ranges.indexOf(range.start()); i <= last; i++) {
        parts.add(part(i, range));
      }
    }
    return parts;
  }

  /** Returns the first part of a range that is not empty, in the direction of the scan. */
  public Part firstPart(ScanRange range) {
    return part(
        range.reverse() ? ranges.indexBefore(range.end()) : ranges.indexOf(range.start()), range);
  }

  /** Returns what is left of a range after its first part; null if nothing is left. */
  public static @Nullable ScanRange restOrNull(ScanRange whole, Part first) {
    byte[] bound = whole.reverse() ? first.range.start() : first.range.end();
    if (bound.length == 0 || Arrays.equals(bound, whole.reverse() ? whole.start() : whole.end())) {
      return null;
    }
    return whole.reverse()
        ? new ScanRange(whole.start(), bound, true, whole.keysOnly())
        : new ScanRange(bound, whole.end(), false, whole.keysOnly());
  }

  private Part part(int index, ScanRange range) {
    byte[] start = ranges.start(index);
    byte[] end = ranges.end(index);
    boolean beginsBefore = Arrays.compareUnsigned(range.start(), start) < 0;
    boolean endsBehind =
        end.length > 0 && (range.end().length == 0 || Arrays.compareUnsigned(end, range.end()) < 0);
    return new Part(
        byKey.get(index),
        new ScanRange(
            beginsBefore ? start : range.start(),
            endsBehind ? end : range.end(),
            range.reverse(),
            range.keysOnly()));
  }
}
