package io.cairn.replication.core.position;

import static io.cairn.replication.core.Utf8.key;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.cairn.replication.core.position.CutTracker.State;
import io.cairn.replication.core.position.Frontier.Span;
import io.cairn.replication.core.record.KeySelection.Range;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

class CutTest {
  private static final Span LOW = span("", "m", 0, 3, 100);
  private static final Span HIGH = span("m", "", 1, 5, 40);

  private final Cut cut = new Cut(Frontier.of(List.of(HIGH, LOW)));
  private final CutTracker arrival = new CutTracker(cut);

  @Test
  void aChangeIsJudgedByTheBoundOfItsKey() {
    assertThat(cut.contains(key("l"), 99)).isTrue();
    assertThat(cut.contains(key("l"), 100)).isFalse();
    assertThat(cut.contains(key("m"), 39)).isTrue();
    assertThat(cut.contains(key("m"), 40)).isFalse();
  }

  @Test
  void everyKeyNeedsABound() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> new Cut(Frontier.of(List.of(LOW))))
        .withMessageContaining("from \"m\" on");
  }

  @Test
  void aBoundStaysReachedWhenItsShardMovesOn() {
    assertThat(see(span("", "", 0, 2, 20))).isEqualTo(State.AWAITED); // before the split
    assertThat(see(LOW, span("m", "", 1, 5, 39))).isEqualTo(State.AWAITED);
    assertThat(see(span("", "m", 0, 4, 120), HIGH)).isEqualTo(State.REACHED);
  }

  @Test
  void aLaterEpochProvesNothing() {
    assertThat(see(span("", "m", 0, 4, 90), HIGH)).isEqualTo(State.MISSED);
    assertThat(see(LOW, HIGH)).isEqualTo(State.MISSED);
  }

  @Test
  void aShardThatWasMergedUnseenIsNotAwaitedForEver() {
    assertThat(see(LOW, span("m", "", 1, 5, 39))).isEqualTo(State.AWAITED);
    assertThat(see(span("", "", 0, 4, 130))).isEqualTo(State.MISSED);
  }

  private State see(Span... places) {
    return arrival.onCursor(
        new Cursor(
            0,
            Arrays.stream(places)
                .map(at -> new FeedPosition(at.keys(), at.bound(), 0, null, false))
                .toList()));
  }

  private static Span span(String start, String end, int shard, long epoch, long offset) {
    return new Span(new Range(key(start), key(end)), new Bound(shard, epoch, offset));
  }
}
