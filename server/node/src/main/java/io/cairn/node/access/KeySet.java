package io.cairn.node.access;

import com.google.protobuf.ByteString;
import io.cairn.api.KeyRanges;
import io.cairn.v1.KeyRange;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * The set of all keys that start with one of several prefixes. Immutable; its queries allocate
 * nothing.
 */
final class KeySet {
  // Ranges in key order that neither overlap nor touch. An empty end means no upper bound.
  private final byte[][] starts;
  private final byte[][] ends;

  private KeySet(List<byte[]> starts, List<byte[]> ends) {
    this.starts = starts.toArray(byte[][]::new);
    this.ends = ends.toArray(byte[][]::new);
  }

  static KeySet of(Collection<ByteString> prefixes) {
    List<byte[]> starts = new ArrayList<>();
    List<byte[]> ends = new ArrayList<>();
    for (ByteString prefix :
        prefixes.stream().sorted(ByteString.unsignedLexicographicalComparator()).toList()) {
      int last = ends.size() - 1;
      int order = last < 0 ? 1 : compareToEnd(prefix, ends.get(last));
      byte[] end = KeyRanges.endOfPrefix(prefix.toByteArray());
      if (order > 0) {
        starts.add(prefix.toByteArray());
        ends.add(end);
      } else if (order == 0) {
        ends.set(last, end);
      } // else the previous range already covers this prefix
    }
    return new KeySet(starts, ends);
  }

  List<KeyRange> ranges() {
    List<KeyRange> ranges = new ArrayList<>();
    for (int i = 0; i < starts.length; i++) {
      ranges.add(
          KeyRange.newBuilder()
              .setStart(ByteString.copyFrom(starts[i]))
              .setEnd(ByteString.copyFrom(ends[i]))
              .build());
    }
    return ranges;
  }

  boolean isAll() {
    return starts.length == 1 && starts[0].length == 0 && ends[0].length == 0;
  }

  boolean has(ByteString key) {
    int index = indexAtOrBefore(key);
    return index >= 0 && compareToEnd(key, ends[index]) < 0;
  }

  /** True if the set has every possible key of the range, whether it exists or not. */
  boolean has(KeyRange range) {
    ByteString prefix = range.getPrefix();
    ByteString start = prefix.isEmpty() ? range.getStart() : prefix;
    int index = indexAtOrBefore(start);
    if (index < 0 || compareToEnd(start, ends[index]) >= 0) {
      return false;
    }
    byte[] end = ends[index];
    if (end.length == 0) {
      return true;
    }
    return prefix.isEmpty()
        ? !range.getEnd().isEmpty() && compare(range.getEnd(), end) <= 0
        : sharedBytes(prefix, end) < prefix.size();
  }

  /** True if the set has a key of the range. An empty end means no upper bound. */
  boolean overlaps(ByteString start, ByteString end) {
    int next = indexAtOrBefore(start) + 1;
    return has(start)
        || (next < starts.length && (end.isEmpty() || compare(end, starts[next]) > 0));
  }

  /**
   * Returns the widest range around a key that has no key of the set.
   *
   * @param key not in the set
   */
  KeyRange gapAround(ByteString key) {
    int before = indexAtOrBefore(key);
    return KeyRange.newBuilder()
        .setStart(before < 0 ? ByteString.EMPTY : ByteString.copyFrom(ends[before]))
        .setEnd(
            before + 1 < starts.length ? ByteString.copyFrom(starts[before + 1]) : ByteString.EMPTY)
        .build();
  }

  /**
   * Returns the smallest range that covers the set's keys from {@code start} to {@code end}. The
   * original bounds could reveal keys that a user may not read. The range must overlap the set.
   */
  KeyRange clip(ByteString start, ByteString end) {
    KeyRange.Builder clipped = KeyRange.newBuilder().setStart(start).setEnd(end);
    int next = indexAtOrBefore(start) + 1;
    if (!has(start) && next < starts.length) {
      clipped.setStart(ByteString.copyFrom(starts[next]));
    }
    int last = end.isEmpty() ? starts.length - 1 : indexAtOrBefore(end);
    if (last >= 0 && !end.isEmpty() && compare(end, starts[last]) == 0) {
      last--;
    }
    if (last >= 0 && (end.isEmpty() || compareToEnd(end, ends[last]) > 0)) {
      clipped.setEnd(ByteString.copyFrom(ends[last]));
    }
    return clipped.build();
  }

  private int indexAtOrBefore(ByteString key) {
    int low = -1;
    int high = starts.length;
    while (high - low > 1) {
      int middle = (low + high) >>> 1;
      if (compare(key, starts[middle]) >= 0) {
        low = middle;
      } else {
        high = middle;
      }
    }
    return low;
  }

  private static int compareToEnd(ByteString key, byte[] end) {
    return end.length == 0 ? -1 : compare(key, end);
  }

  private static int compare(ByteString key, byte[] bound) {
    int shared = sharedBytes(key, bound);
    return shared == key.size() || shared == bound.length
        ? key.size() - bound.length
        : Byte.compareUnsigned(key.byteAt(shared), bound[shared]);
  }

  private static int sharedBytes(ByteString key, byte[] bound) {
    int most = Math.min(key.size(), bound.length);
    int shared = 0;
    while (shared < most && key.byteAt(shared) == bound[shared]) {
      shared++;
    }
    return shared;
  }
}
