package io.cairn.node.access;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.cairn.v1.KeyRange;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/** Compares with the definition, on all short keys over the bytes at which ranges have edges. */
class KeySetTest {
  private static final List<ByteString> BOUNDS = upTo(2, 0, 1, 2, 0xfe, 0xff);

  /** Longer than the bounds, and with a byte between them, so that no gap lacks a key. */
  private static final List<ByteString> KEYS = upTo(3, 0, 1, 2, 3, 0xfe, 0xff);

  private static List<ByteString> upTo(int length, int... bytes) {
    List<ByteString> all = new ArrayList<>(List.of(ByteString.EMPTY));
    for (int i = 0; all.get(i).size() < length; i++) {
      for (int b : bytes) {
        all.add(all.get(i).concat(ByteString.copyFrom(new byte[] {(byte) b})));
      }
    }
    return all;
  }

  private static Predicate<ByteString> within(ByteString start, ByteString end) {
    var order = ByteString.unsignedLexicographicalComparator();
    return key -> order.compare(key, start) >= 0 && (end.isEmpty() || order.compare(key, end) < 0);
  }

  @Test
  void aRangeIsInTheSetIfEveryPossibleKeyIs() {
    Random random = new Random(1);
    for (int round = 0; round < 60; round++) {
      List<ByteString> prefixes =
          random.ints(random.nextInt(9), 0, BOUNDS.size()).mapToObj(BOUNDS::get).toList();
      KeySet set = KeySet.of(prefixes);
      for (ByteString key : KEYS) {
        assertThat(set.has(key)).isEqualTo(prefixes.stream().anyMatch(key::startsWith));
      }
      for (ByteString start : BOUNDS) {
        assertThat(set.has(KeyRange.newBuilder().setPrefix(start).build()))
            .isEqualTo(KEYS.stream().filter(key -> key.startsWith(start)).allMatch(set::has));
        BOUNDS.forEach(end -> checkRange(set, start, end));
      }
    }
  }

  private static void checkRange(KeySet set, ByteString start, ByteString end) {
    List<ByteString> keys = KEYS.stream().filter(within(start, end)).toList();
    List<ByteString> own = keys.stream().filter(set::has).toList();
    if (!keys.isEmpty()) {
      assertThat(set.has(KeyRange.newBuilder().setStart(start).setEnd(end).build()))
          .isEqualTo(own.equals(keys));
    }
    if (!own.isEmpty()) {
      var order = ByteString.unsignedLexicographicalComparator();
      KeyRange clip = set.clip(start, end);
      List<ByteString> left = KEYS.stream().filter(within(clip.getStart(), clip.getEnd())).toList();
      assertThat(left.stream().min(order)).isEqualTo(own.stream().min(order));
      assertThat(left.stream().max(order)).isEqualTo(own.stream().max(order));
    }
  }
}
