package io.cairn.node.kv.read;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.node.flow.Limit;
import io.cairn.node.flow.OpenScans;
import io.cairn.node.flow.ScanMemory;
import io.cairn.node.flow.Share;
import io.cairn.node.request.Answers;
import io.cairn.node.shard.PendingRead;
import io.cairn.node.shard.ReplyLane;
import io.cairn.node.shard.Shard;
import io.cairn.node.shard.ShardTable;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.ScanRange;
import io.cairn.storage.StoreException;
import io.cairn.v1.Seen;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves one scan from this node's replicas. It reads one shard after the other, in key order, and
 * writes the entries to a {@link ScanSink}. The scan runs in short tasks, called turns, which never
 * overlap.
 *
 * <p>It uses a scan thread only while the client takes messages. So a slow client costs a slot in
 * {@link OpenScans} and a snapshot, but no thread, and only the {@linkplain ScanMemory memory} of
 * one message. A slow scan is ended if another scan needs its slot, or if its snapshot keeps too
 * much on disk.
 */
final class ScanCall {

  /**
   * The entries that a scan returns.
   *
   * @param limit the greatest number of entries
   * @param view chosen when the scan comes to a shard
   * @param partial true if the client asks other nodes for shards that this one cannot read
   */
  record Selection(
      ScanRange range, long limit, Function<ShardTable.Part, ScanView> view, boolean partial) {}

  /** The number of messages after which another scan gets the thread. */
  private static final int MESSAGES_PER_TURN = 16;

  private static final FailureStatus SPANS_SEVERAL_SHARDS =
      FailureStatus.ofRead(
          Failure.NOT_LEADER,
          "The range has several shards: let the node forward the scan, or call Moments/Open first.");

  /** Why a scan ends whose snapshot the node has taken away. */
  static final String KEPT_TOO_MUCH =
      "It was read so slowly that it kept too much overwritten data on the node's disk.";

  static final FailureStatus REVOKED =
      Limit.SCAN_DISK.refusal(
          "This scan was read so slowly that it kept too much overwritten data on the node's disk:"
              + " continue after its last key, and close scans that you do not read to their end.");

  private final Supplier<ShardTable> table;
  private final Selection selection;
  private final ReplyLane lane;
  private final Executor readers;
  private final ScanSink<?> sink;
  private final Answers answers;
  private final Executor scanners;
  private final Share share;
  private final OpenScans.Place place;

  /** Why the scan must end early. */
  private final AtomicReference<@Nullable FailureStatus> refusal = new AtomicReference<>();

  /**
   * Counts the requests to run this scan since its last run began. The thread that raises the count
   * from 0 schedules the next run.
   */
  private final AtomicInteger asked = new AtomicInteger();

  /** True when the scan no longer has to wait for the current shard. */
  private volatile boolean mayRead;

  /** Why the current shard cannot be read here. */
  private volatile @Nullable FailureStatus unreadable;

  // Used only in turns, and before the first

  /** The range from the current shard on; null if nothing is left. */
  private @Nullable ScanRange rest;

  /** The current shard, with its part of the range. */
  private ShardTable.@Nullable Part part;

  private ScanView view = ScanView.NEWEST;
  private long enteredNanos;

  /** Set only for a snapshot read. */
  private @Nullable CurrentLeaders leaders;

  private @Nullable ShardCursor cursor;

  /** The entries that must wait until the expired keys among them are deleted. */
  private final WithheldEntries withheld = new WithheldEntries();

  private Share withheldShare;
  private boolean hasOpenedShard;
  private long remaining;
  private boolean ended;

  /**
   * @param table returns the newest table of shards, which is replaced when the cluster changes
   */
  ScanCall(
      Supplier<ShardTable> table,
      Selection selection,
      ReplyLane lane,
      ScanSink<?> sink,
      Answers answers,
      Executor scanners,
      Executor readers,
      Share share,
      OpenScans.Place place) {
    this.table = table;
    this.selection = selection;
    this.lane = lane;
    this.sink = sink;
    this.answers = answers;
    this.scanners = scanners;
    this.readers = readers;
    this.share = share;
    withheldShare = share.another();
    this.place = place;
    this.rest = selection.range().isEmpty() ? null : selection.range();
    this.remaining = selection.limit();
  }

  /** Makes this a snapshot read, which cannot resume elsewhere. Call it before the scan begins. */
  void makeSnapshotRead(CurrentLeaders current) {
    sink.makeSnapshotRead();
    leaders = current;
  }

  /**
   * Starts the scan. Runs on the thread that received the request, before the service's method
   * returns.
   */
  void begin() {
    sink.wakeups().goTo(this::askForTurn);
    place.onLost(this::askForTurn);
    if (!selection.partial()) {
      refusal.set(problemOrNull());
    }
    if (refusal.get() == null) {
      enterShard();
    }
    askForTurn();
  }

  /** Like {@link #begin()}, for a part of an open snapshot read. The scan closes the cursor. */
  void begin(HeldCursors.Held held) {
    Seen read = held.read();
    cursor = held.cursor();
    mayRead = true;
    sink.sendHeader(
        answers.header(List.of()).toBuilder()
            .setShard(read.getShard())
            .setEpoch(read.getEpoch())
            .setOffset(read.getOffset())
            .build(),
        read);
    sink.wakeups().goTo(this::askForTurn);
    place.onLost(this::askForTurn);
    askForTurn();
  }

  /** Returns why this node cannot read the whole range, or null if it can. */
  private @Nullable FailureStatus problemOrNull() {
    for (ShardTable.Part each : table.get().parts(selection.range())) {
      FailureStatus problem = problemOrNull(each.shard(), selection.view().apply(each));
      if (problem != null) {
        return problem;
      }
    }
    return null;
  }

  private @Nullable FailureStatus problemOrNull(Shard shard, ScanView wanted) {
    WriteResult.Refusal reason = wanted.refusalOrNull(shard);
    return reason == null ? null : answers.of(reason, shard);
  }

  /** Moves to the shard that has the next keys, and waits until it can be read. */
  private void enterShard() {
    ScanRange left = rest;
    if (left == null) {
      mayRead = true;
      return;
    }
    ShardTable.Part next = table.get().firstPart(left);
    part = next;
    enteredNanos = System.nanoTime();
    view = selection.view().apply(next);
    unreadable =
        sink.isSnapshotRead() && ShardTable.restOrNull(left, next) != null
            ? SPANS_SEVERAL_SHARDS
            : problemOrNull(next.shard(), view);
    mayRead = unreadable != null || view != ScanView.NEWEST;
    if (!mayRead) {
      awaitApplied(next.shard(), next.range());
    }
  }

  /** Resumes the scan once everything that was in the shard's log is in the store. */
  private void awaitApplied(Shard shard, ScanRange range) {
    Runnable resume =
        () -> {
          mayRead = true;
          askForTurn();
        };
    Consumer<WriteResult.Refusal> onRefused =
        reason -> {
          unreadable = answers.of(reason, shard);
          resume.run();
        };
    shard.whenApplied(Ranges.selection(range), PendingRead.of(lane, resume, onRefused));
  }

  private void askForTurn() {
    if (asked.getAndIncrement() == 0) {
      schedule();
    }
  }

  /**
   * Schedules the scan's next run on a scan thread. If the node is stopping and those threads are
   * gone, a last run on the calling thread ends the scan.
   */
  private void schedule() {
    try {
      scanners.execute(this::turn);
    } catch (RejectedExecutionException stopped) {
      refusal.compareAndSet(
          null, FailureStatus.ofRead(Failure.SHUTTING_DOWN, "The node is shutting down."));
      turn();
    }
  }

  private void turn() {
    int seen = asked.get();
    boolean more = false;
    try {
      more = step();
    } catch (RuntimeException failed) {
      refuse(isRevoked(failed) ? REVOKED : answers.ofUnread(failed));
    }
    if (ended) {
      // The scan's slot in OpenScans may belong to another scan by now, so it must never be
      // scheduled again. Leaving the counter "asked" above 0 ensures that.
      return;
    }
    if (cursor != null) {
      cursor.release();
    }
    // If work remains or another run was requested meanwhile, queue this scan behind the others.
    if (more || asked.addAndGet(-seen) != 0) {
      schedule();
    }
  }

  static boolean isRevoked(RuntimeException failed) {
    return failed instanceof StoreException store
        && store.category() == StoreException.Category.BUSY;
  }

  /** Returns true if there is more to do at once. */
  private boolean step() {
    if (sink.observer().isCancelled()) {
      end();
      return false;
    }
    FailureStatus refused = place.isLost() ? placeLost() : refusal.get();
    if (refused != null) {
      refuse(refused);
      return false;
    }
    if (!mayRead) {
      return false;
    }
    FailureStatus elsewhere = unreadable;
    if (elsewhere != null) {
      endBefore(elsewhere);
      return false;
    }
    if (cursor == null && !open()) {
      return false;
    }
    ShardCursor entries = Objects.requireNonNull(cursor);
    withheld.releaseTo(sink); // before any wait for the client
    withheldShare.end();
    for (int message = 0; message < MESSAGES_PER_TURN; message++) {
      if (!sink.observer().isReady()) {
        sink.stopWaiting();
        place.onIdle();
        return false;
      }
      place.onRead();
      if (!sink.mayContinue()) {
        sink.sendSignOfLife();
        return false;
      }
      boolean hasMore = fill(entries);
      if (!withheld.isEmpty()) {
        return deleteOverdue(entries);
      }
      if (!hasMore) {
        return leaveShard();
      }
    }
    return true;
  }

  static FailureStatus placeLost() {
    return Limit.MAX_SCANS.refusal(
        "This scan was not read for a second or more, and another call needed its place: continue"
            + " after its last key, and close scans that you do not read to their end.");
  }

  void refuse(FailureStatus status) {
    end();
    if (!sink.handOver(status)) {
      answers.refuseRead(sink, sink.worded(status));
    }
  }

  /**
   * Ends the scan at a shard that cannot be read here. A partial scan that has already read a shard
   * returns the remaining range, so that the client can continue elsewhere. Any other scan fails.
   */
  private void endBefore(FailureStatus why) {
    ScanRange left = rest;
    if (selection.partial() && hasOpenedShard && left != null) {
      end();
      sink.complete(Ranges.toWire(left));
    } else {
      refuse(why);
    }
  }

  /**
   * Opens the current shard. Returns false if the scan has ended, or if the shard was split and the
   * scan must try again in its next run.
   */
  private boolean open() {
    ShardTable.Part next = part;
    if (next == null) { // the range can have no key
      sink.sendHeader(answers.header(List.of()), Seen.getDefaultInstance());
      end();
      sink.complete();
      return false;
    }
    Shard shard = next.shard();
    shard.countReads(1, next.range().start());
    ShardCursor opened = view.openOrNull(next, enteredNanos, share, KeyValueStore::scan);
    if (opened == null) {
      refuse(answers.notAdmitted(Failure.OVERLOADED));
      return false;
    }
    if (!table.get().has(next)) { // it was divided before or while the snapshot was made
      opened.close();
      enterShard();
      askForTurn();
      return false;
    }
    if (sink.isSnapshotRead()) {
      opened.stopClockAt(System.nanoTime());
    }
    cursor = opened;
    hasOpenedShard = true;
    Seen read = Answers.seen(shard, Ranges.keys(next.range()));
    sink.sendHeader(
        answers.header(shard), read.toBuilder().setOffset(opened.appliedOffset()).build());
    return true;
  }

  /**
   * Sends one message, unless it must wait for memory. Returns false if it was the last of the
   * shard, or of the scan.
   */
  private boolean fill(ShardCursor entries) {
    while (!sink.isFull() && !withheld.isFull()) {
      if (remaining == 0 || !entries.next()) {
        sink.flush();
        return false;
      }
      if (entries.isOverdue()) {
        withheld.leaveOut(entries.key());
      } else if (sink.mayAdd(entries.key().length, entries.value())) {
        remaining--;
        withheld.add(entries.key(), entries.value(), entries.expiresMillis(), sink);
      } else {
        entries.stepBack();
        break;
      }
    }
    sink.flush();
    return true;
  }

  /**
   * Has the expired keys deleted that hold back the withheld entries. Returns true if the scan may
   * go on at once, as an EVENTUAL one does, which only leaves those keys out.
   */
  private boolean deleteOverdue(ShardCursor entries) {
    if (view == ScanView.PENDING_TOO) {
      withheld.releaseTo(sink);
      return true;
    }
    sink.stopWaiting(); // it would hold up the line
    withheldShare = share.another();
    if (!withheldShare.tryGrowByValue(withheld.bytes())) {
      refuse(answers.notAdmitted(Failure.OVERLOADED));
      return false;
    }
    mayRead = false;
    List<Key> keys = withheld.overdue();
    long endOffset = entries.appliedOffset();
    new OverdueKeys(entries.shard(), lane, readers, answers)
        .delete(
            keys,
            entries.overdue(),
            failure -> {
              if (failure == null || leaders == null) {
                onDeleted(failure);
              } else {
                leaders.expire(keys, endOffset, areGone -> onDeleted(areGone ? null : failure));
              }
            });
    return false;
  }

  private void onDeleted(@Nullable FailureStatus failure) {
    refusal.compareAndSet(null, failure);
    mayRead = failure == null;
    askForTurn();
  }

  /** Continues with the next shard, if there is one. Returns true if it can be read at once. */
  private boolean leaveShard() {
    closeCursor();
    ScanRange whole = rest;
    ShardTable.Part read = part;
    rest = whole == null || read == null ? null : ShardTable.restOrNull(whole, read);
    if (rest == null || remaining == 0) {
      end();
      sink.complete();
      return false;
    }
    enterShard();
    return mayRead;
  }

  private void closeCursor() {
    ShardCursor open = cursor;
    cursor = null;
    if (open != null) {
      open.close();
    }
  }

  private void end() {
    if (ended) {
      return;
    }
    ended = true;
    sink.stopWaiting();
    closeCursor();
    withheldShare.end();
    share.end();
    place.giveBack();
  }
}
