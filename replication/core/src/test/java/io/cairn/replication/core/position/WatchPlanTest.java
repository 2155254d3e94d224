package io.cairn.replication.core.position;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.position.WatchPlan.Stream;
import io.cairn.replication.core.position.WatchPlan.Verdict;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.KeySelection.Range;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** The cases that FeedResolverProperties lacks: messages on their way, and nodes of 0.2. */
class WatchPlanTest {
  private static final Key M = Key.of(new byte[] {'m'});
  private static final Range LEFT = new Range(Key.EMPTY, M);
  private static final Range RIGHT = new Range(M, Key.EMPTY);
  private static final TwoShards APART = new TwoShards(false);
  private static final TwoShards MERGED = new TwoShards(true);

  /** Shard 0 has the keys below "m". Shard 1 has the others, or was merged into it. */
  private record TwoShards(boolean isMerged) implements WatchPlan.Shards {
    @Override
    public int keyChanges() {
      return isMerged ? 3 : 2;
    }

    @Override
    public List<Integer> shardsOf(Range keys) {
      return isMerged || !keys.overlaps(RIGHT)
          ? List.of(0)
          : keys.overlaps(LEFT) ? List.of(0, 1) : List.of(1);
    }

    @Override
    public int heirOf(int shard) {
      return isMerged ? 0 : shard;
    }

    @Override
    public int splitFrom(int shard) {
      return -1;
    }
  }

  private static FeedPosition place(int shard, Range keys, long offset) {
    return new FeedPosition(keys, new Bound(shard, 1, offset), 0, null, false);
  }

  private static Cursor cursor(int keyChanges, FeedPosition... places) {
    return new Cursor(keyChanges, List.of(places));
  }

  /** Each shard has a node of its own. */
  private static List<Stream<String>> assign(WatchPlan<String> plan, TwoShards map) {
    assertThat(plan.assign(map, shard -> "node " + shard)).isEmpty();
    return plan.streams();
  }

  @Test
  void theStreamOfAMergedShardIsReadToItsEnd() {
    WatchPlan<String> plan = WatchPlan.begin(KeySelection.ALL);
    List<Stream<String>> streams = assign(plan, APART);
    plan.onMessage(streams.get(0), cursor(2, place(0, LEFT, 50)), APART);
    plan.onMessage(streams.get(1), cursor(2, place(1, RIGHT, 5)), APART);

    plan.onEnd(streams.get(0));
    assertThat(assign(plan, MERGED)).containsExactly(streams.get(1));
    plan.onMessage(streams.get(1), cursor(2, place(1, RIGHT, 9)), MERGED);
    plan.onEnd(streams.get(1));

    assertThat(assign(plan, MERGED))
        .extracting(Stream::fromOrNull)
        .containsExactly(cursor(2, place(0, LEFT, 50), place(1, RIGHT, 9)));
  }

  @Test
  void aNewWatchBeginsAgainIfANodeKnowsOtherShards() {
    WatchPlan<String> plan = WatchPlan.begin(KeySelection.ALL);
    List<Stream<String>> streams = assign(plan, APART);
    plan.onMessage(streams.get(1), cursor(2, place(1, FeedPosition.UNNAMED, 5)), APART);

    assertThat(plan.onMessage(streams.get(0), cursor(3, place(0, FeedPosition.UNNAMED, 60)), APART))
        .isEqualTo(Verdict.OTHER_SHARDS);
    plan.onEnd(streams.get(0));

    assertThat(assign(plan, MERGED)).extracting(Stream::namedShards).containsExactly(List.of());
    assertThat(plan.cursor().places()).isEmpty();
  }

  @Test
  void aSavedPlaceWithoutWatchedKeysIsDroppedWhenItsNodeSaysSo() {
    FeedPosition left = place(0, FeedPosition.UNNAMED, 50);
    Cursor saved = cursor(2, left, place(1, FeedPosition.UNNAMED, 5));
    for (KeySelection watched : List.of(KeySelection.of(List.of(LEFT)), KeySelection.ALL)) {
      WatchPlan<String> plan = Objects.requireNonNull(WatchPlan.resumeOrNull(watched, saved));
      List<Stream<String>> streams = assign(plan, APART);
      plan.onMessage(streams.get(0), cursor(2, left), APART);

      assertThat(plan.onInvalidCursor(streams.get(1), APART)).isEqualTo(!watched.contains(M));
      assertThat(plan.hasBegun()).isEqualTo(!watched.contains(M));
    }
  }

  @Test
  void aCursorMustHaveOnePlaceForEachWatchedKey() {
    Range all = LEFT.hull(RIGHT);
    for (Cursor saved :
        List.of(
            cursor(2),
            cursor(2, place(0, LEFT, 5)),
            cursor(2, place(0, all, 5), place(1, RIGHT, 5)))) {
      assertThat(WatchPlan.<String>resumeOrNull(KeySelection.ALL, saved)).isNull();
    }
  }
}
