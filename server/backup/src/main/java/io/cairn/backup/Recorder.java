package io.cairn.backup;

import com.google.protobuf.ByteString;
import io.cairn.api.FeedCursors;
import io.cairn.backup.files.BadFileException;
import io.cairn.backup.files.RunWriter;
import io.cairn.backup.files.StoredChange;
import io.cairn.backup.files.StoredCut;
import io.cairn.client.CairnException;
import io.cairn.client.Change;
import io.cairn.client.ChangeBatch;
import io.cairn.client.Changes;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.WatchOptions;
import io.cairn.replication.core.position.Cursor;
import io.cairn.replication.core.position.Cut;
import io.cairn.replication.core.position.CutTracker;
import io.cairn.v1.DescribeResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Stores a change feed as one backup run. Once all existing keys are copied, it takes restore
 * points (<i>cuts</i>), and stores each one when the feed has delivered all its changes. One thread
 * calls {@link #step} in a loop.
 */
final class Recorder implements AutoCloseable {

  /** A cut that was taken, and is stored once the feed has delivered all its changes. */
  private record Pending(SourceCluster.Draft cut, CutTracker arrival) {}

  private static final long STEP_NANOS = Duration.ofMillis(50).toNanos();
  private static final long FIRST_RETRY_NANOS = Duration.ofMillis(50).toNanos();
  private static final long MAX_RETRY_NANOS = Duration.ofSeconds(20).toNanos();

  private final BackupDirectory directory;
  private final BackupClock clock;
  private final SourceCluster source;
  private final @Nullable Duration cutEvery;
  private final RunWriter run;
  private final WatchOptions start;
  private @Nullable Changes feed;

  /** The cluster's id when the feed was opened. If it changes, the run ends. */
  private String feedClusterId = "";

  /** The feed's position after the last batch that was added to the run. */
  private byte[] cursor = RunWriter.NO_CURSOR;

  /** True while the feed still delivers the existing keys, before their changes. */
  private boolean isCopying = true;

  private long changes;

  private @Nullable Pending pending;
  private long nextCutNanos;
  private long retryNanos = FIRST_RETRY_NANOS;
  private @Nullable String obstacle;

  /**
   * @param cutEvery null for a run with one cut, which nobody continues
   * @param after the cursor of the run's last part; empty for a new run
   */
  Recorder(
      BackupDirectory directory,
      SourceCluster source,
      @Nullable Duration cutEvery,
      RunWriter run,
      byte[] after) {
    this.directory = directory;
    this.clock = directory.clock();
    this.cutEvery = cutEvery;
    nextCutNanos = clock.nanos();
    this.source = source;
    this.run = run;
    WatchOptions all = WatchOptions.all().at(ConsistencyLevel.EVENTUAL);
    start = after.length == 0 ? all.snapshotFirst() : all.from(after);
  }

  /**
   * Stores what has arrived, for some 50 ms at most, and takes a cut if one is due. May be called
   * again after an {@link io.cairn.client.UnavailableException}.
   *
   * @param wait the longest wait for the first changes
   * @return the cut that this step has stored
   */
  @Nullable StoredCut step(Duration wait)
      throws IOException, InterruptedException, RunEndedException {
    try {
      return record(wait);
    } catch (BadFileException bad) {
      throw new RunEndedException(bad.getMessage() + ".");
    } catch (CairnException failed) {
      if (FeedCursors.isLost(failed.reason())) { // only a new run can continue
        throw new RunEndedException(String.valueOf(failed.getMessage()));
      }
      throw failed;
    }
  }

  /** Drops the pending cut, and makes a new one due at once. */
  void hurry() {
    pending = null;
    nextCutNanos = clock.nanos();
    retryNanos = FIRST_RETRY_NANOS;
  }

  private @Nullable StoredCut record(Duration wait)
      throws IOException, InterruptedException, RunEndedException {
    if (feed == null) {
      feedClusterId = source.describe().getHeader().getClusterId();
      feed = source.client().watch(start);
    }
    long beganNanos = clock.nanos();
    for (ChangeBatch batch = feed.next(wait); batch != null; batch = feed.next(Duration.ZERO)) {
      add(batch);
      StoredCut stored = maybeStoreCut();
      if (stored != null) {
        return stored;
      }
      if (clock.nanos() - beganNanos > STEP_NANOS) {
        break;
      }
    }
    if (!isCopying && pending == null && clock.nanos() - nextCutNanos >= 0) {
      takeCut();
    }
    return maybeStoreCut();
  }

  private void add(ChangeBatch batch) throws IOException {
    long nowMillis = clock.millis();
    for (Change change : batch.changes()) {
      run.add(StoredChange.of(change, nowMillis));
    }
    changes += batch.changes().size();
    cursor = batch.cursor();
    isCopying = batch.isCopying();
    run.maybeEndPart(storedCursor());
  }

  private byte[] storedCursor() {
    return cutEvery == null ? RunWriter.NO_CURSOR : cursor;
  }

  private void takeCut() throws IOException, InterruptedException, RunEndedException {
    DescribeResponse cluster = source.describe();
    if (!cluster.getHeader().getClusterId().equals(feedClusterId)) {
      throw new RunEndedException("The standalone node has become a cluster.");
    }
    try {
      SourceCluster.Draft draft = source.takeCut(cluster);
      if (isFeedPast(draft.cut())) {
        retryCut("A node lacks changes that it has sent before.");
        return;
      }
      pending = new Pending(draft, new CutTracker(draft.cut()));
      nextCutNanos = clock.nanos() + interval().toNanos();
    } catch (CutDroppedException dropped) {
      if (dropped.isLasting()) {
        throw new BackupException(String.valueOf(dropped.getMessage()), dropped);
      }
      retryCut(String.valueOf(dropped.getMessage()));
    }
  }

  /**
   * True if the feed has already delivered changes beyond the cut's bounds. A node on an old copy
   * of its data may answer a cut before the feed has noticed the change.
   */
  private boolean isFeedPast(Cut cut) {
    Map<Integer, Long> ends = new HashMap<>();
    cut.bounds().spans().forEach(span -> ends.put(span.bound().shard(), span.bound().offset()));
    return feedPosition().places().stream()
        .anyMatch(at -> at.bound().offset() > ends.getOrDefault(at.shard(), Long.MAX_VALUE));
  }

  private Cursor feedPosition() {
    return Objects.requireNonNull(FeedCursors.readOrNull(ByteString.copyFrom(cursor))).cursor();
  }

  private Duration interval() {
    return cutEvery == null ? Duration.ZERO : cutEvery;
  }

  private @Nullable StoredCut maybeStoreCut() throws IOException {
    Pending awaited = pending;
    if (awaited == null) {
      return null;
    }

    return switch (awaited.arrival.onCursor(feedPosition())) {
      case AWAITED -> null;
      case MISSED -> {
        retryCut("A shard changed its leader or its keys just after the cut.");
        yield null;
      }
      case REACHED -> {
        run.flush(storedCursor());
        StoredCut stored =
            directory.storeCut(
                run, awaited.cut, earlier -> source.continues(awaited.cut.origin(), earlier));
        if (stored.gaps().isEmpty()) {
          source.report(run, awaited.cut, interval());
        }
        pending = null;
        obstacle = null;
        retryNanos = FIRST_RETRY_NANOS;
        yield stored;
      }
    };
  }

  /** Retries with backoff, because each attempt pauses writes. */
  private void retryCut(String why) {
    pending = null;
    obstacle = why;
    nextCutNanos = clock.nanos() + retryNanos;
    retryNanos = Math.min(2 * retryNanos, MAX_RETRY_NANOS);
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
