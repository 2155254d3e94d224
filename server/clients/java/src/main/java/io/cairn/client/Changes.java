package io.cairn.client;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import java.time.Duration;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A watch that one thread reads, batch by batch:
 *
 * <pre>{@code
 * try (Changes changes = client.watch(WatchOptions.prefix("cart/").from(savedCursor))) {
 *   for (ChangeBatch batch : changes) {
 *     apply(batch.changes());
 *     save(batch.cursor());
 *   }
 * }
 * }</pre>
 *
 * <p>The loop ends only when another thread closes the watch, or with a {@link CairnException}. If
 * a connection breaks, the watch automatically resumes at another node, from the same place. If no
 * node can be reached for as long as the client's deadline, reading throws an {@link
 * UnavailableException}; it may be tried again.
 *
 * <p>A reader that is slow costs the node nothing: the changes wait in the node's log. If they are
 * trimmed from the log before they are read, reading throws a {@code CairnException} with the
 * reason FEED_TRIMMED.
 */
public final class Changes implements Iterable<ChangeBatch>, AutoCloseable {
  private static final long LONGEST_WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Wakes the reading thread: {@link #streams} releases a permit on each event. */
  private final Semaphore wakeUps = new Semaphore(0);

  private final ClientState client;
  private final WatchStreams streams;

  /** Saves the watch's cursor in a key; null unless the options ask for that. */
  private final @Nullable KeptCursor kept;

  /**
   * The batch last returned. It counts as handled, so that its cursor may be saved, only when the
   * reader asks for the next batch.
   */
  private @Nullable ChangeBatch taken;

  private volatile boolean isClientClosed;

  /** Ends this watch when the client is closed. */
  private final OpenResources.Resource resource =
      () -> {
        isClientClosed = true;
        var _ = end(); // the client waits for it
        return OpenResources.DONE;
      };

  private Changes(ClientState client, WatchOptions options, @Nullable KeptCursor kept) {
    this.client = client;
    this.kept = kept;
    streams = new WatchStreams(client, options, wakeUps::release);
  }

  /** Opens a watch. Returns when it has begun, so that no later change is missed. */
  static Changes open(ClientState client, WatchOptions options, @Nullable KeptCursor kept) {
    client.callbacks().requireMayBlock();
    Changes changes = new Changes(client, options, kept);
    client.openResources().add(changes.resource);
    boolean begun = false;
    try {
      changes.streams.start();
      while (!changes.streams.hasBegun()) {
        changes.await(LONGEST_WAIT_NANOS);
      }
      if (kept != null) {
        CairnClient.await(kept.begin(changes.streams.cursor()).copy(), false);
      }
      begun = true;
      return changes;
    } finally {
      if (!begun) {
        var _ = changes.end(); // no change was handled
      }
    }
  }

  /**
   * Waits for the next batch. One arrives at least once a second, and may have no changes.
   *
   * @throws NoSuchElementException if the watch is closed
   */
  public ChangeBatch next() {
    ChangeBatch batch = nextOrNull(Long.MAX_VALUE);
    if (batch == null) {
      throw new NoSuchElementException("The watch is closed.");
    }
    return batch;
  }

  /** Waits for the next changes, at most for this time. Returns null if there were none. */
  public @Nullable ChangeBatch next(Duration timeout) {
    return nextOrNull(nanosOf(timeout));
  }

  /** Returns the place after the last batch that was read. */
  byte[] cursor() {
    return streams.cursor();
  }

  /** Converts a wait. A negative one counts as zero, and one of centuries as the longest. */
  static long nanosOf(Duration wait) {
    return Math.max(0, TimeUnit.NANOSECONDS.convert(wait));
  }

  private @Nullable ChangeBatch nextOrNull(long nanos) {
    if (kept != null && taken != null) {
      kept.onHandled(taken);
      taken = null;
    }
    long beganNanos = System.nanoTime();
    while (true) {
      wakeUps.drainPermits(); // any event from now on releases a new permit
      ChangeBatch batch = streams.pollOrNull();
      long leftNanos = nanos - (System.nanoTime() - beganNanos);
      if (batch != null || leftNanos <= 0 || streams.isClosed()) {
        requireOpenClient();
        taken = batch;
        return batch;
      }
      await(Math.min(leftNanos, LONGEST_WAIT_NANOS));
    }
  }

  private void requireOpenClient() {
    if (isClientClosed) {
      throw CairnException.closedMeanwhile();
    }
  }

  private void await(long nanos) {
    requireOpenClient();
    client.callbacks().requireMayBlock();
    FailureStatus lost = streams.lostOrNull();
    if (lost != null) {
      throw CairnException.of(lost, null);
    }
    try {
      var unusedPermit = wakeUps.tryAcquire(nanos, TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw CairnException.of(
          FailureStatus.ofRead(
              Failure.CANCELLED, "The thread was interrupted while it waited for changes."),
          e);
    }
  }

  /** Returns an iterator that waits for the next changes, and ends when the watch is closed. */
  @Override
  public Iterator<ChangeBatch> iterator() {
    return new Iterator<>() {
      private @Nullable ChangeBatch next;

      @Override
      public boolean hasNext() {
        if (next == null) {
          next = nextOrNull(Long.MAX_VALUE);
        }
        return next != null;
      }

      @Override
      public ChangeBatch next() {
        ChangeBatch batch = hasNext() ? next : null;
        if (batch == null) {
          throw new NoSuchElementException("The watch is closed.");
        }
        next = null;
        return batch;
      }
    };
  }

  /** Ends the watch, and wakes a thread that is waiting for changes. Closing twice is allowed. */
  @Override
  public void close() {
    client.awaitIfMayBlock(end(), client.options().deadline().toNanos());
  }

  private CompletableFuture<?> end() {
    streams.close();
    CompletableFuture<?> saved = kept == null ? OpenResources.DONE : kept.end();
    client.openResources().remove(resource);
    return saved;
  }
}
