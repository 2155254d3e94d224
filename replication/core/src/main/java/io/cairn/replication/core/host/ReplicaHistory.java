package io.cairn.replication.core.host;

import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.log.ReplicaLog.EpochStart;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.MergedShard;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.replica.CommitMark;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;

/**
 * A summary of the operations that a replica is known to have: the end offset of each epoch. A node
 * compares two histories to find out whether deleting or replacing a replica's files could lose
 * writes.
 *
 * <p>Each epoch has had one leader, so two replicas with the same epoch have the same operations up
 * to the smaller of its two ends. Offsets alone prove nothing: a leader on an old copy of its disk
 * uses them again.
 *
 * @param epochEnds the end offset of each epoch that is known. For example, {@code 3=100, 5=250}
 *     means that epoch 3 ended at offset 100, and that epoch 5 has the offsets from there to 250.
 *     Epoch 0 stands for records whose epoch is unknown. A history that reaches back to offset 0
 *     also has an entry for epoch 0, with the end of its first epoch, so that it can be compared
 *     with such records.
 * @param startCrcs the CRC of each epoch's first record, if it is known. If old copies of disks
 *     have also taken the metadata back in time, an epoch's number can be given out twice, and only
 *     this CRC tells the two apart.
 * @param doubtfulEpoch the newest epoch whose leader may have lacked committed records, because it
 *     was forced by an operator or elected without a comparison of the logs; 0 for none. It is not
 *     part of {@link #toText}.
 */
public record ReplicaHistory(
    Map<Long, Long> epochEnds, Map<Long, Integer> startCrcs, long doubtfulEpoch) {
  public static final ReplicaHistory NONE = new ReplicaHistory(Map.of(), Map.of(), 0);

  /** The number of epochs that are remembered. A history must not grow for ever. */
  private static final int REMEMBERED = 4096;

  public ReplicaHistory {
    epochEnds = Collections.unmodifiableMap(new TreeMap<>(epochEnds));
    startCrcs = Collections.unmodifiableMap(new TreeMap<>(startCrcs));
  }

  /** Returns the epochs that a log still has. Reads the first record of each. */
  public static ReplicaHistory of(ReplicaLog log) {
    List<EpochStart> starts = log.epochHistory();
    Map<Long, Integer> crcs = new TreeMap<>();
    for (EpochStart start : starts) {
      try (ReplicaLog.Reader reader = log.read(start.startOffset())) {
        LogRecord first = reader.nextOrNull();
        if (first != null && first.type() == LogRecord.Type.EPOCH_START) {
          crcs.put(first.epoch(), first.crc());
        }
      } catch (ReplicaLog.OffsetOutOfRangeException
          | ReplicaLog.LogFailedException
          | ReplicaLog.LogClosedException unreadable) {
        // Only the offsets of this epoch are compared then.
      }
    }
    long lastEpoch = starts.isEmpty() ? 0 : starts.getLast().epoch();
    return of(starts, lastEpoch, log.endOffset()).with(crcs, 0);
  }

  /**
   * Returns the history of a log, or of a copy of a store, whose last record has the epoch {@code
   * lastEpoch} and ends at {@code endOffset}.
   *
   * @param starts the first offset of each epoch in the log, or in the log of the copy's source.
   *     Later epochs are ignored, because that log may have grown since. Empty if the copy is from
   *     an earlier release.
   */
  public static ReplicaHistory of(List<EpochStart> starts, long lastEpoch, long endOffset) {
    Map<Long, Long> ends = new TreeMap<>();
    for (int i = 0; i + 1 < starts.size() && starts.get(i).epoch() < lastEpoch; i++) {
      ends.put(starts.get(i).epoch(), starts.get(i + 1).startOffset());
    }
    ends.put(lastEpoch, endOffset);
    if (!starts.isEmpty() && starts.getFirst().startOffset() == 0) {
      ends.put(0L, ends.getOrDefault(starts.getFirst().epoch(), 0L)); // no other epoch came before
    }
    return new ReplicaHistory(ends, Map.of(), 0);
  }

  /** Returns what the metadata says about a shard: its newest leader has all of its own epoch. */
  public static ReplicaHistory of(ClusterMetadata metadata, int shard) {
    ShardMetadata agreed = metadata.shards().get(shard);
    if (agreed != null) {
      return new ReplicaHistory(
          Map.of(agreed.epoch(), Long.MAX_VALUE), Map.of(), agreed.doubtfulEpoch());
    }
    MergedShard merged = metadata.former().mergedOrNull(shard);
    return merged == null ? NONE : of(List.of(), merged.lastEpoch(), merged.endOffset());
  }

  /**
   * Returns this history cut back to a record with this epoch and end offset. That turns the
   * history of a log into the history of a copy of its store.
   */
  public ReplicaHistory upTo(long lastEpoch, long endOffset) {
    return of(starts(), lastEpoch, endOffset).with(startCrcs, 0);
  }

  public ReplicaHistory with(Map<Long, Integer> crcs, long newDoubtfulEpoch) {
    return new ReplicaHistory(epochEnds, crcs, newDoubtfulEpoch);
  }

  /**
   * Returns {@code later}, the newer history of a log that has been trimmed since, extended by the
   * earlier epochs that this history still knows. Two logs that share an epoch share all earlier
   * ones, so the first epoch of {@code later} links the two histories. If this history lacks that
   * epoch, as after an earlier release has trimmed the log, nothing links them, and {@code later}
   * is returned as it is.
   */
  public ReplicaHistory continuedBy(ReplicaHistory later) {
    long link = new TreeMap<>(later.epochEnds).firstKey();
    if (link == 0 || !epochEnds.containsKey(link)) {
      return later;
    }
    TreeMap<Long, Long> ends = new TreeMap<>(new TreeMap<>(epochEnds).headMap(link));
    ends.putAll(later.epochEnds);
    while (ends.size() > REMEMBERED) {
      ends.pollFirstEntry();
    }
    Map<Long, Integer> crcs = new TreeMap<>(startCrcs);
    crcs.putAll(later.startCrcs);
    crcs.keySet().retainAll(ends.keySet());
    return new ReplicaHistory(ends, crcs, later.doubtfulEpoch);
  }

  /**
   * Returns the start of each epoch, as {@link #of(List, long, long)} takes them. If the first
   * epoch's start is unknown, it is given as 1, because 0 would claim that no epoch came before it.
   */
  public List<EpochStart> starts() {
    List<EpochStart> starts = new ArrayList<>();
    long start = epochEnds.containsKey(0L) ? 0 : 1;
    for (Map.Entry<Long, Long> end : new TreeMap<>(epochEnds).tailMap(1L).entrySet()) {
      starts.add(new EpochStart(end.getKey(), start));
      start = end.getValue();
    }
    return starts;
  }

  /** True if this history does not reach back to the epoch. */
  boolean beginsAfter(long epoch) {
    return epochEnds.keySet().stream().allMatch(known -> known > epoch);
  }

  /** Returns 0 if no epoch is known. */
  public long lastEpoch() {
    return epochEnds.isEmpty() ? 0 : Collections.max(epochEnds.keySet());
  }

  /** Returns an offset below which the other history is known to have this one's operations. */
  long commonEndOffset(ReplicaHistory other) {
    long common = 0;
    for (long epoch : epochEnds.keySet()) {
      Long otherEnd = other.epochEnds.get(epoch);
      Integer crc = startCrcs.get(epoch);
      if (crc != null && !crc.equals(other.startCrcs.getOrDefault(epoch, crc))) {
        break;
      }
      if (otherEnd != null) {
        long end = epochEnds.getOrDefault(epoch, 0L);
        common = Math.max(common, Math.min(end, otherEnd));
        if (epoch > 0 && end > otherEnd) {
          break; // the logs diverge here, so later epochs share nothing but their numbers
        }
      }
    }
    return common;
  }

  /**
   * True if this history is certain to lack the marked record, a committed record that is
   * identified by its epoch and end offset. That is so if the history has an earlier epoch but not
   * the record's, or if the record's epoch ends too early. If it begins after that epoch, it is so
   * only if even its first epoch ends too early. False if it has the record, or does not reach back
   * far enough to tell.
   */
  public boolean lacks(CommitMark mark) {
    TreeMap<Long, Long> ends = new TreeMap<>(epochEnds);
    ends.remove(0L);
    Map.Entry<Long, Long> last = ends.floorEntry(mark.epoch());
    last = last == null ? ends.firstEntry() : last;
    return last != null && (last.getKey() < mark.epoch() || last.getValue() < mark.endOffset());
  }

  /**
   * True if this history may lack acknowledged records of an undamaged replica that is known to
   * have the marked record, so that {@link DamagedReplicaState} must judge its files before they
   * are deleted.
   */
  public boolean mayLackWritesOf(CommitMark mark) {
    return lacks(mark) || doubtfulEpoch > mark.epoch();
  }

  /** Returns "epoch:end" or "epoch:end:crc" for each epoch, with commas between them. */
  public String toText() {
    StringJoiner text = new StringJoiner(",");
    epochEnds.forEach((epoch, end) ->
        text.add(
            epoch + ":" + end + (startCrcs.containsKey(epoch) ? ":" + startCrcs.get(epoch) : "")));
    return text.toString();
  }

  /** Reads what {@link #toText} has written of at least one epoch. */
  public static ReplicaHistory parse(String text) {
    Map<Long, Long> ends = new TreeMap<>();
    Map<Long, Integer> crcs = new TreeMap<>();
    for (String epoch : text.split(",", -1)) {
      String[] fields = epoch.split(":", -1);
      ends.put(Long.valueOf(fields[0]), Long.valueOf(fields[1]));
      if (fields.length > 2) {
        crcs.put(Long.valueOf(fields[0]), Integer.valueOf(fields[2]));
      }
    }
    return new ReplicaHistory(ends, crcs, 0);
  }
}
