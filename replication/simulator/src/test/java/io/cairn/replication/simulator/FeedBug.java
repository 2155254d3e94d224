package io.cairn.replication.simulator;

import io.cairn.replication.core.feed.FeedSource;
import io.cairn.replication.core.log.EpochHistory;
import io.cairn.replication.core.log.ReplicaLog.EpochStart;
import io.cairn.replication.core.position.Place;
import io.cairn.replication.core.record.KeySelection;
import java.util.List;

/** Bugs in change feeds. */
enum FeedBug implements PlantedBug {
  /** The cursor of a message covers changes that come with the next one. */
  CURSOR_AHEAD_OF_ITS_MESSAGE(
      5,
      "the copy of feed",
      new Parts() {
        @Override
        Place feedPlace(Place position, FeedSource source) {
          return position.copyFrom() == null ? now(source) : position;
        }
      }),
  /** Trap 28: a feed whose position was trimmed silently skips to the start of the log. */
  TRIMMED_CHANGES_SKIPPED(
      100,
      "the copy of feed",
      new Parts() {
        @Override
        Place feedStart(Place saved, FeedSource source) {
          List<EpochStart> history = source.epochHistory();
          return saved.copyFrom() == null
                  && !history.isEmpty()
                  && saved.bound().offset() < history.get(0).startOffset()
              ? at(source, history.get(0).startOffset())
              : saved;
        }
      }),
  /** A feed sends uncommitted records from its replica's log, which may still be truncated. */
  UNCOMMITTED_CHANGES_SENT(
      20,
      "a feed has what is not committed",
      new Parts() {
        @Override
        FeedSource feedSource(SimulatedFeedSource source) {
          return new OtherSource(source) {
            @Override
            public long highWatermark() {
              return source.logEndOffset();
            }
          };
        }
      }),
  /**
   * After copying the store, a feed continues at the high watermark instead of the snapshot's
   * offset.
   */
  GAP_BEHIND_THE_COPY(
      200,
      "the copy of feed",
      new Parts() {
        @Override
        FeedSource feedSource(SimulatedFeedSource source) {
          return new OtherSource(source) {
            @Override
            public Copy copy(KeySelection.Range range) {
              Copy entries = source.copy(range);
              return new SimulatedFeedSource.Entries(
                  ((SimulatedFeedSource.Entries) entries).entries(), source.highWatermark());
            }
          };
        }
      }),
  /**
   * A feed continues although a forced leader has replaced records that it has already delivered.
   */
  REPLACED_HISTORY_CONTINUED(
      1000,
      "the copy of feed",
      new Parts() {
        @Override
        Place feedStart(Place saved, FeedSource source) {
          return saved.copyFrom() == null && saved.bound().offset() <= source.highWatermark()
              ? at(source, saved.bound().offset())
              : saved;
        }
      });

  /** The base class of feed sources with a planted bug. */
  private static class OtherSource extends SimulatedFeedSource {
    OtherSource(SimulatedFeedSource real) {
      super(real);
    }
  }

  private static Place now(FeedSource source) {
    return at(source, source.highWatermark());
  }

  private static Place at(FeedSource source, long offset) {
    return SimulatedFeed.at(EpochHistory.epochBefore(source.epochHistory(), offset), offset, null);
  }

  private final int seeds;
  private final String expected;

  @SuppressWarnings("ImmutableEnumChecker") // it only makes things
  private final Parts parts;

  FeedBug(int seeds, String expected, Parts parts) {
    this.seeds = seeds;
    this.expected = expected;
    this.parts = parts;
  }

  @Override
  public int seeds() {
    return seeds;
  }

  @Override
  public String expected() {
    return expected;
  }

  @Override
  public Parts parts() {
    return parts;
  }
}
