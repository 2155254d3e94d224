package io.cairn.replication.simulator;

import static io.cairn.replication.simulator.PlantedBug.MERGED;
import static io.cairn.replication.simulator.PlantedBug.PLAIN;
import static io.cairn.replication.simulator.world.Trait.DELAYS;
import static io.cairn.replication.simulator.world.Trait.FEW_CLIENTS;
import static io.cairn.replication.simulator.world.Trait.FORCED_LEADERS;
import static io.cairn.replication.simulator.world.Trait.LONG_LOGS;
import static io.cairn.replication.simulator.world.Trait.ONE_REPLICA;
import static io.cairn.replication.simulator.world.Trait.SPARE_NODES;

import io.cairn.replication.core.feed.FeedOpenResult;
import io.cairn.replication.core.feed.FeedRefusal;
import io.cairn.replication.core.feed.FeedSource;
import io.cairn.replication.core.feed.ShardFeed;
import io.cairn.replication.core.log.EpochHistory;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.MergedShard;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.position.Cursor;
import io.cairn.replication.core.position.FeedPosition;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.simulator.node.Parts;
import io.cairn.replication.simulator.node.SimulatedFeedSource;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** Bugs in change feeds. */
final class FeedBug {
  /** The cursor of a message covers changes that come with the next one. */
  static final PlantedBug CURSOR_AHEAD_OF_ITS_MESSAGE =
      new PlantedBug(
          "the copy of feed",
          PLAIN,
          new Parts() {
            @Override
            public FeedPosition feedPlace(FeedPosition position, FeedSource source) {
              return position.copyFrom() == null
                  ? at(position, source, source.highWatermark())
                  : position;
            }
          });

  /** Trap 30: a feed whose position was trimmed silently skips to the start of the log. */
  static final PlantedBug TRIMMED_CHANGES_SKIPPED =
      new PlantedBug(
          "the copy of feed",
          PLAIN,
          resuming((saved, source) ->
              saved.bound().offset() < source.startOffset()
                  ? at(saved, source, source.startOffset())
                  : saved));

  /** A feed sends uncommitted records from its replica's log, which may still be truncated. */
  static final PlantedBug UNCOMMITTED_CHANGES_SENT =
      new PlantedBug(
          "a feed has what is not committed",
          PLAIN,
          new Parts() {
            @Override
            public FeedSource feedSource(SimulatedFeedSource source) {
              return new OtherSource(source) {
                @Override
                public long highWatermark() {
                  return source.logEndOffset();
                }
              };
            }
          });

  /**
   * After copying the store, a feed continues at the high watermark instead of the snapshot's
   * offset.
   */
  static final PlantedBug GAP_BEHIND_THE_COPY =
      new PlantedBug(
          "the copy of feed",
          PLAIN.with(DELAYS).without(FEW_CLIENTS, LONG_LOGS),
          new Parts() {
            @Override
            public FeedSource feedSource(SimulatedFeedSource source) {
              return new OtherSource(source) {
                @Override
                public Copy copy(KeySelection.Range range) {
                  Copy entries = source.copy(range);
                  return new SimulatedFeedSource.Entries(
                      ((SimulatedFeedSource.Entries) entries).entries(), source.highWatermark());
                }
              };
            }
          });

  /**
   * A feed continues although a forced leader has replaced records that it has already delivered.
   */
  static final PlantedBug REPLACED_HISTORY_CONTINUED =
      new PlantedBug(
          "the copy of feed",
          PLAIN.with(FORCED_LEADERS),
          resuming((saved, source) ->
              saved.bound().offset() <= source.highWatermark()
                      && saved.bound().offset() >= source.startOffset()
                  ? at(saved, source, saved.bound().offset())
                  : saved));

  /**
   * A cursor of a merged shard continues where the neighbour's log begins, even if that is after
   * the merge.
   */
  static final PlantedBug MERGED_CURSOR_SKIPS_TO_THE_LOG_START =
      new PlantedBug(
          "the copy of feed",
          MERGED.with(ONE_REPLICA).without(LONG_LOGS),
          new Parts() {
            @Override
            public FeedOpenResult openFeed(
                ClusterMetadata metadata,
                IntFunction<@Nullable FeedSource> sources,
                @Nullable Cursor from,
                Function<@Nullable Cursor, FeedOpenResult> continuation) {
              FeedOpenResult opening = continuation.apply(from);
              if (from == null
                  || from.isCopying()
                  || !(opening instanceof FeedRefusal refusal)
                  || refusal.reason() != FeedRefusal.Reason.TRIMMED) {
                return opening;
              }
              MergedShard merged = metadata.former().mergedOrNull(refusal.shard());
              ShardMetadata heir = merged == null ? null : metadata.shards().get(merged.into());
              FeedSource source = heir == null ? null : sources.apply(heir.shard());
              if (heir == null || source == null) {
                return opening;
              }
              List<FeedPosition> places = new ArrayList<>(from.places());
              places.removeIf(place -> place.shard() == refusal.shard());
              FeedPosition whole =
                  new FeedPosition(
                      metadata.keysOf(heir).ranges().get(0),
                      new Bound(heir.shard(), 0, 0),
                      0,
                      null,
                      false);
              places.add(at(whole, source, source.startOffset()));
              return continuation.apply(new Cursor(from.keyChanges(), places));
            }
          });

  /** A client goes on watching by the map that it fetched before a merge. */
  static final PlantedBug WATCH_IGNORES_A_MERGE =
      new PlantedBug(
          "60 s after the last fault: feed",
          MERGED.with(SPARE_NODES, ONE_REPLICA),
          new Parts() {

            @Override
            public ClusterMetadata nextMap(ClusterMetadata old, ClusterMetadata fetched) {
              return fetched.former().equals(old.former()) ? fetched : old;
            }
          });

  /**
   * At a split, a cursor gets no place for a new shard that was merged since. Its stream ends at
   * once, again and again.
   */
  static final PlantedBug NO_PLACE_FOR_A_MERGED_PART =
      new PlantedBug(
          "a feed gets empty batches",
          MERGED.with(ONE_REPLICA, LONG_LOGS),
          new Parts() {
            @Override
            public List<FeedPosition> lastPlaces(ShardFeed feed, ClusterMetadata metadata) {
              List<FeedPosition> places = feed.lastPlaces(metadata);
              return places.stream().anyMatch(place -> metadata.isMerged(place.shard()))
                  ? List.of(feed.place())
                  : places;
            }
          });

  /** The base class of feed sources with a planted bug. */
  private static class OtherSource extends SimulatedFeedSource {
    OtherSource(SimulatedFeedSource real) {
      super(real);
    }
  }

  private static FeedPosition at(FeedPosition of, FeedSource source, long offset) {
    Bound bound =
        new Bound(of.shard(), EpochHistory.epochBefore(source.epochHistory(), offset), offset);
    return new FeedPosition(of.keys(), bound, 0, null, false);
  }

  /** Returns parts whose nodes change each place of a cursor that has nothing left to copy. */
  private static Parts resuming(BiFunction<FeedPosition, FeedSource, FeedPosition> bug) {
    return new Parts() {
      @Override
      public FeedOpenResult openFeed(
          ClusterMetadata metadata,
          IntFunction<@Nullable FeedSource> sources,
          @Nullable Cursor from,
          Function<@Nullable Cursor, FeedOpenResult> continuation) {
        if (from == null || from.isCopying()) {
          return continuation.apply(from);
        }
        List<FeedPosition> places = new ArrayList<>();
        for (FeedPosition place : from.places()) {
          FeedSource source = sources.apply(place.shard());
          places.add(source == null ? place : bug.apply(place, source));
        }
        return continuation.apply(new Cursor(from.keyChanges(), places));
      }
    };
  }

  private FeedBug() {}
}
