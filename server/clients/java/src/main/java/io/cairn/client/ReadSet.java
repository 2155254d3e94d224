package io.cairn.client;

import com.google.protobuf.ByteString;
import io.cairn.replication.core.position.Frontier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SequencedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The keys and ranges that one run of a transaction has read, which its commit checks. Guarded by
 * its {@link Transaction}.
 */
final class ReadSet {

  /**
   * The state of a key.
   *
   * @param value null if the key does not exist
   * @param isInherited true if another transaction has passed it on, so that it may be older than
   *     this transaction, and lacks its time to live
   */
  record Found(@Nullable VersionedValue value, boolean isInherited) {
    Found(@Nullable VersionedValue value) {
      this(value, false);
    }
  }

  /** A read on which transactions can conflict, and therefore take {@link Turns}. */
  sealed interface Subject {}

  record OneKey(ByteString bytes) implements Subject {
    OneKey(byte[] key) {
      this(ByteString.copyFrom(key));
    }
  }

  /** Scans that begin at the same key conflict whatever their limits are. */
  record Scan(KeyRange range, boolean reverse, ByteString after) implements Subject {
    Scan(ScanOptions options) {
      this(options.range(), options.reverse(), ByteString.copyFrom(options.after()));
    }
  }

  private final NavigableMap<byte[], Found> keys = new TreeMap<>(Arrays::compareUnsigned);
  private final ScannedRanges ranges = new ScannedRanges();

  /** For each scan, the keys on which its result depends. */
  private final SequencedMap<Scan, KeyRange> scans = new LinkedHashMap<>();

  @Nullable Found foundOrNull(byte[] key) {
    return keys.get(key);
  }

  /** Concurrent reads of a key all get the result of the first one to finish. */
  void add(byte[] key, Found found) {
    keys.putIfAbsent(key.clone(), found);
  }

  void add(Scan scan, KeyRange seen, Frontier readAt) {
    ranges.add(seen, readAt);
    scans.put(scan, seen);
  }

  boolean hasScans() {
    return !scans.isEmpty();
  }

  /** True if the reads are of one point in time even without a check. */
  boolean isSingleRead() {
    return !hasScans() && keys.size() <= 1 && keys.values().stream().noneMatch(Found::isInherited);
  }

  /** Returns the reads that the transaction's own writes change. */
  List<Subject> changedBy(Predicate<byte[]> writesKey, Predicate<KeyRange> writesInRange) {
    List<Subject> changed = new ArrayList<>();
    keys.keySet().stream().filter(writesKey).map(OneKey::new).forEach(changed::add);
    scans.keySet().stream()
        .filter(scan -> writesInRange.test(scans.get(scan)))
        .forEach(changed::add);
    return changed;
  }

  /** Adds a check for each key, in their order, and then one for all ranges. */
  void addChecks(Txn txn) {
    keys.forEach((key, found) -> {
      if (found.value == null) {
        txn.ifAbsent(key);
      } else {
        txn.ifVersion(key, found.value.version());
      }
    });
    txn.ifUnchanged(ranges);
  }

  /**
   * Returns the read whose check has failed. The node does not tell which range has changed, so the
   * first scan stands for all.
   *
   * @param check the index among the checks that {@link #addChecks} has added; negative if unknown
   */
  @Nullable Subject subjectOrNull(int check) {
    if (check >= 0 && check < keys.size()) {
      return new OneKey(List.copyOf(keys.keySet()).get(check));
    }
    return check >= 0 && hasScans() ? scans.firstEntry().getKey() : null;
  }

  /**
   * Returns the current values that a failed commit reports, so the next run need not read them.
   *
   * @param checked the values of the checks that {@link #addChecks} has added
   */
  Map<OneKey, Found> learned(List<@Nullable VersionedValue> checked) {
    Map<OneKey, Found> newest = new LinkedHashMap<>();
    keys.keySet()
        .forEach(key -> newest.put(new OneKey(key), new Found(checked.get(newest.size()))));
    return newest;
  }
}
