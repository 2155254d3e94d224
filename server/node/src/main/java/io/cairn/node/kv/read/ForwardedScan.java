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
 * The rest of a scan, read through the {@link Relay}. It has a thread, which waits while the client
 * takes no messages. Meanwhile the relay asks for none, so the other nodes wait too. While it waits
 * for {@link ScanMemory}, it has no stream of the relay, because that holds several messages.
 */
final class ForwardedScan implements Runnable {

  /** Ends a scan whose client is gone, or too slow. */
  private static final class AbandonedException extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }

  /**
   * One message waits for the client, and three are in the relay. A long scan also fills its
   * window.
   */
  private static final int HELD_MESSAGES = 4;

  /** A scan waits no longer for those that began before it, which may be waiting for a leader. */
  private static final long START_SECONDS = 3;

  private final Relay relay;
  private final ScanQuery query;
  private final ScanSink<?> sink;
  private final Answers answers;
  private final Share share;
  private final OpenScans.Place place;
  private final Semaphore starts;
  private boolean isStarting;
  private final Semaphore news = new Semaphore(0);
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
      endStart();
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
      isStarting =
          Uninterruptibles.tryAcquireUninterruptibly(starts, START_SECONDS, TimeUnit.SECONDS);
      do {
        awaitMemory();
      } while (!copyWhileThereIsMemory());
    }
    sink.flush();
  }

  /** Returns true at the end of the scan. */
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
          endStart();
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
      endStart();
      sink.sendSignOfLife();
      awaitNews();
      awaitClient();
    }
  }

  private void endStart() {
    if (isStarting) {
      isStarting = false;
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
   * A transaction refuses positions that overlap. So after a resumption a header names only new
   * keys. The others keep their older offset, which is safe.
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
      news.drainPermits();
      if (sink.observer().isCancelled() || place.isLost()) {
        throw new AbandonedException();
      }
      if (sink.observer().isReady()) {
        place.onRead();
        return;
      }
      endStart();
      sink.stopWaiting();
      place.onIdle();
      awaitNews();
    }
  }

  private void awaitNews() {
    try {
      news.acquire();
    } catch (InterruptedException stopped) {
      throw new AbandonedException();
    }
  }

  private synchronized void setThread(@Nullable Thread running) {
    thread = running;
  }

  private synchronized void wake() {
    news.release();
    if (thread != null && sink.observer().isCancelled()) {
      thread.interrupt(); // it may wait for another node
    }
  }
}
