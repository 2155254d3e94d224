package io.cairn.replication.core.position;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.position.Frontier.Span;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.KeySelection.Range;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** A client with an outdated map asks shards that split, merge and change leaders. */
class SessionProperties {
  private static final int KEYS = 12;

  /** A shard with the keys from {@code first} to the first key of the next one. */
  private static final class Shard {
    final int number;
    int first;
    long epoch;
    long offset;

    Shard(int number, int first, long epoch, long offset) {
      this.number = number;
      this.first = first;
      this.epoch = epoch;
      this.offset = offset;
    }
  }

  private final List<Shard> shards = new ArrayList<>();
  private int numbers;

  @Property(tries = 300)
  void aBoundCoversWhatWasSeenAndNeverExceedsTheKeysLog(@ForAll long seed) {
    Random random = new Random(seed);
    shards.clear();
    shards.add(new Shard(numbers++, 0, 1, 1));
    Session session = new Session();
    session.onMap(layout());
    long[] seen = new long[KEYS];
    for (int step = 0; step < 80; step++) {
      int key = random.nextInt(KEYS);
      int index = indexOf(key);
      Shard shard = shards.get(index);
      switch (random.nextInt(10)) {
        case 0 -> split(index, key);
        case 1 -> merge(index, index + (random.nextBoolean() ? 1 : -1));
        case 2 -> shard.epoch++;
        case 3 -> session.onMap(layout());
        case 4, 5 -> shard.offset += random.nextInt(50);
        case 6 -> {
          session.onAnswer(layout().spans().get(index));
          for (int each = shard.first; each < KEYS && indexOf(each) == index; each++) {
            seen[each] = shard.offset;
          }
        }
        default -> {
          session.onAnswer(key(key), shard.number, shard.epoch, shard.offset);
          seen[key] = shard.offset;
        }
      }
      Frontier all = session.seen(KeySelection.ALL);
      for (int each = 0; each < KEYS; each++) {
        long logEnd = shards.get(indexOf(each)).offset;
        Bound bound =
            session.seen(KeySelection.of(List.of(Range.only(key(each))))).boundOrNull(key(each));
        assertThat(bound).isEqualTo(all.boundOrNull(key(each)));
        assertThat(bound == null ? 0 : bound.offset())
            .as("key %d", each)
            .isBetween(seen[each], logEnd);
        assertThat(session.writeOffset(key(each))).as("key %d", each).isLessThanOrEqualTo(logEnd);
      }
    }
  }

  private void split(int index, int at) {
    Shard old = shards.get(index);
    if (at > old.first) {
      shards.add(index + 1, new Shard(numbers++, at, ++old.epoch, old.offset));
    }
  }

  private void merge(int index, int into) {
    if (into >= 0 && into < shards.size() && shards.get(index).offset <= shards.get(into).offset) {
      Shard heir = shards.get(into);
      heir.first = Math.min(heir.first, shards.remove(index).first);
      heir.epoch++;
    }
  }

  private int indexOf(int key) {
    return (int) shards.stream().filter(shard -> shard.first <= key).count() - 1;
  }

  private Frontier layout() {
    List<Span> spans = new ArrayList<>();
    for (int i = 0; i < shards.size(); i++) {
      Shard shard = shards.get(i);
      Range keys =
          new Range(
              i == 0 ? Key.EMPTY : key(shard.first),
              i + 1 == shards.size() ? Key.EMPTY : key(shards.get(i + 1).first));
      spans.add(new Span(keys, new Bound(shard.number, shard.epoch, shard.offset)));
    }
    return Frontier.of(spans);
  }

  private static Key key(int number) {
    return Key.of(new byte[] {(byte) ('a' + number)});
  }
}
