package io.cairn.replication.core.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.record.Operation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.LongRange;
import net.jqwik.api.constraints.Size;

/** Compares the retry window with a list of the last operations. */
class RetryWindowProperties {

  private record Id(long client, long sequence) {}

  @Property(tries = 500)
  void findsWhatTheLastOperationsHold(
      @ForAll @IntRange(min = 1, max = 20) int capacity,
      @ForAll @LongRange(min = 0, max = 1000) long firstOffset,
      @ForAll @Size(max = 120) List<@IntRange(min = 0, max = 60) Integer> ids) {
    RetryWindow window = new RetryWindow(capacity, firstOffset);
    List<Id> all = new ArrayList<>();
    for (int id : ids) {
      all.add(new Id(id % 4, id / 4)); // every fourth has no client id, and ids repeat
      window.add(id % 4, id / 4);

      int start = Math.max(0, all.size() - capacity);
      assertThat(window.endOffset()).isEqualTo(firstOffset + all.size());
      assertThat(window.startOffset()).isEqualTo(firstOffset + start);
      Map<Id, Long> model = new HashMap<>();
      for (int i = start; i < all.size(); i++) {
        model.put(all.get(i), firstOffset + i);
      }
      for (int other = 0; other <= 60; other++) {
        Id wanted = new Id(other % 4, other / 4);
        if (wanted.client != Operation.NO_CLIENT) {
          assertThat(window.find(wanted.client, wanted.sequence))
              .isEqualTo(model.getOrDefault(wanted, -1L));
        }
      }
    }
  }

  @Property(tries = 100)
  void keepsItsNewestWritesWhenItIsResized(
      @ForAll @Size(max = 10) List<@IntRange(min = 1, max = 600) Integer> capacities) {
    RetryWindow window = new RetryWindow(1, 0);
    long start = 0;
    for (int capacity : capacities) {
      window.capacity(capacity);
      for (int i = 0; i < 130; i++) {
        window.add(7, window.endOffset());
      }
      start = Math.max(start, window.endOffset() - capacity);
      assertThat(window.startOffset()).isEqualTo(start);
      for (long offset = 0; offset < window.endOffset(); offset++) {
        assertThat(window.find(7, offset)).isEqualTo(offset < start ? -1 : offset);
      }
    }
  }

  /** A follower searches nothing until it leads. */
  @Property(tries = 200)
  void findsTheSameHoweverSeldomItIsSearched(@ForAll long seed) {
    Random random = new Random(seed);
    RetryWindow often = new RetryWindow(1 + random.nextInt(30), 1_000);
    RetryWindow seldom = often.copy();
    for (int sequence = 0; sequence < 300; sequence++) {
      long end = often.endOffset() - (random.nextInt(10) == 0 ? random.nextInt(12) : 0);
      for (RetryWindow window : List.of(often, seldom)) {
        window.cut(end);
        window.add(7, sequence);
      }
      assertThat(often.find(7, sequence)).isEqualTo(end);
      if (random.nextInt(20) == 0) {
        seldom = seldom.copy();
        for (int earlier = 0; earlier <= sequence; earlier++) {
          assertThat(seldom.find(7, earlier)).isEqualTo(often.find(7, earlier));
        }
      }
    }
  }

  @Property(tries = 20)
  void keepsItsTableCleanOverManyRounds(
      @ForAll @IntRange(min = 1, max = 9_000) int capacity, @ForAll long client) {
    long clientId = client == Operation.NO_CLIENT ? 1 : client;
    RetryWindow window = new RetryWindow(capacity, 0);
    for (long sequence = 0; sequence < 20_000; sequence++) {
      window.add(clientId, sequence);
      assertThat(window.find(clientId, sequence)).isEqualTo(sequence);
      assertThat(window.find(clientId, sequence - capacity)).isEqualTo(-1);
      long oldest = Math.max(0, sequence - capacity + 1);
      assertThat(window.find(clientId, oldest)).isEqualTo(oldest);
    }
  }
}
