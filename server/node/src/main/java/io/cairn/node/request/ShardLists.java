package io.cairn.node.request;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.node.shard.Shards;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks the deprecated lists of shards in scans and clears. They come from release 149962e, whose
 * shards never changed. Today a split may move keys out of a listed shard, and a request for some
 * shards would miss them unnoticed. So a list must name all shards.
 */
public final class ShardLists {
  private ShardLists() {}

  public static @Nullable FailureStatus problemOrNull(List<Integer> named, Shards shards) {
    return named.isEmpty()
        ? null
        : problemOrNull(Set.copyOf(named), shards.table().metadata().shards().keySet());
  }

  static @Nullable FailureStatus problemOrNull(Set<Integer> named, Set<Integer> existing) {
    // The only shard was always number 0, but after a merge it may have another number.
    if (named.equals(existing) || (existing.size() <= 1 && named.equals(Set.of(0)))) {
      return null;
    }
    String problem =
        named.stream()
            .filter(shard -> !existing.contains(shard))
            .min(Integer::compareUnsigned)
            .map(shard -> "There is no shard " + Integer.toUnsignedString(shard))
            .orElse("The request names only some of the " + existing.size() + " shards");
    return FailureStatus.ofRead(
        Failure.INVALID_RANGE,
        problem
            + ": leave the list of shards out and give a range of keys, or use a newer client.");
  }
}
