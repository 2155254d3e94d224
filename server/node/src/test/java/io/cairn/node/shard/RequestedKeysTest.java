package io.cairn.node.shard;

import static io.cairn.replication.core.Utf8.key;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.record.Key;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class RequestedKeysTest {
  private final RequestedKeys keys = new RequestedKeys();

  /** Runs one period in which these keys are requested. Returns the middle as known at its end. */
  private @Nullable Key period(int from, int to) {
    keys.look(1);
    for (int i = from; i < to; i++) {
      keys.keep(key(String.format(Locale.ROOT, "user/%05d", i)));
    }
    Key middle = null;
    for (int second = 0; second < 9; second++) {
      middle = keys.look(1);
    }
    return middle;
  }

  @Test
  void theMiddleIsKnownAfterTwoPeriods() {
    assertThat(period(0, 2_000)).isNull();
    Key middle = period(0, 2_000);
    assertThat(middle).isBetween(key("user/006"), key("user/014"));
    assertThat(keys.look(2)).as("in another epoch the keys may be others").isNull();
  }

  /**
   * With ascending keys, a period's middle lies before all later keys, so a split would be of no
   * use.
   */
  @Test
  void keysThatFollowEachOtherHaveNoMiddle() {
    assertThat(period(0, 2_000)).isNull();
    assertThat(period(2_000, 4_000)).isEqualTo(Key.EMPTY);
  }

  @Test
  void fewRequestsTellNothing() {
    assertThat(period(0, 10)).isNull();
    assertThat(period(0, 10)).isNull();
    assertThat(period(0, 10)).isNull();
  }

  @Property(tries = 200)
  void bothPartsHaveTheirShareOrThereIsNoMiddle(
      @ForAll long seed, @ForAll @IntRange(min = 0, max = 99) int percentOfOneKey) {
    Random random = new Random(seed);
    List<Key> before = requests(random, percentOfOneKey);
    List<Key> after = requests(random, percentOfOneKey);
    Key middle = RequestedKeys.middle(before, after);
    if (middle.length() == 0) {
      assertThat(percentOfOneKey).isGreaterThan(20);
      return;
    }
    for (List<Key> requests : List.of(before, after)) {
      long below = requests.stream().filter(key -> key.compareTo(middle) < 0).count();
      assertThat(below).isBetween(requests.size() / 4L, requests.size() * 3L / 4 + 1);
    }
    if (percentOfOneKey < 20) {
      assertThat(middle.length()).as("no longer than it must be").isLessThanOrEqualTo(7);
    }
  }

  private static List<Key> requests(Random random, int percentOfOneKey) {
    List<Key> requests = new ArrayList<>();
    for (int i = 0; i < 256; i++) {
      int number = random.nextInt(100) < percentOfOneKey ? 50_000 : random.nextInt(100_000);
      requests.add(key(String.format(Locale.ROOT, "%05d/profile", number)));
    }
    Collections.sort(requests);
    return requests;
  }
}
