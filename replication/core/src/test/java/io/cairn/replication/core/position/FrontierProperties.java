package io.cairn.replication.core.position;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.cairn.replication.core.position.Frontier.Span;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.KeySelection.Range;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** A frontier behaves like a map from single keys to bounds. */
class FrontierProperties {
  private static final List<Key> KEYS =
      Stream.of(
              new byte[] {},
              new byte[] {0},
              new byte[] {1},
              new byte[] {1, 0},
              new byte[] {1, 0, 0},
              new byte[] {127},
              new byte[] {-128},
              new byte[] {-1},
              new byte[] {-1, -1})
          .map(Key::of)
          .toList();

  @Property(tries = 300)
  void eachKeyHasTheBoundThatAMapOfKeysWouldHave(@ForAll long seed) {
    Random random = new Random(seed);
    Frontier frontier = Frontier.EMPTY;
    Map<Key, Bound> model = new HashMap<>();
    for (int step = 0; step < 12; step++) {
      Frontier other = single(random).with(single(random));
      List<Key> covered = KEYS.stream().filter(other.keys()::contains).toList();
      switch (random.nextInt(5)) {
        case 0 -> {
          KeySelection kept = KeySelection.of(List.of(range(random), range(random)));
          frontier = frontier.within(kept);
          model.keySet().removeIf(key -> !kept.contains(key));
        }
        case 1, 2 -> {
          frontier = frontier.with(other);
          covered.forEach(key -> model.put(key, other.boundOrNull(key)));
        }
        default -> {
          assertThat(frontier.advance(other)).isEqualTo(other.advance(frontier));
          frontier = frontier.advance(other);
          covered.forEach(key -> model.merge(key, other.boundOrNull(key), Bound::latest));
        }
      }
      for (Key key : KEYS) {
        assertThat(frontier.boundOrNull(key)).as("key %s", key).isEqualTo(model.get(key));
      }
      List<Span> shuffled = new ArrayList<>(frontier.spans());
      Collections.shuffle(shuffled, random);
      assertThat(Frontier.of(shuffled)).as("one form for one meaning").isEqualTo(frontier);
    }
  }

  @Example
  void spansThatOverlapAreRefused() {
    Span all = new Span(new Range(Key.EMPTY, Key.EMPTY), new Bound(0, 1, 5));
    Span one = new Span(Range.only(KEYS.get(2)), new Bound(1, 1, 9));
    assertThatIllegalArgumentException().isThrownBy(() -> Frontier.of(List.of(one, all)));
  }

  private static Frontier single(Random random) {
    return Frontier.of(
        range(random), new Bound(random.nextInt(2), random.nextInt(2), random.nextInt(3)));
  }

  private static Range range(Random random) {
    return new Range(KEYS.get(random.nextInt(KEYS.size())), KEYS.get(random.nextInt(KEYS.size())));
  }
}
