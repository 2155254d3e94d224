package io.cairn.node.feed;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.node.flow.Holder;
import io.cairn.node.flow.Limit;
import io.cairn.node.request.Answers;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.v1.WatchRequest;
import io.cairn.v1.WatchResponse;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * An open change feed of one client. It uses a thread only while the client takes messages and
 * there is something to send. So a client that is slow or has caught up needs no thread, and memory
 * for at most one message. The work runs on the feed threads in short tasks, called turns, which
 * never overlap.
 */
abstract class OpenFeed implements Holder {

  /** The number of messages after which another feed gets the thread. */
  static final int MESSAGES_PER_TURN = 16;

  private static final int DEFAULT_HEARTBEAT_MILLIS = 1_000;

  /** The approximate memory of a watched range in one shard, without its keys. */
  static final long RANGE_BYTES = 400;

  /**
   * The copies of a request that a feed keeps on the heap: the request itself, its selection of
   * keys, and the forwarded request.
   */
  private static final long REQUEST_COPIES = 3;

  final WatchCaller caller;

  /** All feeds of this node, with the threads and the memory budget that they share. */
  final Feeds all;

  final Answers answers;
  private final long heartbeatNanos;
  private final long requestBytes;
  private final AtomicReference<@Nullable FailureStatus> refusal = new AtomicReference<>();

  /** Counts the requests to run this feed since its last run began; see {@link #askForTurn}. */
  private final AtomicInteger asked = new AtomicInteger();

  /** True if the next tick must run this feed, because no other event will. */
  volatile boolean wantsTick;

  /** True while gRPC's flow control blocks the stream, because the client is not reading. */
  private volatile boolean stalled;

  private volatile boolean evicted;
  private volatile long lastSentNanos = System.nanoTime();
  private volatile long stalledSinceNanos;
  private final AtomicLong heldBytes = new AtomicLong();

  // Used only in turns

  /** True if the last message told the client that the initial snapshot is not complete yet. */
  boolean toldCopying;

  /** The bytes that were passed to gRPC, and that the client may not have read yet. */
  private long unreadBytes;

  private boolean ended;

  OpenFeed(WatchRequest request, WatchCaller caller, Feeds all, Answers answers) {
    int heartbeat = request.getHeartbeatMillis();
    heartbeatNanos =
        TimeUnit.MILLISECONDS.toNanos(heartbeat == 0 ? DEFAULT_HEARTBEAT_MILLIS : heartbeat);
    requestBytes =
        Math.max(
            caller.requestBytes,
            REQUEST_COPIES * request.getSerializedSize() + RANGE_BYTES * request.getRangesCount());
    this.caller = caller;
    this.all = all;
    this.answers = answers;
  }

  /** Does the work of a turn. Returns true if there is more to do at once. */
  abstract boolean step();

  /** Frees what the feed must not keep between turns, such as a stalled client's log readers. */
  abstract void afterTurn();

  /**
   * True if {@link #afterTurn} has something to free when the client stalls. May be called from any
   * thread.
   */
  abstract boolean holdsMuch();

  /** Frees everything, because the feed has ended. */
  abstract void release();

  /**
   * The most operations that this feed has yet to read in any one shard here. May be called from
   * any thread.
   */
  abstract long lag();

  /** Reserves memory for the request. The feed may {@link #begin} only if this returns true. */
  final boolean tryHoldRequest() {
    return tryHold(requestBytes);
  }

  /** Reserves memory until the feed ends. */
  final boolean tryHold(long bytes) {
    boolean fits = all.tryHold(bytes);
    heldBytes.addAndGet(fits ? bytes : 0);
    return fits;
  }

  final long heldBytes() {
    return heldBytes.get();
  }

  final void begin() {
    caller.wakeups().goTo(this::askForTurn);
    askForTurn();
  }

  /** Ends the feed soon, with this failure. May be called from any thread. */
  final void refuse(FailureStatus status) {
    refusal.compareAndSet(null, status);
    askForTurn();
  }

  @Override
  public final void evict() {
    evicted = true;
    refuse(
        Limit.WATCH_MEMORY.refusal(
            "This feed was not read for a second or more, and others needed its memory: continue"
                + " at its cursor."));
  }

  @Override
  public final long idleNanos(long nowNanos) {
    return stalled && !evicted ? nowNanos - stalledSinceNanos : 0;
  }

  /** Called regularly, by one thread. */
  final void tick(long nowNanos) {
    boolean needsHeartbeat = !stalled && nowNanos - lastSentNanos >= heartbeatNanos;
    if (wantsTick || needsHeartbeat || (holdsMuch() && idleNanos(nowNanos) >= IDLE_NANOS)) {
      askForTurn();
    }
  }

  /** Requests a run on a feed thread. The caller that raises {@link #asked} from 0 schedules it. */
  final void askForTurn() {
    if (asked.getAndIncrement() == 0) {
      all.threads().execute(this::turn);
    }
  }

  private void turn() {
    int seen = asked.get();
    boolean more = false;
    wantsTick = false;
    FailureStatus refused = refusal.get();
    try {
      if (caller.observer().isCancelled()) {
        end();
      } else if (refused != null) {
        endWith(refused);
      } else {
        more = step();
      }
    } catch (ReplicaLog.LogClosedException closed) {
      endWith(FailureStatus.ofRead(Failure.NOT_SERVING, "A replica is closing: ask another node."));
    } catch (RuntimeException failed) {
      endWith(answers.ofUnread(failed));
    }
    if (ended) {
      return; // the count stays above 0, so no turn follows
    }
    afterTurn();
    if (more || asked.addAndGet(-seen) != 0) {
      all.threads().execute(this::turn);
    }
  }

  /**
   * True if the stream is ready for another message. If so, the earlier messages stop counting
   * against the memory budget. If not, the feed is marked as stalled.
   */
  final boolean isTaken() {
    if (!caller.observer().isReady()) {
      if (!stalled) {
        stalledSinceNanos = System.nanoTime();
        stalled = true;
      }
      return false;
    }
    stalled = false;
    all.onTaken(unreadBytes);
    unreadBytes = 0;
    return true;
  }

  /** The time since the last message, or since the feed began. */
  final long silentNanos() {
    return System.nanoTime() - lastSentNanos;
  }

  final boolean isHeartbeatDue() {
    return silentNanos() >= heartbeatNanos;
  }

  final void send(WatchResponse response) {
    toldCopying = response.getCopying();
    int bytes = response.getSerializedSize();
    unreadBytes += bytes;
    all.onSent(response.getChangesCount(), bytes);
    lastSentNanos = System.nanoTime();
    caller.send(response);
  }

  final void endWith(FailureStatus status) {
    end();
    if (evicted) {
      all.onRefused(status.failure());
      caller.reset(status);
    } else if (!caller.handOver(status)) {
      answers.refuseRead(caller, status);
    }
  }

  private void end() {
    if (!ended) {
      ended = true;
      release();
      all.onTaken(unreadBytes);
      all.onEnded(this, heldBytes.get());
    }
  }
}
