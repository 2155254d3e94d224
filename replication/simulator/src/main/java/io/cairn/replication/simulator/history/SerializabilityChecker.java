package io.cairn.replication.simulator.history;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Checks that transactions on one log are strictly serializable. Each must take effect at one log
 * offset, its <i>place</i>, with all its reads and writes. The order of the places must respect
 * real time.
 *
 * <p>A version is the offset of its write. So the place of a transaction that wrote is known, and
 * nothing has to be searched. A read-only transaction gets the first place that fits, because a
 * later place would only leave less room for transactions that begin after it.
 */
public final class SerializabilityChecker {

  /** The version of a key that does not exist. */
  public static final long ABSENT = -1;

  /** The place of a transaction that wrote nothing. */
  public static final long NOWHERE = -1;

  /**
   * A transaction that was answered.
   *
   * @param reads the version of each key that it read
   * @param place the offset of its first write, or {@link #NOWHERE}
   * @param writes the number of consecutive offsets that its writes occupy
   */
  public record Transaction(
      long invokeTime, long returnTime, SortedMap<String, Long> reads, long place, int writes) {

    @Override
    public String toString() {
      return String.format(
          java.util.Locale.ROOT,
          "[%d..%d read %s%s]",
          invokeTime,
          returnTime,
          reads,
          place == NOWHERE ? "" : ", wrote at " + place + (writes > 1 ? " and behind" : ""));
    }
  }

  /** The changes of keys in the committed log. */
  public static final class Changes {
    private final Map<String, NavigableMap<Long, Boolean>> byKey = new TreeMap<>();
    private final Set<Long> inside = new HashSet<>();

    /**
     * @param exists false if the key was deleted
     */
    public void add(String key, long offset, boolean exists) {
      byKey.computeIfAbsent(key, k -> new TreeMap<>()).put(offset, exists);
    }

    /**
     * Notes that the write at this offset belongs to the same transaction as the write just before
     * it.
     */
    public void join(long offset) {
      inside.add(offset);
    }

    private long versionBefore(String key, long place) {
      NavigableMap<Long, Boolean> changes = byKey.get(key);
      Map.Entry<Long, Boolean> last = changes == null ? null : changes.lowerEntry(place);
      return last != null && last.getValue() ? last.getKey() : ABSENT;
    }

    private @Nullable Long nextFrom(String key, long place) {
      NavigableMap<Long, Boolean> changes = byKey.get(key);
      return changes == null ? null : changes.ceilingKey(place);
    }
  }

  private record Placed(long returnTime, long end) {}

  private SerializabilityChecker() {}

  /** Describes the first transaction that cannot be serialized; null if all can. */
  public static @Nullable String violationOrNull(
      Changes changes, Collection<Transaction> transactions) {
    List<Transaction> byInvocation = new ArrayList<>(transactions);
    byInvocation.sort(Comparator.comparingLong(Transaction::invokeTime));
    PriorityQueue<Placed> unreturned =
        new PriorityQueue<>(Comparator.comparingLong(Placed::returnTime));
    long earliest = 0; // the first place after all transactions that have returned
    for (Transaction transaction : byInvocation) {
      while (!unreturned.isEmpty() && unreturned.peek().returnTime < transaction.invokeTime) {
        earliest = Math.max(earliest, unreturned.remove().end);
      }
      long end;
      if (transaction.place == NOWHERE) {
        end = placeFrom(earliest, transaction, changes);
        if (end == NOWHERE) {
          return "not serializable: at no place of the log from "
              + earliest
              + " on were these the newest versions together: "
              + transaction;
        }
      } else {
        String wrong = wrongAtItsPlace(earliest, transaction, changes);
        if (wrong != null) {
          return "not serializable: " + wrong + ": " + transaction;
        }
        end = transaction.place + transaction.writes;
      }
      unreturned.add(new Placed(transaction.returnTime, end));
    }
    return null;
  }

  private static @Nullable String wrongAtItsPlace(
      long earliest, Transaction transaction, Changes changes) {
    if (transaction.place < earliest) {
      return "something behind it had returned before it began, at " + (earliest - 1);
    }
    for (Map.Entry<String, Long> read : transaction.reads.entrySet()) {
      long newest = changes.versionBefore(read.getKey(), transaction.place);
      if (newest != read.getValue()) {
        return read.getKey() + " had version " + newest + " when it was written";
      }
    }
    return null;
  }

  /**
   * Returns the first offset from {@code earliest} on at which all keys have the versions that the
   * transaction read, or {@link #NOWHERE}.
   */
  private static long placeFrom(long earliest, Transaction transaction, Changes changes) {
    long place = earliest;
    while (true) {
      while (changes.inside.contains(place)) {
        place++;
      }
      String wrong = null;
      for (Map.Entry<String, Long> read : transaction.reads.entrySet()) {
        if (changes.versionBefore(read.getKey(), place) != read.getValue()) {
          wrong = read.getKey();
        }
      }
      if (wrong == null) {
        return place;
      }
      Long next = changes.nextFrom(wrong, place);
      if (next == null) {
        return NOWHERE;
      }
      place = next + 1;
    }
  }
}
