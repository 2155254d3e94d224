package io.cairn.node.flow;

import io.cairn.api.Failure;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Admission control: the node's budget for the bytes of requests and responses in flight ({@code
 * limits.max-in-flight}). A call that does not fit is refused, which bounds all queues that
 * requests pass through. A call that returns values holds its bytes, as a {@link Share}, until the
 * answer has been sent. A write that returns none holds them until it is answered. A shutdown
 * closes the budget, and waits until all bytes are returned. Thread-safe.
 *
 * <p>Clients that stop reading their results could fill the budget, and lock all others out. So the
 * limit is raised by the size of these <i>unread results</i>, up to twice its usual size if the
 * heap has room. If there are more, the streams that have been idle the longest are <i>evicted</i>:
 * they are ended, which frees their bytes.
 */
public final class Admission {
  /**
   * Approximate bytes that a request needs besides its key and value: for objects, buffers and
   * queues.
   */
  public static final int CALL_BYTES = 512;

  /**
   * Even if the heap has no room to raise the limit, unread results may take a quarter of the limit
   * before streams are evicted.
   */
  private static final int KEPT_PARTS = 4;

  /** A call or a stream whose results hold bytes of this budget. */
  public interface Results extends Holder {
    long heldBytes();
  }

  /** Counts the bytes in flight, and knows how many the heap allows at present. */
  private final Account heap;

  /** Opens once the budget is closed and no bytes are in flight. */
  private final CountDownLatch empty = new CountDownLatch(1);

  private final List<Collection<? extends Results>> streams = new CopyOnWriteArrayList<>();

  /** The amount by which unread results raise the limit, as of the last {@link #onTick}. */
  private volatile long unreadBytes;

  private volatile boolean closed;

  public Admission(Account heap) {
    this.heap = heap;
  }

  /** Admits a call. Returns null, or the reason why it is refused. */
  public @Nullable Failure enterOrRefuse(long bytes) {
    boolean fits = tryTake(bytes);
    if (closed) { // checked last, so that a shutdown sees the bytes of each call that was admitted
      leave(fits ? bytes : 0);
      return Failure.SHUTTING_DOWN;
    }
    return fits ? null : Failure.OVERLOADED;
  }

  /**
   * Takes more bytes for a call that was admitted, even if the node refuses new calls by now.
   * Returns false if the budget is used up.
   */
  boolean tryTake(long bytes) {
    return heap.tryTake(bytes, unreadBytes);
  }

  /**
   * Like {@link #tryTake}, but up to three times the usual maximum. It is for the answer to a write
   * that has been applied, which its client should get even if the budget is used up.
   */
  boolean tryOverdraw(long bytes) {
    return heap.tryTake(bytes, 2 * mostBytes());
  }

  /**
   * Takes the bytes of a value that a call has read. Always succeeds if nothing else is in flight:
   * the value may be larger than this node's budget, because it was written under other limits.
   *
   * @param heldBytes bytes that the call holds already
   */
  boolean tryTakeValue(long heldBytes, long bytes) {
    return tryTake(bytes) || heap.used().compareAndSet(heldBytes, heldBytes + bytes);
  }

  /**
   * Registers streams whose unread results {@link #onTick} measures, and may evict.
   *
   * @param open a live view of the streams of one kind
   */
  public void watch(Collection<? extends Results> open) {
    streams.add(open);
  }

  /**
   * Measures the unread results, raises the limit by their size, and evicts idle streams if there
   * are too many. For example, with a limit of 64 MiB and enough heap, unread results may take
   * another 64 MiB. Only one thread may call it.
   */
  public void onTick(long nowNanos) {
    Map<Results, Long> unread = new HashMap<>();
    for (Collection<? extends Results> open : streams) {
      for (Results stream : open) {
        long bytes = stream.idleNanos(nowNanos) > 0 ? stream.heldBytes() : 0;
        if (bytes > 0) {
          unread.put(stream, bytes);
        }
      }
    }
    long keptBytes = unread.values().stream().mapToLong(Long::longValue).sum();
    unreadBytes = Math.min(keptBytes, mostBytes());
    // Unread results may take as much as the heap allows the limit to be raised.
    long allowedBytes = Math.max(heap.limit(mostBytes()) - limitBytes(), limitBytes() / KEPT_PARTS);
    while (keptBytes > allowedBytes) {
      Results idlest = Holder.idlestOrNull(unread.keySet(), nowNanos);
      if (idlest == null) {
        return;
      }
      keptBytes -= Objects.requireNonNull(unread.remove(idlest));
      idlest.evict();
    }
  }

  /** Returns bytes that a call has taken. */
  public void leave(long bytes) {
    if (heap.used().addAndGet(-bytes) == 0 && closed) {
      empty.countDown();
    }
  }

  /** Refuses everything from now on. */
  public void close() {
    closed = true;
    if (heap.used().get() == 0) {
      empty.countDown();
    }
  }

  /**
   * Waits until the last request has been answered. Returns false on timeout. Called after {@link
   * #close}.
   */
  public boolean awaitEmpty(long timeoutMillis) throws InterruptedException {
    return empty.await(timeoutMillis, TimeUnit.MILLISECONDS);
  }

  /** The part of {@link #inFlightBytes} by which the limit is raised. */
  public long unreadBytes() {
    return unreadBytes;
  }

  public long inFlightBytes() {
    return heap.used().get();
  }

  /** The present limit, which is lower while the node's other work fills the heap. */
  public long limitBytes() {
    return heap.limit();
  }

  /** The limit on a node that does nothing else. */
  public long mostBytes() {
    return heap.most();
  }
}
