package io.cairn.replication.core.feed;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.feed.ShardWorld.Node;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.position.Cursor;
import io.cairn.replication.core.position.FeedPosition;
import io.cairn.replication.core.position.WatchPlan;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.KeySelection.Range;
import io.cairn.replication.core.record.OperationCursor;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.statistics.Statistics;
import org.jspecify.annotations.Nullable;

/**
 * The rules of node and client together, over random histories of writes, splits, merges and moves,
 * with stale nodes, stale maps and old cursors.
 */
class FeedResolverProperties {

  /** A saved cursor, and the changes that its program had by then. */
  private static final class Saved {
    private final Cursor cursor;
    private final Map<Key, Integer> taken;
    private boolean mayBeTrimmed;

    Saved(ModelWatch watch, boolean mayBeTrimmed) {
      cursor = watch.plan.cursor();
      taken = new TreeMap<>(watch.taken);
      this.mayBeTrimmed = mayBeTrimmed;
    }
  }

  /** One history. Node 1 keeps its whole logs, so its TRIMMED is final and needs a reason. */
  private static final class Run {
    private final Random random;
    private final ShardWorld world;
    private final KeySelection watched;
    private final boolean withSnapshot;
    private final boolean forgets;
    private ModelWatch watch;
    private @Nullable Saved saved;
    private boolean mayBeTrimmed;
    private int mergesFollowed;

    Run(long seed) {
      random = new Random(seed);
      forgets = random.nextInt(4) == 0;
      world = new ShardWorld(forgets ? 1 + random.nextInt(3) : 256);
      for (int i = random.nextInt(4); i > 0; i--) {
        write();
        world.maybeSplit(key(random));
      }
      watched = selection(random);
      withSnapshot = random.nextBoolean();
      watch = newWatch();
    }

    private ModelWatch newWatch() {
      saved = null;
      mayBeTrimmed = !world.metadata.former().merged().isEmpty() && isANodeBehind();
      return new ModelWatch(
          world, random, watched, withSnapshot, WatchPlan.begin(watched), Map.of());
    }

    private boolean isANodeBehind() {
      return world.nodes.stream().anyMatch(n -> n.known.keyChanges() < world.metadata.keyChanges());
    }

    private void write() {
      world.write(
          key(random), random.ints(1 + random.nextInt(3)).mapToObj(i -> i % 4 != 0).toList());
    }

    void step() {
      Node node = world.nodes.get(random.nextInt(3));
      switch (random.nextInt(24)) {
        case 0, 1, 2 -> write();
        case 3 -> world.maybeSplit(key(random));
        case 4 -> merge();
        case 5 -> world.changeLeader(world.ownerOf(key(random)));
        case 6 -> world.nodes.get(1 + random.nextInt(2)).rebuild(world.ownerOf(key(random)));
        case 7, 8, 9 -> node.catchUp();
        case 10 -> watch.map = new ModelWatch.ShardMap(node.known);
        case 11 -> watch.breakAStream();
        case 12 -> saved = watch.plan.hasBegun() ? new Saved(watch, mayBeTrimmed) : saved;
        case 13 -> restart();
        default -> {
          int salt = random.nextInt(3);
          watch.step(shard -> world.nodes.get((shard + salt) % 3));
          onTrimmed();
        }
      }
    }

    private void merge() {
      List<ShardMetadata> shards = world.metadata.shardsByKey();
      if (shards.size() == 1) {
        return;
      }
      int left = random.nextInt(shards.size() - 1);
      int side = random.nextInt(2);
      int shard = shards.get(left + side).shard();
      if (random.nextInt(4) > 0) {
        finishShard(shard);
      }
      mayBeTrimmed |= !watch.plan.hasBegun() || isHit(watch.plan.cursor(), shard);
      for (WatchPlan.Stream<Node> stream : watch.plan.streams()) {
        Cursor onItsWay = stream.hasBegun() ? null : stream.fromOrNull();
        mayBeTrimmed |= onItsWay != null && isHit(onItsWay, shard);
      }
      if (saved != null) {
        saved.mayBeTrimmed |= isHit(saved.cursor, shard);
      }
      mergesFollowed += mayBeTrimmed || !hadWatchedKeys(shard) ? 0 : 1;
      world.merge(shard, shards.get(left + 1 - side).shard());
    }

    /** Reads until the watch is at the end of this shard. Other shards may stay behind. */
    private void finishShard(int shard) {
      world.nodes.forEach(Node::catchUp);
      watch.map = new ModelWatch.ShardMap(world.metadata);
      for (int i = 0; i < 100 && isHit(watch.plan.cursor(), shard); i++) {
        watch.step(_ -> world.nodes.get(0));
        onTrimmed();
      }
    }

    /** True if the merge of this shard may take changes with it that the cursor has yet to read. */
    private boolean isHit(Cursor cursor, int shard) {
      boolean isAtEnd = cursor.places().stream().anyMatch(p -> p.bound().equals(world.end(shard)));
      boolean waitsForAMerge =
          cursor.places().stream().anyMatch(place -> world.metadata.isMerged(place.shard()));
      return cursor.isCopying()
          || (hadWatchedKeys(shard) && !isAtEnd)
          || (forgets && waitsForAMerge);
    }

    private boolean hadWatchedKeys(int shard) {
      ShardLineage lineage = new ShardLineage(world.metadata);
      return !lineage.isComplete()
          || IntStream.rangeClosed(0, (int) world.end(shard).epoch())
              .mapToObj(epoch -> lineage.keysAt(shard, epoch, false))
              .anyMatch(keys -> watched.overlaps(KeySelection.of(List.of(keys))));
    }

    /** Continues from the saved cursor, which may be as release 0.2 wrote it. */
    private void restart() {
      Saved from = saved;
      if (from == null) {
        return;
      }
      Cursor cursor = from.cursor;
      mayBeTrimmed = from.mayBeTrimmed;
      if (random.nextInt(3) == 0) {
        cursor = withoutRanges(cursor);
        mayBeTrimmed |= forgets;
      }
      WatchPlan<Node> plan = Objects.requireNonNull(WatchPlan.resumeOrNull(watched, cursor));
      watch = new ModelWatch(world, random, watched, withSnapshot, plan, from.taken);
    }

    private void onTrimmed() {
      if (watch.trimmedAt == world.nodes.get(0)) {
        assertThat(mayBeTrimmed).as("TRIMMED has a reason at %s", watch.plan.cursor()).isTrue();
        watch = newWatch();
      }
    }

    /** Once nothing changes and all know it, the watch must get everything or fail. */
    void settle() {
      world.nodes.forEach(Node::catchUp);
      for (int i = 0; i < 3_000 && !watch.isComplete(); i++) {
        watch.map = new ModelWatch.ShardMap(world.metadata);
        int nodes = watch.trimmedAt == null ? 3 : 1;
        watch.step(shard -> world.nodes.get(shard % nodes));
        onTrimmed();
      }
      assertThat(watch.isComplete()).as("no stall at %s", watch.plan.cursor()).isTrue();
    }
  }

  private static Run run(long seed) {
    Run run = new Run(seed);
    for (int i = 0; i < 150; i++) {
      run.step();
    }
    run.settle();
    return run;
  }

  @Example
  void twoShardsThatWereMergedIntoOneDoNotContinueInTwoStreams() {
    assertThat(run(133_907).watch.isComplete()).isTrue();
  }

  @Example
  void anOldCursorWhoseKeysLeftWithAForgottenShardIsTrimmed() {
    assertThat(run(8_858_655_820_499_714_558L).watch.isComplete()).isTrue();
  }

  /** Each build tries the same histories. The long simulations run these rules with fresh ones. */
  @Property(tries = 2_000, seed = "1", shrinking = ShrinkingMode.OFF)
  void aWatchHasEveryChangeOnceOrFailsForAReason(@ForAll long seed) {
    Run run = run(seed);
    Statistics.collect(run.mergesFollowed > 1);
    Statistics.coverage(checker -> checker.check(true).percentage(share -> share > 20));
  }

  /** Invariants throw, so this fails if a damaged cursor reaches one. */
  @Property(tries = 500, shrinking = ShrinkingMode.OFF)
  void aDamagedCursorIsRefusedOrReadsOnlyWatchedKeys(@ForAll long seed) {
    Run run = new Run(seed);
    Random random = run.random;
    for (int i = 0; i < 150; i++) {
      run.step();
      List<FeedPosition> places = new ArrayList<>(run.watch.plan.cursor().places());
      places.replaceAll(place -> random.nextBoolean() ? place : damaged(place, random));
      Node node = run.world.nodes.get(random.nextInt(3));
      List<Integer> named =
          places.stream().map(FeedPosition::shard).filter(shard -> random.nextInt(3) == 0).toList();
      FeedOpenResult opening =
          new FeedResolver(node.known, node.id, node::replicaOrNull, run.watched, named)
              .resume(new Cursor(random.nextInt(4), places));
      if (opening instanceof FeedOpenResult.Accepted accepted) {
        assertThat(accepted.feeds().size() + accepted.waiting().size()).isPositive();
        for (ShardFeed feed : accepted.feeds()) {
          FeedSource source = Objects.requireNonNull(node.replicaOrNull(feed.shard()));
          while (feed.advance(source, new Only(run.watched)) == ShardFeed.Progress.MORE) {
            assertThat(feed.place().bound().offset()).isLessThanOrEqualTo(source.highWatermark());
          }
          assertThat(feed.lastPlaces(node.known)).isNotEmpty();
        }
      }
    }
  }

  private record Only(KeySelection keys) implements ShardFeed.Sink {
    @Override
    public boolean isFull() {
      return false;
    }

    @Override
    public void change(OperationCursor change, long modifiedMillis) {
      assertThat(keys.isChangedBy(change)).isTrue();
    }

    @Override
    public void entry(FeedSource.Copy copy) {
      assertThat(keys.contains(Key.of(copy.key()))).isTrue();
    }
  }

  private static FeedPosition damaged(FeedPosition place, Random random) {
    Bound at = place.bound();
    return new FeedPosition(
        random.nextInt(4) == 0
            ? range(random)
            : random.nextBoolean() ? place.keys() : FeedPosition.UNNAMED,
        new Bound(
            (int) near(at.shard(), random), near(at.epoch(), random), near(at.offset(), random)),
        random.nextInt(8) == 0 ? place.crc() : 0,
        random.nextBoolean() ? place.copyFrom() : key(random),
        random.nextBoolean());
  }

  private static long near(long number, Random random) {
    return switch (random.nextInt(12)) {
      case 0 -> Long.MAX_VALUE;
      case 1, 2, 3 -> Math.max(0, number - 3 + random.nextInt(7));
      default -> number;
    };
  }

  private static Cursor withoutRanges(Cursor cursor) {
    return new Cursor(
        cursor.keyChanges(),
        cursor.places().stream()
            .map(p ->
                new FeedPosition(
                    FeedPosition.UNNAMED, p.bound(), 0, p.copyFrom(), p.isBehindSplit()))
            .toList());
  }

  private static Key key(Random random) {
    return ShardWorld.KEYS.get(random.nextInt(ShardWorld.KEYS.size()));
  }

  private static Range range(Random random) {
    Key start = key(random);
    Range range = new Range(start, key(random));
    return range.isEmpty() ? Range.only(start) : range;
  }

  private static KeySelection selection(Random random) {
    return random.nextInt(4) == 0
        ? KeySelection.ALL
        : KeySelection.of(random.ints(1 + random.nextInt(3)).mapToObj(i -> range(random)).toList());
  }
}
