package io.cairn.node.data;

import io.cairn.replication.core.log.ReplicaLog.EpochStart;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.MergedShard;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.replica.CommitMark;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The operations that a replica is known to have. Each epoch has had one leader, so two replicas
 * with the same epoch have the same operations up to the smaller of its two ends. Offsets alone
 * prove nothing: a leader on an old copy of its disk uses them again.
 *
 * @param epochEnds the end offset of each epoch that is known. Epoch 0 stands for an unknown one.
 * @param startCrcs the CRC of each epoch's first record, if it is known. It reveals an epoch whose
 *     number was given out again, because old disks have also taken the metadata back in time.
 */
public record History(Map<Long, Long> epochEnds, Map<Long, Integer> startCrcs) {

  public History {
    epochEnds = Map.copyOf(epochEnds);
    startCrcs = Map.copyOf(startCrcs);
  }

  public History(Map<Long, Long> epochEnds) {
    this(epochEnds, Map.of());
  }

  /**
   * Returns the history of a copy of a store.
   *
   * @param starts of the source's log, which may have grown since; none from an earlier release
   */
  public static History of(List<EpochStart> starts, long lastEpoch, long endOffset) {
    Map<Long, Long> ends = new TreeMap<>();
    for (int i = 0; i + 1 < starts.size() && starts.get(i).epoch() < lastEpoch; i++) {
      ends.put(starts.get(i).epoch(), starts.get(i + 1).startOffset());
    }
    ends.put(lastEpoch, endOffset);
    if (!starts.isEmpty() && starts.get(0).startOffset() == 0) {
      ends.put(0L, ends.getOrDefault(starts.get(0).epoch(), 0L)); // no other epoch came before
    }
    return new History(ends);
  }

  /** Returns what the metadata says about a shard: its newest leader has all of its own epoch. */
  public static History of(ClusterMetadata metadata, int shard) {
    ShardMetadata agreed = metadata.shards().get(shard);
    if (agreed != null) {
      return new History(Map.of(agreed.epoch(), Long.MAX_VALUE));
    }
    MergedShard merged = metadata.former().mergedOrNull(shard);
    return new History(merged == null ? Map.of() : Map.of(merged.lastEpoch(), merged.endOffset()));
  }

  public History withStartCrcs(Map<Long, Integer> crcs) {
    return new History(epochEnds, crcs);
  }

  /** Returns an offset below which the other history is known to have this one's operations. */
  long commonEndOffset(History other) {
    long common = 0;
    for (long epoch : new TreeSet<>(epochEnds.keySet())) {
      Long otherEnd = other.epochEnds.get(epoch);
      Integer crc = startCrcs.get(epoch);
      if (crc != null && !crc.equals(other.startCrcs.getOrDefault(epoch, crc))) {
        break;
      }
      if (otherEnd != null) {
        long end = epochEnds.getOrDefault(epoch, 0L);
        common = Math.max(common, Math.min(end, otherEnd));
        if (epoch > 0 && end > otherEnd) {
          break; // later epochs can only share their numbers
        }
      }
    }
    return common;
  }

  /**
   * True if this history is certain to lack the marked record. False if it has the record, or does
   * not reach back far enough to tell.
   */
  public boolean lacks(CommitMark mark) {
    TreeMap<Long, Long> ends = new TreeMap<>(epochEnds);
    ends.remove(0L);
    Map.Entry<Long, Long> last = ends.floorEntry(mark.epoch());
    last = last == null ? ends.firstEntry() : last;
    return last != null && last.getValue() < mark.endOffset();
  }

  /** Returns "epoch:end" or "epoch:end:crc" for each epoch, with commas between them. */
  public String toText() {
    StringJoiner text = new StringJoiner(",");
    new TreeMap<>(epochEnds)
        .forEach(
            (epoch, end) ->
                text.add(
                    epoch
                        + ":"
                        + end
                        + (startCrcs.containsKey(epoch) ? ":" + startCrcs.get(epoch) : "")));
    return text.toString();
  }

  /** Reads what {@link #toText} has written of at least one epoch. */
  public static History parse(String text) {
    Map<Long, Long> ends = new TreeMap<>();
    Map<Long, Integer> crcs = new TreeMap<>();
    for (String epoch : text.split(",", -1)) {
      String[] fields = epoch.split(":", -1);
      ends.put(Long.valueOf(fields[0]), Long.valueOf(fields[1]));
      if (fields.length > 2) {
        crcs.put(Long.valueOf(fields[0]), Integer.valueOf(fields[2]));
      }
    }
    return new History(ends, crcs);
  }
}
