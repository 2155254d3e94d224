package io.cairn.node.kv.read;

import com.google.common.util.concurrent.Uninterruptibles;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.api.Positions;
import io.cairn.client.CairnException;
import io.cairn.client.CloseableIterator;
import io.cairn.client.Relay;
import io.cairn.client.ScanEntry;
import io.cairn.node.flow.OpenScans;
import io.cairn.node.flow.ScanMemory;
import io.cairn.node.flow.Share;
import io.cairn.node.forward.Forwarder;
import io.cairn.node.request.Answers;
import io.cairn.node.request.ScanQuery;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.KeySelection.Range;
import io.cairn.v1.Entry;
import io.cairn.v1.ResponseHeader;
import io.cairn.v1.ScanRequest;
import io.cairn.v1.Seen;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Continues a scan that this node cannot read itself: it reads the remaining entries through the
 * {@link Relay}, and copies them to the client's {@link ScanSink}.
 *
 * <p>It runs on a thread of its own, which blocks while the client does not read. Meanwhile the
 * relay requests no messages, so the backpressure reaches the other nodes. While the scan waits for
 * {@link ScanMemory}, it closes its stream of the relay, because a stream holds several messages.
 */
final class ForwardedScan implements Runnable {

  /** Ends a scan whose client is gone, or too slow. */
  private static final class AbandonedException extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }

  /**
   * The messages that a scan holds in memory: one waits for the client, and three are in the relay.
   * A long scan also fills the relay's flow-control window.
   */
  private static final int HELD_MESSAGES = 4;

  /**
   * The longest wait for a start permit, because the scans that hold them may be waiting for a
   * leader.
   */
  private static final long START_SECONDS = 3;

  private final Relay relay;
  private final ScanQuery query;
  private final ScanSink<?> sink;
  private final Answers answers;
  private final Share share;
  private final OpenScans.Place place;

  /**
   * The start permits of all forwarded scans. They limit the scans that wait for their first
   * message, whose memory is not charged yet.
   */
  private final Semaphore starts;

  private boolean hasStartPermit;

  /**
   * Signals that the client is ready or gone, that memory may be free, or that the slot is lost.
   */
  private final Semaphore wakeUps = new Semaphore(0);

  private @Nullable Thread thread; // guarded by this

  ForwardedScan(
      Relay relay,
      ScanQuery query,
      ScanSink<?> sink,
      Answers answers,
      Share share,
      OpenScans.Place place,
      Semaphore starts) {
    this.starts = starts;
    this.relay = relay;
    this.query = query;
    this.sink = sink;
    this.answers = answers;
    this.share = share;
    this.place = place;
  }

  @Override
  public void run() {
    setThread(Thread.currentThread());
    sink.setHeldBytes(bytes -> HELD_MESSAGES * bytes + Math.min(16 * bytes, Relay.WINDOW_BYTES));
    sink.wakeups().goTo(this::wake);
    place.onLost(this::wake);
    FailureStatus failure = null;
    try {
      copy();
    } catch (CairnException failed) {
      failure = Forwarder.statusOf(failed);
    } catch (AbandonedException abandoned) {
      failure = place.isLost() ? ScanCall.placeLost() : answers.notAdmitted(Failure.SHUTTING_DOWN);
    } catch (RuntimeException failed) {
      failure = Answers.of(failed);
    } finally {
      releaseStartPermit();
      sink.stopWaiting();
      setThread(null);
      share.end();
      place.giveBack();
    }
    if (sink.observer().isCancelled()) {
      return;
    }
    if (failure == null) {
      sink.complete();
    } else {
      answers.refuseRead(sink, sink.worded(failure));
    }
  }

  private void copy() {
    awaitClient();
    if (sink.entries() < query.maxEntries()) {
      hasStartPermit =
          Uninterruptibles.tryAcquireUninterruptibly(starts, START_SECONDS, TimeUnit.SECONDS);
      do {
        awaitMemory();
      } while (!copyWhileThereIsMemory());
    }
    sink.flush();
  }

  /** Copies entries from a new stream. Returns true at the end, and false if memory has run out. */
  private boolean copyWhileThereIsMemory() {
    try (CloseableIterator<ScanEntry> entries =
        relay.scan(rest(query.maxEntries() - sink.entries()), sink.keysOnly(), this::onHeader)) {
      while (entries.hasNext()) {
        ScanEntry next = entries.next();
        Entry entry = next.entry();
        // Another stream would read another snapshot, so a snapshot read cannot wait.
        if (!sink.isSnapshotRead() && !sink.mayAdd(entry.getKey().size(), entry.getValue())) {
          return false;
        }
        sink.add(entry.getKey(), entry.getValue(), next.expiresMillis());
        if (sink.isFull()) {
          sink.flush();
          releaseStartPermit();
          awaitClient();
        }
      }
    }
    return true;
  }

  private void awaitMemory() {
    sink.flush();
    awaitClient();
    while (!sink.mayContinue()) {
      releaseStartPermit();
      sink.sendSignOfLife();
      awaitWakeUp();
      awaitClient();
    }
  }

  private void releaseStartPermit() {
    if (hasStartPermit) {
      hasStartPermit = false;
      starts.release();
    }
  }

  private ScanRequest rest(long limit) {
    return ScanRequest.newBuilder()
        .setRange(query.range())
        .setReverse(query.reverse())
        .setAfter(sink.entries() == 0 ? query.after() : sink.lastKey())
        .setLimit(limit)
        .setConsistency(query.consistency())
        .addAllSeen(query.seen())
        .setMaxStalenessMillis(query.maxStalenessMillis())
        .build();
  }

  /**
   * Passes on a shard's header. A transaction refuses positions that overlap, so after a resumption
   * the header names only keys that no earlier header named. The others keep their older offset,
   * which is safe.
   */
  private void onHeader(ResponseHeader header, Seen read) {
    sink.flush();
    if (header.getEpoch() == 0) {
      sink.sendSignOfLife();
    } else {
      KeySelection keys = KeySelection.of(List.of(Positions.span(read).keys()));
      for (Range range : keys.without(sink.announced()).ranges()) {
        sink.sendHeader(
            header,
            read.toBuilder()
                .setStart(Positions.bytes(range.start()))
                .setEnd(Positions.bytes(range.end()))
                .build());
      }
    }
    awaitClient();
  }

  private void awaitClient() {
    while (true) {
      wakeUps.drainPermits();
      if (sink.observer().isCancelled() || place.isLost()) {
        throw new AbandonedException();
      }
      if (sink.observer().isReady()) {
        place.onRead();
        return;
      }
      releaseStartPermit();
      sink.stopWaiting();
      place.onIdle();
      awaitWakeUp();
    }
  }

  private void awaitWakeUp() {
    try {
      wakeUps.acquire();
    } catch (InterruptedException stopped) {
      throw new AbandonedException();
    }
  }

  private synchronized void setThread(@Nullable Thread running) {
    thread = running;
  }

  private synchronized void wake() {
    wakeUps.release();
    if (thread != null && sink.observer().isCancelled()) {
      thread.interrupt(); // it may wait for another node
    }
  }
}
