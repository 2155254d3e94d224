package io.cairn.backup;

import com.google.protobuf.ByteString;
import io.cairn.api.Failure;
import io.cairn.api.FeedCursors;
import io.cairn.backup.files.Origin;
import io.cairn.backup.files.RunWriter;
import io.cairn.backup.files.StoredChange;
import io.cairn.backup.files.StoredCut;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.client.Change;
import io.cairn.client.ChangeBatch;
import io.cairn.client.Changes;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.WatchOptions;
import io.cairn.replication.core.position.Cut;
import io.cairn.replication.core.position.CutArrival;
import io.cairn.v1.DescribeResponse;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Stores a change feed as one run. Once the copy of all keys is complete it takes cuts, and stores
 * each when the feed has delivered all that is in it. One thread calls {@link #step} again and
 * again.
 */
final class Recorder implements AutoCloseable {

  /**
   * The cluster that is backed up.
   *
   * @param cutEvery null for a run with one cut, which nobody continues
   */
  record Source(
      CairnClient client, Cutter cutter, InstantSource clock, @Nullable Duration cutEvery) {}

  private record Pending(StoredCut cut, CutArrival arrival) {}

  private static final long STEP_NANOS = Duration.ofMillis(50).toNanos();
  private static final long FIRST_RETRY_NANOS = Duration.ofMillis(50).toNanos();
  private static final long LAST_RETRY_NANOS = Duration.ofSeconds(20).toNanos();

  private final Source source;
  private final RunWriter run;
  private final WatchOptions start;
  private @Nullable Changes feed;
  private byte[] cursor = RunWriter.NO_CURSOR;
  private boolean isCopying = true;
  private long changes;

  private @Nullable Pending pending;
  private long nextCutNanos = System.nanoTime();
  private long retryNanos = FIRST_RETRY_NANOS;
  private @Nullable String obstacle;

  /**
   * @param after the cursor of the run's last part; empty for a new run
   */
  Recorder(Source source, RunWriter run, byte[] after) {
    this.source = source;
    this.run = run;
    WatchOptions all = WatchOptions.all().at(ConsistencyLevel.EVENTUAL);
    start = after.length == 0 ? all.snapshotFirst() : all.from(after);
  }

  /** True if the failure of a step means that only a new run can continue. */
  static boolean endsRun(CairnException failure) {
    return failure.reason() == Failure.FEED_TRIMMED
        || failure.reason() == Failure.FEED_DIVERGED
        || failure.reason() == Failure.INVALID_CURSOR;
  }

  /**
   * Stores what has arrived, for some 50 ms at most, and takes a cut if one is due. May be called
   * again after an {@link io.cairn.client.UnavailableException}.
   *
   * @param wait the longest wait for the first changes
   * @return the cut that this step has stored
   */
  @Nullable StoredCut step(Duration wait) throws IOException, InterruptedException {
    if (feed == null) {
      feed = source.client.watch(start);
    }
    long beganNanos = System.nanoTime();
    for (ChangeBatch batch = feed.next(wait); batch != null; batch = feed.next(Duration.ZERO)) {
      add(batch);
      StoredCut stored = maybeStoreCut();
      if (stored != null) {
        return stored;
      }
      if (System.nanoTime() - beganNanos > STEP_NANOS) {
        break;
      }
    }
    if (!isCopying && pending == null && System.nanoTime() - nextCutNanos >= 0) {
      takeCut();
    }
    return maybeStoreCut();
  }

  private void add(ChangeBatch batch) throws IOException {
    long nowMillis = source.clock.millis();
    for (Change change : batch.changes()) {
      run.add(StoredChange.of(change, nowMillis));
    }
    changes += batch.changes().size();
    cursor = batch.cursor();
    isCopying = batch.isCopying();
    run.maybeEndPart(storedCursor());
  }

  private byte[] storedCursor() {
    return source.cutEvery == null ? RunWriter.NO_CURSOR : cursor;
  }

  private void takeCut() throws InterruptedException {
    DescribeResponse cluster = source.client.describe();
    try {
      Cut cut = source.cutter.take(cluster);
      // The time is read afterwards: a restore to a time must not have a write that began later.
      long timeMillis = source.clock.millis();

      pending =
          new Pending(
              new StoredCut(timeMillis, Origin.of(cluster), cut.bounds(), 0, List.of()),
              new CutArrival(cut));
      nextCutNanos = System.nanoTime() + (source.cutEvery == null ? 0 : source.cutEvery.toNanos());
    } catch (CutDroppedException dropped) {
      if (dropped.isLasting()) {
        throw new BackupException(String.valueOf(dropped.getMessage()), dropped);
      }
      retryCut(String.valueOf(dropped.getMessage()));
    }
  }

  private @Nullable StoredCut maybeStoreCut() throws IOException {
    Pending awaited = pending;
    if (awaited == null) {
      return null;
    }
    FeedCursors.Saved place =
        Objects.requireNonNull(FeedCursors.readOrNull(ByteString.copyFrom(cursor)));
    return switch (awaited.arrival.onCursor(place.cursor())) {
      case AWAITED -> null;
      case MISSED -> {
        retryCut("A shard changed its leader or its keys just after the cut.");
        yield null;
      }
      case REACHED -> {
        run.cut(awaited.cut, storedCursor());
        pending = null;
        obstacle = null;
        retryNanos = FIRST_RETRY_NANOS;
        yield awaited.cut;
      }
    };
  }

  /** Each attempt holds writes back, so a cluster in trouble is asked less and less often. */
  private void retryCut(String why) {
    pending = null;
    obstacle = why;
    nextCutNanos = System.nanoTime() + retryNanos;
    retryNanos = Math.min(2 * retryNanos, LAST_RETRY_NANOS);
  }

  RunWriter run() {
    return run;
  }

  /** Returns the number of entries and changes that this recorder has received. */
  long changes() {
    return changes;
  }

  /** Returns why the last cut was dropped; null if it was stored, or none was taken. */
  @Nullable String obstacleOrNull() {
    return obstacle;
  }

  @Override
  public void close() {
    if (feed != null) {
      feed.close();
    }
  }
}
