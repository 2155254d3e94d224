package io.cairn.replication.core.log;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.log.ReplicaLog.EpochStart;
import java.util.ArrayList;
import java.util.List;

/**
 * The epochs of a log's records, from its start to its end. Two replicas compare their histories to
 * find where their logs diverge (KIP-101, KIP-279).
 *
 * <p>An epoch lasts until the next one starts, the last one until the log end. If records before
 * the log start were deleted, the first entry is the epoch of the last deleted record.
 */
public final class EpochHistory {
  private final List<EpochStart> entries;

  public EpochHistory(List<EpochStart> entries) {
    this.entries = new ArrayList<>(entries);
    for (int i = 1; i < entries.size(); i++) {
      Invariant.check(
          entries.get(i - 1).epoch() < entries.get(i).epoch()
              && entries.get(i - 1).startOffset() <= entries.get(i).startOffset(),
          "I7: epochs grow along the log",
          entries.get(i - 1),
          entries.get(i));
    }
  }

  public List<EpochStart> entries() {
    return List.copyOf(entries);
  }

  /** Returns the epoch of the last record; 0 if there has never been one. */
  public long lastEpoch() {
    return entries.isEmpty() ? 0 : entries.getLast().epoch();
  }

  /** Returns the epoch of the record at this offset, which the log must have. */
  public long epochAt(long offset) {
    for (int i = entries.size() - 1; i >= 0; i--) {
      if (entries.get(i).startOffset() <= offset) {
        return entries.get(i).epoch();
      }
    }
    return 0;
  }

  /** See {@link #epochBefore(List, long)}. */
  public long epochBefore(long offset) {
    return epochBefore(entries, offset);
  }

  /** Notes that a record of this epoch was appended at this offset. */
  public void append(long epoch, long offset) {
    Invariant.check(
        epoch >= lastEpoch(), "I7: epochs never fall along the log; new, last", epoch, lastEpoch());
    if (epoch > lastEpoch()) {
      entries.add(new EpochStart(epoch, offset));
    }
  }

  /** The log was cut at this offset, which is not before the log start. */
  public void cut(long endOffset) {
    while (!entries.isEmpty()
        && entries.getLast().startOffset() >= endOffset
        && (entries.size() > 1 || endOffset == 0)) {
      entries.remove(entries.size() - 1);
    }
  }

  /** The log now starts here. Forgets the epochs that only deleted records had. */
  public void trim(long logStartOffset) {
    while (entries.size() > 1 && entries.get(1).startOffset() < logStartOffset) {
      entries.remove(0);
    }
  }

  /**
   * Returns the epoch of the record that ends at an offset, or that holds it; 0 at the start of the
   * log.
   *
   * @param history as {@link ReplicaLog#epochHistory} returns it
   * @param offset not below the log's start, and not beyond its end
   */
  public static long epochBefore(List<EpochStart> history, long offset) {
    int i = history.size() - 1;
    while (i > 0 && history.get(i).startOffset() >= offset) {
      i--;
    }
    return i < 0 || offset <= 0 ? 0 : history.get(i).epoch();
  }

  /**
   * Returns the offset where two logs diverge; 0 if they have no epoch in common. It looks for the
   * newest epoch that both histories have. The logs are the same up to the smaller of its two ends,
   * because both got the records of that epoch from one leader, in order. An epoch that only one
   * history has is skipped.
   */
  public static long commonEndOffset(
      List<EpochStart> one, long oneEnd, List<EpochStart> other, long otherEnd) {
    int i = one.size() - 1;
    int j = other.size() - 1;
    while (i >= 0 && j >= 0) {
      long oneEpoch = one.get(i).epoch();
      long otherEpoch = other.get(j).epoch();
      if (oneEpoch == otherEpoch) {
        return Math.min(endOf(one, i, oneEnd), endOf(other, j, otherEnd));
      }
      if (oneEpoch > otherEpoch) {
        i--;
      } else {
        j--;
      }
    }
    return 0;
  }

  private static long endOf(List<EpochStart> history, int index, long logEnd) {
    return index + 1 < history.size() ? history.get(index + 1).startOffset() : logEnd;
  }
}
