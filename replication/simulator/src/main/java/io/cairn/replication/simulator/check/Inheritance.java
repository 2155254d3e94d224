package io.cairn.replication.simulator.check;

import io.cairn.replication.core.metadata.IsrMember;
import io.cairn.replication.core.metadata.ShardKeys.Origin;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.simulator.world.Failure;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Checks I17 for the new shard of a split: a replica that may lead has all committed records that
 * its disk had in the parent. Unlike I4, this also holds for forced leaders and old copies.
 */
final class Inheritance {
  /** For each disk, the end of the committed records that it had before it made the shard. */
  private final Map<IsrMember, Long> ends = new HashMap<>();

  /**
   * Notes what a disk has of the shard, at the split or when an old copy takes its place.
   *
   * @param parents what the same disk has to inherit for the parent itself
   */
  void note(
      IsrMember disk,
      @Nullable FolderTruth parent,
      Inheritance parents,
      Records committed,
      Origin origin) {
    long end = parents.ends.getOrDefault(disk, 0L);
    if (parent != null) {
      end = Math.max(end, heldEndOffset(parent, committed, origin));
    }
    ends.put(disk, end);
  }

  /** Returns 0 if the parent has continued after the split, and so has dropped the keys. */
  private static long heldEndOffset(FolderTruth parent, Records committed, Origin origin) {
    long end = 0;
    for (LogRecord record : committed.all()) {
      end = parent.holds(record.endOffset(), record.crc()) ? record.endOffset() : end;
    }
    return parent.told.all().stream().allMatch(record -> record.epoch() <= origin.epoch())
        ? end
        : 0;
  }

  void forget(IsrMember disk) {
    ends.remove(disk);
  }

  /**
   * A node that no longer holds the shard deletes its records, and a forced leader gives them up.
   */
  void retain(ShardMetadata shard, boolean isForced) {
    ends.keySet()
        .removeIf(disk ->
            isForced ? !shard.isr().contains(disk) : !shard.replicas().contains(disk.nodeId()));
  }

  void check(IsrMember member, FolderTruth folder) {
    long end = ends.getOrDefault(member, 0L);
    Failure.require(
        folder.told.endOffset() >= end,
        folder.isOld()
            ? "I17: an old copy may lead a new shard with a log up to {}, but had its records up to {}"
            : "I17: a forced leader of a new shard has a log up to {}, but had its records up to {}",
        folder.told.endOffset(),
        end);
  }
}
