package io.cairn.compare.client;

import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A key with its value. */
public record Entry(byte[] key, byte[] value) {
  /** True if a scan has found the expected entries. The counters between them are ignored. */
  public static boolean match(List<Entry> expected, List<Entry> scanned) {
    int keyBytes = expected.getFirst().key.length;
    List<Entry> found = scanned.stream().filter(row -> row.key.length == keyBytes).toList();
    boolean same = found.size() == expected.size();
    for (int i = 0; same && i < found.size(); i++) {
      same =
          Arrays.equals(found.get(i).key, expected.get(i).key)
              && Arrays.equals(found.get(i).value, expected.get(i).value);
    }
    return same;
  }

  /** Returns the lowest key above all of these entries, which are in key order. */
  public static byte[] keyAfter(List<Entry> entries) {
    byte[] last = entries.get(entries.size() - 1).key;
    return Arrays.copyOf(last, last.length + 1);
  }

  /** Returns the two entries of a transfer. */
  public static List<Entry> withCounterpart(byte[] key, byte[] value) {
    return List.of(new Entry(key, value), new Entry(Operation.counterpart(key), value));
  }

  /** Fails a transaction that has read another value. Only a counterpart may be absent. */
  public void requireValue(byte @Nullable [] found) {
    if (found == null ? key[0] != Operation.COUNTERPARTS : !Arrays.equals(found, value)) {
      throw new IllegalStateException("a transaction has read a wrong value");
    }
  }
}
